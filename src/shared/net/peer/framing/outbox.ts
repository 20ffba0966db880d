/**
 * The send queue of one internode connection. Short messages are batched into one record. Long messages, those with
 * data and those marked `inOrder` are sent one after another, in pieces between those batches. Large shards
 * (erasure-coded object data) get records of their own, which are not encrypted.
 *
 * A record is a group of frames that is sealed (authenticated, and usually encrypted) as a whole. A message has a head
 * (an encoded value) and optional data.
 */
import {
  BATCH_BYTES,
  FRAME_HEADER_BYTES,
  KIND,
  LARGE_HEAD_BYTES,
  MESSAGE_LENGTHS_BYTES,
  OUTGOING_BYTES_MAX,
  OUTGOING_LARGE_BYTES_MAX,
  PIECE_BYTES,
  type MessageKind,
} from './frames.js';

/** Encrypting less data than this is cheaper than sealing a second record for it. */
const SHARD_RECORD_BYTES_MIN = 32 * 1024;

export interface OutgoingMessage {
  readonly kind: MessageKind;
  readonly id: number;
  readonly head: Uint8Array;
  /** Shards. Unless `isSecret` is set, they may be sent in unencrypted records, which never include the head. */
  readonly data?: readonly Uint8Array[] | undefined;
  readonly isSecret?: boolean | undefined;
  /** Queued in order with the long messages, however short it is. */
  readonly inOrder?: boolean | undefined;
  /** Set if the message is not urgent: it may be held back this long to share a record with a later message. */
  readonly deferMs?: number | undefined;
  /** Called once, when the connection needs the memory no longer. */
  readonly release?: (() => void) | undefined;
}

interface Line {
  readonly message: OutgoingMessage;
  readonly parts: readonly Uint8Array[];
  readonly dataBytes: number;
  /** The bytes at the end of the message that are sent unencrypted: all of its data, or none. */
  readonly shardBytes: number;
  /** The bytes that have not been put into a record yet. */
  leftBytes: number;
  isBegun: boolean;
  part: number;
  offset: number;
}

/** The bodies of two records, either of which may be empty, and the callback that releases their memory once written. */
export interface Batch {
  readonly pieces: Uint8Array[];
  /** One frame with the data of a message. It follows `pieces`, and needs no encryption. */
  readonly shards: Uint8Array[];
  readonly release: (() => void) | undefined;
}

export class Outbox {
  #short: Uint8Array[] = [];
  #shortBytes = 0;
  #line: Line[] = [];
  #lineBytes = 0;
  /** The part of `#lineBytes` that belongs to messages with a large head. */
  #largeBytes = 0;

  get bytes(): number {
    return this.#shortBytes + this.#lineBytes;
  }

  /**
   * There are separate limits for short messages, for long or ordered ones, and for those with a very large head. So a
   * short error message can still be sent when there is no room for a long response.
   */
  hasRoomFor(message: OutgoingMessage): boolean {
    if (isLarge(message)) return this.#largeBytes <= OUTGOING_LARGE_BYTES_MAX;
    const isShort = message.data === undefined && message.head.length <= BATCH_BYTES && message.inOrder !== true;
    return (isShort ? this.#shortBytes : this.#lineBytes - this.#largeBytes) <= OUTGOING_BYTES_MAX;
  }

  /** Queues a frame that is not a message. */
  addFrame(kind: number, id: number, body: Uint8Array): void {
    const frame = Buffer.allocUnsafe(FRAME_HEADER_BYTES + body.length);
    writeHeader(frame, kind, id, body.length);
    frame.set(body, FRAME_HEADER_BYTES);
    this.#addShort(frame);
  }

  add(message: OutgoingMessage): void {
    const { kind, id, head, data = [] } = message;
    let dataBytes = 0;
    for (const part of data) dataBytes += part.length;
    if (message.inOrder === true || dataBytes > 0 || head.length > BATCH_BYTES) {
      this.#line.push({
        message,
        parts: [head, ...data],
        dataBytes,
        shardBytes: dataBytes >= SHARD_RECORD_BYTES_MIN && message.isSecret !== true ? dataBytes : 0,
        leftBytes: head.length + dataBytes,
        isBegun: false,
        part: 0,
        offset: 0,
      });
      this.#count(message, head.length + dataBytes);
      return;
    }
    const frame = Buffer.allocUnsafe(FRAME_HEADER_BYTES + MESSAGE_LENGTHS_BYTES + head.length);
    writeHeader(frame, kind, id, MESSAGE_LENGTHS_BYTES + head.length);
    writeLengths(frame, head.length, 0);
    frame.set(head, FRAME_HEADER_BYTES + MESSAGE_LENGTHS_BYTES);
    this.#addShort(frame);
    message.release?.();
  }

  /** Discards the unsent parts of messages with this ID. */
  drop(id: number): void {
    this.#line = this.#line.filter((line) => {
      if (line.message.id !== id) return true;
      this.#count(line.message, -line.leftBytes);
      // Release the memory only if nothing was sent yet. A begun message may still be in a socket write, so its memory
      // is left to the garbage collector.
      if (!line.isBegun) line.message.release?.();
      return false;
    });
  }

  /** The contents of the next records; undefined if nothing is queued. */
  take(): Batch | undefined {
    if (this.#short.length === 0 && this.#line.length === 0) return undefined;
    const pieces: Uint8Array[] = [];
    const shards: Uint8Array[] = [];
    let bytes = this.#takeShort(pieces);
    let release: (() => void) | undefined;
    // Short ordered messages share a record; a long one fills the rest of it.
    const releases: (() => void)[] = [];
    for (let line = this.#line[0]; line !== undefined && bytes < BATCH_BYTES; line = this.#line[0]) {
      if (!line.isBegun || line.leftBytes > line.shardBytes)
        bytes += this.#takePiece(line, line.leftBytes - line.shardBytes, pieces);
      if (line.leftBytes > 0 && line.leftBytes <= line.shardBytes) this.#takePiece(line, line.leftBytes, shards);
      if (line.leftBytes > 0) break;
      this.#line.shift();
      if (line.message.release !== undefined) releases.push(line.message.release);
      if (shards.length > 0) break;
    }
    if (releases.length > 0) release = (): void => releases.forEach((one) => one());
    return { pieces, shards, release };
  }

  /** Discards everything that is queued, and releases the memory of the messages. */
  clear(): void {
    for (const { message } of this.#line) message.release?.();
    this.#short = [];
    this.#line = [];
    this.#shortBytes = this.#lineBytes = this.#largeBytes = 0;
  }

  #count(message: OutgoingMessage, bytes: number): void {
    this.#lineBytes += bytes;
    if (isLarge(message)) this.#largeBytes += bytes;
  }

  #addShort(frame: Uint8Array): void {
    this.#short.push(frame);
    this.#shortBytes += frame.length;
  }

  #takeShort(pieces: Uint8Array[]): number {
    let bytes = 0;
    let count = 0;
    for (; count < this.#short.length && bytes < BATCH_BYTES; count++) bytes += this.#short[count]?.length ?? 0;
    if (count === 0) return 0;
    const taken = count === this.#short.length ? this.#short : this.#short.slice(0, count);
    this.#short = this.#short.slice(count);
    this.#shortBytes -= bytes;
    // Join the small pieces, so that there is one to seal and to write instead of hundreds.
    pieces.push(taken.length === 1 ? (taken[0] ?? new Uint8Array(0)) : Buffer.concat(taken, bytes));
    return bytes;
  }

  /**
   * Appends the next frame of a message to `pieces`: a header, and views of at most `bytesMax` of the message's bytes.
   * Returns the size of the frame.
   */
  #takePiece(line: Line, bytesMax: number, pieces: Uint8Array[]): number {
    const { kind, id, head } = line.message;
    const count = Math.min(bytesMax, PIECE_BYTES);
    const lengths = line.isBegun ? 0 : MESSAGE_LENGTHS_BYTES;
    const header = Buffer.allocUnsafe(FRAME_HEADER_BYTES + lengths);
    writeHeader(header, line.isBegun ? KIND.more : kind, id, lengths + count);
    if (!line.isBegun) writeLengths(header, head.length, line.dataBytes);
    line.isBegun = true;
    pieces.push(header);
    for (let left = count; left > 0;) {
      const part = line.parts[line.part] ?? new Uint8Array(0);
      const end = Math.min(part.length, line.offset + left);
      if (end > line.offset) pieces.push(part.subarray(line.offset, end));
      left -= end - line.offset;
      line.offset = end;
      if (end === part.length) {
        line.part++;
        line.offset = 0;
      }
    }
    line.leftBytes -= count;
    this.#count(line.message, -count);
    return header.length + count;
  }
}

const isLarge = ({ head }: OutgoingMessage): boolean => head.length > LARGE_HEAD_BYTES;

function writeHeader(frame: Buffer, kind: number, id: number, length: number): void {
  frame[0] = kind;
  frame.writeUInt32BE(id, 1);
  frame.writeUInt32BE(length, 5);
}

function writeLengths(frame: Buffer, headBytes: number, dataBytes: number): void {
  frame.writeUInt32BE(headBytes, FRAME_HEADER_BYTES);
  frame.writeUInt32BE(dataBytes, FRAME_HEADER_BYTES + 4);
}
