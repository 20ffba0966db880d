/** Statement resources: patterns for buckets and objects (`arn:aws:s3:::photos/2025/*`), or for KMS keys. */
import { matchesWildcard } from '../base/index.js';
import { refuse } from './refusal.js';

export const S3 = 'arn:aws:s3:::';
export const KMS = 'arn:minio:kms:::';

export interface Resource {
  readonly kind: 's3' | 'kms' | 'any';
  readonly pattern: string;
}

/** Throws policy-invalid. */
export function parseResource(text: string): Resource {
  const resource: Resource | undefined = text.startsWith('*')
    ? // MinIO stores `*` as `**`.
      { kind: 'any', pattern: text === '*' ? text : text.slice(1) }
    : // An ARN without a name becomes a literal pattern, which no bucket or key can equal.
      text === S3
      ? { kind: 'any', pattern: text }
      : text.startsWith(S3)
        ? { kind: 's3', pattern: text.slice(S3.length) }
        : text.startsWith(KMS)
          ? { kind: 'kms', pattern: text.slice(KMS.length) }
          : undefined;
  if (resource === undefined)
    return refuse(
      `${JSON.stringify(text)} is not a valid resource; expected "*" or an ARN that starts with ${S3} or ${KMS}`,
    );
  if (resource.pattern === '' || resource.pattern.startsWith('/')) refuse(`${JSON.stringify(text)} has no bucket name`);
  if (resource.kind !== 's3' && /[/\\.]/.test(resource.pattern))
    refuse(`${JSON.stringify(text)} is not a valid KMS key name; S3 resources start with ${S3}`);
  return resource;
}

/** True if the pattern can match a bucket. */
export function isOfBuckets({ pattern }: Resource): boolean {
  return !pattern.includes('/') || pattern === '*';
}

/** True if the pattern can match an object. */
export function isOfObjects({ pattern }: Resource): boolean {
  return /[/*]/.test(pattern);
}

/** True if the pattern matches every name of its kind. */
export const isEverything = ({ pattern }: Resource): boolean => /^\*+$/.test(pattern);

/** The ARN, or `*`. */
export const resourceText = ({ kind, pattern }: Resource): string => ({ s3: S3, kms: KMS, any: '' })[kind] + pattern;

/** True if the pattern can match the bucket or an object in it. */
export function concernsBucket({ pattern }: Resource, bucket: string): boolean {
  return matchesWildcard(pattern, bucket) || beginsLike(pattern, `${bucket}/`);
}

/** True if the text is a prefix of some string that matches the pattern. */
function beginsLike(pattern: string, text: string): boolean {
  for (let at = 0; at < text.length; at++) {
    if (pattern[at] === '*') return true;
    if (pattern[at] !== '?' && pattern[at] !== text[at]) return false;
  }
  return true;
}
