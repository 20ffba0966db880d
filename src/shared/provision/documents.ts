/** Compares documents by meaning. */
import { isRecord, unlessStorageError } from '../base/index.js';
import { policyPermissions, validatePolicy } from '../policy/index.js';
import type { Json } from './types.js';

/** A text that is equal for values that differ only in the order of fields and items. */
export function unordered(value: unknown): string {
  if (Array.isArray(value)) return `[${value.map(unordered).sort().join()}]`;
  if (!isRecord(value)) return JSON.stringify(value);
  const members = Object.entries(value).filter(([, member]) => member !== undefined);
  return `{${members
    .map(([name, member]) => `${JSON.stringify(name)}:${unordered(member)}`)
    .sort()
    .join()}}`;
}

/** Sorts lists of text, which MinIO returns in any order, and drops undefined fields. */
export const tidied = (document: object): Json =>
  JSON.parse(JSON.stringify(document), (_, value: unknown) =>
    Array.isArray(value) && value.every((item) => typeof item === 'string') ? value.sort() : value,
  ) as Json;

/** A policy from the server, in the form that validation gives the policies of a provisioning file. */
export function storedPolicy(document: object, bucket?: string): Json {
  const valid = unlessStorageError(() => validatePolicy(document, bucket)) ?? document;
  // Convert numbers and booleans to text, as the values of conditions are in a file, so that the two compare as equal.
  return tidied(
    JSON.parse(
      JSON.stringify(valid, (_, value: unknown) =>
        typeof value === 'number' || typeof value === 'boolean' ? String(value) : value,
      ),
    ) as Json,
  );
}

export const statementsOf = (policy: Json = {}): Json[] => [policy['Statement'] ?? []].flat().filter(isRecord);

export const denialsOf = (policy?: Json): Json[] => statementsOf(policy).filter(({ Effect }) => Effect !== 'Allow');

/**
 * True if two policies have the same meaning. `{}` stands for no policy, which differs from a policy without
 * statements: an access key with no policy has all permissions of its user, and one with an empty policy has none.
 */
export const isSamePolicy = (a: Json = {}, b: Json = {}): boolean =>
  a === b ||
  unordered(a) === unordered(b) ||
  (statementsOf(a).length > 0 && policyPermissions(a).join('\n') === policyPermissions(b).join('\n'));

/**
 * The items of `statements` that have a combination of effect, action, resource, principal and conditions that no item
 * of `others` has.
 */
export function notAmong(statements: readonly Json[], others: readonly Json[]): Json[] {
  const known = new Set(policyPermissions({ Statement: others }));
  return statements.filter((Statement) => policyPermissions({ Statement }).some((text) => !known.has(text)));
}

export interface PolicyUpdate {
  readonly subject: string;
  readonly entry: readonly [section: 'buckets' | 'policies', name: string];
  /** The bucket of a bucket policy. Undefined for an IAM policy. */
  readonly bucket?: string;
  readonly before: Json;
  readonly after: Json;
  readonly write: (policy: Json) => Promise<void>;
}
