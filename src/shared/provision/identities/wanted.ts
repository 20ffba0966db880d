/** The identities that a server has once a provisioning file is applied. */
import { suggestion } from '../../base/index.js';
import { BUILT_IN_DOCUMENTS, checkKeyAttributes, checkUserName } from '../../policy/index.js';
import type { ProvisioningFile } from '../file/read.js';
import { ChangeRefused } from '../target.js';
import { ROOT_USER, type Declared, type Entries } from '../types.js';
import type { IdentitySection, IdentityState, ServerIdentities } from './state.js';

/** Servers accept no expiration that is nearer than this. */
const LIFETIME_MIN_MS = 15 * 60_000;

interface Options {
  readonly prunes: boolean;
  readonly nowMs: number;
  readonly warnings: Set<string>;
  /**
   * If set, every refused field is reported to this callback, and no ChangeRefused is thrown. After such a report, the
   * result of `wantedIdentities` is not valid.
   */
  readonly onRefusal?: (refusal: ChangeRefused) => void;
}

/** Runs the checks of one field. */
type Attempt = (checks: () => void) => void;

/** Throws UsageError for an entry that refers to a missing user or policy, or that conflicts with the server. */
export function wantedIdentities(
  current: ServerIdentities,
  file: ProvisioningFile,
  { prunes, nowMs, warnings, onRefusal }: Options,
): IdentityState {
  const attempt: Attempt = (checks) => {
    try {
      checks();
    } catch (error) {
      if (onRefusal === undefined || !(error instanceof ChangeRefused)) throw error;
      onRefusal(error);
    }
  };
  const merged = <Name extends IdentitySection>(
    section: Name,
    blank: (name: string) => Entries[Name],
  ): Map<string, Entries[Name]> => {
    const entries = new Map<string, Entries[Name]>((current as IdentityState)[section]);
    for (const [name, entry] of file.declared[section])
      entries.set(name, { ...(entries.get(name) ?? blank(name)), ...entry });
    return entries;
  };
  const status = 'enabled';
  const wanted = {
    policies: merged('policies', () => ({ policy: {} })),
    users: merged('users', (name) => ({ secretKey: '', status, policies: current.attached.users.get(name) ?? [] })),
    groups: merged('groups', (name) => ({ status, members: [], policies: current.attached.groups.get(name) ?? [] })),
    accessKeys: merged('accessKeys', () => ({
      user: '',
      secretKey: '',
      status,
      name: '',
      description: '',
      expiration: 'never',
      policy: {},
    })),
  };
  for (const [name, declared] of file.declared.accessKeys) {
    const key = { ...(wanted.accessKeys.get(name) as Entries['accessKeys']), user: ownerOf(current, name, declared) };
    const { expiration } = key;
    const [before, ms] = [current.accessKeys.get(name)?.expiration, Date.parse(expiration) || undefined];
    wanted.accessKeys.set(name, key);
    if (expiration === before) continue;
    if (ms === undefined || ms >= nowMs + LIFETIME_MIN_MS)
      attempt(() =>
        file.check(['accessKeys', name, 'expiration'], () => checkKeyAttributes({ expires: { ms } }, nowMs)),
      );
    else if (before !== undefined && Date.parse(before) <= Math.max(ms, nowMs))
      wanted.accessKeys.set(name, { ...key, expiration: before });
    else {
      const reason = ms <= nowMs ? `expired at ${expiration}` : `expires at ${expiration}, too soon for the server`;
      warnings.add(`Access key ${name} is ${before === undefined ? 'not created' : 'removed'}, because it ${reason}.`);
      wanted.accessKeys.delete(name);
    }
  }
  checkAccounts(current, wanted, file, attempt);
  checkReferences(current, wanted, file, attempt);
  return prunes ? pruned(current, wanted, file.declared) : wanted;
}

/**
 * The owner of an access key: the file's `user`, or else the current owner.
 *
 * The placeholder `ROOT_USER` is replaced by the root user's name, which is known only if the file is applied with root
 * credentials. With other credentials, the key's current owner is assumed to be the root user if no built-in user has
 * that name. Otherwise the placeholder stays.
 */
function ownerOf(
  { caller, users, accessKeys }: ServerIdentities,
  name: string,
  { user = '' }: Partial<Entries['accessKeys']>,
): string {
  const owner = accessKeys.get(name)?.user;
  if (user !== ROOT_USER || users.has(user)) return user || (owner ?? '');
  if (caller.kind === 'root') return caller.user;
  return owner === undefined || users.has(owner) ? user : owner;
}

function checkAccounts(
  current: ServerIdentities,
  wanted: IdentityState,
  { declared, problem, check }: ProvisioningFile,
  attempt: Attempt,
): void {
  for (const [section, other] of [
    ['users', 'accessKeys'],
    ['accessKeys', 'users'],
  ] as const)
    for (const [name, { secretKey }] of declared[section])
      attempt(() => {
        if (current[section].has(name) || !wanted[section].has(name)) return;
        const place = [section, name, 'accessKey'] as const;
        if (section === 'users') check(place, () => checkUserName(name));
        if (current.caller.kind === 'root' && name === current.caller.user)
          throw problem(place, `${name} is the root user, whom only the server's environment sets`);
        if (wanted[other].has(name) || current.externalKeys.has(name))
          throw problem(place, `another user or access key has the name ${name}`);
        if (secretKey === undefined)
          throw problem([section, name, 'secretKey'], `required, because ${name} does not exist yet`);
      });
}

function checkReferences(
  current: ServerIdentities,
  wanted: IdentityState,
  { declared, problem }: ProvisioningFile,
  attempt: Attempt,
): void {
  const requireAll = (
    place: Parameters<typeof problem>[0],
    section: 'policies' | 'users',
    names: readonly string[] = [],
  ): void => {
    const missing = names.find((name) => !wanted[section].has(name));
    if (missing === undefined) return;
    const known = [...wanted[section].keys()];
    throw problem(
      place,
      `${missing} is not among the ${section} of the file or the server${known.length > 0 ? `; ${suggestion(missing, known)}` : ''}`,
    );
  };
  for (const section of ['users', 'groups'] as const)
    for (const [name, { policies }] of declared[section])
      attempt(() => requireAll([section, name, 'policies'], 'policies', policies));
  for (const [name, { members }] of declared.groups)
    attempt(() => requireAll(['groups', name, 'members'], 'users', members));
  for (const [name, key] of declared.accessKeys)
    attempt(() => {
      if (key.user === undefined) return;
      const user = ownerOf(current, name, key);
      const [owner, place] = [current.accessKeys.get(name)?.user, ['accessKeys', name, 'user'] as const];
      if (owner !== undefined && owner !== user)
        throw problem(place, `the key belongs to ${owner}, and cannot change its user; remove it first`);
      if (owner === undefined && user === ROOT_USER && !wanted.users.has(user))
        throw problem(place, 'only the root user can give the root user an access key');
      if (owner === undefined && (current.caller.kind !== 'root' || user !== current.caller.user))
        requireAll(place, 'users', [user]);
    });
}

/** Keeps what the file declares or refers to, and every policy that stays attached. */
function pruned(current: ServerIdentities, wanted: IdentityState, declared: Declared): IdentityState {
  const only = <T>(entries: ReadonlyMap<string, T>, names: Iterable<string | undefined>): Map<string, T> => {
    const kept = new Set(names);
    return new Map([...entries].filter(([name]) => kept.has(name)));
  };
  const users = only(wanted.users, [
    ...declared.users.keys(),
    ...[...declared.groups.values()].flatMap(({ members }) => members),
    ...[...declared.accessKeys.values()].map(({ user }) => user),
  ]);
  const groups = only(wanted.groups, declared.groups.keys());
  for (const [name, group] of groups)
    groups.set(name, { ...group, members: group.members.filter((user) => users.has(user)) });
  const policies = only(wanted.policies, [
    ...declared.policies.keys(),
    ...Object.keys(BUILT_IN_DOCUMENTS),
    ...current.externalPolicies,
    ...[...users.values(), ...groups.values()].flatMap((holder) => holder.policies),
  ]);
  return { policies, users, groups, accessKeys: only(wanted.accessKeys, declared.accessKeys.keys()) };
}
