/**
 * The main process's handle on its request workers, the child processes that serve S3 requests. It acts as the server's
 * listener, and forwards calls to all workers.
 */
import type { DriveUse, ProcessProfile, WorkerReport } from '../../admin/index.js';
import {
  assert,
  errorMessage,
  memoryBudget,
  pause,
  scheduleByTimers,
  withLimit,
  type Log,
  type Tracer,
} from '../../../shared/base/index.js';
import { PeriodicTask } from '../../../engine/jobs/index.js';
import type { Certificate, Listener } from '../../../shared/net/index.js';
import type { FreezeGate } from '../endpoints/gate.js';
import { Demand } from './demand.js';
import { Dispatcher, type DispatcherOptions } from './dispatcher.js';
import { isSameInstallation } from './installation.js';
import { LoadMeter } from './load-meter.js';
import type { ServedDeployment, WorkerCalls, WorkerSettings } from './messages.js';
import { NodeEndpoint } from './node-endpoint.js';
import { serveWorkers, type NodeContext } from './node-services.js';
import { HEARTBEAT_MS, Supervisor } from './supervisor.js';
import { RECONNECT_CALL } from './worker-drives.js';
import { WorkerLink } from './worker-link.js';
import { WorkerReports } from './worker-reports.js';

export interface RequestWorkersOptions extends DispatcherOptions {
  readonly count: number;
  /** Runs the workers only under load. */
  readonly isOnDemand: boolean;
  readonly settings: CommonSettings;
  /** While this gate is shut, S3 requests wait in all workers. */
  readonly gate: FreezeGate;
  readonly log: Log;
  /** Receives the workers' trace events. */
  readonly tracer: Tracer;
}

type CommonSettings = Omit<WorkerSettings, 'number' | 'count' | 'memoryBudgetBytes' | 'node' | 'isClustered'>;

/** The timeout for quick calls, so that a slow worker does not hold up the others. */
const RESPONSE_TIMEOUT_MS = 1000;
/** The timeout for `isReleased`. It is longer than the worker's own wait for the threads of the offline drive. */
const RELEASE_TIMEOUT_MS = 5000;

export class RequestWorkers implements Listener {
  readonly scheme: 'http' | 'https';
  port = 0;
  readonly #dispatcher: Dispatcher;
  readonly #supervisor: Supervisor<WorkerLink>;
  readonly #reports = new WorkerReports();
  readonly #demand = new Demand();
  readonly #load = new LoadMeter();
  readonly #heartbeat: PeriodicTask;
  readonly #stopTracing: () => void;
  #settings: CommonSettings;
  #deployment: ServedDeployment | undefined;
  #offline: readonly string[] = [];

  private constructor(
    private readonly endpoint: NodeEndpoint,
    private readonly options: RequestWorkersOptions,
  ) {
    const { count, settings, gate, tracer, peers, log } = options;
    this.#settings = settings;
    this.scheme = settings.certificate === undefined ? 'http' : 'https';
    const dispatcher = new Dispatcher(options);
    this.#dispatcher = dispatcher;
    this.#supervisor = new Supervisor({
      count,
      log,
      isSameRelease: isSameInstallation,
      fork: () => {
        const link = new WorkerLink({ log, tracer });
        void link.ended.then(() => this.#reports.ended(link));
        return link;
      },
      prepare: (link, number) => this.#prepare(link, number),
      onAvailable: (links) => dispatcher.use(links),
      onRetiring: (link) => this.#reports.update(link, RESPONSE_TIMEOUT_MS),
    });
    this.#heartbeat = new PeriodicTask(
      scheduleByTimers,
      HEARTBEAT_MS,
      () => Promise.resolve(this.#supervise()),
      (error) => log.error('supervising the request workers failed', { reason: errorMessage(error) }),
    );
    endpoint.service.handle('node.expected', ({ payload }) => dispatcher.expectNode(String(payload)));
    peers?.handle(RECONNECT_CALL, () => dispatcher.hasWorkers);
    gate.onChange((isShut) => void this.#callAll('freeze', isShut));
    this.#stopTracing = tracer.onWanted((kinds) => void this.#callAll('trace', kinds));
  }

  /**
   * Opens the port. The main process serves requests until there are workers. Throws a UsageError if it cannot listen.
   */
  static async start(options: RequestWorkersOptions): Promise<RequestWorkers> {
    const workers = new RequestWorkers(await NodeEndpoint.open(options), options);
    try {
      workers.port = await workers.#dispatcher.listen();
      // The first call records the release that is running.
      isSameInstallation();
    } catch (error) {
      await workers.close(0);
      throw error;
    }
    return workers;
  }

  /** Lets workers open the deployment. Unless they start on demand, resolves when they are serving. */
  async serve(deployment: ServedDeployment, node: NodeContext): Promise<void> {
    serveWorkers(this.endpoint.service, node);
    this.#deployment = deployment;
    // Discard the first sample, so that the work of starting up does not count as load and start the workers.
    this.#load.sample();
    this.#heartbeat.start({ isDelayed: true });
    if (!this.options.isOnDemand) await this.#supervisor.start();
  }

  setCertificate(certificate: Certificate): void {
    this.#settings = { ...this.#settings, certificate };
    this.#dispatcher.setCertificate(certificate);
    void this.#callAll('setCertificate', certificate);
  }

  /** Resolves when all responsive workers know that a bucket changed. */
  forgetBucket(bucket: string): Promise<void> {
    return this.#callAll('forgetBucket', bucket);
  }

  /** Resolves when all responsive workers have reloaded these documents. */
  reloadDocuments(paths: readonly string[]): Promise<void> {
    return this.#callAll('reloadDocuments', paths);
  }

  /** Makes the workers compare all cached documents with the drives, in the background. */
  reloadCaches(): Promise<void> {
    return this.#callAll('reloadCaches');
  }

  /** True if every worker has reloaded the state of the pools. */
  async refreshPools(): Promise<boolean> {
    const confirmations = [...this.#supervisor.links.values()].map((link) =>
      Promise.race([
        link.call('refreshPools').then(
          () => true,
          () => false,
        ),
        pause(RESPONSE_TIMEOUT_MS, undefined),
      ]),
    );
    return (await Promise.all(confirmations)).every((isConfirmed) => isConfirmed === true);
  }

  /** The drives that the workers are not using; undefined if a worker did not respond. */
  async driveUse(): Promise<DriveUse | undefined> {
    const { serving } = this.#supervisor;
    const uses: DriveUse[] = [];
    const calls = serving.map(async (link) => uses.push(await link.call('driveUse')));
    await withLimit(Promise.allSettled(calls), RESPONSE_TIMEOUT_MS);
    if (uses.length < serving.length) return undefined;
    return { skipped: uses.flatMap(({ skipped }) => skipped), offline: uses.flatMap(({ offline }) => offline) };
  }

  /** Makes all workers, including later ones, stop using the drives with these names. */
  setOffline(names: readonly string[]): void {
    this.#offline = names;
    void this.#callAll('setOffline', names);
  }

  /** True if every worker has confirmed that it holds no file of a drive that was taken offline. */
  async isReleased(name: string): Promise<boolean> {
    const confirmations = [...this.#supervisor.links.values()].map((link) =>
      Promise.race([
        link.call('isReleased', name).catch(() => link.ended.then(() => true)),
        pause(RELEASE_TIMEOUT_MS, undefined),
      ]),
    );
    return (await Promise.all(confirmations)).every((isReleased) => isReleased === true);
  }

  /** Omits workers that start or exit during profiling. */
  async cpuProfiles(durationMs: number): Promise<ProcessProfile[]> {
    const profiles = [...this.#supervisor.links].map(async ([number, link]) => {
      const profile = await link.call('cpuProfile', durationMs).catch(() => undefined);
      return profile === undefined ? [] : [{ process: `worker-${number}`, profile }];
    });
    return (await Promise.all(profiles)).flat();
  }

  /** The traffic and resource usage of the workers, including ended ones. */
  async reports(): Promise<WorkerReport[]> {
    await Promise.all(
      [...this.#supervisor.links.values()].map((link) => this.#reports.update(link, RESPONSE_TIMEOUT_MS)),
    );
    return this.#reports.all;
  }

  async close(limitMs: number): Promise<void> {
    this.#stopTracing();
    await Promise.all([this.#heartbeat.close(), this.#supervisor.close(limitMs), this.#dispatcher.close(limitMs)]);
    await this.endpoint.close();
  }

  #supervise(): void {
    const { isOnDemand, count, log } = this.options;
    const supervisor = this.#supervisor;
    supervisor.heartbeat();
    if (!isOnDemand) return;
    const isWanted = this.#demand.sample({
      utilization: this.#load.sample(),
      isDivisible: this.#dispatcher.sampleIsDivisible(),
      workers: supervisor.utilizations,
    });
    if (isWanted === supervisor.isWanted) return;
    log.info(isWanted ? `starting ${count} request workers under load` : 'retiring the idle request workers');
    if (isWanted) void supervisor.start();
    else supervisor.retire();
  }

  async #prepare(link: WorkerLink, number: number): Promise<void> {
    const { count, gate, tracer, peers } = this.options;
    const deployment = this.#deployment;
    assert(deployment !== undefined, 'workers start when the drives are open');
    const node = this.endpoint.address;
    await Promise.all([
      link.call('configure', {
        ...this.#settings,
        number,
        count,
        memoryBudgetBytes: memoryBudget(),
        node,
        isClustered: peers !== undefined,
      }),
      link.call('freeze', !gate.isOpen),
      link.call('trace', tracer.wanted),
      link.call('setOffline', this.#offline),
      link.call('serve', deployment),
    ]);
  }

  async #callAll<Name extends keyof WorkerCalls>(name: Name, ...args: Parameters<WorkerCalls[Name]>): Promise<void> {
    await Promise.allSettled(
      [...this.#supervisor.links.values()].map((link) =>
        Promise.race([link.call(name, ...args), pause(RESPONSE_TIMEOUT_MS, undefined)]),
      ),
    );
  }
}
