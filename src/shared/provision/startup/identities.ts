/**
 * The identities that a start declares: without what the file takes away, and with what the edit added. Attaching a
 * Deny or joining a group that has one takes away, and the opposite adds.
 */
import { getOrInsert } from '../../base/index.js';
import { isSamePolicy, notAmong, unordered } from '../documents.js';
import { markOf } from '../identities/holds.js';
import type { IdentitySection, ServerIdentities } from '../identities/state.js';
import { without } from '../identities/transition.js';
import {
  isEmpty,
  nameSet,
  ROOT_USER,
  SECTIONS,
  withoutField,
  type Declared,
  type Entries,
  type Json,
} from '../types.js';
import { editedKeyPolicy, editedPolicy, grantsOf, policyOf, realDenialsOf, withStatement } from './policies.js';
import { mapEntries, type Versions } from './versions.js';

/** A policy with both effects can be neither kept nor dropped safely. Its holder gets a copy with only its denials. */
const DENIALS_PREFIX = 'mts-denials-of-';

type Names = readonly string[];
type Result = { readonly [Name in IdentitySection]: Map<string, Partial<Entries[Name]>> };

export interface IdentityEdit {
  readonly current: ServerIdentities;
  readonly previous: Declared;
  readonly next: Declared;
  /** The accounts that may get the secret key of the file. */
  readonly newSecrets: ReadonlySet<string>;
  /** The entries that cannot be changed, such as `user app`. */
  readonly skipped: ReadonlyMap<string, unknown>;
}

/** The previous file without the accounts that are created now, which then get all that the file declares for them. */
export function withoutCreated({ current, previous, next, newSecrets }: Omit<IdentityEdit, 'skipped'>): Declared {
  const isCreated = (section: 'users' | 'accessKeys', name: string): boolean =>
    next[section].has(name) && newSecrets.has(name) && !current[section].has(name);
  return mapEntries(previous, (entry, section, name) => {
    if (section === 'users' || section === 'accessKeys') return isCreated(section, name) ? undefined : entry;
    if (section !== 'groups') return entry;
    const members = previous.groups.get(name)?.members?.filter((user) => !isCreated('users', user));
    // A removed group returns with its policies for new members, but not for the others.
    const returns = !current.groups.has(name) && without(next.groups.get(name)?.members, members).length > 0;
    return { ...(!returns && entry), ...(members && { members }) };
  });
}

export const editedIdentities = (edit: IdentityEdit): Omit<Declared, 'buckets'> => new EditedIdentities(edit).result;

const editedStatus = ({ current, previous, next }: Versions<string | undefined>): string | undefined =>
  next === 'disabled' || (next === 'enabled' && previous !== 'enabled') ? next : current;

class EditedIdentities {
  readonly result: Result = { policies: new Map(), users: new Map(), groups: new Map(), accessKeys: new Map() };
  /** The documents after the start. */
  readonly #documents: Map<string, Json>;
  /** The users who get nothing new, because a group that may restrict them is incomplete. */
  readonly #blocked = new Set<string>();
  /** By user: the policies whose denials replace a membership. */
  readonly #inherited = new Map<string, string[]>();

  constructor(private readonly edit: IdentityEdit) {
    const { current, next } = edit;
    this.#documents = new Map([...current.policies].map(([name, { policy }]) => [name, policy]));
    for (const [name, { policy = {} }] of next.policies) this.#policy(name, policy);
    for (const [name, { members }] of next.groups)
      if (this.#isIncomplete('groups', name))
        for (const user of without(members, current.groups.get(name)?.members)) this.#blocked.add(user);
    for (const name of next.groups.keys()) this.#group(name);
    const mark = markOf(next);
    // Declaring a user lifts their hold, which only its own file may do.
    const others = [...this.#inherited.keys(), ...current.held.keys()].filter(
      (name) => current.held.get(name)?.includes(mark) ?? true,
    );
    for (const name of new Set([...next.users.keys(), ...others])) this.#user(name);
    for (const name of next.accessKeys.keys()) this.#accessKey(name);
  }

  #isSkipped(section: IdentitySection, name: string): boolean {
    return this.edit.skipped.has(`${SECTIONS[section].kind} ${name}`);
  }

  /** True if the entry lacks a policy that may restrict its other ones, so that nothing may be added to it. */
  #isIncomplete(section: 'users' | 'groups', name: string): boolean {
    const { previous, next } = this.edit;
    const { policies = [] } = next[section].get(name) ?? {};
    const isUnknown = (policy: string): boolean => !this.#documents.has(policy) && !next.policies.has(policy);
    return (
      this.#isSkipped(section, name) ||
      (section === 'users' && this.#blocked.has(name)) ||
      policies.some((policy) => this.#isSkipped('policies', policy)) ||
      without(policies, previous[section].get(name)?.policies).some(isUnknown)
    );
  }

  #willExist(user: string): boolean {
    const { current, next, newSecrets } = this.edit;
    return (
      current.users.has(user) || (next.users.has(user) && newSecrets.has(user) && !this.#isIncomplete('users', user))
    );
  }

  /** Fields that already match are left out, so that the start cannot undo a concurrent change of them. */
  #declare(section: IdentitySection, name: string, entry: Json): void {
    const now: Json | undefined = this.edit.current[section].get(name);
    const fields = Object.entries(entry).filter(
      ([field, value]) => value !== undefined && (field === 'user' || unordered(value) !== unordered(now?.[field])),
    );
    const isHeld = section === 'users' && this.edit.current.held.has(name);
    if (now === undefined || isHeld || fields.some(([field]) => field !== 'user'))
      this.result[section].set(name, Object.fromEntries(fields));
  }

  #policy(name: string, next: Json): void {
    const current = this.#documents.get(name);
    const edited = editedPolicy({
      current: current ?? {},
      previous: this.edit.previous.policies.get(name)?.policy,
      next,
    });
    if (current !== undefined || !isEmpty(edited)) this.#setDocument(name, withStatement(edited));
  }

  #setDocument(name: string, policy: Json): void {
    if (this.#isSkipped('policies', name) || isSamePolicy(this.#documents.get(name), policy)) return;
    this.#documents.set(name, policy);
    this.result.policies.set(name, { policy });
  }

  #grants(policy: string): boolean {
    return grantsOf(this.#documents.get(policy)).length > 0;
  }

  /** The policy that denies what this one denies, and allows nothing; none if this one has no denial. */
  #denialsOf(policy: string): Names {
    const denials = realDenialsOf(this.#documents.get(policy));
    if (denials.length === 0) return [];
    if (!this.#grants(policy)) return [policy];
    const name = DENIALS_PREFIX + policy;
    const earlier = realDenialsOf(this.#documents.get(name));
    this.#setDocument(
      name,
      policyOf([...earlier, ...notAmong(denials, earlier)].map((one) => withoutField(one, 'Sid'))),
    );
    return [this.#documents.has(name) ? name : policy];
  }

  #attached(section: 'users' | 'groups', name: string): Names {
    const current = this.edit.current.attached[section].get(name) ?? [];
    const next = this.edit.next[section].get(name)?.policies;
    if (next === undefined) return current;
    const previous = this.#isIncomplete(section, name) ? next : this.edit.previous[section].get(name)?.policies;
    const withheld = without(without(next, current), without(next, previous));
    const foreign = without(without(current, next), previous);
    const restricting = [...withheld, ...foreign].flatMap((policy) => this.#denialsOf(policy));
    return nameSet([...without(next, withheld), ...restricting]).filter((policy) => this.#documents.has(policy));
  }

  #status(section: 'users' | 'groups' | 'accessKeys', name: string, adds: boolean): string | undefined {
    const [current, previous, next] = (['current', 'previous', 'next'] as const).map(
      (version) => this.edit[version][section].get(name)?.status,
    );
    return editedStatus({ current, previous: adds ? previous : next, next });
  }

  #group(name: string): void {
    const [current, previous] = [this.edit.current.groups.get(name), this.edit.previous.groups.get(name)];
    const adds = !this.#isIncomplete('groups', name);
    if (this.#isSkipped('groups', name) || (current === undefined && !adds)) return;
    const [policies, status] = [this.#attached('groups', name), this.#status('groups', name, adds)];
    const { members: declared } = this.edit.next.groups.get(name) ?? {};
    const next = declared?.filter((user) => this.#willExist(user)) ?? current?.members ?? [];
    const added = without(next, previous?.members).filter((user) => adds && !this.#isIncomplete('users', user));
    const withheld = without(without(next, current?.members), added);
    const foreign = without(without(current?.members, next), previous?.members);
    const members = without(next, withheld);
    if (withheld.length + foreign.length > 0) {
      const denying = policies.filter((policy) => realDenialsOf(this.#documents.get(policy)).length > 0);
      const grants = policies.some((policy) => this.#grants(policy));
      // The members of a disabled group are suspended.
      if (status === 'disabled' || (!grants && denying.length > 0)) members.push(...foreign);
      if (!grants && (status === 'disabled' || denying.length > 0)) members.push(...withheld);
      for (const user of denying.length > 0 ? without([...withheld, ...foreign], members) : [])
        getOrInsert(this.#inherited, user, () => []).push(...denying);
    }
    if (current !== undefined || previous === undefined || members.length > 0)
      this.#declare('groups', name, { status, policies, members: nameSet(members) });
  }

  #user(name: string): void {
    if (!this.#willExist(name) || this.#isSkipped('users', name)) return;
    const inherited = (this.#inherited.get(name) ?? []).flatMap((policy) => this.#denialsOf(policy));
    const policies = nameSet([...this.#attached('users', name), ...inherited]);
    this.#declare('users', name, {
      secretKey: this.#secret('users', name),
      status: this.#status('users', name, !this.#isIncomplete('users', name)),
      policies,
    });
  }

  #secret(section: 'users' | 'accessKeys', name: string): string | undefined {
    return this.edit.newSecrets.has(name) ? this.edit.next[section].get(name)?.secretKey : undefined;
  }

  #accessKey(name: string): void {
    const [current, previous] = [this.edit.current.accessKeys.get(name), this.edit.previous.accessKeys.get(name)];
    const next = this.edit.next.accessKeys.get(name) ?? {};
    const secretKey = this.#secret('accessKeys', name);
    if (this.#isSkipped('accessKeys', name)) return;
    if (current === undefined) {
      const { user = '' } = next;
      const hasOwner = [ROOT_USER, this.edit.current.caller.user].includes(user) || this.#willExist(user);
      if (secretKey !== undefined && hasOwner) this.#declare('accessKeys', name, next);
      return;
    }
    const ifEdited = (field: 'name' | 'description'): unknown =>
      next[field] === previous?.[field] ? undefined : next[field];
    // `never` sorts after every time.
    const { expiration = current.expiration } = next;
    const keepsExpiration = expiration > current.expiration && expiration <= (previous?.expiration ?? '');
    this.#declare('accessKeys', name, {
      user: next.user,
      secretKey,
      status: this.#status('accessKeys', name, true),
      name: ifEdited('name'),
      description: ifEdited('description'),
      expiration: keepsExpiration ? undefined : expiration,
      policy:
        next.policy && editedKeyPolicy({ current: current.policy, previous: previous?.policy, next: next.policy }),
    });
  }
}
