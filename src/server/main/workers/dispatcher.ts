/**
 * Owns the node's port, in the node's main process. It hands each connection to the next free request worker (a child
 * process that serves S3 requests), and serves the connection itself while no worker is available.
 */
import type { IncomingMessage } from 'node:http';
import type { Socket } from 'node:net';
import type { Duplex } from 'node:stream';

import { setBurst, type Clock } from '../../../shared/base/index.js';
import {
  acceptConnections,
  isPeerUpgrade,
  isWorkerUpgrade,
  serveConnections,
  type Acceptor,
  type Certificate,
  type ConnectionServer,
  type PeerServer,
  type RequestHandler,
} from '../../../shared/net/index.js';
import type { WorkerSettings } from './messages.js';
import type { WorkerLink } from './worker-link.js';

/**
 * How long another node has to connect again after a worker told it to (see `expectNode`). Nodes of older releases wait
 * up to 2 s before they do.
 */
const REDIRECT_MS = 5000;
/**
 * More concurrent requests than this count as a burst, which the main process handles only until workers have started.
 */
const STEADY_REQUESTS_MAX = 4;

export interface DispatcherOptions {
  readonly settings: Pick<WorkerSettings, 'address' | 'certificate' | 'clientAuthorities' | 'trustedProxies'>;
  /** Handles requests in the main process. */
  readonly handler: RequestHandler;
  /** Serves internode connections; undefined for a single-node server. */
  readonly peers: PeerServer | undefined;
  readonly clock: Clock;
}

export class Dispatcher {
  readonly #own: ConnectionServer;
  #acceptor: Acceptor | undefined;
  /** The available workers. The worker that was most recently offered a connection is at the end. */
  #workers: WorkerLink[] = [];
  /**
   * The workers that have not yet answered an offer. Each is offered one connection at a time, so that a busy worker
   * gets fewer.
   */
  readonly #offered = new Set<WorkerLink>();
  readonly #waiting: Socket[] = [];
  /** By address: the deadlines of the connections that are expected from other nodes. */
  readonly #expected = new Map<string, number[]>();
  #requestsMax = 0;
  /** The number of connections from other nodes' workers that the main process is serving. */
  #workerConnections = 0;
  #isClosed = false;

  constructor(private readonly options: DispatcherOptions) {
    const { settings, handler, peers } = options;
    this.#own = serveConnections({
      ...settings,
      handler: (request, response) => {
        this.#requestsMax = Math.max(this.#requestsMax, this.#own.requestCount);
        this.#markBurst(this.#requestsMax);
        handler(request, response);
      },
      upgrades: peers && { isForPeers: isPeerUpgrade, upgrade: (...upgrade) => this.#upgrade(peers, ...upgrade) },
    });
  }

  /** True while new connections go to workers. */
  get hasWorkers(): boolean {
    return this.#workers.length > 0;
  }

  /** Returns the port. Throws a UsageError if it cannot listen on the address. */
  async listen(): Promise<number> {
    this.#acceptor = await acceptConnections(this.options.settings.address, (socket) => this.#take(socket));
    return this.#acceptor.port;
  }

  /**
   * Sets the workers that take new connections. While there are any, the main process closes each of its client
   * connections after the next request, so that the client reconnects and reaches a worker.
   */
  use(workers: readonly WorkerLink[]): void {
    const kept = this.#workers.filter((worker) => workers.includes(worker));
    this.#workers = [...new Set([...kept, ...workers])];
    this.#own.setDraining(this.hasWorkers);
    this.#distribute();
  }

  /**
   * Another node's main process must be served by this main process. If its connection was handed to a worker, the
   * worker tells that node to connect again, and has this method called. Until the node has reconnected, or for at most
   * REDIRECT_MS, connections from its address are served in the main process.
   */
  expectNode(address: string): void {
    const nowMs = this.options.clock.monotonicMs();
    for (const [other, deadlines] of this.#expected)
      if (deadlines.every((deadlineMs) => deadlineMs <= nowMs)) this.#expected.delete(other);
    const pending = (this.#expected.get(address) ?? []).filter((deadlineMs) => deadlineMs > nowMs);
    this.#expected.set(address, [...pending, nowMs + REDIRECT_MS]);
  }

  /** Whether workers could have shared the main process's load since the last call. */
  sampleIsDivisible(): boolean {
    const requests = this.#requestsMax;
    this.#requestsMax = this.#own.requestCount;
    this.#markBurst(requests);
    return requests > 1 || this.#workerConnections > 0;
  }

  setCertificate(certificate: Certificate): void {
    this.#own.setCertificate(certificate);
  }

  /** Stops accepting, and waits up to `limitMs` for the requests in the main process. */
  close(limitMs: number): Promise<void> {
    if (!this.#isClosed) this.#acceptor?.close();
    this.use([]);
    this.#isClosed = true;
    return this.#own.close(limitMs);
  }

  /**
   * Tells the buffer allocator whether this process is in a burst of load. Large buffers are then allocated in a way
   * that returns their memory to the system afterwards. A burst also lasts as long as workers run, because they pass
   * the shards of small objects to this process.
   */
  #markBurst(requests: number): void {
    setBurst(this.hasWorkers || requests > STEADY_REQUESTS_MAX);
  }

  #take(socket: Socket): void {
    const deadlineMs = this.#expected.size === 0 ? undefined : this.#expected.get(socket.remoteAddress ?? '')?.at(-1);
    if (deadlineMs !== undefined && deadlineMs > this.options.clock.monotonicMs()) return this.#own.adopt(socket);
    this.#waiting.push(socket);
    this.#distribute();
  }

  #distribute(): void {
    if (!this.hasWorkers) {
      for (const socket of this.#waiting.splice(0))
        if (this.#isClosed) socket.destroy();
        else this.#own.adopt(socket);
    }
    for (const worker of this.#workers.filter((one) => !this.#offered.has(one))) {
      const socket = this.#waiting.shift();
      if (socket === undefined) return;
      void this.#offer(worker, socket);
    }
  }

  async #offer(worker: WorkerLink, socket: Socket): Promise<void> {
    this.#offered.add(worker);
    this.#workers.push(...this.#workers.splice(this.#workers.indexOf(worker), 1));
    const isAccepted = await worker.offer(socket);
    this.#offered.delete(worker);
    // This closes only the main process's copy of the socket.
    if (isAccepted) socket.destroy();
    else {
      this.#waiting.unshift(socket);
      this.#workers = this.#workers.filter((other) => other !== worker);
    }
    this.#distribute();
  }

  #upgrade(peers: PeerServer, request: IncomingMessage, socket: Duplex, early: Buffer): void {
    if (isWorkerUpgrade(request)) {
      this.#workerConnections++;
      socket.once('close', () => this.#workerConnections--);
    } else this.#expected.get(request.socket.remoteAddress ?? '')?.shift();
    peers.upgrade(request, socket, early);
  }
}
