/**
 * Records between two nodes. On plain TCP each carries a tag: AES-256-GCM over its bytes as additional data, keyed for
 * this connection and direction, with the record's number as nonce. This detects modified, dropped, replayed, reordered
 * and injected records, at the cost of one pass at several GB/s. The bytes are not encrypted, as with S3 over HTTP. TLS
 * provides both integrity and encryption, so its records have no tag.
 */
import { createCipheriv, createDecipheriv, createSecretKey, type KeyObject } from 'node:crypto';

import { FRAME_HEADER_BYTES, ProtocolError, RECORD_BYTES_MAX } from './frames.js';

const CIPHER = 'aes-256-gcm';
const TAG_BYTES = 16;
const LENGTH_BYTES = 4;
/** Read beyond the end of a record. At most this much is moved to the start of the buffer afterwards. */
const READ_AHEAD_BYTES = 32 * 1024;
const JOINED_BYTES_MAX = 2048;

/** Key of one direction; undefined under TLS. */
export type SealKey = Uint8Array | undefined;

const CIPHER_OPTIONS = { authTagLength: TAG_BYTES };
const nonce = new DataView(new ArrayBuffer(12));

/** Valid until the next call. */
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

  /**
   * The record with these bytes as body, in pieces to be written one after the other. Large pieces are not copied.
   * Small ones before them are joined, because each piece costs a call of the cipher and of the socket.
   */
  seal(pieces: readonly Uint8Array[]): Uint8Array[] {
    let length = this.#key === undefined ? 0 : TAG_BYTES;
    for (const piece of pieces) length += piece.length;
    const header = Buffer.allocUnsafe(LENGTH_BYTES);
    header.writeUInt32BE(length);
    const firstLarge = pieces.findIndex((piece) => piece.length > JOINED_BYTES_MAX);
    const smallCount = firstLarge < 0 ? pieces.length : firstLarge;
    const record = [Buffer.concat([header, ...pieces.slice(0, smallCount)]), ...pieces.slice(smallCount)];
    if (this.#key === undefined) return record;
    const cipher = createCipheriv(CIPHER, this.#key, nonceOf(this.#count++), CIPHER_OPTIONS);
    for (const piece of record) cipher.setAAD(piece);
    cipher.final();
    record.push(cipher.getAuthTag());
    return firstLarge < 0 ? [Buffer.concat(record)] : record;
  }
}

export class RecordReader {
  readonly #key: KeyObject | undefined;
  readonly #tagBytes: number;
  #count = 0;
  /** Reused for all records, and as large as the largest so far. Starts with the incomplete record, if there is one. */
  #memory = Buffer.allocUnsafeSlow(READ_AHEAD_BYTES);
  #filledBytes = 0;
  /** Size of the incomplete record, including its length and tag; 0 until its length has arrived. */
  #wantedBytes = 0;

  /** @param take receives each verified body, as a view that is valid until it returns */
  constructor(
    key: SealKey,
    private readonly take: (body: Buffer) => void,
  ) {
    this.#key = key && createSecretKey(key);
    this.#tagBytes = key === undefined ? 0 : TAG_BYTES;
  }

  /** Where the next bytes belong: the rest of the incomplete record, and a little more. Valid until `filled`. */
  space(): Buffer {
    const end = Math.max(this.#wantedBytes, this.#filledBytes) + READ_AHEAD_BYTES;
    if (end > this.#memory.length) {
      const larger = Buffer.allocUnsafeSlow(end + READ_AHEAD_BYTES);
      this.#memory.copy(larger, 0, 0, this.#filledBytes);
      this.#memory = larger;
    }
    return this.#memory.subarray(this.#filledBytes, end);
  }

  /** `count` bytes were read into `space`. Throws a ProtocolError if they are not what the other side sealed. */
  filled(count: number): void {
    const memory = this.#memory;
    const end = this.#filledBytes + count;
    let at = 0;
    this.#wantedBytes = 0;
    while (end - at >= LENGTH_BYTES) {
      const size = LENGTH_BYTES + this.#checkLength(memory.readUInt32BE(at));
      if (end - at < size) {
        this.#wantedBytes = size;
        break;
      }
      this.#open(memory.subarray(at, at + size));
      at += size;
    }
    if (at > 0) memory.copyWithin(0, at, end);
    this.#filledBytes = end - at;
  }

  /** As `filled`, for bytes that were read into other memory. */
  push(chunk: Buffer): void {
    for (let at = 0; at < chunk.length;) {
      const count = chunk.copy(this.space(), 0, at);
      at += count;
      this.filled(count);
    }
  }

  #checkLength(length: number): number {
    const body = length - this.#tagBytes;
    if (body < FRAME_HEADER_BYTES || body > RECORD_BYTES_MAX)
      throw new ProtocolError(
        `invalid record size of ${body} bytes, expected ${FRAME_HEADER_BYTES} to ${RECORD_BYTES_MAX}`,
      );
    return length;
  }

  #open(record: Buffer): void {
    const end = record.length - this.#tagBytes;
    if (this.#key !== undefined) {
      const decipher = createDecipheriv(CIPHER, this.#key, nonceOf(this.#count++), CIPHER_OPTIONS);
      decipher.setAAD(record.subarray(0, end));
      decipher.setAuthTag(record.subarray(end));
      try {
        decipher.final();
      } catch {
        throw new ProtocolError('a record was modified in transit');
      }
    }
    this.take(record.subarray(LENGTH_BYTES, end));
  }
}
