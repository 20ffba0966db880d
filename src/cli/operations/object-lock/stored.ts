/** Reads and writes object lock configuration, retention and legal holds on the server. */
import { createHash } from 'node:crypto';
import {
  legalHoldDocument,
  objectLockDocument,
  parseLegalHold,
  parseObjectLock,
  parseRetention,
  retentionDocument,
  type DefaultRetention,
  type LegalHold,
  type Retention,
} from '../../../shared/bucket/index.js';
import { isS3Error, readText, type S3 } from '../../../shared/client/index.js';

export interface LockedObject {
  readonly s3: S3;
  readonly bucket: string;
  readonly key: string;
  readonly versionId?: string | undefined;
}

/** Returns the default retention, `none` if there is none, or undefined for a bucket without object lock. */
export async function getObjectLock(s3: S3, bucket: string): Promise<DefaultRetention | 'none' | undefined> {
  try {
    return parseObjectLock(await read({ s3, bucket, key: '' }, 'object-lock'), 'stored') ?? 'none';
  } catch (error) {
    if (isS3Error(error, 'ObjectLockConfigurationNotFoundError')) return undefined;
    throw error;
  }
}

export function putObjectLock(s3: S3, bucket: string, retention: DefaultRetention | undefined): Promise<void> {
  return write({ s3, bucket, key: '' }, 'object-lock', objectLockDocument(retention));
}

export function getRetention(location: LockedObject): Promise<Retention | undefined> {
  return read(location, 'retention').then((bytes) => parseRetention(bytes, 'stored'), ifUnlocked);
}

/** Undefined clears the retention. `bypass` bypasses governance mode. */
export function putRetention(location: LockedObject, retention: Retention | undefined, bypass: boolean): Promise<void> {
  return write(location, 'retention', retentionDocument(retention), {
    ...(bypass && { 'x-amz-bypass-governance-retention': 'true' }),
  });
}

export function getLegalHold(location: LockedObject): Promise<LegalHold | undefined> {
  return read(location, 'legal-hold').then((bytes) => parseLegalHold(bytes, 'stored'), ifUnlocked);
}

export function putLegalHold(location: LockedObject, hold: LegalHold): Promise<void> {
  return write(location, 'legal-hold', legalHoldDocument(hold));
}

function ifUnlocked(error: unknown): undefined {
  if (isS3Error(error, 'NoSuchObjectLockConfiguration')) return undefined;
  throw error;
}

async function read({ s3, bucket, key, versionId }: LockedObject, resource: string): Promise<Uint8Array> {
  const { body } = await s3.request({ method: 'GET', bucket, key, query: { [resource]: '', versionId } });
  return Buffer.from(await readText(body));
}

async function write(
  { s3, bucket, key, versionId }: LockedObject,
  resource: string,
  document: string,
  more: Readonly<Record<string, string>> = {},
): Promise<void> {
  const bytes = Buffer.from(document);
  const headers = { ...more, 'content-md5': createHash('md5').update(bytes).digest('base64') };
  const query = { [resource]: '', versionId };
  await s3.request({ method: 'PUT', bucket, key, query, headers, body: bytes });
}
