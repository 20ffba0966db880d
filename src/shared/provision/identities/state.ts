/**
 * The identities of a server, in the form of a file's entries.
 *
 * The file is a provisioning file, which declares the buckets and identities that a server should have. The caller is
 * the account whose credentials apply the file.
 */
import { isRecord } from '../../base/index.js';
import type { AccountStatus, ExportedEntry } from '../../client/index.js';
import { decodeJwt } from '../../encoding/index.js';
import { isExternalGroup, isNoPolicy } from '../../policy/index.js';
import { storedPolicy } from '../documents.js';
import { about, type Target } from '../target.js';
import { expirationOf, nameSet, type Entries, type Json } from '../types.js';
import { isHoldPolicy } from './holds.js';

export const IDENTITY_SECTIONS = ['policies', 'users', 'groups', 'accessKeys'] as const;
export type IdentitySection = (typeof IDENTITY_SECTIONS)[number];
export type IdentityState = { readonly [Name in IdentitySection]: ReadonlyMap<string, Entries[Name]> };

export interface Caller {
  readonly accessKey: string;
  /**
   * The user who owns the caller's access key or temporary credentials. It equals `accessKey` if the caller uses a
   * user's own credentials.
   */
  readonly user: string;
  readonly kind: 'root' | 'built-in' | 'external';
  readonly claims: Json;
  /** The policy of the access key or session. */
  readonly restriction: Json;
}

export interface ServerIdentities extends IdentityState {
  readonly caller: Caller;
  /**
   * The policies attached to each user or group name. Policies can be attached to a name that has no user or group yet;
   * a user or group that is later created with that name gets them.
   */
  readonly attached: Readonly<Record<'users' | 'groups' | 'external', ReadonlyMap<string, readonly string[]>>>;
  /**
   * By user: the hold policies that an interrupted application of a file left attached. A hold policy denies a user
   * everything while their permissions change (see holds.ts). `policies`, `users` and `attached.users` omit hold
   * policies.
   */
  readonly held: ReadonlyMap<string, readonly string[]>;
  readonly holdPolicies: readonly string[];
  /** A file does not manage the access keys and attachments of LDAP and OpenID users. */
  readonly externalKeys: ReadonlySet<string>;
  readonly externalPolicies: ReadonlySet<string>;
}

const statusOf = ({ status = '' }: ExportedEntry): AccountStatus =>
  ['off', 'disabled'].includes(status) ? 'disabled' : 'enabled';
export const namesIn = ({ policy = '' }: ExportedEntry): string[] =>
  nameSet(policy.split(',').flatMap((name) => name.trim() || []));
const isExternal = (claims: Json | null | undefined): boolean =>
  ['ldapUser', 'sub', 'roleArn'].some((claim) => claim in (claims ?? {}));

const mapOf = <T>(
  entries: readonly [string, ExportedEntry][],
  convert: (entry: ExportedEntry, name: string) => T,
): Map<string, T> => new Map(entries.map(([name, entry]) => [name, convert(entry, name)]));

/** Reads all identities from the IAM export. No other call shows the secret keys, and an export is never partial. */
export async function readIdentities({ s3, iam, root }: Target): Promise<ServerIdentities> {
  const read = await about('Reading the identities (admin:ExportIAM)', iam.exportedEntries());
  const [ofUsers, ofGroups, keys] = [read('user_mappings'), read('group_mappings'), read('svcaccts')];
  const external = [
    ...[...ofUsers, ...ofGroups].filter(([name]) => isExternalGroup(name)),
    ...read('stsuser_mappings', true),
  ];
  const attached = {
    users: mapOf(ofUsers, (entry) => namesIn(entry).filter((name) => !isHoldPolicy(name))),
    groups: mapOf(ofGroups, namesIn),
    external: mapOf(external, namesIn),
  };
  const policies = mapOf(read('policies'), (document) => ({ policy: storedPolicy(document) }));
  const holdPolicies = [...policies.keys()].filter(isHoldPolicy);
  for (const name of holdPolicies) policies.delete(name);
  const users = mapOf(read('users'), (user, name) => ({
    secretKey: user.secretKey ?? '',
    status: statusOf(user),
    policies: attached.users.get(name) ?? [],
  }));
  const groups = mapOf(read('groups'), (group, name) => ({
    status: statusOf(group),
    members: nameSet(group.members ?? []),
    policies: attached.groups.get(name) ?? [],
  }));
  const externalKeys = new Set(
    keys.flatMap(([name, { claims }]) => (isExternal(claims) || name === 'site-replicator-0' ? name : [])),
  );
  const accessKeys = mapOf(
    keys.filter(([name]) => !externalKeys.has(name)),
    accessKeyOf,
  );
  const holds = mapOf(ofUsers, (entry) => namesIn(entry).filter(isHoldPolicy));

  const { accessKey } = s3.credentials;
  const [, key] = keys.find(([name]) => name === accessKey) ?? [];
  const session = sessionOf(s3.credentials);
  const [user, claims] = [root ?? key?.parent ?? session.user, key?.claims ?? session.claims];
  const kind = isExternal(claims) ? 'external' : users.has(user) ? 'built-in' : 'root';
  const restriction = accessKeyOf(key ?? { sessionPolicy: sessionPolicyIn(claims) }).policy;
  return {
    policies,
    users,
    groups,
    accessKeys,
    caller: { accessKey, user, kind, claims, restriction },
    attached,
    held: new Map([...holds].filter(([name, list]) => list.length > 0 && users.has(name))),
    holdPolicies,
    externalKeys,
    externalPolicies: new Set(external.flatMap(([, entry]) => namesIn(entry))),
  };
}

/**
 * The user and claims that can be read from the credentials without asking the server. Only temporary credentials have
 * claims and name their user. For other credentials, `user` is the access key.
 */
export function sessionOf({ accessKey, sessionToken }: Target['s3']['credentials']): Pick<Caller, 'user' | 'claims'> {
  const claims = sessionToken ? decodeJwt(sessionToken) : {};
  return { user: typeof claims['parent'] === 'string' ? claims['parent'] : accessKey, claims };
}

function sessionPolicyIn({ sessionPolicy }: Json): unknown {
  return typeof sessionPolicy === 'string' ? JSON.parse(Buffer.from(sessionPolicy, 'base64').toString()) : undefined;
}

function accessKeyOf(key: ExportedEntry): Entries['accessKeys'] {
  const { parent = '', secretKey = '', name = '', description = '', expiration, sessionPolicy } = key;
  const policy = isRecord(sessionPolicy) && !isNoPolicy(sessionPolicy) ? storedPolicy(sessionPolicy) : {};
  return {
    user: parent,
    secretKey,
    status: statusOf(key),
    name,
    description,
    expiration: expirationOf(Date.parse(expiration ?? '')),
    policy,
  };
}
