/**
 * Delegated work, such as a batch job, continues after the request that started it. Each of its steps is authorized
 * with the permissions that the request's credentials have at that moment.
 */
import { isStorageError, type Clock } from '../../../shared/base/index.js';
import type { Decision } from '../../../shared/policy/index.js';
import type { Authority, Requester } from '../../iam/index.js';
import { actForClient, clientOf, type ClientInfo } from '../../../shared/net/index.js';
import type { ObjectStore } from '../../../engine/store/index.js';
import { parseTarget } from '../request/query.js';
import type { MessageHead, RawRequest } from '../request/request.js';
import type { Credentials } from '../signature/own-requests.js';
import { ALGORITHM } from '../signature/sigv4/scope.js';
import { bucketPolicyFor, evaluateWithBucketPolicy } from './bucket-policies.js';
import { AuthorizationContext } from './context.js';

/**
 * Who started the work, and from where. It is plain JSON without secrets, so it can be stored with the work. Policy
 * conditions see the address, transport and headers of the original request.
 */
export interface Delegation {
  readonly accessKey: string;
  readonly user: string;
  /** Keeps a later user with the same name from inheriting the work. Earlier releases did not store it. */
  readonly userCreatedAt?: string | undefined;
  /** `reportedAddress` is still written because a node of release 0.6 cannot read a job without it. */
  readonly client: Omit<ClientInfo, 'isLocal'> & { readonly reportedAddress?: string };
  readonly headers: { readonly 'user-agent': string; readonly referer: string };
}

interface DelegatedAction {
  readonly bucket?: string;
  readonly key?: string;
  readonly versionId?: string | undefined;
  /** The tags of the stored version. */
  readonly tags?: ReadonlyMap<string, string>;
  /** The prefix of a listing. */
  readonly prefix?: string;
}

export interface Delegate {
  readonly credentials: Credentials;
  /** `needs-tags`: the decision depends on tags, and none were given. */
  decide(action: string, wanted?: DelegatedAction): Decision | 'needs-tags';
}

export function delegationOf(message: MessageHead, { accessKey, user, userCreatedAt = '' }: Requester): Delegation {
  const { 'user-agent': userAgent = '', referer = '' } = message.headers;
  const { address, unverifiedAddresses, isSecure, scheme } = clientOf(message);
  const client = { address, unverifiedAddresses, isSecure, scheme, reportedAddress: address };
  return { accessKey, user, userCreatedAt, client, headers: { 'user-agent': userAgent, referer } };
}

/**
 * The server itself makes the requests of delegated work, so they count as local, wherever the original client was.
 * This matters for the default root credentials, which only a local client may use.
 */
export const delegatedClient = ({ client }: Pick<Delegation, 'client'>): ClientInfo => ({ ...client, isLocal: true });

interface DelegationTools {
  readonly authority: Authority;
  readonly clock: Clock;
  readonly store: Pick<ObjectStore, 'bucketSettings'>;
}

/**
 * Looks up the current credentials and permissions behind a delegation. Returns undefined if the credentials have
 * expired, or were disabled or deleted. Throws not-initialized and store errors.
 *
 * @param policyBucket the bucket that decisions will be about, whose policy may deny them; empty for none
 */
export async function currentDelegate(
  { authority, clock, store }: DelegationTools,
  delegation: Delegation,
  policyBucket: string,
): Promise<Delegate | undefined> {
  const { accessKey, user, userCreatedAt, headers } = delegation;
  const client = delegatedClient(delegation);
  const found = await findRequester(authority, accessKey, client).catch((error: unknown) => {
    if (isStorageError(error, 'account-disabled', 'token-invalid')) return undefined;
    throw error;
  });
  if (found?.who.user !== user) return undefined;
  const { who, credentials } = found;
  if (userCreatedAt !== undefined && userCreatedAt !== (who.userCreatedAt ?? '')) return undefined;
  const context = new AuthorizationContext(requestOfClient(client, headers), who, clock);
  const policy = await bucketPolicyFor(authority, store, who, policyBucket);
  return {
    credentials,
    decide(action, { bucket = '', key = '', versionId, tags, prefix } = {}) {
      if (who.isOwner) return 'allowed';
      const given = prefix === undefined ? undefined : new Map([['prefix', [prefix]]]);
      const needed = new Set<string>();
      const { decision } = context.evaluate(
        action,
        (conditionValues) =>
          bucket === ''
            ? authority.evaluate(who, { action, bucket, key, conditionValues })
            : evaluateWithBucketPolicy(authority, who, policy, { action, bucket, key, conditionValues }),
        { versionId, given },
        { tags, needed },
      );
      return needed.size > 0 && tags === undefined ? 'needs-tags' : decision;
    },
  };
}

/** Builds a request without parameters from a client, so that a decision can be made when there is no S3 request. */
export function requestOfClient(client: ClientInfo, headers: MessageHead['headers'] = {}): RawRequest {
  const socket = {} as MessageHead['socket'];
  actForClient(socket, client);
  const message = { headers: { ...headers, authorization: ALGORITHM }, rawHeaders: [], socket };
  return { message, method: 'GET', target: parseTarget('/') };
}

/** undefined if the access key does not exist or has expired. Throws account-disabled, token-invalid. */
export async function findRequester(
  authority: Authority,
  accessKey: string,
  client: Pick<ClientInfo, 'isLocal'>,
): Promise<{ readonly who: Requester; readonly credentials: Credentials } | undefined> {
  const secretKey = await authority.findSecret(accessKey);
  if (secretKey === undefined) return undefined;
  try {
    return { who: authority.requester(accessKey, '', client), credentials: { accessKey, secretKey, sessionToken: '' } };
  } catch (error) {
    if (!isStorageError(error, 'token-invalid')) throw error;
    const sessionToken = await authority.findSessionToken(accessKey);
    return {
      who: authority.requester(accessKey, sessionToken, client),
      credentials: { accessKey, secretKey, sessionToken },
    };
  }
}
