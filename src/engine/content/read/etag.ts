/** The ETag of an encrypted object as clients see it. */
import { isStorageError, unlessStorageError } from '../../../shared/base/index.js';
import { findName } from '../../../shared/format/index.js';
import type { StoredObject } from '../content-info.js';
import { encryptionKind, openObjectKey, openValue, type ContentKeys, type ObjectName } from '../object-key.js';

/** The hex digits of an MD5. An encrypted MD5 has 96. */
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
 * Returns a decoder for the stored ETags of an object and its parts. With SSE-S3, the ETag is an MD5 that is stored
 * encrypted; with other kinds, or without the key, it is the last digits of the stored value. Multipart ETags are
 * stored unencrypted. Does not throw for a missing or wrong key, only kms-away.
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
