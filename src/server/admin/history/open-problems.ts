/**
 * The problems that this node currently observes, each with an entry in its event history. Several nodes can observe
 * the same problem, such as a node that is down or an erasure set without a quorum. They tell each other which problems
 * they have open ("claims"). If two nodes have a problem with the same check, severity and subject open at that moment,
 * the receiver's entry stores the ID of the sender's entry (a "link"). This link, not a comparison of times, makes the
 * two entries one event.
 */
import type { Entry, ProblemFacts } from '../../../shared/history/index.js';
import type { History } from '../../history/index.js';

/** Each scope is evaluated separately: this node's own drives, its connections, and everything else. */
export type Scope = 'drives' | 'connections' | 'cluster';

/** For each open problem, its key and the ID of its entry. */
export type Claims = readonly (readonly [key: string, id: string])[];

interface Open {
  readonly entry: Entry;
  /**
   * The facts of this problem. They equal `entry.facts`, unless the entry is a sum (`entry.sum`): on a day with too
   * many entries, the history merges several problems into one entry.
   */
  facts: ProblemFacts;
  /** The problem was open when this node last stopped, and has not been observed since the restart. */
  isInherited: boolean;
}

export interface Finding {
  readonly facts: ProblemFacts;
  readonly startMs?: number | undefined;
}

/**
 * An entry gets one link for each other observer. The limit is for an entry that sums up many problems, such as the
 * outages of a node that keeps failing, which would get new links for each of them.
 */
const LINKS_MAX = 64;

const keyOf = ({ check, subject, severity }: ProblemFacts): string => `${check} ${severity} ${subject}`;
const idsOf = ({ id, links = [] }: Entry): string[] => [id, ...links];

function scopeOf({ drive, check, condition }: ProblemFacts): Scope {
  if (drive !== undefined) return 'drives';
  return check === 'nodes' && condition !== 'impaired' ? 'connections' : 'cluster';
}

export class OpenProblems {
  readonly #open = new Map<string, Open>();

  constructor(private readonly history: History) {
    for (const entry of history.own('problem'))
      if (entry.endMs === undefined && entry.facts.kind === 'problem')
        this.#open.set(keyOf(entry.facts), { entry, facts: entry.facts, isInherited: true });
  }

  has(facts: ProblemFacts): boolean {
    return this.#open.has(keyOf(facts));
  }

  /**
   * Opens a problem for each new finding, and ends the scope's problems that are not among the findings. Returns true
   * if a problem was opened, or an inherited one was observed again.
   * @param isUnknown true for a problem that could not be evaluated, which then stays open
   */
  update(scope: Scope, findings: readonly Finding[], isUnknown: (facts: ProblemFacts) => boolean): boolean {
    const found = new Map(findings.map((finding) => [keyOf(finding.facts), finding]));
    for (const [key, { facts }] of this.#open)
      if (scopeOf(facts) === scope && !found.has(key) && !isUnknown(facts)) this.#end(key);
    let hasBegun = false;
    for (const [key, { facts, startMs = this.history.now() }] of found) {
      const open = this.#open.get(key);
      hasBegun ||= open === undefined || open.isInherited;
      if (open !== undefined) this.#refresh(open, facts);
      else this.#open.set(key, { entry: this.history.add({ facts, startMs }), facts, isInherited: false });
    }
    return hasBegun;
  }

  /**
   * Ends the open entries that this object does not track, and that would therefore stay open forever. They were loaded
   * late, from a drive that was offline when this node started.
   */
  endStrays(): void {
    const tracked = new Set([...this.#open.values()].map(({ entry }) => entry));
    for (const entry of this.history.own('problem'))
      if (entry.endMs === undefined && !tracked.has(entry))
        this.history.change(entry, { endMs: this.history.now(), isEndUnobserved: true });
  }

  /** An inherited problem is not claimed, because it may have ended and returned while this node was down. */
  claims(): Claims {
    return this.#shared().flatMap(([key, { entry, isInherited }]) => (isInherited ? [] : [[key, entry.id] as const]));
  }

  /** For each claim of another node, links this node's entry for the same problem, unless that entry is inherited. */
  adopt(claims: Claims): void {
    for (const [key, id] of claims) {
      const open = this.#open.get(key);
      if (open?.isInherited === false) this.#link(open.entry, id);
    }
  }

  link(facts: ProblemFacts, id: string): void {
    const entry = this.#open.get(keyOf(facts))?.entry;
    if (entry !== undefined && entry.sum === undefined) this.#link(entry, id);
  }

  inheritedIds(): string[] {
    return this.#shared().flatMap(([, { entry, isInherited }]) => (isInherited ? idsOf(entry) : []));
  }

  /** Returns the given entry IDs whose problem this node has seen end. */
  endedAmong(ids: readonly string[]): string[] {
    if (ids.length === 0) return [];
    const ended = this.history.own('problem').filter(({ endMs }) => endMs !== undefined);
    const known = new Set(ended.flatMap(idsOf));
    return ids.filter((id) => known.has(id));
  }

  /** Ends the inherited problems whose end another node has seen. */
  endInherited(ids: readonly string[]): void {
    for (const [key, { entry, isInherited }] of this.#shared())
      if (isInherited && idsOf(entry).some((id) => ids.includes(id))) this.#end(key);
  }

  #shared(): [string, Open][] {
    return [...this.#open].filter(([, { facts }]) => scopeOf(facts) !== 'drives');
  }

  #link(entry: Entry, id: string): void {
    const { links = [] } = entry;
    if (!links.includes(id) && links.length < LINKS_MAX) this.history.change(entry, { links: [...links, id] });
  }

  /**
   * Updates an open problem's entry if its cause has become known, or a drive's error count has changed. Other changes,
   * such as a percentage, are ignored, because they would make an idle server write to its drives.
   */
  #refresh(open: Open, facts: ProblemFacts): void {
    open.isInherited = false;
    const hasNewCount = facts.check === 'drive-errors' && facts.cause !== open.facts.cause;
    if (open.entry.sum !== undefined || !(hasNewCount || (open.facts.detail === '' && facts.detail !== ''))) return;
    open.facts = facts;
    this.history.change(open.entry, { facts });
  }

  #end(key: string): void {
    const open = this.#open.get(key);
    this.#open.delete(key);
    if (open === undefined) return;
    const endMs = Math.max(open.entry.startMs, this.history.now());
    this.history.change(open.entry, { endMs, isEndUnobserved: open.isInherited || undefined });
  }
}
