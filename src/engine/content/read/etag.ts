/** The ETag of an encrypted object as clients see it. */
import { isStorageError, unlessStorageError } from '../../../shared/base/index.js';
import { findName } from '../../../shared/format/index.js';
import type { StoredObject } from '../content-info.js';
import { encryptionKind, openObjectKey, openValue, type ContentKeys, type ObjectName } from '../object-key.js';

/** The number of hex digits in an MD5. An encrypted MD5 has 96. */
const DIGITS = 32;

/** The ETag of an object as clients see it; see `etagOpener`. */
export async function clientEtag(
  stored: Pick<StoredObject, 'metaSys' | 'metaUser'>,
  name: ObjectName,
  keys: ContentKeys,
): Promise<string> {
  const kept = findName(stored.metaUser, 'etag') ?? '';
  return isOpen(kept) ? kept : (await etagOpener(stored.metaSys, name, keys))(kept);
}

/**
 * Returns a function that converts a stored ETag of an object, or of one of its parts, to the ETag that clients see.
 * With SSE-S3, the stored value is decrypted to the MD5. With SSE-C and SSE-KMS, or if the SSE-S3 key is unavailable,
 * clients see the last 32 digits of the stored value. An ETag that is stored unencrypted, such as a multipart ETag, is
 * returned unchanged. A missing or wrong key causes no error, but an unreachable KMS throws kms-away.
 */
export async function etagOpener(
  metaSys: StoredObject['metaSys'],
  name: ObjectName,
  keys: ContentKeys,
): Promise<(kept: string) => string> {
  const objectKey = encryptionKind(metaSys) === 'SSE-S3' ? await keyIfKnown(metaSys, name, keys) : undefined;
  return (kept) => (isOpen(kept) ? kept : (openedEtag(kept, objectKey) ?? kept.slice(-DIGITS)));
}

const isOpen = (kept: string): boolean => kept.length <= DIGITS || kept.includes('-');

async function keyIfKnown(
  metaSys: StoredObject['metaSys'],
  name: ObjectName,
  keys: ContentKeys,
): Promise<Uint8Array | undefined> {
  try {
    return await openObjectKey('SSE-S3', metaSys, name, keys);
  } catch (error) {
    if (isStorageError(error) && error.code !== 'kms-away') return undefined;
    throw error;
  }
}

function openedEtag(kept: string, objectKey: Uint8Array | undefined): string | undefined {
  if (objectKey === undefined) return undefined;
  const opened = unlessStorageError(() => openValue(objectKey, 'SSE-etag', Buffer.from(kept, 'hex')));
  return opened && Buffer.from(opened).toString('hex');
}
