/** Canonical forms of policies, for comparing the copies on two servers, which may write one policy differently. */
import { comparablePolicy } from './minio-form.js';

/** A text that is equal for a policy and for the rewritten form that is sent to MinIO. */
export const canonicalPolicy = (document: unknown, isOfBucket = false): string =>
  canonicalJson(comparablePolicy(document, isOfBucket));

/**
 * A text that is equal for policies that differ only in order, empty members, or a single value versus a list of one.
 */
export function canonicalJson(value: unknown): string {
  if (Array.isArray(value)) {
    const items = [...new Set(value.map(canonicalJson))].sort();
    return items.length > 1 ? `[${items.join()}]` : (items[0] ?? '');
  }
  if (typeof value !== 'object') return value === undefined || value === '' ? '' : JSON.stringify(value);
  const members = Object.entries(value ?? {})
    .map(([name, member]) => [name, canonicalJson(member)] as const)
    .filter(([, member]) => member !== '')
    .map(([name, member]) => `${JSON.stringify(name)}:${member}`);
  return members.length === 0 ? '' : `{${members.sort().join()}}`;
}
