/** Export and import of all users, groups, policies and access keys. */
import { StorageError } from '../../../shared/base/index.js';
import { isExternalGroup } from '../../../shared/policy/index.js';
import type { Directory } from '../accounts/directory.js';
import { namesIn, SITE_ACCESS_KEY, type Account, type Attachment, type Document } from '../accounts/documents.js';
import { ldapNameClaims, sessionPolicyIn, sessionPolicyOf, tokenClaims } from '../accounts/session-token.js';
import { importAccessKey, type NewAccessKey } from './access-keys.js';
import type { ArchivedKey, ArchiveKind, IdentityArchive } from './archive-schema.js';
import type { Draft } from './draft.js';
import type { Grantor } from './grantor.js';
import { joinGroup } from './groups.js';
import { knownGroup, refuseSiteKey } from './known.js';
import { putPolicy, removePolicy, setPolicies, type PolicyHolder } from './policies.js';
import { putUser } from './users.js';

export interface Imported {
  readonly kind: ArchiveKind;
  readonly name: string;
  /** Empty unless the entry is a policy attachment. */
  readonly policies: readonly string[];
  readonly outcome: 'added' | 'removed' | { readonly failure: string };
}

export function exportIdentities(directory: Directory): Readonly<Record<ArchiveKind, Document>> {
  const attachments = (all: ReadonlyMap<string, Attachment>): Document =>
    mapped(all, ({ policies, updatedAt }) => ({ version: 1, policy: policies.join(','), updatedAt }));
  return {
    policies: Object.fromEntries(directory.policyNames.map((name) => [name, directory.policy(name)?.document])),
    users: mapped(directory.users, ({ secretKey, isEnabled, sshKeys }) => ({
      secretKey,
      status: enabledOr(isEnabled),
      sshKeys,
    })),
    groups: mapped(directory.groups, ({ isEnabled, members, updatedAt }) => ({
      version: 1,
      status: enabledOr(isEnabled),
      members,
      updatedAt,
    })),
    svcaccts: mapped(new Map([...directory.accessKeys].filter(([name]) => name !== SITE_ACCESS_KEY)), plainKey),
    user_mappings: attachments(directory.userAttachments),
    group_mappings: attachments(directory.groupAttachments),
    stsuser_mappings: attachments(directory.externalAttachments),
  };
}

/**
 * Imports a validated archive and reports the outcome of each entry. Each entry is a single write that replaces an existing
 * one; an entry that conflicts with this deployment, or that the grantor may not give, fails without changing it.
 */
export async function importIdentities(
  draft: Draft,
  archive: IdentityArchive,
  grantor: Grantor,
): Promise<readonly Imported[]> {
  const all: Imported[] = [];
  const apply = async (
    entry: Omit<Imported, 'outcome'>,
    change: () => Promise<unknown>,
    isRemoval = false,
  ): Promise<void> => {
    try {
      await change();
      all.push({ ...entry, outcome: isRemoval ? 'removed' : 'added' });
    } catch (error) {
      if (!(error instanceof StorageError)) throw error;
      all.push({ ...entry, outcome: { failure: error.message } });
    }
  };
  for (const [name, document] of archive.policies ?? []) {
    // As in MinIO, an empty policy stands for its removal.
    const isEmpty = document.Statement.length === 0;
    const change = (): Promise<void> => {
      grantor.checkPolicy(name, isEmpty ? undefined : document);
      return isEmpty ? removePolicy(draft, name) : putPolicy(draft, name, document);
    };
    await apply({ kind: 'policies', name, policies: [] }, change, isEmpty);
  }
  for (const [name, { secretKey, status, sshKeys }] of archive.users ?? [])
    await apply({ kind: 'users', name, policies: [] }, () => {
      grantor.checkUser(name);
      return putUser(draft, name, { secretKey, isEnabled: status, sshKeys });
    });
  for (const [name, { members, status }] of archive.groups ?? [])
    await apply({ kind: 'groups', name, policies: [] }, () => {
      grantor.checkMembers(name, members);
      return joinGroup(draft, name, members, { disables: !status });
    });
  for (const [name, archived] of archive.svcaccts ?? [])
    await apply({ kind: 'svcaccts', name, policies: [] }, () => {
      const key = keyIn(name, archived);
      grantor.checkImportedKey(key);
      return importAccessKey(draft, key);
    });
  for (const kind of ['user_mappings', 'group_mappings', 'stsuser_mappings'] as const)
    for (const [name, { policy }] of archive[kind] ?? [])
      await apply({ kind, name, policies: namesIn(policy) }, () => {
        const holder = holderOf(draft, kind, name);
        grantor.checkAttachments(holder, namesIn(policy));
        return setPolicies(draft, holder, policy);
      });
  return all;
}

function holderOf(draft: Draft, kind: ArchiveKind, name: string): PolicyHolder {
  if (kind !== 'group_mappings') return kind === 'user_mappings' ? { user: name } : { externalUser: name };
  // Treated as an external group, so that a disabled group gets its policies too. Only the directory knows LDAP groups.
  if (!isExternalGroup(name)) knownGroup(draft, name);
  return { externalGroup: name };
}

const enabledOr = (isEnabled: boolean): string => (isEnabled ? 'enabled' : 'disabled');
const mapped = <T>(all: ReadonlyMap<string, T>, form: (value: T) => object): Document =>
  Object.fromEntries([...all].map(([name, value]) => [name, form(value)]));

function plainKey(account: Account): object {
  const { accessKey, secretKey, parent, groups, name, description, expiresMs, isEnabled, sessionToken } = account;
  const { sessionPolicy: _, ...claims } = tokenClaims(sessionToken);
  return {
    parent,
    accessKey,
    secretKey,
    groups,
    claims: { ...claims, ...(account.ldapNames && ldapNameClaims(account.ldapNames)) },
    sessionPolicy: sessionPolicyOf(sessionToken) ?? null,
    status: isEnabled ? 'on' : 'off',
    name,
    description,
    ...(expiresMs !== undefined && { expiration: new Date(expiresMs).toISOString() }),
  };
}

function keyIn(accessKey: string, key: ArchivedKey): NewAccessKey {
  const { secretKey, parent, groups, name, description, status, sessionPolicy, expiration } = key;
  refuseSiteKey(accessKey);
  if (key.accessKey !== '' && key.accessKey !== accessKey)
    throw new StorageError('access-key-invalid', 'The field accessKey differs from the name of its entry');
  // MinIO also exports the policy as plain text; that copy would outlive a change of the policy.
  const { 'sessionPolicy-extracted': _, ...claims } = Object.fromEntries(key.claims);
  return {
    accessKey,
    secretKey,
    user: parent,
    groups,
    claims,
    name,
    description,
    isEnabled: status,
    policy: sessionPolicy ?? sessionPolicyIn(claims) ?? null,
    expires: { ms: expiration },
  };
}
