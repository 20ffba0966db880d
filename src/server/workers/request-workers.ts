/**
 * Manages a node's request workers from its main process. They share the node's port and act as the server's listener.
 * A worker that dies is restarted.
 */
import cluster from 'node:cluster';
import { fileURLToPath } from 'node:url';

import type { ProcessProfile, WorkerReport } from '../../admin/index.js';
import { pause, type Clock, type Log, type Tracer } from '../../base/index.js';
import type { Certificate, Listener, PeerServer, RequestHandler } from '../../net/index.js';
import { endedTraffic } from '../../s3/index.js';
import type { FreezeGate } from '../endpoints/gate.js';
import type { ServedDeployment, WorkerCalls, WorkerSettings } from './messages.js';
import { NodeEndpoint } from './node-endpoint.js';
import { serveWorkers, type NodeContext } from './node-services.js';
import { WorkerLink } from './worker-link.js';

export interface RequestWorkersOptions {
  readonly count: number;
  readonly settings: CommonSettings;
  /** Holds S3 requests in all workers. */
  readonly gate: FreezeGate;
  /** Handles the requests that workers relay to the main process. */
  readonly handler: RequestHandler;
  /** For other nodes; undefined for a single-node server. */
  readonly peers: PeerServer | undefined;
  readonly clock: Clock;
  readonly log: Log;
  /** Receives the workers' trace events. */
  readonly tracer: Tracer;
}

type CommonSettings = Omit<WorkerSettings, 'number' | 'count' | 'node' | 'isClustered'>;

/** The timeout for quick calls, so that a slow worker does not hold up the others. */
const RESPONSE_TIMEOUT_MS = 1000;
/** The restart delay: a worker in a crash loop must not monopolize the CPU. */
const RESTART_PAUSE_MS = 200;
/** The time that a worker has to exit after its last request. */
const END_MS = 15_000;

export class RequestWorkers implements Listener {
  readonly scheme: 'http' | 'https';
  port = 0;
  readonly #links = new Map<number, WorkerLink>();
  /** Each worker's last report, kept after the worker dies. */
  readonly #reports = new Map<WorkerLink, WorkerReport>();
  readonly #closing = new AbortController();
  readonly #stopTracing: () => void;
  #settings: CommonSettings;
  #deployment: ServedDeployment | undefined;

  private constructor(
    private readonly endpoint: NodeEndpoint,
    private readonly options: RequestWorkersOptions,
  ) {
    this.#settings = options.settings;
    this.scheme = options.settings.certificate === undefined ? 'http' : 'https';
    options.gate.onChange((isShut) => void this.#tellAll('freeze', isShut));
    this.#stopTracing = options.tracer.onWanted((kinds) => void this.#tellAll('trace', kinds));
  }

  /** Resolves when all workers listen. Throws a UsageError if they cannot listen on the address. */
  static async start(options: RequestWorkersOptions): Promise<RequestWorkers> {
    // If workers accepted connections themselves, the kernel would give most of them to the same one.
    cluster.schedulingPolicy = cluster.SCHED_RR;
    cluster.setupPrimary({
      exec: fileURLToPath(new URL('./worker-process.js', import.meta.url)),
      args: [],
      serialization: 'advanced',
    });
    const workers = new RequestWorkers(await NodeEndpoint.open(options), options);
    try {
      await Promise.all(Array.from({ length: options.count }, (_, index) => workers.#launch(index + 1)));
    } catch (error) {
      await workers.close(0);
      throw error;
    }
    return workers;
  }

  /** Makes the workers open the deployment; resolves when all are serving. */
  async serve(deployment: ServedDeployment, node: NodeContext): Promise<void> {
    serveWorkers(this.endpoint.service, node);
    this.#deployment = deployment;
    await Promise.all([...this.#links.values()].map((link) => link.ask('serve', deployment)));
  }

  setCertificate(certificate: Certificate): void {
    this.#settings = { ...this.#settings, certificate };
    void this.#tellAll('setCertificate', certificate);
  }

  /** Resolves when all responsive workers know that a bucket changed. */
  forgetBucket(bucket: string): Promise<void> {
    return this.#tellAll('forgetBucket', bucket);
  }

  /** Resolves when all responsive workers have reloaded these documents. */
  learnIdentities(paths: readonly string[]): Promise<void> {
    return this.#tellAll('learnIdentities', paths);
  }

  /** True if every worker has reloaded the state of the pools. */
  async refreshPools(): Promise<boolean> {
    const confirmations = [...this.#links.values()].map((link) =>
      Promise.race([
        link.ask('refreshPools').then(
          () => true,
          () => false,
        ),
        pause(RESPONSE_TIMEOUT_MS, undefined),
      ]),
    );
    return (await Promise.all(confirmations)).every((isConfirmed) => isConfirmed === true);
  }

  /** Resolves when all responsive workers have reloaded the stored settings. */
  refreshSettings(): Promise<void> {
    return this.#tellAll('refreshSettings');
  }

  /** Omits workers that exit during profiling. */
  async cpuProfiles(durationMs: number): Promise<ProcessProfile[]> {
    const profiles = [...this.#links.values()].map(async (link, index) => {
      const profile = await link.ask('cpuProfile', durationMs).catch(() => undefined);
      return profile === undefined ? [] : [{ process: `worker-${index + 1}`, profile }];
    });
    return (await Promise.all(profiles)).flat();
  }

  /** The traffic and resource usage of each worker, including dead ones. */
  async reports(): Promise<WorkerReport[]> {
    await Promise.all(
      [...this.#links.values()].map(async (link) => {
        const report = await Promise.race([
          link.ask('report').catch(() => undefined),
          pause(RESPONSE_TIMEOUT_MS, undefined),
        ]);
        if (report !== undefined) this.#reports.set(link, report);
      }),
    );
    return [...this.#reports.values()];
  }

  async close(limitMs: number): Promise<void> {
    this.#closing.abort();
    this.#stopTracing();
    const links = [...this.#links.values()];
    for (const link of links) link.ask('close', limitMs).catch(() => undefined);
    const timer = setTimeout(() => links.forEach((link) => link.kill()), limitMs + END_MS);
    await Promise.all(links.map(({ ended }) => ended));
    clearTimeout(timer);
    await this.endpoint.close();
  }

  async #launch(number: number): Promise<void> {
    const { log, tracer, gate, peers, count } = this.options;
    const link = new WorkerLink(cluster.fork(), { log, tracer });
    this.#links.set(number, link);
    void link.ended.then((how) => this.#replace(number, link, how));
    this.port = await link.ask('listen', {
      ...this.#settings,
      number,
      count,
      node: this.endpoint.address,
      isClustered: peers !== undefined,
    });
    await Promise.all([link.ask('freeze', !gate.isOpen), link.ask('trace', tracer.wanted)]);
    if (this.#deployment !== undefined) await link.ask('serve', this.#deployment);
  }

  async #replace(number: number, link: WorkerLink, how: string): Promise<void> {
    this.#links.delete(number);
    const last = this.#reports.get(link);
    if (last !== undefined)
      this.#reports.set(link, { ...last, traffic: endedTraffic(last.traffic), process: undefined });
    if (this.#closing.signal.aborted) return;
    this.options.log.error(
      `request worker ${number} exited (${how}) and is being restarted; the other workers continue`,
      {
        worker: number,
      },
    );
    await pause(RESTART_PAUSE_MS, this.#closing.signal);
    if (this.#closing.signal.aborted) return;
    try {
      await this.#launch(number);
      this.options.log.info(`request worker ${number} is serving again`, { worker: number });
    } catch {
      // Its exit triggers another restart.
      this.#links.get(number)?.kill();
    }
  }

  async #tellAll<Name extends keyof WorkerCalls>(name: Name, ...args: Parameters<WorkerCalls[Name]>): Promise<void> {
    await Promise.allSettled(
      [...this.#links.values()].map((link) =>
        Promise.race([link.ask(name, ...args), pause(RESPONSE_TIMEOUT_MS, undefined)]),
      ),
    );
  }
}
