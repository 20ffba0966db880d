import { keyName } from './condition-keys.js';

/**
 * Looks up a request's values for a condition key, by the key's name without the namespace (`prefix` for `s3:prefix`).
 * It is a function, so that a value is computed only if an evaluation needs it.
 */
export type ConditionValues = (name: string) => readonly string[] | undefined;

export function conditionValueOf(conditionValues: ConditionValues, key: string): readonly string[] {
  return conditionValues(keyName(key)) ?? [];
}
