/**
 * Recovers the readable ranges of a damaged encrypted or compressed object. A hole is a range that no drive can supply.
 * MinIO encrypts data in packages of 64 KiB, which decrypt independently. A compressed part is read up to its first
 * hole, and beyond that only if the part has a compression index, which allows seeking.
 */
import type { FileHandle } from 'node:fs/promises';
import { isStorageError, StorageError } from '../../../shared/base/index.js';
import { isCompressed, type Content } from '../../../engine/content/index.js';
import type { RescueRead } from './content.js';
import type { Hole } from './copy.js';

/** Plaintext bytes per package; each part starts a new package. */
const PACKAGE_BYTES = 64 * 1024;
/** Distance between attempts to resume after a hole in compressed data. */
const RETRY_BYTES = 1024 * 1024;
const READ_BYTES = 1024 * 1024;

/**
 * Writes the decodable content to `file` at its original offsets, and returns the ranges that are not decodable. Throws
 * the StorageError `aborted` if `signal` aborts.
 * @param stored a file with the encrypted or compressed bytes, with zeros in `storedHoles`
 */
export async function writeOpened(
  file: FileHandle,
  read: RescueRead & { readonly content: Content },
  stored: FileHandle,
  storedHoles: readonly Hole[],
  signal: AbortSignal | undefined,
): Promise<Hole[]> {
  const holes: { start: number; length: number }[] = [];
  const source = (range: Hole): AsyncGenerator<Uint8Array, void> => storedBytes(stored, storedHoles, range);
  const compressed = isCompressed(read.version);
  let start = 0;
  for (const part of read.content.parts) {
    const end = start + part.size;
    const isSought = !compressed || part.index !== undefined;
    for (let at = start; at < end;) {
      if (signal?.aborted === true) throw new StorageError('aborted', 'The copy was interrupted');
      const length = compressed ? end - at : Math.min(PACKAGE_BYTES, end - at);
      const done = await writeUntilHole(file, read.content, source, { start: at, length });
      if (done === at + length) {
        at = done;
        continue;
      }
      const next = !isSought
        ? end
        : Math.min(
            end,
            compressed ? start + (Math.floor((done - start) / RETRY_BYTES) + 1) * RETRY_BYTES : at + length,
          );
      const last = holes.at(-1);
      if (last !== undefined && last.start + last.length === done) last.length += next - done;
      else holes.push({ start: done, length: next - done });
      at = next;
    }
    start = end;
  }
  return holes;
}

/** Decodes `range` of the content into `file` until it meets missing or corrupted data. Returns the offset reached. */
async function writeUntilHole(
  file: FileHandle,
  content: Content,
  source: (range: Hole) => AsyncGenerator<Uint8Array, void>,
  range: Hole,
): Promise<number> {
  let at = range.start;
  try {
    for await (const bytes of content.read(source, range)) {
      await file.write(bytes, 0, bytes.length, at);
      at += bytes.length;
    }
  } catch (error) {
    if (!isStorageError(error, 'content-corrupt', 'read-quorum')) throw error;
  }
  return at;
}

/** Yields a range of the stored bytes. If the range meets a hole, it throws the StorageError `read-quorum` there. */
async function* storedBytes(
  stored: FileHandle,
  holes: readonly Hole[],
  { start, length }: Hole,
): AsyncGenerator<Uint8Array, void> {
  const hole = holes.find((one) => one.start + one.length > start);
  const end = Math.min(start + length, Math.max(start, hole?.start ?? Infinity));
  for (let at = start; at < end;) {
    const { bytesRead, buffer } = await stored.read(
      new Uint8Array(Math.min(READ_BYTES, end - at)),
      0,
      Math.min(READ_BYTES, end - at),
      at,
    );
    if (bytesRead === 0) break;
    yield buffer.subarray(0, bytesRead);
    at += bytesRead;
  }
  if (end < start + length) throw new StorageError('read-quorum', 'The next range is lost');
}
