import { keyName } from './condition-keys.js';

/**
 * The values of a condition key, by its name without the namespace (`prefix` for `s3:prefix`). Called only for policies
 * with conditions or variables.
 */
export type ConditionValues = (name: string) => readonly string[] | undefined;

export function conditionValueOf(conditionValues: ConditionValues, key: string): readonly string[] {
  return conditionValues(keyName(key)) ?? [];
}
