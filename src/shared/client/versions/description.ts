/** The properties of an object version. Every copy between servers writes these, and every comparison reads them. */
import type { VersionLock } from '../../bucket/index.js';
import type { ChecksumRecord } from '../../format/index.js';
import { isS3Error } from '../errors.js';
import type { S3 } from '../s3.js';
import type { ObjectHead } from '../s3-types.js';

export interface VersionEncryption {
  readonly kind: 'SSE-S3' | 'SSE-KMS';
  /** Without a key, SSE-KMS uses the server's default. */
  readonly kmsKey?: string | undefined;
  readonly kmsContext?: string | undefined;
}

export interface VersionDescription {
  /** Content headers and user metadata, with names in lower case. */
  readonly headers: Readonly<Record<string, string>>;
  /** URL-encoded. */
  readonly tags: string;
  /** Undefined for the default class. */
  readonly storageClass?: string | undefined;
  readonly lock?: VersionLock | undefined;
  /** Undefined also for SSE-C, whose key belongs to the client. */
  readonly encryption?: VersionEncryption | undefined;
}

export interface VersionPart {
  readonly number: number;
  readonly start: number;
  readonly length: number;
}

/**
 * A version's parts and checksum. They are kept apart from VersionDescription because reading them from a remote server
 * costs one request per part.
 */
export interface VersionLayout {
  /** Undefined for an object that is sent in one request. */
  readonly parts: readonly VersionPart[] | undefined;
  readonly checksum: ChecksumRecord | undefined;
}

const DESCRIPTIVE =
  /^(content-(type|encoding|language|disposition)|cache-control|expires|x-amz-website-redirect-location|x-(amz|minio)-meta-.*)$/;
/** Metadata names that must not be copied: old MinIO releases stored them, but MinIO refuses them from clients. */
const RESERVED = /^x-amz-meta-x-amz-unencrypted-content-/;

const SSE = 'x-amz-server-side-encryption';
const LOCK = 'x-amz-object-lock';

/** True for the lower-case name of a content header or of user metadata. */
export const isDescriptive = (name: string): boolean => DESCRIPTIVE.test(name) && !RESERVED.test(name);

/** @param metadata the headers of a response, or the same names as a drive stores them */
export function describeMetadata(metadata: Iterable<readonly [string, unknown]>): VersionDescription {
  const values = new Map([...metadata].map(([name, value]) => [name.toLowerCase(), String(value)]));
  const mode = values.get(`${LOCK}-mode`)?.toUpperCase();
  const untilMs = Date.parse(values.get(`${LOCK}-retain-until-date`) ?? '');
  const legalHold = values.get(`${LOCK}-legal-hold`)?.toUpperCase();
  const [storageClass, algorithm] = [values.get('x-amz-storage-class'), values.get(SSE)];
  const kms = { kmsKey: values.get(`${SSE}-aws-kms-key-id`), kmsContext: values.get(`${SSE}-context`) };
  return {
    headers: Object.fromEntries([...values].filter(([name]) => isDescriptive(name))),
    tags: values.get('x-amz-tagging') ?? '',
    storageClass: storageClass === 'STANDARD' ? undefined : storageClass || undefined,
    lock: {
      ...((mode === 'GOVERNANCE' || mode === 'COMPLIANCE') &&
        !Number.isNaN(untilMs) && { retention: { mode, untilMs } }),
      ...((legalHold === 'ON' || legalHold === 'OFF') && { legalHold }),
    },
    encryption: !algorithm ? undefined : algorithm === 'AES256' ? { kind: 'SSE-S3' } : { kind: 'SSE-KMS', ...kms },
  };
}

export const describeHead = ({ headers }: Pick<ObjectHead, 'headers'>, tags: string): VersionDescription => ({
  ...describeMetadata(Object.entries(headers)),
  tags,
});

/** The headers of a request that creates a version with these properties. */
export function descriptionHeaders(description: Partial<VersionDescription>): Record<string, string> {
  const { headers, tags, storageClass, lock: { retention, legalHold } = {}, encryption } = description;
  return {
    ...(tags && { 'x-amz-tagging': tags }),
    ...(storageClass && { 'x-amz-storage-class': storageClass }),
    ...(retention && {
      [`${LOCK}-mode`]: retention.mode,
      [`${LOCK}-retain-until-date`]: new Date(retention.untilMs).toISOString(),
    }),
    ...(legalHold && { [`${LOCK}-legal-hold`]: legalHold }),
    ...(encryption && { [SSE]: encryption.kind === 'SSE-S3' ? 'AES256' : 'aws:kms' }),
    ...(encryption?.kmsKey && { [`${SSE}-aws-kms-key-id`]: encryption.kmsKey }),
    ...(encryption?.kmsContext && { [`${SSE}-context`]: encryption.kmsContext }),
    ...headers,
  };
}

/** Returns the lock without an expired retention or a legal hold that is off; undefined if nothing remains. */
export function activeLock({ retention, legalHold }: VersionLock = {}, nowMs = Date.now()): VersionLock | undefined {
  const isRetained = retention !== undefined && retention.untilMs > nowMs;
  if (!isRetained && legalHold !== 'ON') return undefined;
  return { ...(isRetained && { retention }), ...(legalHold === 'ON' && { legalHold }) };
}

/**
 * Returns the retention and legal hold to set on a version that has the lock `current`, so that it is protected at
 * least as strongly as by `wanted`. Undefined if it already is. The result never weakens `current`.
 */
export function missingLock(
  wanted: VersionLock | undefined,
  current: VersionLock | undefined,
  nowMs = Date.now(),
): VersionLock | undefined {
  const [{ retention, legalHold } = {}, { retention: held, legalHold: hold } = {}] = [
    activeLock(wanted, nowMs),
    activeLock(current, nowMs),
  ];
  const lock = hold === undefined ? { legalHold } : {};
  if (retention === undefined) return activeLock(lock);
  const mode = held?.mode === 'COMPLIANCE' ? held.mode : retention.mode;
  const untilMs = Math.max(retention.untilMs, held?.untilMs ?? 0);
  // Some servers report the date in seconds.
  return held?.mode !== mode || untilMs - held.untilMs >= 1000
    ? { ...lock, retention: { mode, untilMs } }
    : activeLock(lock);
}

export function encodeTags(tags: Readonly<Record<string, string>>): string {
  return Object.entries(tags)
    .map(([key, value]) => `${encodeURIComponent(key)}=${encodeURIComponent(value)}`)
    .join('&');
}

/**
 * The headers of a HEAD request that inspects a copy. The first keeps a server that lacks the version from forwarding
 * the request to its replication target. The second requests the tags in the response.
 */
export const INSPECTION_HEADERS = { 'x-minio-source-proxy-request': 'false', 'x-amz-tagging-directive': 'ACCESS' };

type Shown = 'absent' | 'marker' | 'sealed';
const BY_STATUS: Partial<Record<number, Shown>> = { 400: 'sealed', 404: 'absent', 405: 'marker' };

/**
 * Interprets the error of a HEAD for a version. `sealed` means an SSE-C object. `marker` means a delete marker, or a
 * version whose deletion awaits replication. Rethrows any other error.
 */
export function shownByError(error: unknown): Shown {
  const shown = isS3Error(error) ? BY_STATUS[error.status] : undefined;
  if (shown === undefined) throw error;
  return shown;
}

/**
 * Returns the URL-encoded tags, from the HEAD response if possible and otherwise with GetObjectTagging. A missing
 * `x-amz-tagging-count` header proves that there are no tags only on MinIO and mts.
 */
export async function tagsOfHead(s3: S3, bucket: string, head: ObjectHead, versionId?: string): Promise<string> {
  const { 'x-amz-tagging': shown, 'x-amz-tagging-count': count } = head.headers;
  if (shown !== undefined) return shown.toString();
  if (count === undefined && (s3.product === 'mts' || s3.product === 'minio')) return '';
  return encodeTags(await s3.tagsOf(bucket, head.key, versionId));
}
