/**
 * Decodes a block of S2, an extension of Snappy. A block is its decoded length as a uvarint, followed by elements that
 * are literals or copies of earlier output. The two lowest bits of an element's first byte (its tag) give its type:
 *
 * - 00, literal: the tag's upper six bits are the length - 1. The values 60 to 63 mean that the length - 1 follows in 1
 *   to 4 bytes (LE) instead.
 * - 01, copy: the tag's bits 2-4 are the length - 4. The offset has 11 bits: the tag's bits 5-7, then the next byte.
 * - 01 with offset 0, repeat (only in S2): a copy with the offset of the previous copy. The tag's bits 2-4 are a code
 *   for the length. 0 to 4: the code + 4; 5: the following byte + 8; 6: the following u16 LE + 260; 7: the following
 *   u24 LE + 65540.
 * - 10, copy: the tag's upper six bits are the length - 1, and the offset follows as a u16 LE.
 * - 11, copy: like 10, but the offset is a u32 LE.
 */
import { StorageError } from '../../../../shared/base/index.js';

/** Throws content-corrupt for an invalid block or one that decodes to more than `sizeMax`. */
export function decodeBlock(block: Uint8Array, sizeMax: number): Uint8Array {
  const { value: size, length: start } = readUvarint(block, 0);
  if (size > sizeMax) throw damaged('a block exceeds the maximum size');
  const out = new Uint8Array(size);
  if (decodeElements(block, start, out) !== size) throw damaged('a block is shorter than its declared size');
  return out;
}

/** Returns the number of bytes written. */
function decodeElements(block: Uint8Array, start: number, out: Uint8Array): number {
  let at = start;
  let filled = 0;
  let offset = 0;
  while (at < block.length) {
    const tag = block[at++] ?? 0;
    let length = (tag >> 2) + 1;
    switch (tag & 3) {
      case 0:
        if (length > 60) {
          const extra = length - 60;
          length = readNumber(block, at, extra) + 1;
          at += extra;
        }
        if (length > out.length - filled || length > block.length - at)
          throw damaged('a literal extends past the end of the block');
        copy(block, at, out, filled, length);
        at += length;
        filled += length;
        continue;
      case 1: {
        const near = ((tag & 0xe0) << 3) | readNumber(block, at++, 1);
        length = ((tag >> 2) & 7) + 4;
        if (near !== 0) offset = near;
        else if (length > 8) {
          const extra = length - 8;
          length = readNumber(block, at, extra) + (REPEAT_LENGTHS_MIN[extra] ?? 0);
          at += extra;
        }
        break;
      }
      case 2:
        offset = readNumber(block, at, 2);
        at += 2;
        break;
      default:
        offset = readNumber(block, at, 4);
        at += 4;
    }
    if (offset === 0 || offset > filled || length > out.length - filled)
      throw damaged('a copy points outside of the block');
    if (offset < length) repeat(out, filled, offset, length);
    else copy(out, filled - offset, out, filled, length);
    filled += length;
  }
  return filled;
}

/** Minimum length of a repeat, indexed by its number of length bytes. */
const REPEAT_LENGTHS_MIN = [4, 8, 260, 65_540];

/** Reads a little-endian unsigned integer of up to 4 bytes. */
function readNumber(bytes: Uint8Array, at: number, length: number): number {
  if (length > bytes.length - at) throw damaged('a block is truncated');
  let value = 0;
  for (let i = at + length - 1; i >= at; i--) value = value * 256 + (bytes[i] ?? 0);
  return value;
}

/** Up to this length, copying in a loop is faster than calling `set`. */
const LOOPED_BYTES_MAX = 48;

function copy(from: Uint8Array, start: number, to: Uint8Array, at: number, length: number): void {
  if (length > LOOPED_BYTES_MAX) to.set(from.subarray(start, start + length), at);
  else for (let i = 0; i < length; i++) to[at + i] = from[start + i] ?? 0;
}

/** Copies with overlapping source and destination, so the bytes repeat. */
function repeat(out: Uint8Array, at: number, offset: number, length: number): void {
  for (let i = at; i < at + length; i++) out[i] = out[i - offset] ?? 0;
}

/** Throws content-corrupt unless there is a varint of at most 53 bits. */
export function readUvarint(bytes: Uint8Array, at: number): { readonly value: number; readonly length: number } {
  let value = 0;
  for (let i = 0; i < 8; i++) {
    const byte = bytes[at + i];
    if (byte === undefined) break;
    value += (byte & 0x7f) * 2 ** (7 * i);
    if (byte < 0x80 && value <= Number.MAX_SAFE_INTEGER) return { value, length: i + 1 };
  }
  throw damaged('a varint is not terminated');
}

export function damaged(why: string): StorageError {
  return new StorageError('content-corrupt', `The compressed content is corrupted: ${why}`);
}
