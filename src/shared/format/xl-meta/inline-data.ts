/**
 * The data section at the end of xl.meta: byte 01, then a map from version id to the shard stream (bitrot frames
 * included). It is absent where no version is inline.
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

/** A byte range of the file: a version in the index, or its ID and data in this section. */
export interface Piece {
  readonly start: number;
  readonly end: number;
}

/** Where the data of each version lies in the section that begins at `offset`, with its id. Throws metadata-corrupt. */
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
