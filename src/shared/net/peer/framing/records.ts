/**
 * Writes and reads records, the units in which two nodes exchange data. A record is a length, a body of frames (see
 * frames.ts) and an authentication tag. On plain TCP, each record is sealed with AES-256-GCM, with a key for this
 * connection and direction and the record's number as nonce. The tag detects modified, dropped, replayed, reordered and
 * injected records.
 *
 * A sealed record is also encrypted, unless it holds only erasure-coded shards of object data. Shards are the bulk of
 * the traffic, and a server without TLS sends the same objects to its clients unencrypted anyway. Over TLS, which
 * already provides integrity and encryption, records are not sealed and have no tag.
 */
import { createCipheriv, createDecipheriv, createSecretKey, type DecipherGCM, type KeyObject } from 'node:crypto';

import { assert, freeMemory, totalLength } from '../../../base/index.js';
import { FRAME_HEADER_BYTES, ProtocolError, RECORD_BYTES_MAX } from './frames.js';

const CIPHER = 'aes-256-gcm';
const TAG_BYTES = 16;
const LENGTH_BYTES = 4;
/** A flag that is added to the length field of an encrypted record. */
const ENCRYPTED = 2 ** 31;
/**
 * How many bytes the reader buffers beyond the end of the incomplete record. So at most this many have to be moved to
 * the start of the buffer once that record is complete.
 */
const SPARE_BYTES = 32 * 1024;
/** If less than this remains of a record, buffering it is cheaper than treating it as a tail (see `RecordSink`). */
const TAIL_BYTES_MIN = 32 * 1024;
const JOINED_BYTES_MAX = 2048;
/** Smaller buffers are not worth the call that frees them. */
export const FREED_BYTES_MIN = 16 * 1024;

/** Key of one direction; undefined under TLS. */
export type SealKey = Uint8Array | undefined;

const CIPHER_OPTIONS = { authTagLength: TAG_BYTES };
const nonce = new DataView(new ArrayBuffer(12));

/** The nonce of the record with this number. The result is overwritten by the next call. */
function nonceOf(number: number): DataView {
  nonce.setUint32(4, number / 2 ** 32);
  nonce.setUint32(8, number % 2 ** 32);
  return nonce;
}

export class RecordWriter {
  readonly #key: KeyObject | undefined;
  #count = 0;

  constructor(key: SealKey) {
    this.#key = key && createSecretKey(key);
  }

  /** The encrypted record with these bytes as body, in pieces to be written one after the other. */
  encrypt(pieces: readonly Uint8Array[]): Uint8Array[] {
    assert(this.#key !== undefined, 'only a connection with keys encrypts its records');
    const length = totalLength(pieces);
    const header = Buffer.allocUnsafe(LENGTH_BYTES);
    header.writeUInt32BE(ENCRYPTED + length + TAG_BYTES);
    const cipher = createCipheriv(CIPHER, this.#key, nonceOf(this.#count++), CIPHER_OPTIONS).setAAD(header);
    const record = [header, ...joinSmall(pieces).map((piece) => cipher.update(piece))];
    cipher.final();
    record.push(cipher.getAuthTag());
    return length <= JOINED_BYTES_MAX ? [Buffer.concat(record)] : record;
  }

  /** As `encrypt`, but the body stays readable, and its large pieces are not copied. */
  authenticate(pieces: readonly Uint8Array[]): Uint8Array[] {
    const header = Buffer.allocUnsafe(LENGTH_BYTES);
    header.writeUInt32BE(totalLength(pieces) + (this.#key === undefined ? 0 : TAG_BYTES));
    const record = joinSmall([header, ...pieces]);
    if (this.#key === undefined) return record;
    const cipher = createCipheriv(CIPHER, this.#key, nonceOf(this.#count++), CIPHER_OPTIONS);
    for (const piece of record) cipher.setAAD(piece);
    cipher.final();
    const tag = cipher.getAuthTag();
    return record.length === 1 ? [Buffer.concat([...record, tag])] : [...record, tag];
  }
}

/** Joins the small pieces before the first large one, because each piece costs a call of the cipher and of the socket. */
function joinSmall(pieces: readonly Uint8Array[]): Uint8Array[] {
  const firstLarge = pieces.findIndex((piece) => piece.length > JOINED_BYTES_MAX);
  const smallCount = firstLarge < 0 ? pieces.length : firstLarge;
  return smallCount < 2 ? [...pieces] : [Buffer.concat(pieces.slice(0, smallCount)), ...pieces.slice(smallCount)];
}

/**
 * Receives the bodies of records. The *tail* of a large unencrypted record is the content of its last frame. Instead of
 * being buffered, a tail is copied to its destination while it arrives. It must not be used before `take` is called,
 * because the record is verified only then.
 */
export interface RecordSink {
  /**
   * Takes a verified body, as a view that is valid until this returns. If the record has a tail, `body` holds only the
   * frames before the last.
   */
  take(body: Buffer): void;
  /**
   * Starts a tail, if `start` (the first bytes of a body) includes the header of the body's last frame. Returns the
   * offset of that frame, or undefined if the record has to be buffered whole.
   */
  beginTail(start: Buffer, bodyBytes: number): number | undefined;
  /** Stores the next bytes of the tail. */
  fillTail(bytes: Buffer): void;
}

interface Tail {
  readonly decipher: DecipherGCM | undefined;
  /** A copy of the record's other frames. */
  readonly frames: Buffer;
  leftBytes: number;
}

export class RecordReader {
  readonly #key: KeyObject | undefined;
  readonly #tagBytes: number;
  #count = 0;
  /** Reused for all records. Starts with the incomplete record, or with the incomplete tag after a tail. */
  #memory = Buffer.allocUnsafeSlow(SPARE_BYTES);
  #filledBytes = 0;
  /** Size of the incomplete record in that memory, including its length and tag; 0 until its length has arrived. */
  #wantedBytes = 0;
  #tail: Tail | undefined;

  constructor(
    key: SealKey,
    private readonly sink: RecordSink,
  ) {
    this.#key = key && createSecretKey(key);
    this.#tagBytes = key === undefined ? 0 : TAG_BYTES;
  }

  /** Takes the next bytes of the connection. Throws a ProtocolError if they are not what the other side sealed. */
  push(chunk: Buffer): void {
    for (let at = 0; at < chunk.length;) {
      if (this.#tail !== undefined && this.#tail.leftBytes > 0) {
        at += this.#takeTail(this.#tail, chunk.subarray(at));
        continue;
      }
      const count = chunk.copy(this.#space(), 0, at);
      at += count;
      this.#filled(count);
    }
  }

  /** Where the next bytes belong: the rest of the incomplete record, and a little more. */
  #space(): Buffer {
    const end = Math.max(this.#wantedBytes, this.#filledBytes) + SPARE_BYTES;
    if (end > this.#memory.length) {
      const larger = Buffer.allocUnsafeSlow(end + SPARE_BYTES);
      this.#memory.copy(larger, 0, 0, this.#filledBytes);
      this.#memory = larger;
    }
    return this.#memory.subarray(this.#filledBytes, end);
  }

  /** Parses the buffer after `count` bytes were copied to `#space`. */
  #filled(count: number): void {
    const end = this.#filledBytes + count;
    let at = 0;
    while (at < end) {
      const bytes = this.#memory.subarray(at, end);
      const usedBytes = this.#tail === undefined ? this.#takeRecord(bytes) : this.#takeTail(this.#tail, bytes);
      if (usedBytes === 0) break;
      at += usedBytes;
    }
    if (at > 0) this.#memory.copyWithin(0, at, end);
    this.#filledBytes = end - at;
  }

  /** Returns the number of bytes that it has used; 0 if it needs more. */
  #takeRecord(bytes: Buffer): number {
    if (bytes.length < LENGTH_BYTES) return 0;
    const length = bytes.readUInt32BE(0);
    const isEncrypted = length >= ENCRYPTED && this.#key !== undefined;
    const end = LENGTH_BYTES + this.#bodyBytesOf(isEncrypted ? length - ENCRYPTED : length);
    const size = end + this.#tagBytes;
    if (bytes.length >= size) {
      this.#wantedBytes = 0;
      const decipher = this.#nextDecipher(bytes.subarray(0, isEncrypted ? LENGTH_BYTES : end));
      const decrypted = isEncrypted ? decipher?.update(bytes.subarray(LENGTH_BYTES, end)) : undefined;
      verify(decipher, bytes.subarray(end, size));
      this.sink.take(decrypted ?? bytes.subarray(LENGTH_BYTES, end));
      if (decrypted !== undefined && decrypted.length >= FREED_BYTES_MIN) freeMemory(decrypted);
      return size;
    }
    const start = bytes.subarray(LENGTH_BYTES);
    const leftBytes = end - bytes.length;
    // Try to start a tail only once per record, so that its frames are not parsed again after each read.
    const mayBeTail = !isEncrypted && this.#wantedBytes === 0 && leftBytes >= TAIL_BYTES_MIN;
    const offset = mayBeTail ? this.sink.beginTail(start, end - LENGTH_BYTES) : undefined;
    if (offset === undefined) {
      this.#wantedBytes = size;
      return 0;
    }
    this.#tail = { decipher: this.#nextDecipher(bytes), frames: Buffer.from(start.subarray(0, offset)), leftBytes };
    return bytes.length;
  }

  /**
   * Consumes the next bytes of a tail or, once it is complete, the record's tag. Returns a count like `#takeRecord`.
   */
  #takeTail(tail: Tail, bytes: Buffer): number {
    if (tail.leftBytes > 0) {
      const piece = bytes.subarray(0, tail.leftBytes);
      tail.decipher?.setAAD(piece);
      this.sink.fillTail(piece);
      tail.leftBytes -= piece.length;
      if (tail.leftBytes === 0 && this.#key === undefined) this.#endTail(tail);
      return piece.length;
    }
    if (bytes.length < TAG_BYTES) return 0;
    verify(tail.decipher, bytes.subarray(0, TAG_BYTES));
    this.#endTail(tail);
    return TAG_BYTES;
  }

  #endTail({ frames }: Tail): void {
    this.#tail = undefined;
    this.sink.take(frames);
  }

  #bodyBytesOf(length: number): number {
    const body = length - this.#tagBytes;
    if (body < FRAME_HEADER_BYTES || body > RECORD_BYTES_MAX)
      throw new ProtocolError(
        `invalid record size of ${body} bytes, expected ${FRAME_HEADER_BYTES} to ${RECORD_BYTES_MAX}`,
      );
    return body;
  }

  /** Starts to authenticate the next record. */
  #nextDecipher(start: Buffer): DecipherGCM | undefined {
    return this.#key && createDecipheriv(CIPHER, this.#key, nonceOf(this.#count++), CIPHER_OPTIONS).setAAD(start);
  }
}

function verify(decipher: DecipherGCM | undefined, tag: Buffer): void {
  try {
    decipher?.setAuthTag(tag).final();
  } catch {
    throw new ProtocolError('a record was modified in transit');
  }
}
