/** Rewrites the conditions of a statement to those that MinIO stores unchanged, and that mean the same. */
import { booleanOf, isRecord } from '../base/index.js';
import { networkOf } from './networks.js';
import { refuse, within } from './refusal.js';

export type Conditions = Readonly<Record<string, Readonly<Record<string, readonly unknown[]>>>>;

type Term = readonly [operator: string, key: string, values: readonly unknown[]];

const IF_EXISTS = 'NumericGreaterThanIfExists';
/** Limits the statements that one statement becomes. Each IfExists condition doubles their number. */
const ALTERNATIVES_MAX = 16;
const KEYS_WITH_SETS = /:(?:groups|aud|scope|RequestObjectTagKeys)$/;
const COPY_SOURCE = /^\/?(?![^/]*(?:\.\.|\.-|-\.)|(?:\d+\.){3}\d+\/)[a-z\d][\w.:-]{1,61}[a-z\d]\/./is;

/**
 * Returns alternatives, each for a copy of the statement: the original conditions hold if any of them does. An invalid
 * condition stays as it is, for MinIO to refuse. Throws policy-invalid.
 */
export function minioConditions(conditions: unknown): readonly Conditions[] {
  if (!isRecord(conditions)) return refuse('expected an object with at least one operator');
  let alternatives: (readonly Term[])[] = [[]];
  for (const [operator, keys] of Object.entries(conditions)) {
    if (!isRecord(keys)) return refuse('expected an object with condition keys', operator);
    for (const [key, values] of Object.entries(keys)) {
      const terms = within([operator, key], () => termsOf([operator, key, [values].flat()]));
      alternatives = alternatives.flatMap((others) => terms.map((term) => [...others, term]));
      if (alternatives.length > ALTERNATIVES_MAX) refuse(`MinIO cannot store this many keys with ${IF_EXISTS}`);
    }
  }
  return alternatives.map(joined);
}

function joined(terms: readonly Term[]): Conditions {
  const operators = new Map<string, Conditions[string]>();
  for (const [operator, key, values] of terms) {
    const keys = operators.get(operator) ?? {};
    if (Object.hasOwn(keys, key) && JSON.stringify(keys[key]) !== JSON.stringify(values))
      refuse(`MinIO would store two conditions on ${key} as ${operator}, and lose one; keep only one of them`);
    operators.set(operator, { ...keys, [key]: values });
  }
  return Object.fromEntries(operators);
}

/** Rewrites one condition into one or more alternatives. The original holds if any of them does. */
function termsOf([operator, key, values]: Term): readonly Term[] {
  const [, set, name = ''] = /^(?:(ForAllValues|ForAnyValue):)?(.*)$/s.exec(operator) ?? [];
  if (name.startsWith('Arn') || key === 'aws:SourceArn' || key === 'aws:SourceAccount')
    refuse('MinIO does not support conditions on the source of a service');
  if (key === 's3:x-amz-copy-source' && name.startsWith('String') && !values.every(isCopySource))
    refuse('MinIO needs a valid bucket name without wildcards, as in BUCKET/KEY');
  const stored = [...new Set(values.map((value) => storedValue(name, key, value)))];
  if (!/^(?:Numeric|Date|Bool$|Null$|(?:Not)?IpAddress$)/.test(name)) return [[operator, key, stored]];

  // MinIO stores these operators without `ForAllValues:` or `ForAnyValue:`. Refuse where that changes the meaning: for
  // a key that can have several values, and for `ForAllValues` on a key that can be absent.
  const mayBeAbsent = /^(?:Numeric|Date)/.test(name) && name !== IF_EXISTS && !/^aws:\w+Time$/.test(key);
  if (set !== undefined && name !== 'Null' && (KEYS_WITH_SETS.test(key) || (set === 'ForAllValues' && mayBeAbsent)))
    refuse(`MinIO would store this as ${name}; remove ${set}, and test for an absent key with Null`);
  // MinIO stores `NumericGreaterThanIfExists` without `IfExists`, so its meaning would change at the next load of the
  // policy. Write it as two alternatives instead: the value is greater, or the key is absent.
  if (name !== IF_EXISTS) return [[name, key, stored]];
  return [
    ['NumericGreaterThan', key, stored],
    ['Null', key, [true]],
  ];
}

const isCopySource = (value: unknown): boolean => COPY_SOURCE.test(String(value));

function storedValue(operator: string, key: string, value: unknown): unknown {
  if (operator === 'Bool' || operator === 'Null') {
    // Write the value in its canonical form. MinIO accepts "True" and "1" for Bool, but no request then matches.
    const truth = typeof value === 'string' ? booleanOf(value) : value;
    if (typeof truth !== 'boolean') return value;
    return operator === 'Bool' ? String(truth) : truth;
  }
  if (operator.startsWith('Numeric') && /^[+-]?\d+$/.test(String(value))) {
    if (Number.isSafeInteger(Number(value))) return Number(value) || 0;
    refuse(`MinIO stores this as a JSON number, which is exact only up to ${Number.MAX_SAFE_INTEGER}`);
  }
  if (typeof value !== 'string') return value;
  // Always write the prefix length. MinIO takes a single IPv6 address for its /32 network, and until September 2023
  // refused single addresses.
  if (operator.endsWith('IpAddress')) return networkOf(value);
  if (operator.startsWith('Date')) return wholeSeconds(operator, key, value);
  const isBase64 = operator === 'BinaryEquals' && /^(?:[a-z\d+/]{4})*[a-z\d+/]{2}[a-z\d+/=]=$/i.test(value);
  return isBase64 ? Buffer.from(value, 'base64').toString('base64') : value;
}

/**
 * Rounds a time to whole seconds, because MinIO drops the fraction when it stores a policy. MinIO's `aws:CurrentTime`
 * has no fraction either, so a bound on it keeps its meaning if it is rounded in the direction that fits the operator.
 * Any other time with a fraction is refused.
 */
function wholeSeconds(operator: string, key: string, time: string): string {
  const whole = time.replace(/[.,]\d+/, '').replace(/[+-]00:00$/, 'Z');
  if (!/[.,]\d*[1-9]/.test(time) || Number.isNaN(Date.parse(whole))) return whole;
  if (key !== 'aws:CurrentTime' || !operator.includes('Than'))
    refuse('MinIO stores times in whole seconds; remove the fraction');
  if (operator === 'DateLessThanEquals' || operator === 'DateGreaterThan') return whole;
  const next = new Date(Date.parse(whole) + 1000);
  // Do not round up into the year 10000, which MinIO cannot parse. No request is made that late, so nothing changes.
  return next.getUTCFullYear() > 9999 ? whole : next.toISOString().replace('.000', '');
}
