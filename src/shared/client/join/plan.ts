/**
 * What a join changes on each side.
 *
 * In a join, a site is added to a site replication, whose existing sites are the members. A returning site has
 * replicated with the members before, and is being added again. A quarantined version is removed from its bucket, but
 * kept on the drives so that an administrator can restore it. A gain is a change that takes nothing away from a site,
 * and a removal is any change that the operator must confirm, even one that deletes nothing, such as `locksAdded`.
 */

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
  /** True if counting stopped early to save time, so that the real number may be higher than `count`. */
  readonly isMinimum?: boolean;
}

export const MEMBERS = '';

const GAINS: readonly JoinEffect[] = ['bucketsAdded', 'versionsAdded', 'identitiesAdded', 'expiryKept'];
const ALWAYS_CONFIRMED: readonly JoinEffect[] = ['versionsQuarantined', 'accessRevoked', 'locksAdded', 'expiryMerged'];

const idOf = ({ effect, site }: JoinChange): string => `${effect}/${site}`;

export class JoinPlan {
  readonly #changes = new Map<string, JoinChange>();

  /**
   * @param doubtful the joining sites that are not known to have been removed from this site replication earlier. The
   * operator may have mixed up the aliases, so that the site whose data should prevail is the one that joins. Every
   * change to such a site, except a gain, therefore needs a confirmation.
   * @param confirmed the `limits` of the plan that the operator has seen; recording more removals throws JoinRefusal
   */
  constructor(
    private readonly doubtful: readonly string[] = [],
    private readonly confirmed?: string,
  ) {}

  get changes(): JoinChange[] {
    return [...this.#changes.values()].sort((a, b) => JOIN_EFFECTS.indexOf(a.effect) - JOIN_EFFECTS.indexOf(b.effect));
  }

  /** The changes that need a confirmation. */
  get removals(): JoinChange[] {
    return this.changes.filter((change) => this.#isRemoval(change));
  }

  /**
   * The confirmed count of each removal, as the value of a query parameter.
   * @param allowsMoreQuarantined sets no limit for a returning site's quarantined versions. They can be restored, and
   * their number grows while clients delete on the members.
   */
  limits(allowsMoreQuarantined: boolean): string {
    const countOf = ({ site, effect, count }: JoinChange): number =>
      allowsMoreQuarantined && effect === 'versionsQuarantined' && !this.doubtful.includes(site) ? Infinity : count;
    return `?${new URLSearchParams(this.removals.map((one): [string, string] => [idOf(one), String(countOf(one))])).toString()}`;
  }

  #isRemoval({ site, effect }: JoinChange): boolean {
    return this.doubtful.includes(site) ? !GAINS.includes(effect) : ALWAYS_CONFIRMED.includes(effect);
  }

  note(site: string, effect: JoinEffect, example: string): void {
    this.add({ site, effect, count: 1, examples: [example] });
  }

  noteForMembers(effect: JoinEffect, example: string): void {
    this.note(MEMBERS, effect, example);
  }

  add(change: JoinChange): void {
    const id = idOf(change);
    const before = this.#changes.get(id);
    const examples = [...new Set([...(before?.examples ?? []), ...change.examples])].slice(0, EXAMPLES_MAX);
    const count = (before?.count ?? 0) + change.count;
    if (
      this.confirmed !== undefined &&
      this.#isRemoval(change) &&
      !(count <= Number(new URLSearchParams(this.confirmed).get(id)))
    )
      throw new JoinRefusal(
        `The join would now remove, replace or lock more than was confirmed (${change.examples.join(', ')}). Run the command again; --yes also allows for versions that the members delete meanwhile`,
      );
    this.#changes.set(id, { ...before, ...change, count, examples });
  }
}

/** A join that cannot be made safely. The message tells the operator what to do instead. */
export class JoinRefusal extends Error {
  override readonly name = 'JoinRefusal';
}
