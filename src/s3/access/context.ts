/**
 * The authorization context: the values of condition keys for one request. S3, admin, metrics and console calls all get it
 * from here. Each origin has its own readers, and those for the connection, the identity and the stored object never see
 * the request.
 */
import type { Clock } from '../../base/index.js';
import { originOfKey, type Decision, type ConditionValues, type KeyName, type Requester } from '../../iam/index.js';
import { clientOf, type ClientInfo } from '../../net/index.js';
import type { OperationName } from '../operations.js';
import type { RawRequest } from '../request/request.js';
import { signatureOf, type SignatureInfo } from '../signature/auth.js';
import { REQUEST_KEYS, type RequestDetails } from './request-keys.js';

type Values = readonly string[] | undefined;

/** Tags of the stored version. Reading them costs a drive access, so it happens only after a condition needed them. */
export interface ExistingTags {
  known: ReadonlyMap<string, string> | undefined;
  isNeeded: boolean;
}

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
  userid: ({ who }) => [who?.user ?? ''],
  username: ({ who }) => claimOf(who, 'ldapUsername') ?? [who?.user ?? ''],
  user: ({ who }) => claimOf(who, 'ldapUser'),
  groups: ({ who }) => claimOf(who, 'groups') ?? (who?.groups.length === 0 ? undefined : who?.groups),
  signatureversion: ({ signature }) => [signature?.version ?? ''],
  authType: ({ signature }) => [signature?.authType ?? ''],
  signatureAge: ({ signature, nowMs }) =>
    signature?.presignedMs === undefined ? undefined : [String(nowMs - signature.presignedMs)],
  // Only the server's own log delivery has these.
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
   * Runs `evaluate` with this context. If it depends on the source address and that is in doubt, it runs for every
   * candidate address and the strictest decision wins.
   */
  decide(
    evaluate: (conditionValues: ConditionValues) => Decision,
    details: RequestDetails = {},
    tags?: ExistingTags,
  ): Decision {
    let usesAddress = false;
    const decideFor = (address?: string): Decision =>
      evaluate((name) => {
        usesAddress ||= name === 'SourceIp';
        return this.#valuesOf(name, address, details, tags);
      });
    const decision = decideFor();
    if (!usesAddress) return decision;
    const decisions = [decision, ...this.#clientInfo().unverifiedAddresses.map((address) => decideFor(address))];
    return decisions.includes('denied') ? 'denied' : decisions.includes('open') ? 'open' : 'allowed';
  }

  #clientInfo(): ClientInfo {
    return (this.#client ??= clientOf(this.request.message));
  }

  #valuesOf(key: string, address: string | undefined, details: RequestDetails, tags: ExistingTags | undefined): Values {
    const { request, who, operation } = this;
    const [name = '', tagKey = ''] = key.split(/\/(.*)/s);
    const nowMs = this.clock.now();
    switch (originOfKey(name)) {
      case 'connection': {
        const client = this.#clientInfo();
        const read = CONNECTION_KEYS[name as KeyName<'connection'>];
        return read({ address: address ?? client.address, isSecure: client.isSecure, nowMs });
      }
      case 'identity': {
        const read = IDENTITY_KEYS[name as KeyName<'identity'>];
        return read ? read({ who, signature: who && signatureOf(request), nowMs }) : claimOf(who, name);
      }
      case 'object': {
        if (tags !== undefined) tags.isNeeded = true;
        const value = tags?.known?.get(tagKey);
        return value === undefined ? undefined : [value];
      }
      case 'request':
        return REQUEST_KEYS[name as KeyName<'request'>]({
          request: details.request ?? request,
          operation,
          details,
          tagKey,
          nowMs,
        });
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

function principalType(who: Requester | undefined): string {
  if (who === undefined) return 'Anonymous';
  if (who.isRoot) return 'Account';
  return Object.keys(who.claims).length > 0 ? 'AssumedRole' : 'User';
}
