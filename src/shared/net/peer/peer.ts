/**
 * The internode API: request-response calls and streams of values, over mutually authenticated connections. Nothing
 * here knows drives or locks; they register operations by name.
 *
 * Values: whatever MessagePack carries: null, booleans, numbers, bigints, strings, byte strings, arrays, plain objects.
 * `undefined` in an object is left out, elsewhere it arrives as null; a null response arrives as undefined.
 *
 * Errors: a StorageError thrown by a handler arrives with its code, message and details (bucket, key and so on). An
 * internode failure is a PeerError: a missing or broken connection, or a missed deadline. A call whose signal is
 * aborted rejects with the signal's reason; a bug in the handler arrives as a plain Error. A message that is too large
 * fails its call with `message-too-large`. This layer never retries: a failed call may have been executed.
 */

/** Each kind has a connection of its own, so that locks and pings never wait behind data. */
export type ConnectionKind = 'control' | 'data';

/**
 * `connected`: both connections are up. `refused`: one side rejected the other (credentials, versions, clocks, cluster
 * information); it is retried, and `reason` names the difference. `unreachable`: the peer does not respond.
 */
export interface PeerState {
  readonly kind: 'connected' | 'connecting' | 'unreachable' | 'refused' | 'closed';
  /** A human-readable reason; empty while connected. */
  readonly reason: string;
  /** Set if the peer is refused for its clock: how far that is ahead of ours. */
  readonly clockOffsetMs?: number;
}

export interface CallOptions {
  /** The call fails if it has no response after this time. Default `PEER_TIMEOUTS.callMs`. */
  readonly deadlineMs?: number;
  /** Aborting also signals the handler; the call's outcome is then unknown. */
  readonly signal?: AbortSignal | undefined;
  /** Default `data`. */
  readonly connectionKind?: ConnectionKind;
  /**
   * Bytes to send after the payload. They are not copied, so do not modify them until the call ends. Calls with `data`
   * are delivered in order. Without TLS, the payload is encrypted, but `data` can travel unencrypted.
   */
  readonly data?: readonly Uint8Array[];
  /** Delivers this call in order with the calls that have `data`, although it has none. */
  readonly inOrder?: boolean;
  /** Set if the call is not urgent: it may be held back this long to be sent together with a later call. */
  readonly deferMs?: number | undefined;
  /** Filled with the response's data, which must have exactly this length in all. */
  readonly into?: Uint8Array | readonly Uint8Array[];
  /**
   * A value of `Peer.connection`. The call fails if that connection has since been lost, even if there is a new one.
   * Use it for calls that depend on state that the peer drops with the connection.
   */
  readonly connection?: number | undefined;
}

/** A two-way stream of values. Iterating yields what the other side sends; leaving the loop early cancels it. */
export interface PeerStream extends AsyncIterable<unknown> {
  /** Resolves when flow control allows more. Rejects once the stream has failed. */
  send(value: unknown): Promise<void>;
  /** Tells the other side that this side sends no more values. */
  end(): void;
  /** Aborts both directions and the other side's signal. Harmless after the end. */
  cancel(): void;
}

/** Another node. */
export interface Peer {
  /** `host:port` as the cluster's endpoints name it. */
  readonly node: string;
  readonly state: PeerState;
  /** The ID of the peer's process, new each time it starts; undefined before the first connection. */
  readonly processId: string | undefined;
  /**
   * How far the peer's clock is ahead of ours, estimated from the recent ping with the shortest round trip; undefined
   * before the first ping.
   */
  readonly clockOffsetMs: number | undefined;
  readonly roundTripMs: number | undefined;
  /** Number of the current data connection, for `CallOptions.connection`; undefined if there is none. */
  readonly connection: number | undefined;
  call(operation: string, payload: unknown, options?: CallOptions): Promise<unknown>;
  /**
   * Opens a stream. It never throws: errors come from the stream's `send` and iteration. A stream has no deadline, but
   * fails if its connection is lost.
   */
  open(operation: string, payload: unknown, options?: Pick<CallOptions, 'signal' | 'connectionKind'>): PeerStream;
  /** Reports every change of `state.kind` or `state.reason`. Returns a function that unsubscribes. */
  onChange(listener: (state: PeerState) => void): () => void;
  /** Fails all calls as `unreachable` and stops reconnecting. */
  close(): Promise<void>;
}

/** The node that makes a call. */
export interface Caller {
  /** `host:port` by which it names itself. */
  readonly node: string;
  readonly processId: string;
  /**
   * Aborts when the caller's connection ends. State that belongs to the connection can be kept in a WeakMap by
   * `Caller`.
   */
  readonly closed: AbortSignal;
}

export interface IncomingCall {
  readonly caller: Caller;
  readonly payload: unknown;
  /** The data after the payload, in shared memory; valid only until the handler settles. */
  readonly data: Uint8Array;
  /** Aborts when the caller cancels or times out, or its connection breaks. */
  readonly signal: AbortSignal;
}

/**
 * A response with data after the value; `release` is called when the memory is no longer needed. Without TLS, the data is
 * encrypted only if `isSecret` is set.
 */
export class DataResponse {
  constructor(
    readonly value: unknown,
    readonly data: Uint8Array,
    readonly release: () => void = () => {},
    readonly isSecret = false,
  ) {}
}

/** A response that the caller does not wait for; see `CallOptions.deferMs`. */
export class DeferrableResponse {
  constructor(readonly value: unknown) {}
}

export type CallHandler = (call: IncomingCall) => unknown;
/** The stream ends when the handler settles; a rejection is what the other side's iteration throws. */
export type StreamHandler = (stream: PeerStream, opened: Omit<IncomingCall, 'data'>) => Promise<void>;

/** The operations that this node serves. Registering a name twice is a bug. */
export interface PeerService {
  handle(operation: string, handler: CallHandler): void;
  handleStream(operation: string, handler: StreamHandler): void;
}

/** Information that all nodes must agree on, exchanged on each connection and checked by both sides. */
export interface ClusterInfo {
  /** This node's current information. */
  own(): unknown;
  /** Why a node with this information must be rejected, as a sentence that both nodes log; undefined to accept it. */
  check(node: string, clusterInfo: unknown): string | undefined;
}
