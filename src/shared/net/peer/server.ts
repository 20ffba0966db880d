/** Accepts connections from other nodes: authenticates them, and passes their calls to the registered operations. */
import { randomBytes } from 'node:crypto';
import type { IncomingMessage } from 'node:http';
import type { Duplex } from 'node:stream';
import { Socket } from 'node:net';

import { assert, errorStack, type Clock, type Log } from '../../base/index.js';
import { systemHosts } from '../address.js';
import { clientOf, isForwarded } from '../client.js';
import { InboundConnection } from './inbound.js';
import {
  channelOf,
  formatHello,
  Handshake,
  HELLO_HEADER,
  isSameProof,
  LOCAL_CHANNEL,
  parseHello,
  PEER_PATH,
  PEER_PROTOCOL,
  PROOF_BYTES,
  readExactly,
  HANDSHAKE_STATUS,
  WORKER_HEADER,
  type Hello,
} from './handshake.js';
import { countSocket } from './internode-traffic.js';
import type { CallHandler, ClusterInfo, PeerService, StreamHandler } from './peer.js';
import { PEER_TIMEOUTS, type PeerTimeouts } from './timeouts.js';
import { FIRST_VERSION, PEER_VERSION, versionDifference } from './versions.js';

/** Limit on unauthenticated connections: each holds a socket until it authenticates or times out. */
const UNAUTHENTICATED_MAX = 256;
/** How long a rejected client has to read the rejection. */
const LINGER_MS = 2000;
/** A mismatch with another node is logged at most once in this time. */
const LOG_INTERVAL_MS = 60_000;
const LOGGED_MAX = 1000;
/**
 * The most distinct log lines per address in `LOG_INTERVAL_MS` about unauthenticated clients. Such a client can claim
 * any node name, and so could cause any number of different lines.
 */
const LOG_LINES_PER_ADDRESS_MAX = 16;
const LOGGED_ADDRESSES_MAX = 100;

/** The settings of this node, used both for the connections that it opens and for those that it accepts. */
export interface NodeOptions {
  /** This node's `host:port`, as the endpoints of all nodes name it. */
  readonly node: string;
  /** New each time the process starts; letters, digits and dashes. */
  readonly processId: string;
  /** The key that all nodes derive from the root credentials (see `internodeKey`). */
  readonly key: Uint8Array;
  /** The previous key, during a rolling rotation of the root credentials. */
  readonly formerKey?: Uint8Array | undefined;
  /**
   * Set if the root credentials are the defaults, so that anyone can derive `key`. Only connections from this machine
   * are then accepted.
   */
  readonly isLocalOnly?: boolean;
  readonly clock: Clock;
  readonly log: Log;
  readonly timeouts?: Partial<PeerTimeouts>;
  /** Default `PEER_VERSION`. Tests report another to act as a node of another release. */
  readonly version?: number;
  readonly clusterInfo?: ClusterInfo;
  /**
   * Called for each authenticated node of protocol version 1. Several releases report that version in their hello (the
   * first message of the handshake), so the release has to be checked separately. Resolves with the reason to refuse
   * the node, if any, and rejects if its release cannot be determined.
   */
  readonly checkFirstVersion?: (node: string, key: Uint8Array) => Promise<string | undefined>;
}

/** Why the node of a hello is too old; undefined if it is not. `key` is the one that authenticated the hello. */
export async function outdatedRelease(
  options: NodeOptions,
  { version, node }: Hello,
  key: Uint8Array,
): Promise<string | undefined> {
  return version === FIRST_VERSION ? options.checkFirstVersion?.(node, key) : undefined;
}

/** For nodes that have no cluster information to compare. */
export const NO_CLUSTER_INFO: ClusterInfo = { own: () => null, check: () => undefined };

export class PeerServer implements PeerService {
  readonly #options: NodeOptions;
  readonly #timeouts: PeerTimeouts;
  readonly #calls = new Map<string, CallHandler>();
  readonly #streams = new Map<string, StreamHandler>();
  readonly #connections = new Set<InboundConnection>();
  readonly #handshaking = new Set<Socket>();
  readonly #logged = new Map<string, number>();
  /** Lines logged for unauthenticated clients since `#logWindowStartMs`, by address. */
  readonly #loggedByAddress = new Map<string, Set<string>>();
  #logWindowStartMs = -Infinity;
  #isClosed = false;

  constructor(options: NodeOptions) {
    this.#options = options;
    this.#timeouts = { ...PEER_TIMEOUTS, ...options.timeouts };
  }

  handle(operation: string, handler: CallHandler): void {
    assert(!this.#calls.has(operation), `${operation} is registered once`);
    this.#calls.set(operation, handler);
  }

  handleStream(operation: string, handler: StreamHandler): void {
    assert(!this.#streams.has(operation), `${operation} is registered once`);
    this.#streams.set(operation, handler);
  }

  isForPeers(request: IncomingMessage): boolean {
    return isPeerUpgrade(request);
  }

  /**
   * Takes over the socket of an upgrade request from a Node.js HTTP server. `channel` is the channel binding that the
   * handshake covers. It is derived from the socket by default; pass `LOCAL_CHANNEL` for a local socket.
   */
  upgrade(request: IncomingMessage, socket: Duplex, early: Buffer, channel?: string): void {
    // A client that disconnects during the handshake is not a server error.
    socket.on('error', () => socket.destroy());
    if (!(socket instanceof Socket) || this.#isClosed || this.#handshaking.size >= UNAUTHENTICATED_MAX) {
      socket.destroy();
      return;
    }
    this.#handshaking.add(socket);
    socket.setTimeout(0);
    if (early.length > 0) socket.unshift(early);
    this.#authenticate(request, socket, channel)
      .catch(() => socket.destroy())
      .finally(() => this.#handshaking.delete(socket));
  }

  /** Closes all connections and rejects new ones. */
  close(): void {
    this.#isClosed = true;
    for (const socket of this.#handshaking) socket.destroy();
    for (const connection of [...this.#connections]) connection.close('this node is shutting down');
  }

  async #authenticate(request: IncomingMessage, socket: Socket, channel = channelOf(socket)): Promise<void> {
    const { node, processId, key, formerKey = key, clock, version = PEER_VERSION } = this.#options;
    const header = request.headers[HELLO_HEADER];
    const text = typeof header === 'string' ? header : '';
    const hello = parseHello(text);
    if (hello === undefined) return refuse(socket, '400 Bad Request');
    if (this.#options.isLocalOnly === true && !isFromThisMachine(request)) {
      this.#warnUnauthenticated(
        socket,
        `node ${hello.node} was refused: a cluster across machines needs MINIO_ROOT_USER and MINIO_ROOT_PASSWORD`,
      );
      return refuse(socket, '403 Forbidden');
    }
    const difference = versionDifference(node, hello.node, hello.version);
    if (difference !== undefined) {
      this.#warnUnauthenticated(socket, difference);
      return refuse(socket, '426 Upgrade Required');
    }
    if (hello.to !== node) {
      this.#warnUnauthenticated(
        socket,
        `node ${hello.node} expected ${hello.to} at this address, but this node is ${node}: all nodes must ` +
          'list the same hosts in their endpoints',
      );
      return refuse(socket, '421 Misdirected Request');
    }
    const own = formatHello({
      version,
      connectionKind: hello.connectionKind,
      node,
      to: hello.node,
      processId,
      timeMs: clock.now(),
      nonce: randomBytes(32).toString('hex'),
    });
    socket.write(
      `HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: ${PEER_PROTOCOL}\r\n${HELLO_HEADER}: ${own}\r\n\r\n`,
    );
    const hellos = { dialing: text, answering: own };
    const proof = await readExactly(socket, PROOF_BYTES, AbortSignal.timeout(this.#timeouts.connectMs));
    const authenticated = [key, formerKey]
      .map((one) => new Handshake(one, hellos, channel))
      .find(({ dialingProof }) => isSameProof(proof, dialingProof));
    const handshake = authenticated ?? new Handshake(key, hellos, channel);
    const handshakeStatus = this.#handshakeStatus(socket, hello, authenticated !== undefined, clock.now());
    if (handshakeStatus !== HANDSHAKE_STATUS.welcome) {
      // An unauthenticated client gets zeros instead of this node's proof (an HMAC), against which it could test
      // guessed root credentials offline.
      return sendAndClose(
        socket,
        Buffer.concat([
          Buffer.of(handshakeStatus),
          handshakeStatus === HANDSHAKE_STATUS.credentials
            ? Buffer.alloc(PROOF_BYTES)
            : handshake.responderProof(handshakeStatus),
        ]),
      );
    }
    const outdated = await outdatedRelease(this.#options, hello, handshake.key);
    socket.write(Buffer.concat([Buffer.of(handshakeStatus), handshake.responderProof(handshakeStatus)]));
    if (channel !== LOCAL_CHANNEL) countSocket(socket);
    this.#accept(hello, socket, handshake, outdated);
  }

  #handshakeStatus(socket: Socket, hello: Hello, isAuthenticated: boolean, nowMs: number): number {
    if (!isAuthenticated) {
      this.#warnUnauthenticated(
        socket,
        `node ${hello.node} was refused: it has different root credentials, or traffic between the nodes is ` +
          'being modified',
      );
      return HANDSHAKE_STATUS.credentials;
    }
    const aheadMs = hello.timeMs - nowMs;
    if (Math.abs(aheadMs) <= this.#timeouts.clockRefuseMs) return HANDSHAKE_STATUS.welcome;
    this.#warn(
      `node ${hello.node} was refused: its clock is ${describeSkew(aheadMs)} this node's; synchronize both ` +
        'clocks with NTP',
    );
    return HANDSHAKE_STATUS.clock;
  }

  /**
   * Opens the connection of an authenticated node.
   * @param outdated why the node's release is refused, if it is. The connection is opened even then, because the
   * handshake cannot carry a reason; the node gets it in response to its cluster information.
   */
  #accept(hello: Hello, socket: Socket, handshake: Handshake, outdated: string | undefined): void {
    if (this.#isClosed) {
      socket.destroy();
      return;
    }
    const { clock, clusterInfo = NO_CLUSTER_INFO, log } = this.#options;
    const keys = handshake.sealKeys();
    const connection: InboundConnection = new InboundConnection(
      { node: hello.node, processId: hello.processId },
      { calls: this.#calls, streams: this.#streams },
      {
        socket,
        keys: { in: keys?.dialing, out: keys?.answering },
        encrypts: keys !== undefined && hello.version > FIRST_VERSION,
        peerVersion: hello.version,
        timeouts: this.#timeouts,
        clock,
        pings: false,
      },
      {
        clusterInfo: (theirs) => {
          const reason = outdated ?? clusterInfo.check(hello.node, theirs);
          if (reason === undefined) return { own: clusterInfo.own() };
          this.#warn(`node ${hello.node} was refused: ${reason}`);
          return { reason };
        },
        refused: (reason) => this.#warn(`node ${hello.node} refused this node: ${reason}`),
        failed: (operation, error) =>
          log.error(`${operation} for node ${hello.node} failed`, {
            error: errorStack(error),
          }),
        closed: () => this.#connections.delete(connection),
      },
    );
    this.#connections.add(connection);
  }

  /**
   * Logs a warning about an unauthenticated client. In each interval, it logs only a few distinct lines per address,
   * and a single line for all addresses beyond the first `LOGGED_ADDRESSES_MAX`.
   */
  #warnUnauthenticated(socket: Socket, message: string): void {
    const nowMs = this.#options.clock.monotonicMs();
    if (nowMs - this.#logWindowStartMs >= LOG_INTERVAL_MS) {
      this.#logWindowStartMs = nowMs;
      this.#loggedByAddress.clear();
    }
    const address = socket.remoteAddress ?? 'an unknown address';
    const lines = this.#loggedByAddress.get(address) ?? new Set<string>();
    if (lines.has(message) || lines.size > LOG_LINES_PER_ADDRESS_MAX) return;
    if (lines.size === 0 && this.#loggedByAddress.size >= LOGGED_ADDRESSES_MAX) {
      this.#warn(
        `internode connections from more than ${LOGGED_ADDRESSES_MAX} addresses that are not cluster nodes were ` +
          'refused recently; suppressing further messages',
      );
      return;
    }
    this.#loggedByAddress.set(address, lines.add(message));
    if (lines.size <= LOG_LINES_PER_ADDRESS_MAX) this.#warn(message);
    else
      this.#warn(
        `internode connections from ${address} were refused for multiple reasons; suppressing further messages ` +
          'for a minute',
      );
  }

  #warn(message: string): void {
    const nowMs = this.#options.clock.monotonicMs();
    if (nowMs - (this.#logged.get(message) ?? -Infinity) < LOG_INTERVAL_MS) return;
    if (this.#logged.size >= LOGGED_MAX) this.#logged.clear();
    this.#logged.set(message, nowMs);
    this.#options.log.warn(message);
  }
}

/** True for an upgrade request of another node. */
export function isPeerUpgrade({ url, headers }: IncomingMessage): boolean {
  return url === PEER_PATH && headers.upgrade?.toLowerCase() === PEER_PROTOCOL;
}

/** The nodes of one machine may name each other by any of its addresses, not only by loopback ones. */
function isFromThisMachine(request: IncomingMessage): boolean {
  return !isForwarded(request) && systemHosts.isOwnAddress(clientOf(request).address);
}

/** True if an upgrade request may be served by a request worker, an additional process of this node. */
export function isWorkerUpgrade({ headers }: IncomingMessage): boolean {
  return headers[WORKER_HEADER] !== undefined;
}

/** Asks the caller to connect again at once, because another process of this node has to accept its connection. */
export function redirectPeer(socket: Duplex): void {
  refuse(socket, '307 Temporary Redirect');
}

/** `7.5 s ahead of` or `7.5 s behind`. */
export function describeSkew(aheadMs: number): string {
  const seconds = (Math.abs(aheadMs) / 1000).toFixed(1);
  return aheadMs > 0 ? `${seconds} s ahead of` : `${seconds} s behind`;
}

function refuse(socket: Duplex, status: string): void {
  sendAndClose(
    socket,
    `HTTP/1.1 ${status}\r\nConnection: close\r\n${HELLO_HEADER}: ${PEER_VERSION}\r\nContent-Length: 0\r\n\r\n`,
  );
}

/** Sends a last message, then briefly discards further input, which if unread would keep the socket open forever. */
function sendAndClose(socket: Duplex, message: string | Uint8Array): void {
  const timer = setTimeout(() => socket.destroy(), LINGER_MS);
  timer.unref();
  socket.once('close', () => clearTimeout(timer));
  socket.end(message);
  socket.resume();
}
