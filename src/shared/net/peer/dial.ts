/** Opens one connection to another node: the HTTP upgrade and mutual authentication. */
import { randomBytes } from 'node:crypto';
import { request as httpRequest, type IncomingMessage } from 'node:http';
import { request as httpsRequest } from 'node:https';
import type { Socket } from 'node:net';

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
  readExactly,
  HANDSHAKE_STATUS,
  STATUS_BYTES,
  WORKER_HEADER,
  type Hello,
} from './handshake.js';
import type { ConnectionKind } from './peer.js';
import { describeSkew, type NodeOptions } from './server.js';
import type { PeerTimeouts } from './timeouts.js';
import { PEER_VERSION, UPGRADE_PATH, versionDifference } from './versions.js';

/** The address of another node. */
export interface PeerAddress {
  /** `host:port` as it appears in the cluster's endpoints (the drive URLs on the command line). */
  readonly node: string;
  readonly host: string;
  readonly port: number;
  readonly scheme: 'http' | 'https';
  /** The path of a local socket to connect to instead of `host` and `port`. */
  readonly socketPath?: string;
  /**
   * Lets a request worker (an additional process of the node that serves S3 requests) accept the connection. A node
   * without workers responds from its only process.
   */
  readonly isWorker?: boolean;
}

/**
 * The processes of a node share its port. If a request worker accepts a connection that is meant for the main process,
 * it responds 307, and the connection is dialed again, at most this many times.
 */
const REDIRECTS_MAX = 3;

/** One side rejected the connection: not a network failure. */
export class RefusedError extends Error {
  override readonly name = 'RefusedError';
}

/** The clocks of the two nodes are too far apart. */
export class ClockRefusedError extends RefusedError {
  constructor(readonly aheadMs: number) {
    super(`the peer's clock is ${describeSkew(aheadMs)} this node's; synchronize both clocks with NTP`);
  }
}

export interface Dialed {
  readonly socket: Socket;
  readonly hello: Hello;
  readonly keys: ReturnType<Handshake['sealKeys']>;
}

/** Rejects with a RefusedError or a network error, at the latest when `signal` aborts or after `timeouts.connectMs`. */
export async function dial(
  address: PeerAddress,
  connectionKind: ConnectionKind,
  options: NodeOptions,
  timeouts: PeerTimeouts,
  signal: AbortSignal,
): Promise<Dialed> {
  const { node, processId, key, clock, version = PEER_VERSION } = options;
  const limit = AbortSignal.any([signal, AbortSignal.timeout(timeouts.connectMs)]);
  const own = formatHello({
    version,
    connectionKind,
    node,
    to: address.node,
    processId,
    timeMs: clock.now(),
    nonce: randomBytes(32).toString('hex'),
  });
  const startedMs = clock.now();
  const { response, socket } = await upgrade(address, own, limit);
  try {
    const midpointMs = (startedMs + clock.now()) / 2;
    const text = String(response.headers[HELLO_HEADER]);
    const hello = parseHello(text);
    if (hello?.node !== address.node || hello.to !== node || hello.connectionKind !== connectionKind)
      throw new RefusedError('the peer is not a node of this cluster');
    const difference = versionDifference(node, address.node, hello.version);
    if (difference !== undefined) throw new RefusedError(difference);
    const handshake = new Handshake(
      key,
      { dialing: own, answering: text },
      address.socketPath === undefined ? channelOf(socket) : LOCAL_CHANNEL,
    );
    socket.write(handshake.dialingProof);
    const reply = await readExactly(socket, STATUS_BYTES, limit);
    const handshakeStatus = reply[0] ?? 0;
    if (
      handshakeStatus === HANDSHAKE_STATUS.credentials ||
      !isSameProof(reply.subarray(1), handshake.responderProof(handshakeStatus))
    ) {
      throw new RefusedError('the peer has different root credentials, or traffic between the nodes is being modified');
    }
    const aheadMs = hello.timeMs - midpointMs;
    if (handshakeStatus === HANDSHAKE_STATUS.clock || Math.abs(aheadMs) > timeouts.clockRefuseMs)
      throw new ClockRefusedError(aheadMs);
    if (handshakeStatus !== HANDSHAKE_STATUS.welcome)
      throw new RefusedError('the peer rejected this node for a reason that this release does not recognize');
    return { socket, hello, keys: handshake.sealKeys() };
  } catch (error) {
    socket.destroy();
    throw error;
  }
}

function upgrade(
  address: PeerAddress,
  hello: string,
  signal: AbortSignal,
  redirectsLeft = REDIRECTS_MAX,
): Promise<{ readonly response: IncomingMessage; readonly socket: Socket }> {
  return new Promise((resolve, reject) => {
    const options = {
      ...(address.socketPath === undefined
        ? { host: address.host, port: address.port }
        : { socketPath: address.socketPath }),
      path: PEER_PATH,
      agent: false,
      signal,
      headers: {
        Host: address.node,
        Connection: 'Upgrade',
        Upgrade: PEER_PROTOCOL,
        [HELLO_HEADER]: hello,
        ...(address.isWorker === true && { [WORKER_HEADER]: '1' }),
      },
    };
    // The certificate is not verified. Both nodes prove that they know the root credentials, and those proofs cover the
    // TLS session, so they fail if anyone else terminates it.
    const request =
      address.scheme === 'https'
        ? httpsRequest({ ...options, rejectUnauthorized: false, minVersion: 'TLSv1.3' })
        : httpRequest(options);
    request.on('upgrade', (response, socket: Socket, early: Buffer) => {
      socket.on('error', () => socket.destroy());
      if (early.length > 0) socket.unshift(early);
      resolve({ response, socket });
    });
    request.on('response', (response) => {
      response.resume();
      request.destroy();
      if (response.statusCode === 307 && redirectsLeft > 0) resolve(upgrade(address, hello, signal, redirectsLeft - 1));
      else reject(rejectionOf(response));
    });
    request.on('error', (error) => reject(signal.aborted ? new Error('the peer did not respond in time') : error));
    request.end();
  });
}

function rejectionOf({ statusCode, headers }: IncomingMessage): Error {
  if (statusCode === 426)
    return new RefusedError(
      `the peer uses internode protocol version ${String(headers[HELLO_HEADER])} and this node version ` +
        `${PEER_VERSION}, so their releases are too far apart: ${UPGRADE_PATH}`,
    );
  if (statusCode === 403)
    return new RefusedError(
      'the peer has no root credentials: set MINIO_ROOT_USER and MINIO_ROOT_PASSWORD to the same values on every node',
    );
  if (statusCode === 421)
    return new RefusedError('the peer is not the node specified in the endpoints: all nodes must list the same hosts');
  return new Error(
    `the peer rejected the internode connection (HTTP ${statusCode ?? 0}); check that it runs mts in cluster mode`,
  );
}
