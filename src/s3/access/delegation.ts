/** Work that continues after the request that started it, with the permissions that its credentials have at each step. */
import { isStorageError, type Clock } from '../../base/index.js';
import type { Authority, Decision, Requester } from '../../iam/index.js';
import { actForClient, clientOf, type ClientInfo } from '../../net/index.js';
import type { ObjectStore } from '../../store/index.js';
import { parseTarget } from '../request/query.js';
import type { MessageHead } from '../request/request.js';
import type { Credentials } from '../signature/own-requests.js';
import { ALGORITHM } from '../signature/sigv4/scope.js';
import { bucketPolicyFor, decideWithBucketPolicy } from './bucket-policies.js';
import { AuthorizationContext } from './context.js';

/** Plain JSON without secrets. Policy conditions see the address, transport and headers of the original request. */
export interface Delegation {
  readonly accessKey: string;
  readonly user: string;
  /** Keeps a later user with the same name from inheriting the work. Earlier releases did not store it. */
  readonly userCreatedAt?: string | undefined;
  readonly client: ClientInfo;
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
  return { accessKey, user, userCreatedAt, client: clientOf(message), headers: { 'user-agent': userAgent, referer } };
}

interface DelegationTools {
  readonly authority: Authority;
  readonly clock: Clock;
  readonly store: Pick<ObjectStore, 'bucketSettings'>;
}

/**
 * Undefined if the credentials have expired, or were disabled or deleted. Throws not-initialized and store errors.
 *
 * @param policyBucket the bucket that decisions will be about, whose policy may deny them; empty for none
 */
export async function currentDelegate(
  { authority, clock, store }: DelegationTools,
  { accessKey, user, userCreatedAt, client, headers }: Delegation,
  policyBucket: string,
): Promise<Delegate | undefined> {
  const found = await findRequester(authority, accessKey).catch((error: unknown) => {
    if (isStorageError(error, 'account-disabled', 'token-invalid')) return undefined;
    throw error;
  });
  if (found?.who.user !== user) return undefined;
  const { who, credentials } = found;
  if (userCreatedAt !== undefined && userCreatedAt !== (who.userCreatedAt ?? '')) return undefined;
  const socket = {} as MessageHead['socket'];
  actForClient(socket, client);
  const message = { headers: { ...headers, authorization: ALGORITHM }, rawHeaders: [], socket };
  const policy = await bucketPolicyFor(authority, store, who, policyBucket);
  return {
    credentials,
    decide(action, { bucket = '', key = '', versionId, tags, prefix } = {}) {
      if (who.isOwner) return 'allowed';
      const target = parseTarget(prefix === undefined ? '/' : `/?prefix=${encodeURIComponent(prefix)}`);
      const operation = prefix === undefined ? undefined : 'ListObjectVersions';
      const existing = { known: tags, isNeeded: false };
      const decision = new AuthorizationContext({ message, method: 'GET', target }, who, clock, operation).decide(
        (conditionValues) =>
          bucket === ''
            ? authority.decide(who, { action, bucket, key, conditionValues })
            : decideWithBucketPolicy(authority, who, policy, { action, bucket, key, conditionValues }),
        { versionId },
        existing,
      );
      return existing.isNeeded && tags === undefined ? 'needs-tags' : decision;
    },
  };
}

async function findRequester(
  authority: Authority,
  accessKey: string,
): Promise<{ readonly who: Requester; readonly credentials: Credentials } | undefined> {
  const secretKey = await authority.findSecret(accessKey);
  if (secretKey === undefined) return undefined;
  try {
    return { who: authority.requester(accessKey, ''), credentials: { accessKey, secretKey, sessionToken: '' } };
  } catch (error) {
    if (!isStorageError(error, 'token-invalid')) throw error;
    const sessionToken = await authority.findSessionToken(accessKey);
    return { who: authority.requester(accessKey, sessionToken), credentials: { accessKey, secretKey, sessionToken } };
  }
}
