/**
 * Admin API calls for users, groups, policies and access keys. Creating one never replaces an existing one, and an edit
 * sends only what was changed in the dialog.
 */
import { adminDelete, adminPath, adminGet, adminRequest } from '../base/admin.js';
import type { Consent } from '../base/consent.js';
import { conflict, expectUnchanged } from '../base/documents.js';
import { call } from '../base/http.js';
import { may, session } from '../base/session.js';

export interface User {
  readonly name: string;
  readonly policyName?: string;
  readonly status: 'enabled' | 'disabled';
  readonly memberOf?: readonly string[];
}

export interface Group {
  readonly name: string;
  readonly status: 'enabled' | 'disabled';
  readonly members: readonly string[];
  readonly policy: string;
}

type Names = readonly string[];

/** The names in a comma-separated list. */
export const listed = (text: string | undefined): Names => (text ?? '').split(',').filter((name) => name !== '');

/**
 * The server's lists of users and groups include the LDAP ones that have a policy. Their names are DNs, which contain
 * `=`.
 */
export const isLdap = (name: string): boolean => session.value?.hasLdap === true && name.includes('=');

export const mayAttach = (): boolean => may('admin:UpdatePolicyAssociation') || may('admin:AttachUserOrGroupPolicy');

export const mayChangeMembers = (): boolean => may('admin:AddUserToGroup') || may('admin:RemoveUserFromGroup');

export const builtIn =
  (list: (signal: AbortSignal) => Promise<Names>) =>
  async (signal: AbortSignal): Promise<Names> =>
    (await list(signal)).filter((name) => !isLdap(name));

export async function listUsers(signal?: AbortSignal): Promise<readonly User[]> {
  const users = await adminGet<Readonly<Record<string, Omit<User, 'name'>>>>('list-users', {}, signal);
  return Object.entries(users).map(([name, user]) => ({ name, ...user }));
}

export const listUserNames = async (signal: AbortSignal): Promise<Names> =>
  (await listUsers(signal)).map(({ name }) => name);

export const listGroupNames = (signal?: AbortSignal): Promise<Names> => adminGet<Names>('groups', {}, signal);

export const readGroup = (group: string, signal?: AbortSignal): Promise<Group> =>
  adminGet<Group>('group', { group }, signal);

export const listGroups = async (signal?: AbortSignal): Promise<readonly Group[]> =>
  Promise.all((await listGroupNames(signal)).map((group) => readGroup(group, signal)));

export const listPolicies = (signal?: AbortSignal): Promise<Readonly<Record<string, unknown>>> =>
  adminGet('list-canned-policies', {}, signal);

export const listPolicyNames = async (signal: AbortSignal): Promise<Names> => Object.keys(await listPolicies(signal));

/** The admin API replaces a user or policy of the same name. `If-None-Match: *` makes the call fail instead. */
async function create(name: string, query: Readonly<Record<string, string>>, body: unknown): Promise<void> {
  await call(adminPath(name, query), { method: 'PUT', headers: { 'if-none-match': '*' }, body: JSON.stringify(body) });
}

/**
 * The names to add and to remove. `seen` is the list that the dialog showed, `wanted` the list after the user's edit,
 * and `current` the list on the server now. Changes that `current` already has are left out.
 */
function difference(seen: Names, wanted: Names, current: Names): { readonly added: Names; readonly removed: Names } {
  return {
    added: wanted.filter((name) => !seen.includes(name) && !current.includes(name)),
    removed: seen.filter((name) => !wanted.includes(name) && current.includes(name)),
  };
}

async function changePolicies(
  holder: { readonly user: string } | { readonly group: string },
  { added, removed }: ReturnType<typeof difference>,
  source: 'builtin' | 'ldap' = 'builtin',
): Promise<void> {
  if (added.length > 0) await adminRequest('POST', `idp/${source}/policy/attach`, {}, { ...holder, policies: added });
  if (removed.length > 0)
    await adminRequest('POST', `idp/${source}/policy/detach`, {}, { ...holder, policies: removed });
}

/** @param name a DN, or a user's login name */
export async function saveLdapPolicies(
  kind: 'user' | 'group',
  name: string,
  seen: Names,
  wanted: Names,
): Promise<void> {
  type Entities = Partial<Record<`${typeof kind}Mappings`, readonly { readonly policies: Names }[]>>;
  const holder = kind === 'user' ? { user: name } : { group: name };
  const entities = await adminGet<Entities>('idp/ldap/policy-entities', holder);
  await changePolicies(holder, difference(seen, wanted, entities[`${kind}Mappings`]?.[0]?.policies ?? []), 'ldap');
}

const updateGroup = (group: string, members: Names, isRemove: boolean): Promise<string> =>
  adminRequest('PUT', 'update-group-members', {}, { group, members, isRemove });

export async function createUser(name: string, secretKey: string): Promise<User> {
  await create('add-user', { accessKey: name }, { secretKey, status: 'enabled' });
  return { name, status: 'enabled' };
}

export async function readUser(name: string, signal?: AbortSignal): Promise<User> {
  const user = (await listUsers(signal)).find((one) => one.name === name);
  if (user === undefined) throw conflict();
  return user;
}

/** @param wanted the values from the dialog; an empty `secretKey` keeps the current secret key */
export async function saveUser(
  seen: User,
  current: User,
  wanted: { readonly secretKey: string; readonly policies: Names; readonly groups: Names },
): Promise<void> {
  const { name, status } = current;
  const { secretKey, policies } = wanted;
  const groups = difference(seen.memberOf ?? [], wanted.groups, current.memberOf ?? []);
  // The server creates a group when a member is added to it, which would bring back a group that was just deleted.
  const existing = groups.added.length === 0 ? [] : await listGroupNames();
  if (groups.added.some((group) => !existing.includes(group))) throw conflict();
  if (secretKey !== '') await adminRequest('PUT', 'add-user', { accessKey: name }, { secretKey, status });
  await changePolicies({ user: name }, difference(listed(seen.policyName), policies, listed(current.policyName)));
  for (const group of groups.added) await updateGroup(group, [name], false);
  for (const group of groups.removed) await updateGroup(group, [name], true);
}

export async function createGroup(name: string, members: Names): Promise<Group> {
  await create('update-group-members', {}, { group: name, members, isRemove: false });
  return { name, status: 'enabled', members, policy: '' };
}

export async function saveGroup(seen: Group, members: Names, policies: Names): Promise<void> {
  const { name } = seen;
  const current = await readGroup(name);
  const { added, removed } = difference(seen.members, members, current.members);
  if (added.length > 0) await updateGroup(name, added, false);
  if (removed.length > 0) await updateGroup(name, removed, true);
  await changePolicies({ group: name }, difference(listed(seen.policy), policies, listed(current.policy)));
}

export async function deleteGroup(_: Consent, { name, members }: Group): Promise<void> {
  if (members.length > 0) await updateGroup(name, members, true);
  // The admin API deletes an empty group when it is asked to remove an empty list of members.
  await updateGroup(name, [], true);
}

export const readKey = (accessKey: string, signal: AbortSignal): Promise<object> =>
  adminGet('info-service-account', { accessKey }, signal);

/** The server keeps the attributes that the change omits. */
export const updateKey = (accessKey: string, change: object): Promise<string> =>
  adminRequest('POST', 'update-service-account', { accessKey }, change);

export const createPolicy = (name: string, document: unknown): Promise<void> =>
  create('add-canned-policy', { name }, document);

/** Rejects if the policy on the server differs from `seen`, the document that the page loaded earlier. */
export const expectPolicy = async (name: string, seen: unknown, signal?: AbortSignal): Promise<void> =>
  expectUnchanged(seen, (await listPolicies(signal))[name]);

export async function replacePolicy(name: string, seen: unknown, document: object): Promise<void> {
  await expectPolicy(name, seen);
  await adminRequest('PUT', 'add-canned-policy', { name }, document);
}

export const deletePolicy = (consent: Consent, name: string): Promise<void> =>
  adminDelete(consent, 'remove-canned-policy', { name });
