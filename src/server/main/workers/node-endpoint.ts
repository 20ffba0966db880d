/**
 * The Unix socket on which a node's main process serves its request workers (child processes that serve S3 requests).
 * It accepts two kinds of connections: one per worker for calls in the internode protocol, and those for client
 * requests that a worker relays to the main process. Both kinds need a key that only the workers are given.
 */
import { randomBytes, randomUUID } from 'node:crypto';
import { createServer, type Server } from 'node:http';
import { rmSync } from 'node:fs';
import { mkdtemp } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';

import { UsageError, type Clock, type Log } from '../../../shared/base/index.js';
import { LOCAL_CHANNEL, PeerServer, type RequestHandler } from '../../../shared/net/index.js';
import type { NodeAddress } from './messages.js';
import { acceptRelayed } from './relay.js';

/** The workers' name for the main process. */
export const NODE_NAME = 'main-process';

interface NodeEndpointOptions {
  /** Handles the requests that workers relay. */
  readonly handler: RequestHandler;
  readonly clock: Clock;
  readonly log: Log;
}

/** Longer socket paths are truncated on macOS. */
const SOCKET_PATH_BYTES_MAX = 100;

/** Thrown if there is no directory for the socket. */
export class NoSocketError extends UsageError {}

async function createSocketPath(): Promise<string> {
  // A name in Linux's abstract namespace needs no writable directory, and no cleaner of temporary files can remove it.
  if (process.platform === 'linux') return `\0mts-node-${randomUUID()}`;
  const parents = [...new Set([tmpdir(), '/tmp'])];
  for (const parent of parents) {
    if (Buffer.byteLength(join(parent, 'mts-node-XXXXXX/socket')) > SOCKET_PATH_BYTES_MAX) continue;
    const folder = await mkdtemp(join(parent, 'mts-node-')).catch(() => undefined);
    if (folder !== undefined) return join(folder, 'socket');
  }
  throw new NoSocketError(
    `request workers need a socket, which cannot be created in any of ${parents.join(', ')}`,
    'set TMPDIR to a writable directory with a short path, or set MTS_REQUEST_WORKERS=1',
  );
}

export function removeSocket({ socketPath }: NodeAddress): void {
  if (!socketPath.startsWith('\0')) rmSync(dirname(socketPath), { recursive: true, force: true });
}

export class NodeEndpoint {
  /** Serves the workers' calls. */
  readonly service: PeerServer;
  readonly #server: Server;

  private constructor(
    readonly address: NodeAddress,
    { handler, clock, log }: NodeEndpointOptions,
  ) {
    this.service = new PeerServer({ node: NODE_NAME, processId: randomUUID(), key: address.key, clock, log });
    // The limits are lax, because the worker has already enforced the timeouts and header size on the client's request.
    this.#server = createServer(
      { requestTimeout: 0, headersTimeout: 60_000, maxHeaderSize: 64 * 1024 },
      acceptRelayed(address.key, handler),
    );
    this.#server.on('upgrade', (request, socket, early) => this.service.upgrade(request, socket, early, LOCAL_CHANNEL));
  }

  static async open(options: NodeEndpointOptions): Promise<NodeEndpoint> {
    const endpoint = new NodeEndpoint({ socketPath: await createSocketPath(), key: randomBytes(32) }, options);
    await new Promise<void>((resolve, reject) => {
      // Once the server listens, `reject` ignores errors. They are then failed accepts, which affect only one
      // connection.
      endpoint.#server.on('error', reject).listen(endpoint.address.socketPath, resolve);
    });
    return endpoint;
  }

  async close(): Promise<void> {
    this.service.close();
    const closed = new Promise((resolve) => this.#server.close(resolve));
    this.#server.closeAllConnections();
    await closed;
    removeSocket(this.address);
  }
}
