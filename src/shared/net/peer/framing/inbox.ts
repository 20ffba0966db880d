/**
 * Reassembles incoming frames into messages.
 *
 * Frames arrive in records, each of which is authenticated as a whole. A message has a head (an encoded value) and
 * optional data. If it does not fit into one frame, it continues in frames of kind `more`.
 */
import { copyBytes } from '../../../base/index.js';
import {
  CALLS_MAX,
  DATA_BYTES_MAX,
  FRAME_HEADER_BYTES,
  HEAD_BYTES_MAX,
  KIND,
  MESSAGE_LENGTHS_BYTES,
  PARTIAL_BYTES_MAX,
  ProtocolError,
  type MessageKind,
} from './frames.js';
import type { RecordSink } from './records.js';

export interface InboxEvents {
  /** A complete message. The listener owns `head`. */
  message(kind: MessageKind, id: number, head: Uint8Array, data: Uint8Array): void;
  /** In place of `message`, for one that exceeded a limit and was discarded. */
  tooLarge(kind: MessageKind, id: number, bytes: number): void;
  /**
   * False if the call with this ID was canceled. Its response is then ignored and gets no memory, because the sender
   * may never finish sending it.
   */
  isExpected?(id: number): boolean;
  /** A frame that is not part of a message: a cancel, credit, ping or pong. */
  frame(kind: number, id: number, body: Buffer): void;
  /**
   * Returns the memory for a new message's data: one buffer, several that are filled in order, or undefined to discard
   * the data. Only a single buffer is passed to `giveBack`. The record may not have been verified yet, so trust neither
   * the arguments nor the data until `message` is called.
   */
  memoryFor(kind: MessageKind, id: number, dataBytes: number): Uint8Array | readonly Uint8Array[] | undefined;
  /** Hands the buffer from `memoryFor` back to the listener, because its message will not be completed. */
  giveBack(kind: MessageKind, memory: Uint8Array): void;
}

interface Partial {
  readonly kind: MessageKind;
  readonly id: number;
  /** Copied out of the record, whose memory is used again. */
  readonly head: Buffer;
  readonly data: Uint8Array | undefined;
  /** The memory that remains to be filled, head first. */
  readonly unfilled: Uint8Array[];
  readonly totalBytes: number;
  /** The message exceeds a limit, so its bytes are counted and discarded. */
  readonly isTooLarge: boolean;
  filled: number;
}

const NOTHING = new Uint8Array(0);
/** Up to this size, `set` is faster than `copyBytes`. */
const SET_BYTES_MAX = 1024;

export class Inbox implements RecordSink {
  readonly #partials = new Map<number, Partial>();
  #partialBytes = 0;
  /**
   * The message that receives the tail of the current record: its last frame, which is stored while it arrives instead
   * of being buffered. Undefined if there is no tail, or its message was dropped.
   */
  #tail: Partial | undefined;

  constructor(private readonly events: InboxEvents) {}

  /** Parses the body of a record. Throws a ProtocolError if it does not consist of frames. */
  take(body: Buffer): void {
    let at = 0;
    while (at < body.length) {
      if (body.length - at < FRAME_HEADER_BYTES) throw new ProtocolError('truncated frame header');
      const kind = body[at] ?? 0;
      const id = body.readUInt32BE(at + 1);
      const from = at + FRAME_HEADER_BYTES;
      at = from + body.readUInt32BE(at + 5);
      if (at > body.length) throw new ProtocolError('a frame extends beyond its record');
      this.#frame(kind, id, body.subarray(from, at));
    }
    const tail = this.#tail;
    this.#tail = undefined;
    if (tail !== undefined) this.#deliverIfComplete(tail);
  }

  beginTail(start: Buffer, bodyBytes: number): number | undefined {
    const earlierIds: number[] = [];
    for (let at = 0; start.length - at >= FRAME_HEADER_BYTES + MESSAGE_LENGTHS_BYTES;) {
      const kind = start[at] ?? 0;
      const id = start.readUInt32BE(at + 1);
      const frameBytes = start.readUInt32BE(at + 5);
      const from = at + FRAME_HEADER_BYTES;
      if (from + frameBytes === bodyBytes) {
        // A tail is stored before the record's other frames are parsed. If one of those has the same ID, the bytes of
        // that message would be stored out of order, so the record is buffered instead.
        if (!isOfMessage(kind) || earlierIds.includes(id)) return undefined;
        this.#tail = this.#store(kind, id, start.subarray(from), frameBytes);
        return at;
      }
      earlierIds.push(id);
      at = from + frameBytes;
    }
    return undefined;
  }

  fillTail(bytes: Buffer): void {
    if (this.#tail !== undefined) fill(this.#tail, bytes);
  }

  /** Discards the partly received message with this ID. */
  drop(id: number): void {
    const partial = this.#partials.get(id);
    if (partial === undefined) return;
    if (partial === this.#tail) this.#tail = undefined;
    this.#forget(partial);
    if (partial.data !== undefined) this.events.giveBack(partial.kind, partial.data);
  }

  clear(): void {
    for (const id of [...this.#partials.keys()]) this.drop(id);
  }

  #frame(kind: number, id: number, body: Buffer): void {
    if (isOfMessage(kind)) {
      const partial = this.#store(kind, id, body, body.length);
      if (partial !== undefined) this.#deliverIfComplete(partial);
    } else if (kind <= KIND.pong && kind > KIND.more) this.events.frame(kind, id, body);
    else throw new ProtocolError(`unknown frame type ${kind}`);
  }

  /**
   * Stores `start`, the beginning or all of a frame's content of `frameBytes`, in the frame's message. Returns that
   * message, or undefined if it is ignored.
   */
  #store(kind: number, id: number, start: Buffer, frameBytes: number): Partial | undefined {
    if (kind !== KIND.more) return this.#begin(kind as MessageKind, id, start, frameBytes);
    const partial = this.#partials.get(id);
    // Ignore the rest of a message that this side dropped while it was in flight.
    if (partial === undefined) return undefined;
    if (frameBytes > partial.totalBytes - partial.filled)
      throw new ProtocolError('a message exceeds its declared length');
    fill(partial, start);
    return partial;
  }

  #begin(kind: MessageKind, id: number, start: Buffer, frameBytes: number): Partial | undefined {
    if (start.length < MESSAGE_LENGTHS_BYTES) throw new ProtocolError('a message has no length fields');
    const headBytes = start.readUInt32BE(0);
    const dataBytes = start.readUInt32BE(4);
    const totalBytes = headBytes + dataBytes;
    if (frameBytes - MESSAGE_LENGTHS_BYTES > totalBytes)
      throw new ProtocolError('a message exceeds its declared length');
    if (this.#partials.has(id))
      throw new ProtocolError('a message started before the previous one with the same ID ended');
    if (this.#partials.size > CALLS_MAX) throw new ProtocolError('too many unfinished messages');
    if (this.events.isExpected?.(id) === false) return undefined;
    const isTooLarge =
      headBytes > HEAD_BYTES_MAX || dataBytes > DATA_BYTES_MAX || this.#partialBytes + totalBytes > PARTIAL_BYTES_MAX;
    const memory = dataBytes === 0 || isTooLarge ? undefined : this.events.memoryFor(kind, id, dataBytes);
    const data = memory instanceof Uint8Array ? memory : undefined;
    const head = Buffer.allocUnsafe(isTooLarge ? 0 : headBytes);
    const unfilled = memory instanceof Uint8Array ? [head, memory] : [head, ...(memory ?? [])];
    const partial: Partial = { kind, id, head, data, unfilled, totalBytes, isTooLarge, filled: 0 };
    fill(partial, start.subarray(MESSAGE_LENGTHS_BYTES));
    if (partial.filled < totalBytes) {
      this.#partials.set(id, partial);
      if (!isTooLarge) this.#partialBytes += totalBytes;
    }
    return partial;
  }

  #deliverIfComplete(partial: Partial): void {
    if (partial.filled < partial.totalBytes) return;
    this.#forget(partial);
    if (partial.isTooLarge) this.events.tooLarge(partial.kind, partial.id, partial.totalBytes);
    else this.events.message(partial.kind, partial.id, partial.head, partial.data ?? NOTHING);
  }

  #forget({ id, totalBytes, isTooLarge }: Partial): void {
    if (this.#partials.delete(id) && !isTooLarge) this.#partialBytes -= totalBytes;
  }
}

function isOfMessage(kind: number): boolean {
  return kind >= KIND.call && kind <= KIND.more;
}

function fill(partial: Partial, bytes: Buffer): void {
  const { unfilled } = partial;
  for (let at = 0, target = unfilled[0]; at < bytes.length && target !== undefined; target = unfilled[0]) {
    const count = Math.min(target.length, bytes.length - at);
    if (count <= SET_BYTES_MAX) target.set(bytes.subarray(at, at + count));
    else copyBytes(bytes.subarray(at), target.subarray(0, count));
    at += count;
    if (count === target.length) unfilled.shift();
    else unfilled[0] = target.subarray(count);
  }
  partial.filled += bytes.length;
}
