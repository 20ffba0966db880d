/** What a join changes on each side. */

const EXAMPLES_MAX = 3;

/** In the order in which they are shown. */
export const JOIN_EFFECTS = [
  'bucketsAdded',
  'versionsAdded',
  'objectsOverwritten',
  'identitiesAdded',
  'locksAdded',
  'expiryMerged',
  'accessRevoked',
  'versionsQuarantined',
  'objectsHidden',
  'markersRemoved',
  'bucketsRemoved',
  'settingsReplaced',
  'propertiesReplaced',
  'identitiesRemoved',
  'identitiesReplaced',
  'expiryKept',
] as const;
export type JoinEffect = (typeof JOIN_EFFECTS)[number];

export interface JoinChange {
  /** The name of a joining site; empty for the members. */
  readonly site: string;
  readonly effect: JoinEffect;
  readonly count: number;
  readonly examples: readonly string[];
  /** The count stopped at its limit. */
  readonly isMinimum?: boolean;
}

export const MEMBERS = '';

const GAINS: readonly JoinEffect[] = ['bucketsAdded', 'versionsAdded', 'identitiesAdded', 'expiryKept'];
const ALWAYS_CONFIRMED: readonly JoinEffect[] = ['versionsQuarantined', 'accessRevoked', 'locksAdded', 'expiryMerged'];

export class JoinPlan {
  readonly #changes = new Map<string, JoinChange>();

  /** @param doubtful the joining sites that would be the members if the operator had mixed up the aliases */
  constructor(private readonly doubtful: readonly string[] = []) {}

  get changes(): JoinChange[] {
    return [...this.#changes.values()].sort((a, b) => JOIN_EFFECTS.indexOf(a.effect) - JOIN_EFFECTS.indexOf(b.effect));
  }

  /** The changes that need a confirmation. */
  get removals(): JoinChange[] {
    return this.changes.filter(({ site, effect }) =>
      this.doubtful.includes(site) ? !GAINS.includes(effect) : ALWAYS_CONFIRMED.includes(effect),
    );
  }

  note(site: string, effect: JoinEffect, example: string): void {
    this.add({ site, effect, count: 1, examples: [example] });
  }

  noteForMembers(effect: JoinEffect, example: string): void {
    this.note(MEMBERS, effect, example);
  }

  add(change: JoinChange): void {
    const id = `${change.effect}/${change.site}`;
    const before = this.#changes.get(id);
    const examples = [...new Set([...(before?.examples ?? []), ...change.examples])].slice(0, EXAMPLES_MAX);
    this.#changes.set(id, { ...before, ...change, count: (before?.count ?? 0) + change.count, examples });
  }
}

/** A join that cannot be made safely. The message names the way out. */
export class JoinRefusal extends Error {
  override readonly name = 'JoinRefusal';
}
