/**
 * An authenticated connection between two nodes: messages, pings and closing. Messages travel in records, each of which
 * is sealed (authenticated, and usually encrypted) as a whole. Sealing a record costs more than a small call does, so
 * the messages of one turn of the event loop share a record.
 */
import type { Socket } from 'node:net';

import {
  BULK_BYTES_MIN,
  collectAfter,
  freeMemory,
  scheduleAligned,
  totalLength,
  type Clock,
} from '../../../base/index.js';
import { messageTooLarge, PeerError } from '../errors.js';
import type { PeerTimeouts } from '../timeouts.js';
import { FIRST_VERSION } from '../versions.js';
import { DATA_BYTES_MAX, FIRST_VERSION_HEAD_BYTES_MAX, HEAD_BYTES_MAX, KIND, ProtocolError } from './frames.js';
import { Inbox, type InboxEvents } from './inbox.js';
import { Outbox, type Batch, type OutgoingMessage } from './outbox.js';
import { FREED_BYTES_MIN, RecordReader, RecordWriter, type SealKey } from './records.js';

/**
 * A minor garbage collection is triggered after this many received bytes. Otherwise, after about twice as many, the
 * unreferenced socket buffers would make V8 start a full collection, which costs far more.
 */
const BYTES_PER_COLLECTION = 4 * 1024 * 1024;
/**
 * No further record is written while the socket has this many bytes pending. This bounds the delay of a ping, which has
 * to wait behind these bytes and those in the kernel's buffer.
 */
const WRITING_BYTES_MAX = 1024 * 1024;

export interface ChannelOptions {
  readonly socket: Socket;
  readonly keys: { readonly out: SealKey; readonly in: SealKey };
  /**
   * Whether this side encrypts the records that it sends. False if there are no `keys` (under TLS, or on a local
   * socket), and if the other node runs release 0.6, which cannot read encrypted records.
   */
  readonly encrypts: boolean;
  /** The other node's version of the protocol. */
  readonly peerVersion: number;
  readonly timeouts: PeerTimeouts;
  readonly clock: Clock;
  /** True if this side sends pings; only the side that opened the connection does. Both close a silent connection. */
  readonly pings: boolean;
}

export interface ChannelEvents extends Omit<InboxEvents, 'frame'> {
  frame(kind: number, id: number, body: Buffer): void;
  /** Called once. `why` is a clause for use in error messages, such as "the peer closed the connection". */
  closed(why: string): void;
  /** @param aheadMs how far the other clock is ahead of ours */
  clockSampled(aheadMs: number, roundTripMs: number): void;
}

export class Channel {
  readonly #outbox = new Outbox();
  readonly #inbox: Inbox;
  readonly #writer: RecordWriter;
  readonly #reader: RecordReader;
  readonly #socket: Socket;
  #cancelCheck: () => void;
  #deferral: NodeJS.Timeout | undefined;
  #deferredUntilMs = Infinity;
  #isPumping = false;
  #isHurried = false;
  #isClosed = false;
  #heardMs: number;

  /** @param node the other node, for error messages */
  constructor(
    private readonly node: string,
    private readonly options: ChannelOptions,
    private readonly events: ChannelEvents,
  ) {
    const { keys, timeouts, clock } = options;
    this.#inbox = new Inbox({
      message: (kind, id, head, data) => {
        if (!this.#isClosed) events.message(kind, id, head, data);
        else events.giveBack(kind, data);
      },
      tooLarge: (kind, id, bytes) => events.tooLarge(kind, id, bytes),
      isExpected: (id) => events.isExpected?.(id) ?? true,
      frame: (kind, id, body) => this.#frame(kind, id, body),
      memoryFor: (kind, id, bytes) => events.memoryFor(kind, id, bytes),
      giveBack: (kind, memory) => events.giveBack(kind, memory),
    });
    this.#writer = new RecordWriter(keys.out);
    this.#reader = new RecordReader(keys.in, this.#inbox);
    this.#heardMs = clock.monotonicMs();
    options.socket.setNoDelay(true);
    options.socket.setTimeout(0);
    const { socket } = options;
    this.#socket = socket;
    socket.on('data', (chunk: Buffer) => this.#receive(chunk));
    socket.on('drain', () => this.#pump());
    socket.on('error', (error) => this.close(error.message));
    socket.on('close', () => this.close('the peer closed the connection'));
    socket.on('end', () => this.close('the peer closed the connection'));
    this.#cancelCheck = scheduleAligned(() => this.#look(), timeouts.pingMs);
    if (options.pings) this.#ping();
    // The socket broke before the listeners were attached.
    if (socket.destroyed) setImmediate(() => this.close('the peer closed the connection'));
  }

  get isClosed(): boolean {
    return this.#isClosed;
  }

  /** Sends nothing, and returns the reason, if the message is too large, the channel is closed or too much is queued. */
  send(message: OutgoingMessage): Error | undefined {
    const { node } = this;
    if (this.#isClosed) return new PeerError('unreachable', `the connection to node ${node} was lost`);
    const headMax = this.options.peerVersion === FIRST_VERSION ? FIRST_VERSION_HEAD_BYTES_MAX : HEAD_BYTES_MAX;
    if (message.head.length > headMax) return messageTooLarge(`to node ${node}`, message.head.length, headMax);
    const dataBytes = message.data === undefined ? 0 : totalLength(message.data);
    if (dataBytes > DATA_BYTES_MAX) return messageTooLarge(`to node ${node}`, dataBytes, DATA_BYTES_MAX);
    if (!this.#outbox.hasRoomFor(message)) return new PeerError('late', `the send queue for node ${node} is full`);
    this.#outbox.add(message);
    if (this.#outbox.bytes >= BULK_BYTES_MIN) this.flushSoon();
    else if (message.deferMs !== undefined) this.#defer(message.deferMs);
    else this.#schedule();
    return undefined;
  }

  /** Sends what is queued as soon as the current promise callbacks have run, instead of at the end of the turn. */
  flushSoon(): void {
    if (this.#isHurried) return;
    this.#isHurried = true;
    process.nextTick(() => {
      this.#isHurried = false;
      this.#pump();
    });
  }

  sendFrame(kind: number, id: number, body: Uint8Array): void {
    if (this.#isClosed) return;
    this.#outbox.addFrame(kind, id, body);
    this.#schedule();
  }

  /** Discards the unsent and the partly received messages with this ID. */
  drop(id: number): void {
    this.#outbox.drop(id);
    this.#inbox.drop(id);
  }

  /** Closes the connection at once. */
  close(why: string): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#cancelCheck();
    clearTimeout(this.#deferral);
    this.#socket.destroy();
    this.#outbox.clear();
    this.#inbox.clear();
    this.events.closed(why);
  }

  /** Closes the connection once the queued data has been handed to the kernel. */
  finish(why: string): void {
    if (this.#isClosed) return;
    this.#pump();
    this.#socket.end(() => this.close(why));
  }

  #defer(delayMs: number): void {
    const untilMs = this.options.clock.monotonicMs() + delayMs;
    if (untilMs >= this.#deferredUntilMs) return;
    clearTimeout(this.#deferral);
    this.#deferredUntilMs = untilMs;
    this.#deferral = setTimeout(() => this.#pump(), delayMs);
  }

  #schedule(): void {
    if (this.#isPumping) return;
    this.#isPumping = true;
    // Not a microtask, so that the messages triggered by this turn's responses are sent together.
    setImmediate(() => {
      this.#isPumping = false;
      this.#pump();
    });
  }

  #pump(): void {
    const socket = this.#socket;
    clearTimeout(this.#deferral);
    this.#deferredUntilMs = Infinity;
    while (!this.#isClosed && socket.writableLength < WRITING_BYTES_MAX) {
      const batch = this.#outbox.take();
      if (batch === undefined) return;
      const pieces = this.#seal(batch);
      const last = pieces.length - 1;
      socket.cork();
      for (let index = 0; index < last; index++) socket.write(pieces[index] ?? '');
      // `release` is also called if the connection breaks, so the memory of the batch is always released.
      socket.write(pieces[last] ?? '', batch.release);
      socket.uncork();
    }
  }

  #seal({ pieces, shards }: Batch): Uint8Array[] {
    const writer = this.#writer;
    if (!this.options.encrypts) return writer.authenticate([...pieces, ...shards]);
    const sealed = pieces.length > 0 ? writer.encrypt(pieces) : [];
    return shards.length > 0 ? [...sealed, ...writer.authenticate(shards)] : sealed;
  }

  #receive(bytes: Buffer): void {
    this.#heardMs = this.options.clock.monotonicMs();
    if (this.#isClosed) return;
    try {
      this.#reader.push(bytes);
      // The buffer can be freed, because everything that is needed has been copied out of it.
      if (bytes.length >= FREED_BYTES_MIN) freeMemory(bytes);
      // Node.js 24.24 and later deliver views of larger buffers, which only a collection frees.
      collectAfter(bytes.length, BYTES_PER_COLLECTION);
    } catch (error) {
      if (!(error instanceof ProtocolError)) throw error;
      this.close(`protocol error: ${error.message}`);
    }
  }

  #look(): void {
    const { timeouts, pings } = this.options;
    this.#cancelCheck = scheduleAligned(() => this.#look(), timeouts.pingMs);
    if (pings) this.#ping();
    // If the silence would reach `deadMs` before the next regular check, add a check at that moment.
    const leftMs = this.#silentInMs();
    if (leftMs >= timeouts.pingMs) return;
    const timer = setTimeout(
      () => {
        // First read data that arrived while this process itself was stopped or suspended.
        setImmediate(() => {
          if (this.#silentInMs() <= 0) this.close(`no data received from the peer for ${timeouts.deadMs} ms`);
        });
      },
      Math.max(1, leftMs),
    );
    timer.unref();
  }

  #silentInMs(): number {
    return this.#heardMs + this.options.timeouts.deadMs - this.options.clock.monotonicMs();
  }

  #ping(): void {
    const body = Buffer.allocUnsafe(8);
    body.writeDoubleBE(this.options.clock.monotonicMs());
    this.sendFrame(KIND.ping, 0, body);
  }

  #frame(kind: number, id: number, body: Buffer): void {
    const { clock } = this.options;
    if (kind === KIND.ping) {
      if (body.length !== 8) throw new ProtocolError('invalid ping length');
      const answer = Buffer.allocUnsafe(16);
      body.copy(answer);
      answer.writeDoubleBE(clock.now(), 8);
      this.sendFrame(KIND.pong, 0, answer);
    } else if (kind === KIND.pong) {
      if (body.length !== 16) throw new ProtocolError('invalid pong length');
      const roundTripMs = clock.monotonicMs() - body.readDoubleBE(0);
      const theirsMs = body.readDoubleBE(8);
      // Half the round trip has passed since the other side read its clock.
      if (roundTripMs >= 0 && Number.isFinite(theirsMs))
        this.events.clockSampled(theirsMs + roundTripMs / 2 - clock.now(), roundTripMs);
    } else {
      this.events.frame(kind, id, body);
    }
  }
}
