/**
 * The main process's socket for its request workers, in a directory that only this user can access. It accepts a
 * worker's own connection, which carries internode calls; requests relayed to the main process; and relayed connections
 * of other nodes.
 */
import { randomBytes, randomUUID } from 'node:crypto';
import { createServer, type Server } from 'node:http';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';

import { UsageError, type Clock, type Log } from '../../base/index.js';
import { LOCAL_CHANNEL, PeerServer, type RequestHandler } from '../../net/index.js';
import type { NodeAddress } from './messages.js';
import { acceptRelayed, CHANNEL_HEADER } from './relay.js';

/** The workers' name for the main process. */
export const NODE_NAME = 'node';

interface NodeEndpointOptions {
  /** Handles the requests that workers relay. */
  readonly handler: RequestHandler;
  /** For other nodes; undefined for a single-node server. */
  readonly peers: PeerServer | undefined;
  readonly clock: Clock;
  readonly log: Log;
}

/** Longer socket paths are truncated on macOS, and on Linux soon after. */
const SOCKET_PATH_BYTES_MAX = 100;

/** Thrown if there is no directory for the socket. */
export class NoSocketError extends UsageError {}

/** A container with a read-only root file system often has only `/dev/shm`. */
async function createSocketFolder(): Promise<string> {
  const parents = [...new Set([tmpdir(), '/tmp', '/dev/shm'])];
  for (const parent of parents) {
    if (Buffer.byteLength(join(parent, 'mts-node-XXXXXX/socket')) > SOCKET_PATH_BYTES_MAX) continue;
    const folder = await mkdtemp(join(parent, 'mts-node-')).catch(() => undefined);
    if (folder !== undefined) return folder;
  }
  throw new NoSocketError(
    `request workers need a socket, which cannot be created in any of ${parents.join(', ')}`,
    'set TMPDIR to a writable directory with a short path, or set MTS_REQUEST_WORKERS=1',
  );
}

export class NodeEndpoint {
  /** Serves the workers' calls. */
  readonly service: PeerServer;
  readonly #server: Server;

  private constructor(
    readonly address: NodeAddress,
    { handler, peers, clock, log }: NodeEndpointOptions,
  ) {
    this.service = new PeerServer({ node: NODE_NAME, processId: randomUUID(), key: address.key, clock, log });
    // Workers have already enforced the client limits.
    this.#server = createServer(
      { requestTimeout: 0, headersTimeout: 0, maxHeaderSize: 64 * 1024 },
      (request, response) => {
        acceptRelayed(request);
        handler(request, response);
      },
    );
    this.#server.on('upgrade', (request, socket, early) => {
      const channel = request.headers[CHANNEL_HEADER];
      if (channel === undefined) this.service.upgrade(request, socket, early, LOCAL_CHANNEL);
      else if (peers === undefined) socket.destroy();
      else peers.upgrade(request, socket, early, String(channel));
    });
  }

  static async open(options: NodeEndpointOptions): Promise<NodeEndpoint> {
    const folder = await createSocketFolder();
    const endpoint = new NodeEndpoint({ socketPath: join(folder, 'socket'), key: randomBytes(32) }, options);
    await new Promise<void>((resolve, reject) => {
      endpoint.#server.once('error', reject).listen(endpoint.address.socketPath, resolve);
    });
    return endpoint;
  }

  async close(): Promise<void> {
    this.service.close();
    const closed = new Promise((resolve) => this.#server.close(resolve));
    this.#server.closeAllConnections();
    await closed;
    await rm(dirname(this.address.socketPath), { recursive: true, force: true });
  }
}
