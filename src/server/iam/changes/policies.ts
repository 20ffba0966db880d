/** Named policies and their attachments. */
import { StorageError } from '../../../shared/base/index.js';
import { checkPolicyName, normalName, refuse, requireVersion, validatePolicy } from '../../../shared/policy/index.js';
import type { Directory } from '../accounts/directory.js';
import { attachmentOf, namesIn, pathOf, type Attachment } from '../accounts/documents.js';
import type { Draft } from './draft.js';
import { knownGroup, policyOf, userOf } from './known.js';

/** A user or group that policies are attached to. External ones belong to an identity provider such as LDAP. */
export type PolicyHolder =
  | { readonly user: string }
  | { readonly group: string }
  | { readonly externalUser: string }
  | { readonly externalGroup: string };

/** @param input JSON as bytes, or a parsed value. Throws policy-invalid with the path of the problem. */
export async function putPolicy(draft: Draft, name: string, input: unknown): Promise<void> {
  checkPolicyName(name);
  const document = validatePolicy(input);
  if (document.Statement.length === 0) refuse('must have at least one statement', 'Statement');
  requireVersion(document);
  await writePolicy(draft, name, document);
}

/** The caller has validated the name and the document. */
export async function writePolicy(draft: Draft, name: string, document: object): Promise<void> {
  const createdAt = draft.directory.policy(name)?.createdAt ?? draft.updatedAt;
  await draft.write(pathOf.policy(name), {
    Version: 1,
    Policy: document,
    CreateDate: createdAt,
    UpdateDate: draft.updatedAt,
  });
}

/** Does nothing if the policy does not exist. Throws policy-in-use. */
export async function removePolicy(draft: Draft, name: string): Promise<void> {
  const { users: holders, groups } = holdersOf(draft, name);
  // OpenID and certificate logins also record their policies as attachments. Those cannot be detached, so they must not
  // block the removal.
  const users = holders.filter((user) => draft.directory.users.has(user) || isLdapUser(user));
  if (users.length + groups.length > 0)
    throw new StorageError(
      'policy-in-use',
      `The policy ${name} is attached to ${[...users, ...groups.map((group) => `the group ${group}`)].slice(0, 5).join(', ')}; detach it first`,
    );
  await draft.remove(pathOf.policy(name));
}

/** True for a DN. Certificate users (`tls:…`, `tls/…`) are excluded, because their common name may look like a DN. */
export const isLdapUser = (name: string): boolean => !/^tls[:/]/.test(name) && normalName(name) !== undefined;

/** Users and groups that a policy is attached to. */
export function holdersOf(
  { directory }: Pick<Draft, 'directory'>,
  policy: string,
): { readonly users: readonly string[]; readonly groups: readonly string[] } {
  const having = (all: ReadonlyMap<string, Attachment>): string[] =>
    [...all].flatMap(([name, { policies }]) => (policies.includes(policy) ? [name] : [])).sort();
  return {
    users: [
      ...having(directory.userAttachments).filter((user) => directory.users.has(user)),
      ...having(directory.externalAttachments),
    ],
    groups: having(directory.groupAttachments),
  };
}

/** All policies of a user and their groups, as one document. */
export function policyOfUser(directory: Directory, user: string, groups: readonly string[]): object {
  const documents = [...new Set(directory.attachedTo(user, groups))].flatMap(
    (name) => (directory.policy(name)?.document ?? []) as { readonly Statement?: readonly unknown[] },
  );
  return { Version: '2012-10-17', Statement: documents.flatMap(({ Statement = [] }) => Statement) };
}

/** Returns the newly attached policies. Throws policy-not-found, and policy-unchanged if all were already attached. */
export async function attachPolicies(
  draft: Draft,
  holder: PolicyHolder,
  names: readonly string[],
): Promise<readonly string[]> {
  const path = locationOf(draft, holder);
  const before = await attachedAt(draft, path);
  const added = [...new Set(names)].filter((name) => !before.includes(name));
  for (const name of added) policyOf(draft, name);
  if (added.length === 0) throw unchanged('already attached');
  // Sorted as in MinIO, so that comparing two servers shows no difference.
  await attach(draft, path, [...before, ...added].sort());
  return added;
}

/** Returns the detached policies. Throws policy-unchanged if none of `names` was attached. */
export async function detachPolicies(
  draft: Draft,
  holder: PolicyHolder,
  names: readonly string[],
): Promise<readonly string[]> {
  const path = locationOf(draft, holder);
  const before = await attachedAt(draft, path);
  const removed = [...new Set(names)].filter((name) => before.includes(name));
  if (removed.length === 0) throw unchanged('not attached');
  await attach(
    draft,
    path,
    before.filter((name) => !removed.includes(name)),
  );
  return removed;
}

/** Replaces all attached policies; an empty list detaches all. */
export async function setPolicies(draft: Draft, holder: PolicyHolder, list: string): Promise<void> {
  const names = namesIn(list);
  for (const name of names) policyOf(draft, name);
  await attach(draft, locationOf(draft, holder), names);
}

function locationOf(draft: Draft, holder: PolicyHolder): string {
  if ('externalUser' in holder) return pathOf.attachedToOutsider(holder.externalUser);
  if ('externalGroup' in holder) return pathOf.attachedToGroup(holder.externalGroup);
  if ('user' in holder) {
    userOf(draft, holder.user);
    return pathOf.attachedToUser(holder.user);
  }
  if (!knownGroup(draft, holder.group).isEnabled)
    throw new StorageError('group-disabled', `The group ${holder.group} is disabled; enable it first`);
  return pathOf.attachedToGroup(holder.group);
}

const attachedAt = async (draft: Draft, path: string): Promise<readonly string[]> =>
  attachmentOf((await draft.read(path)) ?? {}).policies;

const attach = (draft: Draft, path: string, names: readonly string[]): Promise<void> =>
  names.length === 0
    ? draft.remove(path)
    : draft.write(path, { version: 1, policy: names.join(','), updatedAt: draft.updatedAt });

const unchanged = (how: string): StorageError =>
  new StorageError('policy-unchanged', `Nothing was changed: these policies are ${how}`);
