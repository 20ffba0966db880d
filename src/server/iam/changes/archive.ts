/** Export and import of all users, groups, policies and access keys. */
import { StorageError } from '../../../shared/base/index.js';
import { isExternalGroup } from '../../../shared/policy/index.js';
import type { Directory } from '../accounts/directory.js';
import { namesIn, SITE_ACCESS_KEY, type Account, type Attachment, type Document } from '../accounts/documents.js';
import { ldapNameClaims, sessionPolicyIn, sessionPolicyOf, tokenClaims } from '../accounts/session-token.js';
import { importAccessKey, type NewAccessKey } from './access-keys.js';
import { ARCHIVE_KINDS, type ArchivedKey, type ArchiveKind, type IdentityArchive } from './archive-schema.js';
import type { Draft } from './draft.js';
import type { Grantor } from './grantor.js';
import { joinGroup } from './groups.js';
import { knownGroup, refuseSiteKey } from './known.js';
import { putPolicy, removePolicy, setPolicies, type PolicyHolder } from './policies.js';
import { putUser } from './users.js';

const MAPPINGS = ['user_mappings', 'group_mappings', 'stsuser_mappings'] as const;
const isMapping = (kind: ArchiveKind): kind is (typeof MAPPINGS)[number] => kind.endsWith('_mappings');
/**
 * After this many imported entries, the other server processes are asked to load them. A batch must be small enough for
 * them to load within one second.
 */
const PUBLISHED_AT_ONCE = 256;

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
 * Imports a validated archive and reports the outcome of each entry. An entry replaces an existing one. If it conflicts
 * with this deployment or would grant more than the requester may, it fails and the existing entry stays.
 *
 * A user who is new or disabled is enabled only after all groups and attachments, and access keys come last. Otherwise
 * an account could be used with the Allow of one document before the Deny of another has been written.
 */
export async function importIdentities(
  draft: Draft,
  archive: IdentityArchive,
  grantor: Grantor,
): Promise<readonly Imported[]> {
  const entries = new Entries(draft);
  await entries.import('policies', archive.policies, (name, document) => {
    grantor.checkPolicy(name, isRemoval(document) ? undefined : document);
    return isRemoval(document) ? removePolicy(draft, name) : putPolicy(draft, name, document);
  });
  const hasRestrictions = (['groups', ...MAPPINGS] as const).some((kind) => (archive[kind]?.size ?? 0) > 0);
  const waiting = new Map<string, Parameters<typeof putUser>[2]>();
  await entries.import('users', archive.users, async (name, { secretKey, status, sshKeys }) => {
    grantor.checkUser(name);
    const waits = status && hasRestrictions && draft.directory.users.get(name)?.isEnabled !== true;
    await putUser(draft, name, { secretKey, isEnabled: status && !waits, sshKeys });
    if (waits) waiting.set(name, { secretKey, isEnabled: true });
  });
  await entries.import('groups', archive.groups, (name, { members, status }) => {
    grantor.checkMembers(name, members);
    return joinGroup(draft, name, members, { disables: !status });
  });
  for (const kind of MAPPINGS)
    await entries.import(kind, archive[kind], (name, { policy }) => {
      const holder = holderOf(draft, kind, name);
      grantor.checkAttachments(holder, namesIn(policy));
      return setPolicies(draft, holder, policy);
    });
  const missingFor = missingRestrictions(draft.directory, archive, entries);
  await entries.import('users', waiting, (name, user) => {
    const missing = missingFor(name);
    if (missing === undefined) return putUser(draft, name, user);
    const problem = `${missing} was not imported and may restrict the user; correct it and import again`;
    throw new StorageError('identity-refused', `The user ${name} is stored but disabled, because ${problem}`);
  });
  // An access key cannot own another access key. A key whose parent is another key of the archive is imported last, so
  // that the parent already exists and `importAccessKey` refuses the key.
  const keys = [...(archive.svcaccts ?? [])];
  const isOfKey = ([, { parent }]: (typeof keys)[number]): boolean => archive.svcaccts?.has(parent) === true;
  for (const some of [keys.filter((key) => !isOfKey(key)), ...keys.filter(isOfKey).map((key) => [key])])
    await entries.import('svcaccts', some, (name, archived) => {
      const key = keyIn(name, archived);
      grantor.checkImportedKey(key);
      return importAccessKey(draft, key);
    });
  return outcomesOf(archive, entries);
}

/** As in MinIO, an empty policy stands for its removal. */
const isRemoval = (policy: { readonly Statement: readonly unknown[] } | undefined): boolean =>
  policy?.Statement.length === 0;

/** Writes the entries of one kind concurrently, and keeps their failures. */
class Entries {
  readonly #failures = new Map<string, string>();

  constructor(private readonly draft: Draft) {}

  /** Resolves when the other processes have loaded the entries, so that none loads a later kind first. */
  async import<Entry>(
    kind: ArchiveKind,
    entries: Iterable<readonly [string, Entry]> | undefined,
    change: (name: string, entry: Entry) => Promise<unknown>,
  ): Promise<void> {
    let count = 0;
    await this.draft.each(entries ?? [], async ([name, entry]) => {
      try {
        await change(name, entry);
      } catch (error) {
        if (!(error instanceof StorageError)) throw error;
        this.#failures.set(`${kind}/${name}`, error.message);
      }
      if (++count % PUBLISHED_AT_ONCE === 0) await this.draft.publish();
    });
    await this.draft.publish();
  }

  failureOf(kind: ArchiveKind, name: string): string | undefined {
    return this.#failures.get(`${kind}/${name}`);
  }
}

/**
 * Returns a function that names, for a user, an entry whose import failed and which might have restricted that user. It
 * names none for a user without any policy, who is denied everything anyway.
 */
function missingRestrictions(
  directory: Directory,
  archive: IdentityArchive,
  entries: Entries,
): (user: string) => string | undefined {
  const hasFailed = (kind: ArchiveKind) => (name: string) => entries.failureOf(kind, name) !== undefined;
  const failedGroupOf = new Map(
    [...(archive.groups ?? [])].flatMap(([group, { members }]) =>
      hasFailed('groups')(group) ? members.map((member) => [member, group] as const) : [],
    ),
  );
  return (user) => {
    const groups = directory.groupsOf(user);
    const policies = [
      directory.userAttachments.get(user) ?? directory.externalAttachments.get(user),
      ...groups.map((group) => directory.groupAttachments.get(group)),
    ].flatMap((attachment) => attachment?.policies ?? []);
    if (policies.length === 0) return undefined;
    if (hasFailed('user_mappings')(user)) return 'their policy attachment';
    if (failedGroupOf.has(user)) return `the group ${failedGroupOf.get(user)}`;
    const [group, policy] = [groups.find(hasFailed('group_mappings')), policies.find(hasFailed('policies'))];
    if (group !== undefined) return `the policy attachment of the group ${group}`;
    return policy && `the policy ${policy}`;
  };
}

function outcomesOf(archive: IdentityArchive, entries: Entries): Imported[] {
  return ARCHIVE_KINDS.flatMap((kind) => {
    const mappings = isMapping(kind) ? archive[kind] : undefined;
    return [...(archive[kind]?.keys() ?? [])].map((name): Imported => {
      const failure = entries.failureOf(kind, name);
      const isRemoved = kind === 'policies' && isRemoval(archive.policies?.get(name));
      return {
        kind,
        name,
        policies: namesIn(mappings?.get(name)?.policy),
        outcome: failure !== undefined ? { failure } : isRemoved ? 'removed' : 'added',
      };
    });
  });
}

function holderOf(draft: Draft, kind: ArchiveKind, name: string): PolicyHolder {
  if (kind !== 'group_mappings') return kind === 'user_mappings' ? { user: name } : { externalUser: name };
  // Return `externalGroup` even for a built-in group, because `setPolicies` refuses a disabled `group`, but does not
  // check an `externalGroup` at all. So check here that the group exists, except for an LDAP group, where that is not
  // possible.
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
  // MinIO also exports the key's policy as plain text in this claim. Drop it, because it would keep the old text after
  // a change of the policy.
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
