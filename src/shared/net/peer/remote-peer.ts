/** The client for another node. It keeps two connections (`control` and `data`), and reopens each if it breaks. */
import { backoffMs, errorMessage, pause, withJitter, type Random } from '../../base/index.js';
import { ClockRefusedError, dial, RefusedError, type PeerAddress } from './dial.js';
import { DialedConnection } from './dialed.js';
import { PeerError } from './errors.js';
import { countDial } from './internode-traffic.js';
import type { CallOptions, ConnectionKind, Peer, PeerState, PeerStream } from './peer.js';
import { describeSkew, NO_CLUSTER_INFO, outdatedRelease, type NodeOptions } from './server.js';
import { PEER_TIMEOUTS, type PeerTimeouts } from './timeouts.js';
import { FIRST_VERSION } from './versions.js';

export interface PeerOptions extends NodeOptions {
  readonly address: PeerAddress;
  readonly random: Random;
  /** One connection carries both kinds of calls: for callers that send only short calls, or only data. */
  readonly hasOneConnection?: boolean;
}

/** Starts connecting at once, and keeps reconnecting until it is closed. */
export function connectPeer(options: PeerOptions): Peer {
  return new RemotePeer(options);
}

/** How many recent pings are kept. The clock offset is taken from the fastest, because it is the most accurate. */
const PINGS_KEPT = 8;

interface ClockSample {
  readonly aheadMs: number;
  readonly roundTripMs: number;
}

class RemotePeer implements Peer {
  readonly node: string;
  readonly #options: PeerOptions;
  readonly #timeouts: PeerTimeouts;
  readonly #links: Readonly<Record<ConnectionKind, Link>>;
  readonly #listeners = new Set<(state: PeerState) => void>();
  readonly #samples: ClockSample[] = [];
  #state: PeerState = { kind: 'connecting', reason: 'the connection is being established' };
  #isClosed = false;
  #isSkewed = false;

  constructor(options: PeerOptions) {
    this.#options = options;
    this.node = options.address.node;
    this.#timeouts = { ...PEER_TIMEOUTS, ...options.timeouts };
    const link = (connectionKind: ConnectionKind): Link =>
      new Link(connectionKind, options, this.#timeouts, {
        changed: () => this.#updateState(),
        clockSampled: (aheadMs, roundTripMs) => this.#addClockSample({ aheadMs, roundTripMs }),
      });
    const data = link('data');
    this.#links = { control: options.hasOneConnection === true ? data : link('control'), data };
  }

  get state(): PeerState {
    return this.#state;
  }

  get processId(): string | undefined {
    return this.#links.control.processId;
  }

  get clockOffsetMs(): number | undefined {
    return this.#bestSample?.aheadMs;
  }

  get roundTripMs(): number | undefined {
    return this.#bestSample?.roundTripMs;
  }

  get connection(): number | undefined {
    return this.#links.data.connection?.number;
  }

  call(operation: string, payload: unknown, options: CallOptions = {}): Promise<unknown> {
    const { connection } = this.#links[options.connectionKind ?? 'data'];
    if (connection === undefined || (options.connection !== undefined && options.connection !== connection.number))
      return Promise.reject(this.#unreachableError(connection !== undefined));
    return connection.call(operation, payload, { ...options, deadlineMs: options.deadlineMs ?? this.#timeouts.callMs });
  }

  open(
    operation: string,
    payload: unknown,
    { signal, connectionKind = 'data' }: Pick<CallOptions, 'signal' | 'connectionKind'> = {},
  ): PeerStream {
    const { connection } = this.#links[connectionKind];
    return connection === undefined
      ? failedStream(this.#unreachableError(false))
      : connection.open(operation, payload, signal);
  }

  onChange(listener: (state: PeerState) => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    await Promise.all([this.#links.control.close(), this.#links.data.close()]);
    this.#updateState();
    this.#listeners.clear();
  }

  get #bestSample(): ClockSample | undefined {
    let best = this.#samples[0];
    for (const sample of this.#samples) if (best === undefined || sample.roundTripMs < best.roundTripMs) best = sample;
    return best;
  }

  #unreachableError(isNewer: boolean): PeerError {
    const reason = isNewer ? 'the connection used by this operation was lost' : this.#state.reason;
    return new PeerError('unreachable', `node ${this.node} cannot be reached: ${reason}`);
  }

  /** Sets the peer's state to the worse of its two connections' states, and reports a change. */
  #updateState(): void {
    const state = this.#isClosed
      ? { kind: 'closed' as const, reason: 'this node is shutting down' }
      : worse(this.#links.control.state, this.#links.data.state);
    const before = this.#state;
    if (state.kind === before.kind && state.reason === before.reason) return;
    this.#state = state;
    const { log } = this.#options;
    if (state.kind === 'connected') log.info(`node ${this.node} is connected`);
    else if (state.kind === 'refused' || state.kind === 'unreachable')
      log.warn(`node ${this.node} is ${state.kind}: ${state.reason}`);
    for (const listener of [...this.#listeners]) listener(state);
  }

  #addClockSample(sample: ClockSample): void {
    if (this.#samples.push(sample) > PINGS_KEPT) this.#samples.shift();
    const aheadMs = this.#bestSample?.aheadMs ?? 0;
    const isSkewed = Math.abs(aheadMs) >= this.#timeouts.clockWarnMs;
    if (isSkewed && !this.#isSkewed)
      this.#options.log.warn(
        `the clock of node ${this.node} is ${describeSkew(aheadMs)} this node's; synchronize both clocks with NTP`,
      );
    this.#isSkewed = isSkewed;
  }
}

const RANK: Readonly<Record<PeerState['kind'], number>> = {
  closed: 4,
  refused: 3,
  unreachable: 2,
  connecting: 1,
  connected: 0,
};

function worse(a: PeerState, b: PeerState): PeerState {
  return RANK[a.kind] >= RANK[b.kind] ? a : b;
}

interface LinkEvents {
  changed(): void;
  clockSampled(aheadMs: number, roundTripMs: number): void;
}

/** The link of one connection kind: dials, holds the connection while it lasts, dials again. */
class Link {
  state: PeerState = { kind: 'connecting', reason: 'the connection is being established' };
  /** Set while the connection is open and both nodes have accepted each other's cluster settings. */
  connection: DialedConnection | undefined;
  processId: string | undefined;
  readonly #closing = new AbortController();
  readonly #running: Promise<void>;
  #count = 0;
  /**
   * The key that authenticates the next connection. While the root credentials are being rotated, it alternates between
   * the current and the former key after each refusal.
   */
  #key: Uint8Array;

  constructor(
    private readonly connectionKind: ConnectionKind,
    private readonly options: PeerOptions,
    private readonly timeouts: PeerTimeouts,
    private readonly events: LinkEvents,
  ) {
    this.#key = options.key;
    this.#running = this.#run();
  }

  async close(): Promise<void> {
    this.#closing.abort();
    await this.#running;
  }

  async #run(): Promise<void> {
    const { signal } = this.#closing;
    const backoff = { firstMs: this.timeouts.retryMs, maxMs: this.timeouts.retryLongestMs };
    let failures = 1;
    while (!signal.aborted) {
      const isServed = await this.#connectOnce(signal);
      if (signal.aborted) return;
      failures = isServed ? 1 : failures + 1;
      await pause(withJitter(backoffMs(failures, backoff), this.options.random.fraction()), signal);
    }
  }

  /** Runs one connection from dialing to its end. Returns whether it was ever usable. Never rejects. */
  async #connectOnce(signal: AbortSignal): Promise<boolean> {
    let isServed = false;
    try {
      const options = { ...this.options, key: this.#key };
      const dialing = dial(options.address, this.connectionKind, options, this.timeouts, signal);
      const { socket, hello, keys } = await (options.address.socketPath === undefined ? countDial(dialing) : dialing);
      const outdated = await outdatedRelease(options, hello, options.key).catch((error: unknown) => {
        socket.destroy();
        throw error;
      });
      const cause = await new Promise<Error>((resolve) => {
        const { clock, clusterInfo = NO_CLUSTER_INFO, address } = this.options;
        let refusal: Error | undefined;
        const channel = {
          socket,
          keys: { out: keys?.dialing, in: keys?.answering },
          encrypts: keys !== undefined && hello.version > FIRST_VERSION,
          peerVersion: hello.version,
          timeouts: this.timeouts,
          clock,
          pings: true,
        };
        const connection = new DialedConnection(address.node, ++this.#count, channel, {
          clusterInfo: (theirs) => {
            const difference = outdated ?? clusterInfo.check(address.node, theirs);
            if (difference !== undefined) {
              refusal = new RefusedError(difference);
              connection.refuse(difference);
              return;
            }
            isServed = true;
            this.connection = connection;
            this.processId = hello.processId;
            this.#set({ kind: 'connected', reason: '' });
          },
          refused: (reason) => {
            refusal = new RefusedError(reason);
            connection.close(reason);
          },
          closed: (reason) => {
            if (this.connection === connection) this.connection = undefined;
            signal.removeEventListener('abort', disconnect);
            resolve(refusal ?? new Error(reason));
          },
          clockSampled: (aheadMs, roundTripMs) => this.events.clockSampled(aheadMs, roundTripMs),
        });
        const disconnect = (): void => connection.close('this node is shutting down');
        signal.addEventListener('abort', disconnect, { once: true });
        // If the socket broke in the meantime, the channel still reports the close.
        connection.sendClusterInfo(clusterInfo.own());
        if (signal.aborted) disconnect();
      });
      throw cause;
    } catch (error) {
      const reason = errorMessage(error);
      const { key, formerKey = key } = this.options;
      if (error instanceof RefusedError) this.#key = this.#key === key ? formerKey : key;
      this.#set({
        kind: error instanceof RefusedError ? 'refused' : 'unreachable',
        reason,
        ...(error instanceof ClockRefusedError && { clockOffsetMs: error.aheadMs }),
      });
    }
    return isServed;
  }

  #set(state: PeerState): void {
    this.state = state;
    this.events.changed();
  }
}

function failedStream(error: Error): PeerStream {
  return {
    send: () => Promise.reject(error),
    end: () => {},
    cancel: () => {},
    async *[Symbol.asyncIterator]() {
      await Promise.reject(error);
    },
  };
}
