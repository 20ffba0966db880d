/**
 * What the status takes from the history (the server's stored log of events): how long each current problem has lasted,
 * and which problems have ended.
 */
import { shell } from '../../../base/shell.js';
import type { ClusterState } from '../cluster-views.js';
import { phrase, type Phrase } from '../phrases.js';
import type { Problem } from '../problem.js';

/**
 * Smaller ages are not shown. The nodes record a problem some seconds after it began, so a small age would be
 * inaccurate.
 */
const AGE_MIN_MS = 60_000;

/**
 * How long the problem has lasted. If it has several subjects (such as drives or nodes), this is the longest of their
 * times. Undefined if it is unknown or under a minute.
 */
export function ageOf(
  check: string,
  { severity, subjects }: Pick<Problem, 'severity' | 'subjects'>,
  { history }: ClusterState,
): number | undefined {
  if (history === undefined) return undefined;
  const ages = history.problems
    .filter((event) => event.endMs === undefined && event.check === check && event.severity === severity)
    // Skip an event that sums several occurrences. Its start is that of the first one, not of the one that still lasts.
    .filter(({ subject, count }) => count === 1 && (subjects.length === 0 || subjects.includes(subject)))
    .map(({ startMs }) => history.nowMs - startMs);
  const ageMs = Math.max(0, ...ages);
  return ageMs < AGE_MIN_MS ? undefined : ageMs;
}

/** One sentence, or none if no problem ended in the last 24 hours. */
export function endedProblems({ history }: ClusterState, alias: string): Phrase[] {
  const count = history?.problems.filter(({ endMs }) => endMs !== undefined).length ?? 0;
  return count === 0 ? [] : [phrase('endedProblems', { count, command: shell`mts cluster events ${alias}` })];
}
