/** The side of an internode connection that opened it: tracks its calls and streams, and ensures that they end. */
import { BULK_BYTES_MIN, InFlightMap, totalLength, type Clock } from '../../base/index.js';
import { messageTooLarge, PeerError } from './errors.js';
import type { CallOptions, PeerStream } from './peer.js';
import { ChannelStream } from './stream.js';
import { Channel, type ChannelOptions } from './framing/channel.js';
import { CALLS_MAX, KIND, ProtocolError, type MessageKind } from './framing/frames.js';
import { decodeFailure, decodeValue, encodeValue } from './framing/values.js';

interface PendingCall {
  readonly operation: string;
  readonly deadlineMs: number;
  readonly deadlineAtMs: number;
  readonly into: readonly Uint8Array[];
  readonly resolve: (value: unknown) => void;
  readonly reject: (error: Error) => void;
  readonly unlisten: (() => void) | undefined;
}

export interface DialedEvents {
  /** The peer's cluster information arrived: the settings on which all nodes must agree. */
  clusterInfo(clusterInfo: unknown): void;
  /** The peer is closing the connection for this reason. */
  refused(reason: string): void;
  closed(reason: string): void;
  clockSampled(aheadMs: number, roundTripMs: number): void;
}

export class DialedConnection {
  readonly #channel: Channel;
  readonly #clock: Clock;
  readonly #calls = new InFlightMap<number, PendingCall>();
  readonly #streams = new Map<number, ChannelStream>();
  #lastId = 0;
  #timer: NodeJS.Timeout | undefined;
  #timerAtMs = Infinity;

  constructor(
    private readonly node: string,
    /** The sequence number of this connection, which tells it from earlier and later ones to the same peer. */
    readonly number: number,
    options: ChannelOptions,
    private readonly events: DialedEvents,
  ) {
    this.#clock = options.clock;
    this.#channel = new Channel(node, options, {
      message: (kind, id, head) => this.#message(kind, id, head),
      tooLarge: (_kind, id, bytes) => this.#tooLarge(id, bytes),
      isExpected: (id) => id === 0 || this.#calls.has(id) || this.#streams.has(id),
      frame: (kind, id, body) => this.#frame(kind, id, body),
      memoryFor: (kind, id, bytes) => this.#memoryFor(kind, id, bytes),
      giveBack: () => {},
      closed: (reason) => this.#closed(reason),
      clockSampled: (aheadMs, roundTripMs) => events.clockSampled(aheadMs, roundTripMs),
    });
  }

  sendClusterInfo(clusterInfo: unknown): void {
    this.#channel.send({ kind: KIND.clusterInfo, id: 0, head: encodeValue(clusterInfo) });
  }

  /** Sends the reason, then closes the connection. */
  refuse(reason: string): void {
    this.#channel.send({ kind: KIND.refuse, id: 0, head: encodeValue(reason) });
    this.#channel.finish(reason);
  }

  close(reason: string): void {
    this.#channel.close(reason);
  }

  call(operation: string, payload: unknown, options: CallOptions & { readonly deadlineMs: number }): Promise<unknown> {
    const { deadlineMs, signal, data, inOrder, deferMs } = options;
    const into = options.into instanceof Uint8Array ? [options.into] : (options.into ?? []);
    if (signal?.aborted === true) return Promise.reject(reasonOf(signal));
    if (this.#calls.size >= CALLS_MAX)
      return Promise.reject(new PeerError('late', `the send queue for node ${this.node} is full`));
    return new Promise((resolve, reject) => {
      const id = this.#nextId();
      const head = encodeValue([operation, payload]);
      const refusal = this.#channel.send({ kind: KIND.call, id, head, data, inOrder, deferMs });
      if (refusal !== undefined) {
        reject(refusal);
        return;
      }
      if (totalLength(into) >= BULK_BYTES_MIN) this.#channel.flushSoon();
      const deadlineAtMs = this.#clock.monotonicMs() + deadlineMs;
      const unlisten = signal === undefined ? undefined : onAbort(signal, () => this.#cancel(id, reasonOf(signal)));
      this.#calls.set(id, { operation, deadlineMs, deadlineAtMs, into, resolve, reject, unlisten });
      this.#watch(deadlineAtMs);
    });
  }

  open(operation: string, payload: unknown, signal: AbortSignal | undefined): PeerStream {
    const id = this.#nextId();
    let unlisten: (() => void) | undefined;
    const stream = new ChannelStream(this.#channel, id, this.node, () => {
      this.#streams.delete(id);
      unlisten?.();
    });
    this.#streams.set(id, stream);
    const refusal = this.#channel.send({ kind: KIND.open, id, head: encodeValue([operation, payload]), inOrder: true });
    if (refusal !== undefined) stream.fail(refusal);
    if (signal !== undefined) {
      const abort = (): void => {
        this.#abandon(id);
        stream.fail(reasonOf(signal));
      };
      if (signal.aborted) abort();
      else unlisten = onAbort(signal, abort);
    }
    return stream;
  }

  #nextId(): number {
    do this.#lastId = (this.#lastId + 1) >>> 0;
    while (this.#lastId === 0 || this.#calls.has(this.#lastId) || this.#streams.has(this.#lastId));
    return this.#lastId;
  }

  #message(kind: MessageKind, id: number, head: Uint8Array): void {
    switch (kind) {
      case KIND.answer:
        return this.#settle(id, (call) => call.resolve(decodeValue(head) ?? undefined));
      case KIND.failure: {
        const error = decodeFailure(head, this.node);
        this.#streams.get(id)?.fail(error);
        return this.#settle(id, (call) => call.reject(error));
      }
      case KIND.item:
        return this.#streams.get(id)?.receive(head);
      case KIND.end:
        return this.#streams.get(id)?.ended(true);
      case KIND.clusterInfo:
        return this.events.clusterInfo(decodeValue(head));
      case KIND.refuse:
        return this.events.refused(String(decodeValue(head)));
      default:
        throw new ProtocolError('unexpected call from the responding side');
    }
  }

  #tooLarge(id: number, bytes: number): void {
    const error = messageTooLarge(`from node ${this.node}`, bytes);
    this.#streams.get(id)?.fail(error);
    this.#cancel(id, error);
  }

  #frame(kind: number, id: number, body: Buffer): void {
    if (kind === KIND.cancel)
      this.#streams.get(id)?.fail(new PeerError('unreachable', `node ${this.node} cancelled the stream`));
    else if (kind === KIND.credit && body.length === 4) this.#streams.get(id)?.credited(body.readUInt32BE());
    else throw new ProtocolError('invalid credit frame length');
  }

  #memoryFor(kind: MessageKind, id: number, bytes: number): readonly Uint8Array[] | undefined {
    const call = kind === KIND.answer ? this.#calls.get(id) : undefined;
    if (call === undefined) return undefined;
    if (totalLength(call.into) !== bytes)
      throw new ProtocolError(
        `the response to ${call.operation} has ${bytes} bytes of data, expected ${totalLength(call.into)}`,
      );
    return call.into;
  }

  #settle(id: number, how: (call: PendingCall) => void): void {
    const call = this.#calls.get(id);
    if (call === undefined) return;
    this.#calls.delete(id);
    call.unlisten?.();
    how(call);
  }

  /** Fails a call locally and cancels it on the peer. */
  #cancel(id: number, error: Error): void {
    this.#abandon(id);
    this.#settle(id, (call) => call.reject(error));
  }

  #abandon(id: number): void {
    this.#channel.drop(id);
    this.#channel.sendFrame(KIND.cancel, id, new Uint8Array(0));
  }

  /** Ensures that the timer fires by this deadline. */
  #watch(deadlineAtMs: number): void {
    if (deadlineAtMs >= this.#timerAtMs) return;
    clearTimeout(this.#timer);
    this.#timerAtMs = deadlineAtMs;
    const waitMs = Math.max(0, deadlineAtMs - this.#clock.monotonicMs());
    // Expire calls only after `setImmediate`. If this process was stalled, their responses may be waiting to be read.
    this.#timer = setTimeout(() => setImmediate(() => this.#expire()), waitMs + 1);
    this.#timer.unref();
  }

  #expire(): void {
    const nowMs = this.#clock.monotonicMs();
    this.#timerAtMs = Infinity;
    let nextMs = Infinity;
    for (const [id, { operation, deadlineMs, deadlineAtMs }] of this.#calls) {
      if (deadlineAtMs <= nowMs)
        this.#cancel(
          id,
          new PeerError('late', `node ${this.node} did not respond to ${operation} within ${deadlineMs} ms`),
        );
      else nextMs = Math.min(nextMs, deadlineAtMs);
    }
    if (nextMs < Infinity) this.#watch(nextMs);
  }

  #closed(reason: string): void {
    clearTimeout(this.#timer);
    const error = new PeerError('unreachable', `the connection to node ${this.node} was lost: ${reason}`);
    for (const id of [...this.#calls.keys()]) this.#settle(id, (call) => call.reject(error));
    for (const stream of [...this.#streams.values()]) stream.fail(error);
    this.events.closed(reason);
  }
}

function reasonOf(signal: AbortSignal): Error {
  return signal.reason instanceof Error ? signal.reason : new Error('aborted');
}

function onAbort(signal: AbortSignal, listener: () => void): () => void {
  signal.addEventListener('abort', listener, { once: true });
  return () => signal.removeEventListener('abort', listener);
}
