/**
 * The differences between a server's identities before and after a run, and the permissions that each user can have
 * while the run is in progress.
 *
 * A run is one application of a provisioning file, which declares the buckets and identities that a server should have.
 * A hold is a temporary policy that denies a user everything while their permissions change.
 */
import { getOrInsert } from '../../base/index.js';
import { denialsOf, isSamePolicy, statementsOf, tidied } from '../documents.js';
import { combined, effectOf, type Effect } from '../policy-steps.js';
import { ifSet, nameSet, SECTIONS, type Change, type Declared, type FieldChange, type Json } from '../types.js';
import { HOLD_POLICY, markOf } from './holds.js';
import { IDENTITY_SECTIONS, type IdentitySection, type IdentityState, type ServerIdentities } from './state.js';

type Names = readonly string[];

/** How a change affects a user's permissions. */
interface Exposure {
  /** The policies of the user and of their groups. */
  readonly before: Names;
  readonly after: Names;
  /** The policies that stay attached throughout the change. */
  readonly stable: Names;
  /** One request makes the whole change, so there is no state in between. */
  readonly isAtomic: boolean;
  /** No intermediate state grants a permission that the user has neither before nor after the change. */
  readonly isSafe: boolean;
  /** The user or one of their groups will be disabled, or the user removed. */
  readonly endsSuspended: boolean;
  /** One of the user's old or new groups is disabled before or after the change. */
  readonly isEverSuspended: boolean;
}

export function without(names: Names = [], others: Names = []): string[] {
  const excluded = new Set(others);
  return names.filter((name) => !excluded.has(name));
}
const common = (a?: Names, b?: Names): Names => without(a, without(a, b));
const either = (a: Names = [], b: Names = []): Names => nameSet([...a, ...b]);

function groupsByMember({ groups }: IdentityState): Map<string, string[]> {
  const byMember = new Map<string, string[]>();
  for (const [group, { members }] of groups)
    for (const member of members) getOrInsert(byMember, member, () => []).push(group);
  return byMember;
}

export class Transition {
  readonly #fields = new Map<string, Names>();
  readonly #groups: readonly ReadonlyMap<string, Names>[];
  /** The users who own an access key that stays enabled and gets another secret key, policy or expiration. */
  readonly #keyOwners = new Set<string>();
  readonly #mark: string;

  constructor(
    readonly current: ServerIdentities,
    readonly wanted: IdentityState,
    private readonly declared: Declared,
    mark: string = markOf(declared),
  ) {
    this.#mark = mark;
    this.#groups = [current, wanted].map(groupsByMember);
    for (const [name, { user }] of wanted.accessKeys)
      if (
        this.staysEnabled('accessKeys', name) &&
        without(this.changedFields('accessKeys', name), ['name', 'description']).length > 0
      )
        this.#keyOwners.add(user);
  }

  names(section: IdentitySection): Names {
    return nameSet([...this.current[section].keys(), ...this.wanted[section].keys()]);
  }

  staysEnabled(section: 'users' | 'accessKeys', name: string): boolean {
    return [this.current, this.wanted].every((state) => state[section].get(name)?.status === 'enabled');
  }

  /** An entry that is created or removed differs in all fields that are set. */
  changedFields(section: IdentitySection, name: string): Names {
    return getOrInsert(this.#fields, `${section} ${name}`, () => {
      const [before = {}, after = {}] = this.#entries(section, name);
      return Object.keys({ ...before, ...after }).filter((field) =>
        field === 'policy'
          ? !isSamePolicy(before[field] as Json, after[field] as Json)
          : JSON.stringify(ifSet(field, before[field])) !== JSON.stringify(ifSet(field, after[field])),
      );
    });
  }

  changes(): Change[] {
    const changes = IDENTITY_SECTIONS.flatMap((section) =>
      this.names(section).flatMap((name) => this.#change(section, name)),
    );
    const unused = without(this.current.holdPolicies, [...this.remainingHolds().values()].flat());
    return [...changes, ...unused.map((name): Change => ({ action: 'remove', kind: 'policy', name, fields: [] }))];
  }

  /**
   * The policies that put a user on hold (see holds.ts). A user whom the file does not declare also gets the policy
   * `#mark`, whose name identifies the file.
   */
  holdPolicies(user: string): Names {
    return this.declared.users.has(user) ? [HOLD_POLICY] : [HOLD_POLICY, this.#mark];
  }

  /**
   * True if this run may end a hold that an interrupted run left: the file declares the user, or it is the file that
   * set the hold. Any other file knows nothing about the unfinished change, so ending the hold could grant too much.
   */
  endsHold(user: string): boolean {
    const policies = this.current.held.get(user);
    return policies !== undefined && (this.declared.users.has(user) || policies.includes(this.#mark));
  }

  /** The holds that interrupted runs have left and that this run does not end, by user. */
  remainingHolds(): ReadonlyMap<string, Names> {
    return new Map([...this.current.held].filter(([user]) => this.wanted.users.has(user) && !this.endsHold(user)));
  }

  /**
   * Whether the changes of users, groups and access keys grant or revoke permissions. Only credentials that are enabled
   * after the run count.
   */
  effect(): Effect {
    const effects: Effect[] = [];
    const ofPolicies = (names: Names, state: IdentityState): Json => ({
      Statement: names.flatMap((name) => statementsOf(state.policies.get(name)?.policy)),
    });
    for (const section of ['users', 'accessKeys'] as const)
      for (const [name, { status }] of this.wanted[section]) {
        if (status !== 'enabled') continue;
        const stays = this.staysEnabled(section, name);
        if (!stays || (section === 'users' && this.endsHold(name))) effects.push({ grants: true, revokes: false });
        else if (without(this.changedFields(section, name), ['policies', 'name', 'description']).length > 0)
          effects.push({ grants: true, revokes: true });
        else if (section === 'users') {
          const { before, after, isEverSuspended } = this.exposure(name);
          const [lost, gained] = [without(before, after), without(after, before)];
          effects.push(effectOf({ before: ofPolicies(lost, this.current), after: {} }));
          effects.push(effectOf({ before: {}, after: ofPolicies(gained, this.wanted) }));
          effects.push({ grants: isEverSuspended, revokes: isEverSuspended });
        }
      }
    return combined(effects);
  }

  exposure(user: string): Exposure {
    const states = [this.current, this.wanted];
    const [oldGroups = [], newGroups = []] = this.#groups.map((byMember) => byMember.get(user));
    const [groups, stableGroups] = [either(oldGroups, newGroups), common(oldGroups, newGroups)];
    const attached = (section: 'users' | 'groups', name: string): [Names | undefined, Names | undefined] => [
      this.current.attached[section].get(name),
      this.wanted[section].get(name)?.policies,
    ];
    const policies = (through: Names, pick: (old?: Names, next?: Names) => Names | undefined): Names =>
      either(
        pick(...attached('users', user)),
        through.flatMap((group) => pick(...attached('groups', group)) ?? []),
      );
    const [before, after] = [policies(oldGroups, (old) => old), policies(newGroups, (_, next) => next)];
    const [stable, possible] = [policies(stableGroups, common), policies(groups, either)];
    const isRewritten = (policy: string): boolean =>
      this.wanted.policies.has(policy) && this.changedFields('policies', policy).length > 0;
    const isDisabled = (state: IdentityState, group: string): boolean => state.groups.get(group)?.status === 'disabled';

    const isNew = !this.current.users.has(user);
    const own = this.changedFields('users', user);
    // A new user's secret key matters only if policies are already attached to that name.
    const credentials = [isNew ? before.length > 0 : own.includes('secretKey'), this.#keyOwners.has(user)];
    const writes = [
      ...credentials,
      own.includes('policies') || (isNew && before.length > 0),
      // Count all rewritten policy documents as one write, because policy-steps.ts writes them in a safe order.
      possible.some((policy) => isRewritten(policy) && (before.includes(policy) || !after.includes(policy))),
      ...without(groups, stableGroups),
      ...oldGroups.flatMap((group) => without(this.changedFields('groups', group), ['members'])),
    ];
    const isAtomic = writes.filter(Boolean).length <= 1;
    const isHarmless = (policy: string): boolean =>
      states.every((state) => denialsOf(state.policies.get(policy)?.policy).length === 0) &&
      (after.includes(policy) || (before.includes(policy) && !isRewritten(policy)));
    const isEverSuspended = states.some((state) => groups.some((group) => isDisabled(state, group)));
    const isSafeInAnyOrder =
      !credentials.includes(true) && !isEverSuspended && without(possible, stable).every(isHarmless);
    const endsSuspended =
      this.wanted.users.get(user)?.status !== 'enabled' || newGroups.some((group) => isDisabled(this.wanted, group));
    return { before, after, stable, isAtomic, isSafe: isAtomic || isSafeInAnyOrder, endsSuspended, isEverSuspended };
  }

  /** A user who is disabled before or after the change is also disabled in between, and needs no hold. */
  needsHold(user: string): boolean {
    return this.staysEnabled('users', user) && !this.exposure(user).isSafe;
  }

  #entries(section: IdentitySection, name: string): (Json | undefined)[] {
    return [this.current[section].get(name), this.wanted[section].get(name)];
  }

  #change(section: IdentitySection, name: string): Change | [] {
    const { kind } = SECTIONS[section];
    const [before, after] = this.#entries(section, name);
    if (after === undefined) {
      const fields = ['user', 'members', 'policies'].flatMap((field) =>
        ifSet(field, before?.[field]) ? { field, before: before?.[field] } : [],
      );
      const confirmation = this.declared[section].has(name) ? undefined : 'the file does not declare it';
      return { action: 'remove', kind, name, fields, confirmation };
    }
    const fields = this.changedFields(section, name).flatMap((field): FieldChange | [] => {
      if (field === 'secretKey') return { field, before: before && '(hidden)', after: '(hidden, new)' };
      if (field === 'status' && before === undefined && after[field] === 'enabled') return [];
      return { field, ...tidied({ before: ifSet(field, before?.[field]), after: ifSet(field, after[field]) }) };
    });
    if (section === 'users' && this.endsHold(name)) fields.push({ field: 'hold', before: HOLD_POLICY });
    return before !== undefined && fields.length === 0
      ? []
      : { action: before ? 'update' : 'create', kind, name, fields };
  }
}
