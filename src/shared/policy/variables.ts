/** Policy variables such as `${aws:username}`, in resources and condition values. */
import { matchesWildcard, type StepBudget } from '../base/index.js';
import { COMMON_KEYS, isConditionKey } from './action-keys.js';
import { conditionValueOf, type ConditionValues } from './condition-values.js';

/** Whose rules apply: `minio` for MinIO's alone, `aws` for those that AWS documents. */
export type Rules = 'aws' | 'minio';

/** One evaluation of statements against a request. */
export interface Matching {
  readonly rules: Rules;
  readonly conditionValues: ConditionValues;
  readonly budget: StepBudget;
}

/**
 * A variable's name cannot extend past the next `$`, so that a text with many unclosed `${` does not take quadratic
 * time.
 */
const VARIABLE = /\$\{(\$|[^$}]*)\}/g;
const WITH_DEFAULT = /^([^,]+), ?'(.*)'$/s;
/**
 * What the lookup of a condition key costs, in steps of the evaluation budget. A step is about one compared character.
 */
export const LOOKUP_STEPS = 100;
/** The most steps that `literal` costs for each character. */
const ESCAPE_STEPS = 3;

/**
 * Replaces the wildcards in a variable's value, and in the text it is matched with, by Unicode noncharacters. Otherwise a
 * user whose name claim is `*` would match everyone's prefix.
 */
const literal = (text: string): string => text.replaceAll('*', '\uFDD0').replaceAll('?', '\uFDD1');

/**
 * Undefined if the variable is to stay in the text: its name is unknown, or by MinIO's rules it has no value. By AWS's
 * rules, a variable without a value gives an empty string.
 */
function valueOf(name: string, { rules, conditionValues }: Matching): string | undefined {
  if (rules === 'minio') return (COMMON_KEYS.includes(name) && conditionValueOf(conditionValues, name)[0]) || undefined;
  if (name === '*' || name === '?' || name === '$') return name;
  const [, key = name, fallback = ''] = WITH_DEFAULT.exec(name) ?? [];
  return isConditionKey(key.split('/', 1)[0] ?? '') ? conditionValueOf(conditionValues, key)[0] || fallback : undefined;
}

/**
 * Replaces the variables in the text by their values. If a variable has no value, MinIO's rules leave it in the text.
 * By AWS's rules the text then matches nothing, and the result is undefined.
 */
export function substituted(
  text: string,
  matching: Matching,
  escape = (value: string): string => value,
): string | undefined {
  if (!text.includes('${')) return text;
  const { budget } = matching;
  let isVoid = false;
  budget.steps -= text.length;
  const result = text.replace(VARIABLE, (variable, name: string) => {
    const value = budget.steps < 0 ? '' : valueOf(name, matching);
    budget.steps -= LOOKUP_STEPS + ESCAPE_STEPS * (value?.length ?? 0);
    isVoid ||= value === '';
    return value === undefined ? variable : escape(value);
  });
  return isVoid ? undefined : result;
}

/** True if the text fits a pattern with wildcards and variables. */
export function matchesPattern(pattern: string, text: string, matching: Matching): boolean {
  const { budget } = matching;
  if (budget.steps < 0) return false;
  if (!pattern.includes('${')) return matchesWildcard(pattern, text, budget);
  const wanted = substituted(pattern, matching, literal);
  const hasWildcards = text.includes('*') || text.includes('?');
  budget.steps -= hasWildcards ? text.length : text.length >> 5;
  return wanted !== undefined && matchesWildcard(wanted, hasWildcards ? literal(text) : text, budget);
}
