/** Limits the work of policy evaluation. A step is about one compared character, or 10 to 20 nanoseconds. */
import { StorageError, type StepBudget } from '../base/index.js';
import type { Policy } from './policy.js';
import { LOOKUP_STEPS } from './variables.js';

const STEPS_PER_DECISION = 30_000;
/**
 * A generous count of how often a decision reads a policy: once by MinIO's rules, and by AWS's once for each action
 * that the request needs and each spelling of its resource.
 */
const PASSES = 8;
const STEPS_PER_PATTERN = 20;
/** The most steps that one decision may take, because no other request is served meanwhile. */
const ALLOWANCE_MAX = 10_000_000;
const RESERVE_STEPS = 3_000_000;

interface Size {
  /** The steps of reading every pattern once. */
  readonly steps: number;
  /**
   * The number of patterns whose cost grows with the length of the object key: those with a wildcard after a `*`, or
   * with a policy variable.
   */
  readonly searches: number;
}

const sizes = new WeakMap<Policy, Size>();

function sizeOf(policy: Policy): Size {
  let size = sizes.get(policy);
  if (size !== undefined) return size;
  const patterns = policy.statements.flatMap(({ foldedActions, resources, notResources, conditions, principals }) => [
    ...foldedActions,
    ...(principals ?? []),
    ...[...resources, ...notResources].map(({ pattern }) => pattern),
    ...conditions.flatMap(({ source: [, key, values] }) => [key, ...values.map(String)]),
  ]);
  const stepsOf = (pattern: string): number =>
    STEPS_PER_PATTERN + pattern.length + LOOKUP_STEPS * (pattern.split('${').length - 1);
  size = {
    steps: patterns.reduce((sum, pattern) => sum + stepsOf(pattern), 0),
    searches: patterns.filter((pattern) => /\*.*[*?]|\$\{/s.test(pattern)).length,
  };
  sizes.set(policy, size);
  return size;
}

/**
 * Limits the steps of all authorization decisions of one request, which can need thousands of decisions (DeleteObjects
 * needs one per key). Each decision has an allowance that grows with the size of the policies, so that only patterns
 * that backtrack can exceed it. The excess comes from a reserve that all decisions share; once that is used up, the
 * request fails.
 */
export class EvaluationBudget {
  /** The steps that all decisions have taken. */
  spent = 0;
  #reserve = RESERVE_STEPS;

  /** Throws policy-too-costly if this work, or earlier work, exceeded the budget. */
  run<T>(policies: readonly Policy[], keyLength: number, work: (budget: StepBudget) => T): T {
    if (this.#reserve < 0) throw exceeded();
    let allowance = STEPS_PER_DECISION;
    for (const policy of policies) {
      const { steps, searches } = sizeOf(policy);
      allowance += PASSES * (steps + searches * (keyLength >> 2));
    }
    const available = Math.min(allowance, ALLOWANCE_MAX) + this.#reserve;
    const budget = { steps: available };
    const result = work(budget);
    this.spent += available - budget.steps;
    this.#reserve = Math.min(this.#reserve, budget.steps);
    if (budget.steps < 0) throw exceeded();
    return result;
  }
}

const exceeded = (): StorageError =>
  new StorageError(
    'policy-too-costly',
    `The request exceeds the policy evaluation limit of ${RESERVE_STEPS} character comparisons beyond the allowance for ` +
      'the size of its policies. Use fewer wildcards in the policies, or send fewer keys in one request.',
  );
