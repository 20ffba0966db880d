/** One problem of a cluster, and what it means for the erasure sets that it affects. */
import type { ClusterState, SetView } from './cluster-views.js';
import { setsWithoutLocks } from './health-facts.js';
import { numberRanges, phrase, phraseText, sentencesText, type Phrase, type Translation } from './phrases.js';

export interface Problem {
  /** `critical`: something has failed, or requests fail. */
  readonly severity: 'critical' | 'warning';
  /** The endpoints of its nodes and drives, or the names of its sets, objects or targets. */
  readonly subjects: readonly string[];
  /**
   * The drive failures that the worst affected set still tolerates. Problems of one severity are sorted by it, lowest
   * first.
   */
  readonly failuresLeft: number;
  /** A clause that says what is wrong. */
  readonly cause: Phrase;
  /** The server's explanation, which is always in English; empty if there is none. */
  readonly detail: string;
  /** True if `detail` includes a more exact remedy than `remedy`, which the English text then omits. */
  readonly isExplained?: boolean;
  readonly effects: readonly Phrase[];
  readonly remedy?: Phrase | undefined;
  /** A warning that applies to either remedy: the one in `detail`, or `remedy`. */
  readonly caution?: Phrase | undefined;
  /** A sentence with the command that shows or starts the healing. */
  readonly followUp?: Phrase | undefined;
  /** A shell command that fixes the problem of the first subject, or leads to its cause if no command can. */
  readonly command: string;
  /** The server is already healing it. */
  readonly isHealing?: boolean;
  readonly percent?: number | undefined;
  /**
   * True if the cluster's summary line or another problem says the same. `mts cluster status` then omits this problem,
   * but `mts doctor` and the metric `mts_health_check` still report it.
   */
  readonly isImplied?: boolean;
  /**
   * True if the problem is announced maintenance. The metric `mts_health_check` then omits it, so it raises no alert.
   */
  readonly isAnnounced?: boolean;
}

export function problem(
  severity: Problem['severity'],
  cause: Phrase,
  command: string,
  more: Partial<Problem> = {},
): Problem {
  return { severity, cause, command, subjects: [], failuresLeft: Infinity, detail: '', effects: [], ...more };
}

export interface ProblemContext {
  readonly state: ClusterState;
  /** The alias of the cluster, as it is written in the suggested commands. */
  readonly alias: string;
  /** The most names that a problem lists. */
  readonly namesShown: number;
  /** Each subject gets its own problem, whose cause says "the drive" or "the node" instead of the name. */
  readonly isPerSubject?: boolean;
}

interface ProblemText {
  readonly cause: string;
  /** The consequence and the next step; may be empty. */
  readonly advice: string;
}

/** The problem as text. A translation always includes `remedy`, because the server's own remedy is only in English. */
export function problemText(shown: Problem, texts?: Translation): ProblemText {
  const { cause, detail, isExplained, effects, remedy, caution, followUp } = shown;
  const steps = [isExplained === true && texts === undefined ? undefined : remedy, caution, followUp];
  return {
    cause: phraseText(phrase(detail === '' ? 'sentence' : 'explained', { text: cause, detail }), texts).replace(
      /\.\.$/,
      '.',
    ),
    advice: sentencesText([...effects, ...steps.filter((step) => step !== undefined)], texts),
  };
}

const failuresLeftIn = (set: SetView): number => Math.min(set.readFailuresLeft, set.writeFailuresLeft);

/** Orders the sets that are not healthy first, and among them those that tolerate the least. */
export function byUrgency(a: SetView, b: SetView): number {
  const rank = (set: SetView): number => (set.health === 'healthy' ? Number.MAX_SAFE_INTEGER : failuresLeftIn(set));
  return rank(a) - rank(b);
}

const RANGES_SHOWN = 3;

/** `set 3` or `sets 1-8 of pool 2`. Gives only the count of the sets if they span pools or form too many ranges. */
export function setsPhrase(sets: readonly SetView[], state: ClusterState): Phrase {
  const pool = sets[0]?.pool ?? 0;
  const numbers = numberRanges(sets.map(({ set }) => set + 1));
  if (numbers.length > RANGES_SHOWN || sets.some((set) => set.pool !== pool))
    return phrase('setCount', { count: sets.length });
  const named = phrase(sets.length === 1 ? 'set' : 'sets', { numbers });
  return state.sets.some((set) => set.pool > 0) ? phrase('setsOfPool', { sets: named, pool: pool + 1 }) : named;
}

/** The impact of a problem on the `affected` erasure sets, judged by the set that is in the worst state. */
export function impactOn(affected: readonly SetView[], state: ClusterState): Pick<Problem, 'failuresLeft' | 'effects'> {
  const sets = affected.filter(({ isRetired }) => isRetired !== true);
  const isLockBound = (set: SetView): boolean => set.isRetired === true || failuresLeftIn(set) >= 0;
  if (
    state.waitingFor === undefined &&
    affected.every(isLockBound) &&
    setsWithoutLocks({ ...state, sets: affected }).length > 0
  )
    return { failuresLeft: -1, effects: [phrase('locksFail')] };
  if (sets.length === 0 || state.waitingFor !== undefined)
    return { failuresLeft: Infinity, effects: affected.length > sets.length ? [phrase('retired')] : [] };
  const failuresLeft = Math.min(...sets.map(failuresLeftIn));
  const isServing = state.health === 'healthy' || state.health === 'degraded';
  const cases = [
    ['setReadsFail', (set: SetView) => set.readFailuresLeft < 0],
    [isServing ? 'setFull' : 'setWritesFail', (set: SetView) => set.writeFailuresLeft < 0],
    ['nextStopsReads', (set: SetView) => set.readFailuresLeft === 0],
    ['nextStopsWrites', (set: SetView) => set.writeFailuresLeft === 0],
  ] as const;
  const [id, applies] = cases.find(([, test]) => sets.some(test)) ?? (['canFail', () => true] as const);
  return {
    failuresLeft,
    effects: [phrase(id, { sets: setsPhrase(sets.filter(applies), state), count: failuresLeft })],
  };
}
