/**
 * Finds the buckets and prefixes that policies name. They are only candidates: whether a request is allowed there must
 * still be checked by evaluating the policies.
 */
import type { ConditionValues } from './condition-values.js';
import type { Policy } from './policy.js';
import { substituted, type Matching } from './variables.js';

const PATHS_MAX = 5000;

/** Patterns of the form `BUCKET` or `BUCKET/KEY`, from the resources and `s3:prefix` conditions of Allow statements. */
export function grantedPaths(policies: readonly Policy[], conditionValues: ConditionValues): readonly string[] {
  const matching: Matching = { rules: 'aws', conditionValues, budget: { steps: 1000 * PATHS_MAX } };
  const paths = new Set<string>();
  for (const path of patternsIn(policies)) {
    if (paths.size >= PATHS_MAX || (matching.budget.steps -= path.length) < 0) break;
    paths.add(substituted(path, matching) ?? '');
  }
  return [...paths].filter((path) => path !== '');
}

function* patternsIn(policies: readonly Policy[]): Generator<string> {
  for (const { isDeny, resources, conditions } of policies.flatMap(({ statements }) => statements)) {
    if (isDeny) continue;
    const prefixes = conditions.flatMap(({ key, source }) => (key === 's3:prefix' ? source[2] : []));
    for (const { pattern } of resources) {
      yield pattern;
      for (const prefix of prefixes) yield `${pattern.split('/', 1)[0]}/${prefix}`;
    }
  }
}
