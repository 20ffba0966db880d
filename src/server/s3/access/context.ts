/**
 * The authorization context: the values of condition keys for one request. S3, admin, metrics and console calls all get
 * it from here. The functions that compute keys about the connection, the identity and the stored object are not given
 * the request, so that no header or parameter can influence those keys.
 */
import type { Clock } from '../../../shared/base/index.js';
import {
  hasKey,
  originOfKey,
  UPLOAD_KEYS,
  type AccessResult,
  type ConditionValues,
  type KeyName,
} from '../../../shared/policy/index.js';
import type { Requester } from '../../iam/index.js';
import { clientOf, type ClientInfo } from '../../../shared/net/index.js';
import type { OperationName } from '../operations.js';
import type { RawRequest } from '../request/request.js';
import { signatureOf, type SignatureInfo } from '../signature/auth.js';
import { REQUEST_KEYS, type RequestDetails } from './request-keys.js';
import { PART_OPERATIONS } from './upload-keys.js';

type Values = readonly string[] | undefined;

/** Values that cost a drive access, and are therefore read only after a decision needed them. */
export interface StoredValues {
  /** The tags of the version that the action applies to. */
  readonly tags?: ReadonlyMap<string, string> | undefined;
  /** For an operation on a multipart upload: the CreateMultipartUpload request that started it, and its time. */
  readonly upload?: { readonly request: RawRequest; readonly nowMs: number };
  /** Receives the names of the condition keys that needed `tags` or `upload`, so that the caller can read those. */
  readonly needed: Set<string>;
}

/** The value of `s3:object-lock-remaining-retention-days` that MinIO uses for a request that removes a retention. */
const DAYS_OF_NO_RETENTION = '106752';

interface Connection {
  readonly address: string;
  readonly isSecure: boolean;
  readonly nowMs: number;
}

const CONNECTION_KEYS: Readonly<Record<KeyName<'connection'>, (connection: Connection) => Values>> = {
  SourceIp: ({ address }) => [address],
  SecureTransport: ({ isSecure }) => [String(isSecure)],
  CurrentTime: ({ nowMs }) => [new Date(nowMs).toISOString().replace(/\.\d+/, '')],
  EpochTime: ({ nowMs }) => [String(Math.floor(nowMs / 1000))],
};

interface Principal {
  /** undefined for an anonymous request. */
  readonly who: Requester | undefined;
  readonly signature: SignatureInfo | undefined;
  readonly nowMs: number;
}

/** Identity keys that are not listed here are claims of the same name. */
const IDENTITY_KEYS: Readonly<Partial<Record<KeyName<'identity'>, (principal: Principal) => Values>>> = {
  principaltype: ({ who }) => [principalType(who)],
  userid: ({ who }) => [nameClaim(who, 'userid') ?? who?.user ?? ''],
  username: ({ who }) => claimOf(who, 'ldapUsername') ?? [nameClaim(who, 'username') ?? who?.user ?? ''],
  user: ({ who }) => claimOf(who, 'ldapUser'),
  groups: ({ who }) => claimOf(who, 'groups') ?? (who?.groups.length === 0 ? undefined : who?.groups),
  signatureversion: ({ signature }) => [signature?.version ?? ''],
  authType: ({ signature }) => [signature?.authType ?? ''],
  signatureAge: ({ signature, nowMs }) =>
    signature?.presignedMs === undefined ? undefined : [String(nowMs - signature.presignedMs)],
  // These keys have values only when the server itself delivers access logs.
  SourceArn: () => undefined,
  SourceAccount: () => undefined,
};

export class AuthorizationContext {
  #client: ClientInfo | undefined;

  /**
   * @param who undefined for an anonymous request
   * @param operation undefined for a call outside the S3 API
   */
  constructor(
    private readonly request: RawRequest,
    private readonly who: Requester | undefined,
    private readonly clock: Pick<Clock, 'now'>,
    private readonly operation?: OperationName,
  ) {}

  /**
   * Runs `decide` with the condition keys that exist for the action. Two keys can have several candidate values: the
   * source address, if forwarded headers claim addresses that cannot be verified, and the remaining days of a retention
   * that is being removed. If the decision uses such a key, it runs for every candidate and the strictest result wins.
   */
  evaluate(
    action: string,
    decide: (conditionValues: ConditionValues) => AccessResult,
    details: RequestDetails = {},
    stored?: StoredValues,
  ): AccessResult {
    const used = new Set<string>();
    const evaluateWith = (given: RequestDetails['given']): AccessResult =>
      decide((key) => {
        used.add(key);
        return this.#valuesOf(action, key, given === details.given ? details : { ...details, given }, stored);
      });
    let result = evaluateWith(details.given);
    const doubts = {
      SourceIp: () => this.#clientInfo().unverifiedAddresses,
      'object-lock-remaining-retention-days': () => (details.retention === 'none' ? [DAYS_OF_NO_RETENTION] : []),
    };
    let candidates = [new Map(details.given)];
    for (const [key, valuesOf] of Object.entries(doubts)) {
      if (!used.has(key) || details.given?.has(key) === true) continue;
      const more = candidates.flatMap((given) => valuesOf().map((value) => new Map(given).set(key, [value])));
      for (const other of more.map(evaluateWith))
        if (result.decision !== 'denied' && other.decision !== 'allowed') result = other;
      candidates = [...candidates, ...more];
    }
    return result;
  }

  /** The values of the keys that every action has, for policy variables. */
  readonly commonValues: ConditionValues = (key) => this.#valuesOf('', key, {}, undefined);

  #clientInfo(): ClientInfo {
    return (this.#client ??= clientOf(this.request.message));
  }

  #valuesOf(action: string, key: string, details: RequestDetails, stored: StoredValues | undefined): Values {
    const { request, who, operation } = this;
    const [name = '', tagKey = ''] = key.split(/\/(.*)/s);
    // For an action without `s3:versionid`, that key is empty instead of absent, as MinIO's policy rules expect.
    if (!hasKey(action, name)) return name === 'versionid' ? [''] : undefined;
    const given = details.given?.get(key);
    if (given !== undefined) return given.length === 0 ? undefined : given;
    const nowMs = this.clock.now();
    switch (originOfKey(name)) {
      case 'connection': {
        const client = this.#clientInfo();
        const read = CONNECTION_KEYS[name as KeyName<'connection'>];
        return read({ address: client.address, isSecure: client.isSecure, nowMs });
      }
      case 'identity': {
        const read = IDENTITY_KEYS[name as KeyName<'identity'>];
        return read ? read({ who, signature: who && signatureOf(request), nowMs }) : claimOf(who, name);
      }
      case 'object': {
        stored?.needed.add(name);
        const value = stored?.tags?.get(tagKey);
        return value === undefined ? undefined : [value];
      }
      case 'request': {
        const read = REQUEST_KEYS[name as KeyName<'request'>];
        if (!PART_OPERATIONS.has(operation) || !UPLOAD_KEYS.has(name) || action === 's3:GetObject')
          return read({ request: details.request ?? request, operation, details, tagKey, nowMs });
        stored?.needed.add(name);
        return stored?.upload && read({ ...stored.upload, operation: 'CreateMultipartUpload', details, tagKey });
      }
      case undefined:
        return undefined;
    }
  }
}

function claimOf(who: Requester | undefined, name: string): Values {
  const value = who?.claims[name];
  if (typeof value === 'string') return [value];
  const texts = Array.isArray(value) ? value.filter((item): item is string => typeof item === 'string') : [];
  return texts.length === 0 ? undefined : texts;
}

/** The user name from an identity provider's claim. As in MinIO, it replaces the name that the server generated. */
function nameClaim(who: Requester | undefined, name: string): string | undefined {
  const [, value] = Object.entries(who?.claims ?? {}).find(([claim]) => claim.toLowerCase() === name) ?? [];
  return typeof value === 'string' && value !== '' ? value : undefined;
}

function principalType(who: Requester | undefined): string {
  if (who === undefined) return 'Anonymous';
  if (who.isRoot) return 'Account';
  return Object.keys(who.claims).length > 0 ? 'AssumedRole' : 'User';
}
