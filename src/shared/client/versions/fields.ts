/**
 * Converts the properties of an object version to named strings, and compares two such sets. The strings do not depend
 * on which server stores the version, and can be sent between servers.
 */
import { fromHeader } from '../header-text.js';
import type { ObjectHead } from '../s3-types.js';
import type { CompareFields } from '../verify/types.js';
import { describeHead, type VersionDescription } from './description.js';

/** @param status the replication status */
export function compareFieldsOf(description: VersionDescription, etag = '', status = ''): CompareFields {
  const { headers, tags, storageClass = '', lock: { retention, legalHold = 'OFF' } = {}, encryption } = description;
  const pairs = new URLSearchParams(tags);
  pairs.sort();
  return {
    ...headers,
    etag,
    status,
    tags: pairs.toString(),
    storageClass,
    retention: retention ? `${retention.mode} ${Math.floor(retention.untilMs / 1000)}` : '',
    legalHold,
    encryption: encryption?.kind ?? '',
    kmsKey: encryption?.kmsKey?.replace(/^arn:aws:kms:/, '') ?? '',
  };
}

export const compareFieldsOfHead = (head: ObjectHead, tags: string): CompareFields =>
  compareFieldsOf(describeHead(head, tags), head.etag, head.headers['x-amz-replication-status']?.toString());

/**
 * Returns the names of the fields in which a copy differs from the original. Two cases do not count:
 * - The copy has a content type or encryption and the original has none, because the target may add its defaults.
 * - The copy lacks a retention that has expired, because servers accept a past date only from replication.
 */
export function differingFields(original: CompareFields, copy: CompareFields): string[] {
  const isAllowed = (name: string): boolean =>
    name === 'retention'
      ? !copy[name] && Number(original[name]?.split(' ')[1]) + 1 < Date.now() / 1000
      : ['content-type', 'encryption', 'kmsKey'].includes(name) && !original[name];
  return Object.keys({ ...original, ...copy }).filter((name) =>
    // Only the loss of REDUCED_REDUNDANCY counts. Any other nonstandard class names a remote tier, which each side's
    // own lifecycle rules choose.
    name === 'storageClass'
      ? original[name] === 'REDUCED_REDUNDANCY' && !copy[name]
      : name !== 'status' && !isAllowed(name) && normalized(name, original[name]) !== normalized(name, copy[name]),
  );
}

/** Servers encode text and format dates in their own ways. */
function normalized(name: string, value = ''): string | number {
  return (name === 'expires' && Date.parse(value)) || (value.includes('=?') ? fromHeader(value) : value).trim();
}
