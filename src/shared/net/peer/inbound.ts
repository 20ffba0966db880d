/** The server side of a connection: dispatches calls and streams to their handlers, and sends the results. */
import { InFlightMap, toError, sharedMemory } from '../../base/index.js';
import { isExpected, messageTooLarge, PeerError } from './errors.js';
import {
  DataResponse,
  DeferrableResponse,
  type Caller,
  type CallHandler,
  type IncomingCall,
  type StreamHandler,
} from './peer.js';
import { ChannelStream } from './stream.js';
import { Channel, type ChannelOptions } from './framing/channel.js';
import { CALLS_MAX, INCOMING_BYTES_MAX, KIND, ProtocolError, STREAMS_MAX, type MessageKind } from './framing/frames.js';
import { decodeValue, encodeFailure, encodeValue } from './framing/values.js';

/** How long a response that is not urgent is held back, so that it can be sent together with a later message. */
const RESPONSE_DEFER_MS = 100;

export interface Handlers {
  readonly calls: ReadonlyMap<string, CallHandler>;
  readonly streams: ReadonlyMap<string, StreamHandler>;
}

export interface InboundEvents {
  /** Checks the caller's cluster information; returns the reason to reject it, or this node's information. */
  clusterInfo(clusterInfo: unknown): { readonly reason: string } | { readonly own: unknown };
  /** The caller rejected this node. */
  refused(reason: string): void;
  /** A handler failed unexpectedly. */
  failed(operation: string, error: unknown): void;
  closed(reason: string): void;
}

/** A call or stream being served. It creates its abort signal on first use, because most calls never need one. */
class Incoming implements IncomingCall {
  #controller: AbortController | undefined;
  isAborted = false;
  stream: ChannelStream | undefined;

  constructor(
    readonly caller: Caller,
    readonly payload: unknown,
    readonly data: Uint8Array,
  ) {}

  get signal(): AbortSignal {
    if (this.#controller === undefined) {
      this.#controller = new AbortController();
      if (this.isAborted) this.#controller.abort();
    }
    return this.#controller.signal;
  }

  abort(): void {
    this.isAborted = true;
    this.#controller?.abort();
  }
}

export class InboundConnection {
  readonly #channel: Channel;
  readonly #caller: Caller;
  readonly #closed = new AbortController();
  readonly #incoming = new InFlightMap<number, Incoming>();
  #streamCount = 0;
  #heldBytes = 0;
  /** No call is accepted before both nodes have compared their cluster information, the settings that must be equal. */
  #isAgreed = false;

  constructor(
    caller: Omit<Caller, 'closed'>,
    private readonly handlers: Handlers,
    options: ChannelOptions,
    private readonly events: InboundEvents,
  ) {
    this.#caller = { ...caller, closed: this.#closed.signal };
    this.#channel = new Channel(caller.node, options, {
      message: (kind, id, head, data) => this.#message(kind, id, head, data),
      tooLarge: (_kind, id, bytes) => this.#tooLarge(id, bytes),
      frame: (kind, id, body) => this.#frame(kind, id, body),
      memoryFor: (kind, _id, bytes) => this.#memory(kind, bytes),
      giveBack: (_kind, memory) => this.#release(memory),
      closed: (reason) => this.#end(reason),
      clockSampled: () => {},
    });
  }

  close(reason: string): void {
    this.#channel.close(reason);
  }

  #message(kind: MessageKind, id: number, head: Uint8Array, data: Uint8Array): void {
    if (kind === KIND.clusterInfo) return this.#agree(decodeValue(head));
    if (kind === KIND.refuse) return this.events.refused(String(decodeValue(head)));
    if (!this.#isAgreed) throw new ProtocolError('a call arrived before the node information');
    if (kind === KIND.call) return this.#call(id, head, data);
    if (kind === KIND.open) return this.#open(id, head);
    const stream = this.#incoming.get(id)?.stream;
    if (kind === KIND.item) return stream?.receive(head);
    if (kind === KIND.end) return stream?.ended(false);
    throw new ProtocolError('unexpected response from the calling side');
  }

  #frame(kind: number, id: number, body: Buffer): void {
    const incoming = this.#incoming.get(id);
    if (kind === KIND.credit) {
      if (body.length !== 4) throw new ProtocolError('invalid credit frame length');
      incoming?.stream?.credited(body.readUInt32BE());
    } else if (kind === KIND.cancel) {
      this.#channel.drop(id);
      incoming?.abort();
      incoming?.stream?.fail(new PeerError('unreachable', `node ${this.#caller.node} canceled the stream`));
    }
  }

  #agree(clusterInfo: unknown): void {
    const result = this.events.clusterInfo(clusterInfo);
    if ('reason' in result) {
      this.#channel.send({ kind: KIND.refuse, id: 0, head: encodeValue(result.reason) });
      this.#channel.finish(result.reason);
      return;
    }
    this.#isAgreed = true;
    this.#channel.send({ kind: KIND.clusterInfo, id: 0, head: encodeValue(result.own) });
  }

  #call(id: number, head: Uint8Array, data: Uint8Array): void {
    const { operation, payload } = this.#begin(id, head);
    const handler = this.handlers.calls.get(operation);
    if (handler === undefined || this.#incoming.size >= CALLS_MAX || this.#heldBytes > INCOMING_BYTES_MAX) {
      this.#release(data);
      this.#fail(
        id,
        handler === undefined ? this.#unknown(operation) : new PeerError('late', 'this node has too many queued calls'),
      );
      return;
    }
    const incoming = new Incoming(this.#caller, payload, data);
    this.#incoming.set(id, incoming);
    // Not awaited: handlers are started in the order in which their calls arrived.
    let result: unknown;
    try {
      result = handler(incoming);
    } catch (error) {
      result = Promise.reject(toError(error));
    }
    Promise.resolve(result).then(
      (value) => {
        this.#incoming.delete(id);
        this.#release(data);
        if (!incoming.isAborted) this.#respond(id, value);
        else if (value instanceof DataResponse) value.release();
      },
      (error: unknown) => {
        this.#incoming.delete(id);
        // Stop counting `data`, but do not return its memory to the pool: the handler may have failed because a write
        // to a drive hangs, and that write may still read it.
        this.#heldBytes -= data.length;
        if (!isExpected(error)) this.events.failed(operation, error);
        if (!incoming.isAborted) this.#fail(id, error);
      },
    );
  }

  #open(id: number, head: Uint8Array): void {
    const { operation, payload } = this.#begin(id, head);
    const handler = this.handlers.streams.get(operation);
    if (handler === undefined || this.#streamCount >= STREAMS_MAX) {
      this.#fail(
        id,
        handler === undefined ? this.#unknown(operation) : new PeerError('late', 'this node has too many open streams'),
      );
      return;
    }
    const incoming = new Incoming(this.#caller, payload, new Uint8Array(0));
    const stream = new ChannelStream(this.#channel, id, this.#caller.node, () => {
      this.#incoming.delete(id);
      this.#streamCount--;
      incoming.abort();
    });
    incoming.stream = stream;
    this.#incoming.set(id, incoming);
    this.#streamCount++;
    this.#run(id, operation, () => handler(stream, incoming), stream);
  }

  #run(id: number, operation: string, handler: () => Promise<void>, stream: ChannelStream): void {
    handler().then(
      () => {
        if (!this.#incoming.has(id)) return;
        stream.end();
        stream.closeSending();
      },
      (error: unknown) => {
        if (!this.#incoming.has(id)) return;
        if (!isExpected(error)) this.events.failed(operation, error);
        const failure = { kind: KIND.failure, id, head: encodeFailure(error), inOrder: true };
        if (this.#channel.send(failure) !== undefined) this.#fail(id, error);
        stream.closeSending();
      },
    );
  }

  #begin(id: number, head: Uint8Array): { readonly operation: string; readonly payload: unknown } {
    if (this.#incoming.has(id)) throw new ProtocolError('duplicate call ID');
    const value = decodeValue(head);
    if (!Array.isArray(value) || value.length !== 2 || typeof value[0] !== 'string')
      throw new ProtocolError('a call has no operation');
    return { operation: value[0], payload: value[1] as unknown };
  }

  #respond(id: number, value: unknown): void {
    let refusal: Error | undefined;
    if (value instanceof DataResponse)
      refusal = this.#channel.send({
        kind: KIND.answer,
        id,
        head: encodeValue(value.value),
        data: [value.data],
        isSecret: value.isSecret,
        release: value.release,
      });
    else if (value instanceof DeferrableResponse)
      refusal = this.#channel.send({
        kind: KIND.answer,
        id,
        head: encodeValue(value.value),
        deferMs: RESPONSE_DEFER_MS,
      });
    else refusal = this.#channel.send({ kind: KIND.answer, id, head: encodeValue(value) });
    if (refusal === undefined) return;
    if (value instanceof DataResponse) value.release();
    this.#fail(id, refusal);
  }

  #fail(id: number, error: unknown): void {
    // If not even the error can be queued, close the connection. Otherwise the caller would wait for a lost response.
    if (this.#channel.send({ kind: KIND.failure, id, head: encodeFailure(error) }) !== undefined)
      this.#channel.close('the peer is not reading its responses');
  }

  #tooLarge(id: number, bytes: number): void {
    const error = messageTooLarge(`from node ${this.#caller.node}`, bytes);
    this.#incoming.get(id)?.stream?.fail(error);
    this.#fail(id, error);
  }

  #unknown(operation: string): PeerError {
    return new PeerError(
      'unsupported',
      `this node does not support ${operation}: it is still starting, or runs an older release`,
    );
  }

  #memory(kind: MessageKind, bytes: number): Uint8Array {
    if (kind !== KIND.call) throw new ProtocolError('data attached to a message that is not a call');
    this.#heldBytes += bytes;
    return sharedMemory.take(bytes);
  }

  #release(memory: Uint8Array): void {
    if (memory.length === 0) return;
    this.#heldBytes -= memory.length;
    sharedMemory.give(memory);
  }

  #end(reason: string): void {
    this.#closed.abort();
    for (const incoming of [...this.#incoming.values()]) {
      incoming.abort();
      incoming.stream?.fail(new PeerError('unreachable', `node ${this.#caller.node}: ${reason}`));
    }
    this.events.closed(reason);
  }
}
