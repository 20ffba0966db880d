/** Limits the work of policy evaluation. A step is about one compared character, or 10 to 20 nanoseconds. */
import type { StepBudget } from '../../base/index.js';
import type { Policy } from './policy.js';

const STEPS_PER_DECISION = 30_000;
/** Only administrators can store large policies, and those need more. */
const STEPS_PER_ELEMENT = 50;
const RESERVE_STEPS = 3_000_000;

/**
 * One request can need thousands of decisions. Each has an allowance of its own, and takes what it needs beyond that
 * from a reserve that all of them share.
 */
export class EvaluationBudget {
  /** The steps that all decisions have taken. */
  spent = 0;
  #reserve = RESERVE_STEPS;

  /** undefined if this work, or earlier work, exceeded the budget. */
  run<T>(policies: readonly Policy[], work: (budget: StepBudget) => T): T | undefined {
    if (this.#reserve < 0) return undefined;
    let available = STEPS_PER_DECISION + this.#reserve;
    for (const { statements } of policies)
      for (const { foldedActions, resources, notResources, conditions } of statements)
        available +=
          STEPS_PER_ELEMENT * (foldedActions.length + resources.length + notResources.length + conditions.length);
    const budget = { steps: available };
    const result = work(budget);
    this.spent += available - budget.steps;
    this.#reserve = Math.min(this.#reserve, budget.steps);
    return budget.steps < 0 ? undefined : result;
  }
}
