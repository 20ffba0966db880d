/**
 * Derives from an object's metadata whether it is compressed or encrypted, and its original size. No encryption key is
 * needed.
 */
import { StorageError, unlessStorageError } from '../../shared/base/index.js';
import { findName, type ObjectVersion } from '../../shared/format/index.js';
import { openedSize } from './dare.js';
import { encryptionKind, type EncryptionKind } from './object-key.js';

export type StoredObject = Pick<ObjectVersion, 'metaSys' | 'metaUser' | 'parts' | 'size'>;

const ACTUAL_SIZE = 'x-minio-internal-actual-size';
/** MinIO's internal metadata keys that mark an object as compressed or encrypted. */
const TRANSFORMED = /^x-minio-internal-(?:compression|server-side-encryption-)/i;
export const S2 = 'klauspost/compress/s2';
const SNAPPY = 'golang/snappy/LZ77';

/** True if the object is stored compressed or encrypted. */
export function isTransformed({ metaSys }: Pick<StoredObject, 'metaSys'>): boolean {
  for (const name of metaSys.keys()) if (TRANSFORMED.test(name)) return true;
  return false;
}

/** Throws content-unknown for an algorithm that no MinIO release used. */
export function isCompressed({ metaSys }: Pick<StoredObject, 'metaSys'>): boolean {
  const value = findName(metaSys, 'x-minio-internal-compression');
  if (value === undefined) return false;
  const name = Buffer.from(value).toString('latin1');
  if (name !== S2 && name !== SNAPPY)
    throw new StorageError('content-unknown', `The object is compressed with the unknown algorithm "${name}"`);
  return true;
}

/**
 * The size that clients see, before compression and encryption. If it cannot be computed from the parts, falls back to
 * the `actual-size` metadata, and then to the stored size.
 */
export function clientSize(stored: StoredObject): number {
  const parts = isTransformed(stored) ? unlessStorageError(() => clientParts(stored)) : undefined;
  return parts?.reduce((sum, { size }) => sum + size, 0) ?? recordedActualSize(stored) ?? stored.size;
}

export interface ClientPart {
  readonly number: number;
  /** Size before compression and encryption. */
  readonly size: number;
  readonly storedSize: number;
  /** The compression index as stored; encrypted if the object is. */
  readonly index: Uint8Array | undefined;
}

/** The parts of a compressed or encrypted object. Throws content-corrupt, content-unknown. */
export function clientParts(stored: StoredObject): ClientPart[] {
  const compressed = isCompressed(stored);
  const isEncrypted = encryptionKind(stored.metaSys) !== undefined;
  // In old formats an empty object has no parts, so the result can be empty.
  return stored.parts.map(({ number, size: storedSize, actualSize, index }) => {
    if (!compressed) return { number, storedSize, index, size: isEncrypted ? openedSize(storedSize) : storedSize };
    // For a single part, prefer the object's recorded size. When MinIO restores an object from a tier, it wrongly
    // records the compressed size as the part's actual size.
    const size = (stored.parts.length === 1 ? recordedActualSize(stored) : undefined) ?? actualSize;
    if (size < 0) throw new StorageError('content-corrupt', `The size of part ${number} is unknown`);
    return { number, storedSize, index, size };
  });
}

function recordedActualSize({ metaSys }: Pick<StoredObject, 'metaSys'>): number | undefined {
  if (metaSys.size === 0) return undefined;
  const value = findName(metaSys, ACTUAL_SIZE);
  const text = value === undefined ? '' : Buffer.from(value).toString('latin1');
  const size = text === '' ? Number.NaN : Number(text);
  return Number.isSafeInteger(size) && size >= 0 ? size : undefined;
}

/** The encryption and compression of the stored bytes; empty if there is none. Throws content-unknown. */
export function transformations(stored: Pick<StoredObject, 'metaSys'>): (EncryptionKind | 'compressed')[] {
  const kind = encryptionKind(stored.metaSys);
  return [...(kind === undefined ? [] : [kind]), ...(isCompressed(stored) ? (['compressed'] as const) : [])];
}
