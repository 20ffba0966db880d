/** Evaluates the health checks on the state of a cluster. */
import { HEALTH_CHECKS, type Check } from './checks/list.js';
import type { ClusterState } from './cluster-views.js';
import { ageOf } from './history/recent.js';
import { durationPhrase, phrase } from './phrases.js';
import type { Problem, ProblemContext } from './problem.js';

export interface CheckedProblem extends Problem {
  readonly check: Check;
}

const NAMES_SHOWN = 3;

/** Returns the problems of all checks, in the order of `HEALTH_CHECKS`. */
export function evaluateChecks(context: ProblemContext): CheckedProblem[] {
  return HEALTH_CHECKS.flatMap(({ code, evaluate }) =>
    (evaluate?.(context) ?? []).map((problem) => ({ ...problem, check: code })),
  );
}

/**
 * The problems that `cluster status`, `admin heal`, the dashboard and the console show, the most urgent first. Problems
 * that only repeat the status's summary line or another problem (`isImplied`) are omitted. A cluster that is not
 * healthy has at least one problem, unless the summary line already describes the fault.
 * @param isComplete each problem names all affected drives, nodes or objects, instead of the first `NAMES_SHOWN`
 */
export function problemsOf(state: ClusterState, alias: string, isComplete = false): CheckedProblem[] {
  const isCritical = ({ severity }: Problem): number => Number(severity === 'critical');
  return evaluateChecks({ state, alias, namesShown: isComplete ? Infinity : NAMES_SHOWN })
    .filter(({ isImplied }) => isImplied !== true)
    .map((problem) => withAge(problem, state))
    .sort((a, b) => isCritical(b) - isCritical(a) || a.failuresLeft - b.failuresLeft || 0);
}

function withAge(problem: CheckedProblem, state: ClusterState): CheckedProblem {
  const ageMs = ageOf(problem.check, problem, state);
  if (ageMs === undefined) return problem;
  return { ...problem, effects: [phrase('began', { age: durationPhrase(ageMs) }), ...problem.effects] };
}
