/**
 * Compares policies by meaning. A policy is converted to canonical strings, which do not depend on how a server has
 * formatted it.
 */
import { networkOf } from './networks.js';
import { S3 } from './resources.js';

type Json = Readonly<Record<string, unknown>>;

const listOf = (value: unknown): unknown[] => (value === undefined || value === null ? [] : [value].flat());

function statementsOf(policy: unknown): Json[] {
  const document = (typeof policy === 'string' && policy !== '' ? JSON.parse(policy) : policy) as Json | null;
  return listOf(document?.['Statement']) as Json[];
}

/** True if `policy` has an Allow that `other` lacks, or if `other` has a Deny that `policy` lacks. */
export function grantsMore(policy: unknown, other: unknown): boolean {
  const exceeds = (one: unknown, limit: unknown, effect: string): boolean => {
    const known = new Set(policyPermissions(limit));
    const Statement = statementsOf(one).filter(({ Effect }) => Effect === effect);
    return policyPermissions({ Statement }).some((text) => !known.has(text));
  };
  return exceeds(policy, other, 'Allow') || exceeds(other, policy, 'Deny');
}

/**
 * One canonical string for each pair of action and resource in each statement. Whole statements cannot be compared,
 * because servers merge and reorder them.
 */
export function policyPermissions(policy: unknown): string[] {
  const permissions = statementsOf(policy).flatMap(({ Action, Resource, ...rest }) => {
    const others = canonicalJson({
      ...rest,
      Sid: undefined,
      Condition: canonicalConditions(rest['Condition']),
      Principal: rest['Principal'] === '*' ? { AWS: '*' } : rest['Principal'],
    });
    const orNone = (value: unknown): string[] => (listOf(value).length > 0 ? listOf(value).map(String) : ['']);
    return orNone(Action).flatMap((action) =>
      orNone(Resource).map((resource) => `${action} ${canonicalResource(action, resource)} ${others}`),
    );
  });
  return [...new Set(permissions)].sort();
}

/**
 * Normalizes the resource `*`, which MinIO stores as `**`. It becomes the empty string for a KMS action, the ARN of all
 * buckets for an S3 or admin action or the action `*`, and `*` for any other action. Other resources are unchanged.
 */
function canonicalResource(action: string, resource: string): string {
  if (resource !== '*' && resource !== '**') return resource;
  return action.startsWith('kms:') ? '' : /^(?:s3:|admin:|\*$)/.test(action) ? `${S3}*` : '*';
}

/**
 * A canonical string for a value. A list with one item gives the same string as the item, and an empty list or object
 * gives the same string as a missing value.
 */
function canonicalJson(value: unknown): string {
  if (value === undefined || value === null) return '';
  if (Array.isArray(value)) return [...new Set(value.map(canonicalJson))].sort().join('|');
  if (typeof value !== 'object') return JSON.stringify(typeof value === 'string' ? value : JSON.stringify(value));
  const members = Object.entries(value).map(([name, member]) => [name, canonicalJson(member)] as const);
  const texts = members.flatMap(([name, text]) => (text === '' ? [] : `${name}=${text}`));
  return texts.length === 0 ? '' : `(${texts.sort().join(', ')})`;
}

/** MinIO stores an address as its network, a number without leading zeros, and a date in whole seconds. */
function canonicalConditions(conditions: unknown): Json {
  const mapped = (members: unknown, convert: (value: unknown, name: string) => unknown): Json =>
    Object.fromEntries(Object.entries(members ?? {}).map(([name, value]) => [name, convert(value, name)]));
  return mapped(conditions, (keys, operator) =>
    mapped(keys, (values) =>
      listOf(values)
        .map(String)
        .map((text) => {
          if (operator.includes('IpAddress')) return networkOf(text);
          if (operator.includes('Numeric') && /^[+-]?\d+$/.test(text)) return String(BigInt(text));
          // Ignore the case of a value only for Null. For Bool it matters, because on MinIO no request matches "True".
          if (operator.includes('Null')) return text.toLowerCase();
          return operator.includes('Date') ? Math.floor(Date.parse(text) / 1000) || text : text;
        }),
    ),
  );
}
