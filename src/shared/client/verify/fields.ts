/** The properties of an object version that a copy must have, in a form that is equal on every server. */
import { fromHeader } from '../header-text.js';
import type { S3 } from '../s3.js';
import type { ObjectHead } from '../s3-types.js';
import type { CompareFields } from './types.js';

export const DESCRIPTIVE =
  /^(content-(type|encoding|language|disposition)|cache-control|expires|x-amz-website-redirect-location|x-amz-meta-.*)$/;

interface VersionProperties {
  readonly etag: string;
  /** Headers of a response, or the same names as they are stored. */
  readonly metadata: Iterable<readonly [string, unknown]>;
  /** URL-encoded. */
  readonly tags: string;
  /** `SSE-S3` or `SSE-KMS`. */
  readonly encryption: string | undefined;
  /** Ignored unless the encryption is SSE-KMS. */
  readonly kmsKey?: string | undefined;
}

export function compareFieldsOf({
  etag,
  metadata,
  tags,
  encryption = '',
  kmsKey = '',
}: VersionProperties): CompareFields {
  const values = new Map([...metadata].map(([name, value]) => [name.toLowerCase(), String(value)]));
  const mode = values.get('x-amz-object-lock-mode')?.toUpperCase();
  const untilSeconds = Math.floor(Date.parse(values.get('x-amz-object-lock-retain-until-date') ?? '') / 1000);
  const pairs = new URLSearchParams(tags);
  pairs.sort();
  return {
    ...Object.fromEntries([...values].filter(([name]) => DESCRIPTIVE.test(name))),
    etag,
    status: values.get('x-amz-replication-status') ?? '',
    tags: pairs.toString(),
    retention: mode ? `${mode} ${untilSeconds}` : '',
    legalHold: values.get('x-amz-object-lock-legal-hold')?.toUpperCase() || 'OFF',
    encryption,
    kmsKey: encryption === 'SSE-KMS' ? kmsKey.replace(/^arn:aws:kms:/, '') : '',
  };
}

/** The headers of a request for `compareFieldsOfHead`. Without the first, a server may answer for its replication target. */
export const INSPECTION_HEADERS = { 'x-minio-source-proxy-request': 'false', 'x-amz-tagging-directive': 'ACCESS' };

export function compareFieldsOfHead({ etag, headers }: ObjectHead, tags: string): CompareFields {
  const kmsKey = headers['x-amz-server-side-encryption-aws-kms-key-id']?.toString();
  return compareFieldsOf({
    etag,
    metadata: Object.entries(headers),
    tags,
    encryption: encryptionOfHead({ headers }),
    kmsKey,
  });
}

export function encryptionOfHead({ headers }: Pick<ObjectHead, 'headers'>): 'SSE-S3' | 'SSE-KMS' | undefined {
  const algorithm = headers['x-amz-server-side-encryption'];
  return algorithm === undefined ? undefined : algorithm === 'AES256' ? 'SSE-S3' : 'SSE-KMS';
}

/** Requests the tags unless the response shows them. Only MinIO and mts count them in a HEAD response. */
export async function tagsOfHead(s3: S3, bucket: string, head: ObjectHead, versionId?: string): Promise<string> {
  const { 'x-amz-tagging': shown, 'x-amz-tagging-count': count, server = '' } = head.headers;
  if (shown !== undefined) return shown.toString();
  if (count === undefined && /^(minio|mts)/i.test(server.toString())) return '';
  return new URLSearchParams(await s3.tagsOf(bucket, head.key, versionId)).toString();
}

/** The names of the facts in which a copy differs. A target may add a content type and encryption by default. */
export function differingFields(original: CompareFields, copy: CompareFields): string[] {
  const isDefault = (name: string): boolean =>
    ['content-type', 'encryption', 'kmsKey'].includes(name) && !original[name];
  return Object.keys({ ...original, ...copy }).filter(
    (name) =>
      name !== 'status' && !isDefault(name) && normalized(name, original[name]) !== normalized(name, copy[name]),
  );
}

/** Servers encode text and format dates in their own ways. */
function normalized(name: string, value = ''): string | number {
  return (name === 'expires' && Date.parse(value)) || (value.includes('=?') ? fromHeader(value) : value).trim();
}
