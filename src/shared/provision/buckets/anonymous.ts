/**
 * Compares the anonymous access that an old and a new bucket policy allow. Access counts as newly granted unless the
 * old policy provably allowed it.
 */
import { isRecord, matchesWildcard } from '../../base/index.js';
import { isWithin, parseStoredPolicy, policyPermissions, type Permissions } from '../../policy/index.js';
import { denialsOf, statementsOf } from '../documents.js';
import { withoutField, type Json } from '../types.js';

const ALTERNATIVES_MAX = 256;

export const textsOf = (value: unknown): string[] => [value ?? []].flat().map(String);

const isAnonymous = ({ Principal }: Json): boolean =>
  textsOf(isRecord(Principal) ? Principal['AWS'] : Principal).some((pattern) => matchesWildcard(pattern, ''));

export const anonymousGrants = (policy?: Json): Json[] =>
  statementsOf(policy).filter((statement) => statement['Effect'] === 'Allow' && isAnonymous(statement));

/**
 * Splits a statement whose condition lists alternative values, such as several IP addresses, into one statement for
 * each value. The statement stays whole if that would give more than ALTERNATIVES_MAX statements.
 */
export function alternatives(statement: Json): Json[] {
  let all = [(statement['Condition'] ?? {}) as Readonly<Record<string, Json>>];
  for (const [operator, keys] of Object.entries(all[0] ?? {}))
    for (const [key, value] of Object.entries(keys)) {
      const values = textsOf(value);
      if (/Not|ForAllValues/.test(operator) || values.length < 2) continue;
      if (all.length * values.length > ALTERNATIVES_MAX) return [statement];
      all = all.flatMap((one) => values.map((text) => ({ ...one, [operator]: { ...one[operator], [key]: [text] } })));
    }
  return all.length > 1 ? all.map((Condition) => ({ ...statement, Condition })) : [statement];
}

const asGrant = (statement: Json): Json => ({ ...withoutField(statement, 'Principal'), Effect: 'Allow' });
const parsed = (Statement: readonly Json[]): Permissions => [[parseStoredPolicy({ Statement })]];
const isProven = (inner: Permissions, outer: Permissions): boolean =>
  (['aws', 'minio'] as const).every((rules) => isWithin(inner, outer, { isSameUser: true, rules }));

/** Returns a function that tests whether `statements` together match every request that a given statement matches. */
export function coverOf(statements: readonly Json[]): (statement: Json) => boolean {
  const all = statements.flatMap(alternatives).map(asGrant);
  const [texts, limit] = [new Set(policyPermissions({ Statement: all })), parsed(all)];
  const covers = (Statement: Json): boolean =>
    policyPermissions({ Statement }).every((text) => texts.has(text)) || isProven(parsed([Statement]), limit);
  return (statement) => all.length > 0 && alternatives(statement).map(asGrant).every(covers);
}

/**
 * The anonymous Deny statements of `before` that `after` does not keep, and that would restrict what `after` allows.
 */
export function liftedDenials(before?: Json, after?: Json): Json[] {
  const grants = anonymousGrants(after).map(asGrant);
  const isKept = coverOf(denialsOf(after).filter(isAnonymous));
  const matters = (denial: Json): boolean =>
    !isProven(parsed(grants), parsed([...grants, withoutField(denial, 'Principal')]));
  return denialsOf(before).filter((denial) => isAnonymous(denial) && !isKept(denial) && matters(denial));
}

export const opensAccess = (before?: Json, after?: Json): boolean =>
  before !== after &&
  (!anonymousGrants(after).every(coverOf(anonymousGrants(before))) || liftedDenials(before, after).length > 0);
