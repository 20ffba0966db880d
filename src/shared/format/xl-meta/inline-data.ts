/**
 * The inline data section at the end of xl.meta: byte 01, then a msgpack map from version ID to this drive's shard of
 * that version, including its bitrot hashes. The section is absent if no version is inline.
 */
import { isStorageError } from '../../base/index.js';
import { MsgpackReader } from '../msgpack/reader.js';
import type { MsgpackWriter } from '../msgpack/writer.js';

const SECTION_VERSION = 1;

/** Decodes the section at `offset`. A corrupted entry and all after it are dropped; the versions stay readable. */
export function parseInlineData(bytes: Uint8Array, offset: number): Map<string, Uint8Array> {
  const inline = new Map<string, Uint8Array>();
  if (offset >= bytes.length || bytes[offset] !== SECTION_VERSION) return inline;
  try {
    const reader = new MsgpackReader(bytes, offset + 1);
    for (let left = reader.mapLength(); left > 0; left--) {
      const versionId = reader.text();
      inline.set(versionId, reader.takeNil() ? new Uint8Array(0) : reader.bin());
    }
  } catch (error) {
    if (!isStorageError(error, 'metadata-corrupt')) throw error;
  }
  return inline;
}

/** A file that is too large to be read whole. */
export interface FileBytes {
  readonly size: number;
  /** Returns the part of `target` that was filled. */
  read(position: number, target: Uint8Array): Uint8Array;
}

/** An upper bound on the bytes before an entry's data: the entry's name, and the msgpack tag and length of the data. */
const ENTRY_HEAD_BYTES = 128;
/**
 * Unwanted entries of at least this size are skipped instead of read. Reading this much costs about as much as the
 * extra system call that skipping needs.
 */
const SKIPPED_BYTES_MIN = 8 * 1024;
const WINDOW_BYTES = 64 * 1024;

/**
 * Like `parseInlineData`, but returns only the wanted entries. The data of other entries is not read, unless it is
 * small.
 *
 * @param names maps the name of each wanted entry to the ID of its version. A name is normally that ID itself; MinIO of
 * early 2021 used the name of the version's data directory.
 */
export function findInlineData(
  file: FileBytes,
  offset: number,
  names: ReadonlyMap<string, string>,
): Map<string, Uint8Array> {
  const inline = new Map<string, Uint8Array>();
  const missing = new Set(names.values());
  const memory = Buffer.allocUnsafe(WINDOW_BYTES);
  let windowAt = offset;
  let window = file.read(offset, memory.subarray(0, ENTRY_HEAD_BYTES));
  if (window[0] !== SECTION_VERSION) return inline;
  try {
    // The reader's end is that of the file, so that it can skip data beyond the window.
    let reader = new MsgpackReader(window, 1, file.size - windowAt);
    let lastLength = 0;
    for (let left = reader.mapLength(); left > 0 && missing.size > 0; left--) {
      if (reader.offset + ENTRY_HEAD_BYTES > window.length) {
        windowAt += reader.offset;
        window = file.read(windowAt, lastLength < SKIPPED_BYTES_MIN ? memory : memory.subarray(0, ENTRY_HEAD_BYTES));
        reader = new MsgpackReader(window, 0, file.size - windowAt);
      }
      const name = reader.text();
      const start = reader.offset;
      reader.skip();
      lastLength = reader.offset - start;
      if (!names.has(name)) continue;
      const value = new MsgpackReader(file.read(windowAt + start, Buffer.allocUnsafe(lastLength)));
      inline.set(name, value.takeNil() ? new Uint8Array(0) : value.bin());
      missing.delete(name);
    }
  } catch (error) {
    if (!isStorageError(error, 'metadata-corrupt')) throw error;
  }
  return inline;
}

/** A byte range of the file: a version's metadata, or its ID and data in this section. */
export interface Piece {
  readonly start: number;
  readonly end: number;
}

/** The byte range of each entry (version ID and data) of the section at `offset`. Throws metadata-corrupt. */
export function inlinePieces(bytes: Uint8Array, offset: number): Piece[] {
  const pieces: Piece[] = [];
  if (offset >= bytes.length || bytes[offset] !== SECTION_VERSION) return pieces;
  const reader = new MsgpackReader(bytes, offset + 1);
  for (let left = reader.mapLength(); left > 0; left--) {
    const start = reader.offset;
    reader.text();
    if (!reader.takeNil()) reader.bin();
    pieces.push({ start, end: reader.offset });
  }
  return pieces;
}

/** Bytes that the section takes at most. */
export function inlineDataSizeMax(inline: ReadonlyMap<string, Uint8Array>): number {
  let size = 6;
  for (const [versionId, data] of inline) size += versionId.length * 3 + data.length + 10;
  return size;
}

/** Writes the section header for `count` versions; `count` must be positive. */
export function writeInlineHead(writer: MsgpackWriter, count: number): void {
  writer.uint(SECTION_VERSION);
  writer.mapLength(count);
}

export function writeInlineData(writer: MsgpackWriter, inline: ReadonlyMap<string, Uint8Array>): void {
  for (const [versionId, data] of inline) {
    writer.text(versionId);
    writer.bin(data);
  }
}
