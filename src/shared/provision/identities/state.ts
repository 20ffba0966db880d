/** The identities of a server, in the form of a file's entries. */
import { isRecord } from '../../base/index.js';
import type { AccountStatus, ExportedEntry } from '../../client/index.js';
import { decodeJwt } from '../../encoding/index.js';
import { isExternalGroup, isNoPolicy } from '../../policy/index.js';
import { storedPolicy } from '../documents.js';
import { about, type Target } from '../target.js';
import { expirationOf, nameSet, type Entries, type Json } from '../types.js';

/** It denies everything to a user whose permissions cannot be changed safely while they are in use. */
export const HOLD_POLICY = 'mts-apply-in-progress';

export const IDENTITY_SECTIONS = ['policies', 'users', 'groups', 'accessKeys'] as const;
export type IdentitySection = (typeof IDENTITY_SECTIONS)[number];
export type IdentityState = { readonly [Name in IdentitySection]: ReadonlyMap<string, Entries[Name]> };

export interface Caller {
  readonly accessKey: string;
  /** The caller itself, or the owner of its access key or temporary credentials. */
  readonly user: string;
  readonly kind: 'root' | 'built-in' | 'external';
}

export interface ServerIdentities extends IdentityState {
  readonly caller: Caller;
  /** Policies can be attached to a name that no user or group has. One that is created gets them. */
  readonly attached: Readonly<Record<'users' | 'groups', ReadonlyMap<string, readonly string[]>>>;
  /** The users who still have the hold policy of an interrupted run. The other members leave that policy out. */
  readonly held: ReadonlySet<string>;
  readonly hasHoldPolicy: boolean;
  /** A file does not manage the access keys and attachments of LDAP and OpenID users. */
  readonly externalKeys: ReadonlySet<string>;
  readonly externalPolicies: ReadonlySet<string>;
}

const statusOf = ({ status = '' }: ExportedEntry): AccountStatus =>
  ['off', 'disabled'].includes(status) ? 'disabled' : 'enabled';
const namesIn = ({ policy = '' }: ExportedEntry): string[] =>
  nameSet(policy.split(',').flatMap((name) => name.trim() || []));
const isExternal = (claims: Json | null | undefined): boolean =>
  ['ldapUser', 'sub', 'roleArn'].some((claim) => claim in (claims ?? {}));

const mapOf = <T>(
  entries: readonly [string, ExportedEntry][],
  convert: (entry: ExportedEntry, name: string) => T,
): Map<string, T> => new Map(entries.map(([name, entry]) => [name, convert(entry, name)]));

/** Only the IAM export shows whether a secret key differs, and it is complete or fails. */
export async function readIdentities({ s3, iam, root }: Target): Promise<ServerIdentities> {
  const read = await about('Reading the identities (admin:ExportIAM)', iam.exportedEntries());
  const [ofUsers, ofGroups, keys] = [read('user_mappings'), read('group_mappings'), read('svcaccts')];
  const attached = {
    users: mapOf(ofUsers, (entry) => namesIn(entry).filter((name) => name !== HOLD_POLICY)),
    groups: mapOf(ofGroups, namesIn),
  };
  const policies = mapOf(read('policies'), (document) => ({ policy: storedPolicy(document) }));
  const hasHoldPolicy = policies.delete(HOLD_POLICY);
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
  const external = [
    ...read('stsuser_mappings', true),
    ...[...ofUsers, ...ofGroups].filter(([name]) => isExternalGroup(name)),
  ];

  const { accessKey, sessionToken } = s3.credentials;
  const claims = sessionToken ? decodeJwt(sessionToken) : {};
  const user =
    root ?? accessKeys.get(accessKey)?.user ?? (typeof claims['parent'] === 'string' ? claims['parent'] : accessKey);
  const kind = externalKeys.has(accessKey) || isExternal(claims) ? 'external' : users.has(user) ? 'built-in' : 'root';
  return {
    policies,
    users,
    groups,
    accessKeys,
    caller: { accessKey, user, kind },
    attached,
    held: new Set(ofUsers.flatMap(([name, entry]) => (namesIn(entry).includes(HOLD_POLICY) ? name : []))),
    hasHoldPolicy,
    externalKeys,
    externalPolicies: new Set(external.flatMap(([, entry]) => namesIn(entry))),
  };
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
