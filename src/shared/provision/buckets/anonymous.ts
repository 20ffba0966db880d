/** Compares what two bucket policies allow anonymous requests. Access that is not provably old counts as new. */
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

/** One statement for each value of a condition that any of its values satisfies, such as a list of IP addresses. */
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

/** Returns a test of whether these statements together match every request that another one matches. */
export function coverOf(statements: readonly Json[]): (statement: Json) => boolean {
  const all = statements.flatMap(alternatives).map(asGrant);
  const [texts, limit] = [new Set(policyPermissions({ Statement: all })), parsed(all)];
  const covers = (Statement: Json): boolean =>
    policyPermissions({ Statement }).every((text) => texts.has(text)) || isProven(parsed([Statement]), limit);
  return (statement) => all.length > 0 && alternatives(statement).map(asGrant).every(covers);
}

/** The Deny statements of the first policy without which the second one allows more anonymous requests. */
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
