/** The policy documents of a start: they allow what both the server and the file allow, and what the edit added. */
import { getOrInsert, matchesWildcard, unlessStorageError } from '../../base/index.js';
import { policyPermissions, validatePolicy } from '../../policy/index.js';
import { denialsOf, isSamePolicy, notAmong, statementsOf, unordered } from '../documents.js';
import { isEmpty, withoutField, type Json } from '../types.js';
import type { Versions } from './versions.js';

/** A named policy and that of an access key need a statement. No bucket can have this name, so it has no effect. */
const NO_EFFECT: Json = { Effect: 'Deny', Action: ['s3:GetObject'], Resource: ['arn:aws:s3:::-/-'] };

/** One action on one resource. The statement has the other elements. */
interface Permission {
  readonly action: string | undefined;
  readonly resource: string | undefined;
  readonly condition: Readonly<Record<string, Json>>;
  readonly statement: Json;
  /** Equal for statements with the same meaning. */
  readonly id: string;
}

export const grantsOf = (policy?: Json): Json[] => statementsOf(policy).filter(({ Effect }) => Effect === 'Allow');
export const realDenialsOf = (policy?: Json): Json[] => notAmong(denialsOf(policy), [NO_EFFECT]);
export const policyOf = (Statement: readonly Json[]): Json => ({ Version: '2012-10-17', Statement });

const textsOf = (value: unknown): string[] => [value ?? []].flat().map(String);

function permissionsOf(statements: readonly Json[]): Permission[] {
  const orNone = (value: unknown): (string | undefined)[] => (textsOf(value).length > 0 ? textsOf(value) : [undefined]);
  return statements.flatMap(({ Action, Resource, Condition, ...rest }) => {
    const statement = withoutField(rest, 'Sid');
    const common = { statement, id: policyPermissions({ Statement: statement }).join() };
    const condition = (Condition ?? {}) as Permission['condition'];
    return orNone(Action).flatMap((action) =>
      orNone(Resource).map((resource) => ({ ...common, condition, action, resource })),
    );
  });
}

/** One statement for each resource and service, because an action must fit the resources of its statement. */
function statementsFor(permissions: readonly Permission[]): Json[] {
  const byResource = new Map<string, Permission[]>();
  for (const one of permissions)
    getOrInsert(byResource, unordered([one.id, one.condition, one.resource, one.action?.split(':')[0]]), () => []).push(
      one,
    );
  return [...byResource.values()].map((all) => {
    const [{ statement, condition, action, resource }] = all as [Permission];
    return {
      ...statement,
      ...(action !== undefined && { Action: [...new Set(all.map((one) => one.action))] }),
      ...(resource !== undefined && { Resource: [resource] }),
      ...(!isEmpty(condition) && { Condition: condition }),
    };
  });
}

/** Only a `*` of the outer pattern can match a wildcard or a variable of the inner one. */
const includes = (outer?: string, inner?: string): boolean =>
  outer === inner ||
  (outer !== undefined &&
    inner !== undefined &&
    !/[?$]/.test(outer) &&
    matchesWildcard(outer, inner.replace(/\$\{[^}]*\}/g, '*')));

/** A condition that holds only if both hold; undefined if none is known. */
function bothConditions(a: Permission['condition'], b: Permission['condition']): Permission['condition'] | undefined {
  const both = { ...a };
  for (const [operator, keys] of Object.entries(b))
    for (const [key, value] of Object.entries(keys)) {
      const [own, other] = [textsOf(value), textsOf(a[operator]?.[key] ?? value)];
      const isEqual = unordered(own) === unordered(other);
      if (!isEqual && operator.startsWith('ForAllValues') && operator.includes('Not')) return undefined;
      const values = operator.includes('Not')
        ? [...new Set([...own, ...other])]
        : own.filter((text) => other.includes(text));
      if (values.length === 0) return undefined;
      both[operator] = { ...both[operator], [key]: values };
    }
  return both;
}

/** What both permissions allow, as far as their texts show it. */
function intersection(a: Permission, b: Permission): Permission | undefined {
  const narrower = (field: 'action' | 'resource'): Permission | undefined =>
    includes(a[field], b[field]) ? b : includes(b[field], a[field]) ? a : undefined;
  const ofAction = a.id === b.id ? narrower('action') : undefined;
  const ofResource = ofAction && narrower('resource');
  const condition = ofResource && bothConditions(a.condition, b.condition);
  return condition && { ...b, action: ofAction?.action, resource: ofResource?.resource, condition };
}

function covers(outer: Permission, inner: Permission): boolean {
  const both = intersection(outer, inner);
  return (
    both !== undefined &&
    both.action === inner.action &&
    both.resource === inner.resource &&
    unordered(both.condition) === unordered(bothConditions({}, inner.condition))
  );
}

/** The server's denials that neither file has. Lifting them would grant what no edit has added. */
function foreignDenials({ current, previous, next }: Versions<Json>): Json[] {
  const declared = [...denialsOf(previous), ...denialsOf(next)];
  const permissions = permissionsOf(notAmong(realDenialsOf(current), declared));
  const known = new Set(policyPermissions({ Statement: declared }));
  return statementsFor(
    permissions.filter((one) =>
      policyPermissions({ Statement: statementsFor([one]) }).some((text) => !known.has(text)),
    ),
  );
}

/** The policy of a bucket, or a named one. It is `{}` if no statement is left. */
export function editedPolicy(versions: Versions<Json>, bucket?: string): Json {
  const { current, previous, next } = versions;
  if (isSamePolicy(current, next) || (previous !== undefined && isSamePolicy(current, previous))) return next;
  const [present, declared] = [permissionsOf(grantsOf(current)), permissionsOf(grantsOf(previous))];
  const isKept = (one: Permission): boolean =>
    present.some((other) => covers(other, one)) || !declared.some((other) => covers(other, one));
  const grants = grantsOf(next).flatMap((statement): Json[] => {
    const permissions = permissionsOf([statement]);
    if (permissions.every(isKept)) return [statement];
    const parts = permissions.flatMap((one) =>
      isKept(one) ? one : present.flatMap((other) => intersection(other, one) ?? []),
    );
    // An action that does not apply to its resource allows nothing, and would be refused.
    return statementsFor(parts).filter((Statement) => unlessStorageError(() => validatePolicy({ Statement }, bucket)));
  });
  const statements = [...grants, ...denialsOf(next), ...foreignDenials(versions)];
  return statements.length > 0 ? policyOf(statements) : {};
}

/** For an existing named policy or access key, where `{}` is invalid or allows everything. */
export const withStatement = (policy: Json): Json => (isEmpty(policy) ? policyOf([NO_EFFECT]) : policy);

/** With `{}`, an access key has all permissions of its user. */
export function editedKeyPolicy(versions: Versions<Json>): Json {
  const { current, previous, next } = versions;
  const wasUnrestricted = previous !== undefined && isEmpty(previous);
  if (isEmpty(current)) return next;
  if (isEmpty(next)) return wasUnrestricted || foreignDenials(versions).length > 0 ? current : next;
  return withStatement(editedPolicy({ current, next, previous: wasUnrestricted ? next : previous }));
}
