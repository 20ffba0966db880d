/** Reads a version's original content and verifies its MD5 against the ETag. */
import { isStorageError, orUndefined, StorageError } from '../../../shared/base/index.js';
import { Content, isTransformed } from '../../../engine/content/index.js';
import {
  EtagCheck,
  alternativeShards,
  etagOf,
  areStripesProven,
  readSalvaged,
  type StoredVersion,
} from '../../../engine/store/index.js';
import { counted, type OnBytes } from '../content/counted.js';
import type { KeysFor } from '../content/keys.js';

/** A version that is to be read as its client wrote it. */
export interface RescueRead extends StoredVersion {
  /** Decrypts and decompresses the stored bytes; undefined if they need neither. */
  readonly content: Content | undefined;
  /** Original sizes of the object and its parts. */
  readonly size: number;
  readonly parts: readonly { readonly number: number; readonly size: number }[];
  /** The key of an SSE-C object. */
  readonly customerKey?: Uint8Array | undefined;
  readonly onBytes?: OnBytes;
}

/**
 * Prepares to decrypt and decompress a stored version. Throws a StorageError with the code kms-key-missing,
 * customer-key-missing, key-wrong, content-unknown or content-corrupt.
 */
export async function clientRead(
  read: StoredVersion,
  name: { readonly bucket: string; readonly key: string },
  keysFor: KeysFor,
): Promise<RescueRead> {
  const { version } = read;
  if (!isTransformed(version)) return { ...read, content: undefined, size: version.size, parts: version.parts };
  const keys = keysFor(version, name);
  const content = await Content.open(version, name, keys);
  return { ...read, content, customerKey: keys.customer, size: content.size, parts: content.parts };
}

/**
 * Yields the original content. Each buffer is valid until the next is requested. Throws a StorageError with the code
 * read-quorum, content-corrupt or aborted.
 */
export function clientBytes(
  read: RescueRead,
  options: {
    readonly range?: { readonly start: number; readonly length: number };
    readonly signal?: AbortSignal | undefined;
  } = {},
): AsyncIterable<Uint8Array> {
  const { content, onBytes } = read;
  const chunks =
    content === undefined
      ? readSalvaged(read, options)
      : content.read((range) => readSalvaged(read, { range, signal: options.signal }), options.range);
  return onBytes === undefined ? chunks : counted(chunks, onBytes);
}

/**
 * Passes each buffer of the content to `take`, and returns whether the content is intact. A buffer is valid only until
 * `take` has finished with it. Throws a StorageError with the code read-quorum or aborted.
 */
export async function readChecked(
  read: RescueRead,
  take: (bytes: Uint8Array) => Promise<void> | void,
  signal?: AbortSignal,
): Promise<boolean> {
  // Skip the ETag check for an encrypted object, whose content the decryption already authenticates.
  const check = new EtagCheck(read.content?.encryption === undefined ? etagOf(read.version) : '', read);
  try {
    for await (const bytes of clientBytes(read, { signal })) {
      check.update(bytes);
      await take(bytes);
    }
  } catch (error) {
    if (isStorageError(error, 'content-corrupt')) return false;
    throw error;
  }
  return check.matches();
}

/**
 * Call this after `readChecked` has returned false. It reads the content again from other selections of shards, such as
 * all but one or all but two, and returns the first read that passes the check. (A drive that holds another drive's
 * shards passes the bitrot check, but gives wrong content.) If no read passes but all shards agree with their parity,
 * the original read is returned: its ETag is then not an MD5, as happens with MinIO's --no-compat. Otherwise it throws
 * checksum-mismatch.
 */
export async function readAround(read: RescueRead, signal?: AbortSignal): Promise<RescueRead> {
  for (const shards of alternativeShards(read)) {
    const reading = readChecked({ ...read, shards }, () => undefined, signal);
    if ((await orUndefined(reading, 'read-quorum')) === true) return { ...read, shards };
  }
  if (await areStripesProven(read)) return read;
  throw wrongBytes(read);
}

function wrongBytes({ volume, path, version, content }: RescueRead): StorageError {
  const why =
    content === undefined ? `do not match its ETag ${etagOf(version)}` : 'cannot be decoded because they are corrupted';
  return new StorageError(
    'checksum-mismatch',
    `the bytes of ${volume}/${path} ${why}: shards from different writes are mixed`,
    { bucket: volume },
  );
}
