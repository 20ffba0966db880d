/** The users, groups, policies and access keys of a server, in a form that can be compared with another's. */
import { shell } from '../../base/index.js';
import { comparablePolicy, policyPermissions } from '../../policy/index.js';
import { Identities, type ExportedEntry } from '../identities/index.js';
import type { S3 } from '../s3.js';

export interface Identity {
  readonly kind: string;
  readonly name: string;
  /** True for an identity that site replication does not copy. */
  readonly isLocal?: boolean;
  /** The values include secret keys, and are never shown. */
  readonly fields: Readonly<Record<string, string>>;
}

const sorted = (names: readonly string[] | null | undefined): string => JSON.stringify([...new Set(names)].sort());
const statusOf = ({ status = '' }: ExportedEntry): string =>
  ['off', 'disabled'].includes(status) ? 'disabled' : 'enabled';

/** Needs `admin:ExportIAM`. */
export async function identitiesOf(s3: S3): Promise<Identity[]> {
  const read = await new Identities(s3).exportedEntries();
  const users = new Map(read('users'));
  const attachments = (all: readonly [string, ExportedEntry][], isGroup: boolean): Identity[] =>
    all.flatMap(([name, { policy = '' }]) => {
      const kind = `policies of ${isGroup ? 'group' : 'user'}`;
      const policies = sorted(policy.split(',').map((one) => one.trim()));
      return policy === '' ? [] : { kind, name, fields: { policies } };
    });
  // These policy mappings cover LDAP users and temporary credentials. Keep only the LDAP users, whose names look like a
  // distinguished name (DN).
  const ldapUsers = read('stsuser_mappings', true).filter(([name]) => /^\w+=.+,/.test(name));
  return [
    ...read('policies').map(([name, policy]) => ({
      kind: 'policy',
      name,
      fields: { statements: sorted(policyPermissions(comparablePolicy(policy, false))) },
    })),
    ...[...users].map(([name, user]) => ({
      kind: 'user',
      name,
      fields: { secretKey: user.secretKey ?? '', status: statusOf(user) },
    })),
    ...read('groups').map(([name, group]) => ({
      kind: 'group',
      name,
      fields: { members: sorted(group.members), status: statusOf(group) },
    })),
    ...read('svcaccts').flatMap(([name, key]) => accessKey(name, key, users)),
    ...attachments(read('user_mappings'), false),
    ...attachments(ldapUsers, false),
    ...attachments(read('group_mappings'), true),
  ];
}

function accessKey(name: string, key: ExportedEntry, users: ReadonlyMap<string, unknown>): Identity[] {
  const { parent = '', secretKey = '', claims, sessionPolicy } = key;
  // A key that does not expire has a time in 1970 or in the year 1.
  const expirySeconds = Math.max(0, Math.floor(Date.parse(key.expiration ?? '') / 1000) || 0);
  if (name === 'site-replicator-0' || (expirySeconds > 0 && expirySeconds * 1000 < Date.now())) return [];
  const isOfRoot = !users.has(parent) && !['ldapUser', 'sub'].some((claim) => claim in (claims ?? {}));
  const fields = {
    // The root users of two sites may have different names.
    user: isOfRoot ? '' : parent,
    secretKey,
    status: statusOf(key),
    policy: sorted(policyPermissions(comparablePolicy(sessionPolicy, false))),
    expiration: String(expirySeconds),
  };
  return [{ kind: 'access key', name, isLocal: isOfRoot, fields }];
}

/**
 * Returns advice with the commands that recreate an access key of the root user on the alias `next`. They copy the
 * key's policy from the alias `old`, because a root key without a policy has every permission.
 */
export function rootKeyRemedy({ name, fields }: Identity, old: string, next: string, exists: boolean): string {
  const hasPolicy = fields['policy'] !== sorted([]);
  const expiryMs = Number(fields['expiration']) * 1000;
  const commands = [
    hasPolicy && shell`mts admin user svcacct info ${old} ${name} --policy > key-policy.json`,
    exists && shell`mts admin accesskey remove ${next} ${name}`,
    shell`mts admin accesskey create ${next} --access-key ${name} --secret-key SECRET` +
      (hasPolicy ? ' --policy key-policy.json' : '') +
      (expiryMs > 0 ? ` --expiry ${new Date(expiryMs).toISOString().replace('.000', '')}` : ''),
    fields['status'] === 'disabled' && shell`mts admin accesskey disable ${next} ${name}`,
  ].filter((command) => command !== false);
  return `run "${commands.join(' && ')}" with its secret key, or remove it from ${old}`;
}
