/** Comparison of documents that two servers store in different spellings. */
import { comparablePolicy } from './minio-form.js';

/** The same text for a policy and for the form in which MinIO is sent it. */
export const canonicalPolicy = (document: unknown, isOfBucket = false): string =>
  canonicalJson(comparablePolicy(document, isOfBucket));

/** The same text for policies that differ in order, in empty members, or in a single value against a list of one. */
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
