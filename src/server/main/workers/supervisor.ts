/**
 * Keeps the wanted number of request workers serving: starts them, replaces one that exits or stops responding, and
 * retires them when they are no longer wanted and their last connection has closed.
 */
import { backoffMs, errorMessage, pause, withLimit, type Log } from '../../../shared/base/index.js';
import type { WorkerStatus } from './messages.js';
import type { WorkerLink } from './worker-link.js';

/**
 * The timeouts below count heartbeats instead of elapsed time. If the whole node is suspended, as in a paused virtual
 * machine, the heartbeats pause too, so the workers are not taken for unresponsive.
 */
export const HEARTBEAT_MS = 1000;
/** After this many heartbeats without a healthy status, a worker gets no new connections. */
const SUSPECT_HEARTBEATS = 2;
/**
 * After this many missed heartbeats, a worker is replaced. By then it holds no locks: a silent worker loses them after
 * 6 s.
 */
const STUCK_HEARTBEATS = 12;
/** After this many heartbeats, a worker that is still starting is replaced. */
const START_HEARTBEATS = 60;
/** A worker in a crash loop must not monopolize the CPU. The pause doubles with each start that fails. */
const RESTART_BACKOFF = { firstMs: 200, maxMs: 30_000 };
/** How long the workers that are ready first wait for the others. Otherwise the first would get all the connections. */
const TOGETHER_MS = 30_000;
/** The time that a worker has to exit after its last request. */
const END_MS = 15_000;

export type SupervisedLink = Pick<WorkerLink, 'call' | 'kill' | 'ended' | 'loaded' | 'lastOffer'>;

export interface SupervisorOptions<Link extends SupervisedLink> {
  readonly count: number;
  readonly fork: () => Link;
  /** Makes a new worker ready for connections. */
  readonly prepare: (link: Link, number: number) => Promise<void>;
  /** False if the installed files are no longer those of the running release. */
  readonly isSameRelease: () => boolean;
  /** Receives the workers that take new connections, whenever they may have changed. */
  readonly onAvailable: (links: readonly Link[]) => void;
  /** Runs before a retired worker is closed. */
  readonly onRetiring: (link: Link) => Promise<unknown>;
  readonly log: Log;
}

interface Worker<Link> {
  readonly link: Link;
  state: 'starting' | 'ready' | 'closing';
  /** The number of heartbeats since the worker last reported a healthy status. */
  missed: number;
  utilization: number;
}

export class Supervisor<Link extends SupervisedLink> {
  /** The workers by their number, which is counted from 1. */
  readonly #workers = new Map<number, Worker<Link>>();
  /**
   * Has an entry for each worker number whose `#keepRunning` loop is active. The promise resolves when the loop's first
   * attempt to start the worker has succeeded or failed.
   */
  readonly #running = new Map<number, Promise<void>>();
  readonly #closing = new AbortController();
  #isWanted = false;
  #starting: Promise<void> | undefined;
  #hasWarned = false;

  constructor(private readonly options: SupervisorOptions<Link>) {}

  get isWanted(): boolean {
    return this.#isWanted;
  }

  /** The workers that are starting or serving, by number. */
  get links(): ReadonlyMap<number, Link> {
    return new Map(
      [...this.#workers].flatMap(([number, { link, state }]) => (state === 'closing' ? [] : [[number, link]])),
    );
  }

  /** The workers that are ready, and so may be handling requests. */
  get serving(): Link[] {
    return [...this.#workers.values()].flatMap(({ link, state }) => (state === 'ready' ? [link] : []));
  }

  /** The utilization of each worker's event loop. A worker that is starting counts as busy. */
  get utilizations(): number[] {
    return [...this.#workers.values()].map(({ state, utilization }) => (state === 'starting' ? 1 : utilization));
  }

  /** Resolves when the workers take connections, or have failed to start. */
  async start(): Promise<void> {
    this.#setWanted(true);
    for (let number = 1; number <= this.options.count; number++) {
      if (!this.#running.has(number))
        this.#running.set(number, new Promise((onStarted) => void this.#keepRunning(number, onStarted)));
    }
    const starting = withLimit(Promise.all(this.#running.values()), TOGETHER_MS);
    this.#starting = starting;
    await starting;
    if (this.#starting === starting) this.#starting = undefined;
    this.#publish();
  }

  /** Stops the workers without cutting any connection: each worker exits when its clients have left. */
  retire(): void {
    this.#setWanted(false);
    this.#publish();
  }

  /** Call it every `HEARTBEAT_MS`. */
  heartbeat(): void {
    for (const worker of this.#workers.values()) {
      const { link, state } = worker;
      if (state === 'closing') continue;
      const limit = state === 'ready' ? STUCK_HEARTBEATS : START_HEARTBEATS;
      if (++worker.missed > limit) link.kill(`killed after it had not served for ${(limit * HEARTBEAT_MS) / 1000} s`);
      else void this.#check(worker);
    }
    this.#publish();
  }

  /** Waits up to `limitMs` for the requests in the workers. */
  async close(limitMs: number): Promise<void> {
    this.#closing.abort();
    this.#isWanted = false;
    await Promise.all([...this.#workers.values()].map((worker) => this.#stop(worker, limitMs)));
  }

  #setWanted(isWanted: boolean): void {
    this.#isWanted = isWanted && !this.#closing.signal.aborted;
    for (const link of this.links.values()) link.call('setDraining', !isWanted).catch(() => undefined);
  }

  #publish(): void {
    const isOpen = this.#isWanted && this.#starting === undefined;
    const available = [...this.#workers.values()].filter(
      ({ state, missed }) => isOpen && state === 'ready' && missed <= SUSPECT_HEARTBEATS,
    );
    this.options.onAvailable(available.map(({ link }) => link));
  }

  async #check(worker: Worker<Link>): Promise<void> {
    const { link } = worker;
    const { lastOffer } = link;
    const status: WorkerStatus | undefined = await link.call('status').catch(() => undefined);
    if (status === undefined || !status.isConnected) return;
    worker.missed = 0;
    worker.utilization = status.utilization;
    if (this.#isWanted || worker.state !== 'ready' || status.connections > 0 || link.lastOffer !== lastOffer) return;
    worker.state = 'closing';
    await this.options.onRetiring(link);
    await this.#stop(worker, 0);
  }

  async #stop(worker: Worker<Link>, limitMs: number): Promise<void> {
    const { link } = worker;
    if (worker.state === 'starting') return link.kill('stopped');
    worker.state = 'closing';
    link.call('close', limitMs).catch(() => undefined);
    await withLimit(link.ended, limitMs + END_MS);
    link.kill('stopped');
  }

  async #keepRunning(number: number, onStarted: () => void): Promise<void> {
    const { log } = this.options;
    let failures = 1;
    let isRestart = false;
    while (this.#isWanted) {
      const worker = await this.#launch(number);
      onStarted();
      if (worker?.state === 'ready') {
        if (isRestart) log.info(`request worker ${number} is serving again`, { worker: number });
        failures = 1;
      } else failures += 1;
      const how = await worker?.link.ended;
      this.#workers.delete(number);
      this.#publish();
      isRestart = worker?.state !== 'closing';
      if (how !== undefined && isRestart && !this.#closing.signal.aborted) {
        const next = this.#isWanted ? ' and is being restarted; the other workers continue' : '';
        log.error(`request worker ${number} exited (${how})${next}`, { worker: number });
      }
      await pause(backoffMs(failures, RESTART_BACKOFF), this.#closing.signal);
    }
    this.#running.delete(number);
    onStarted();
  }

  /** Returns undefined if no process was started. Never rejects. */
  async #launch(number: number): Promise<Worker<Link> | undefined> {
    const { fork, prepare, log } = this.options;
    let worker: Worker<Link> | undefined;
    try {
      if (!this.#isSameRelease()) return undefined;
      const link = fork();
      worker = { link, state: 'starting', missed: 0, utilization: 0 };
      this.#workers.set(number, worker);
      await link.loaded;
      // Check again, because the installed files may have been replaced while the worker loaded them.
      if (!this.#isSameRelease()) throw new Error('mts is being upgraded');
      await prepare(link, number);
      worker.state = 'ready';
      worker.missed = 0;
      this.#publish();
    } catch (error) {
      if (worker === undefined) log.warn(`request worker ${number} cannot be started: ${errorMessage(error)}`);
      worker?.link.kill(errorMessage(error));
    }
    return worker;
  }

  #isSameRelease(): boolean {
    const isSame = this.options.isSameRelease();
    if (!isSame && !this.#hasWarned)
      this.options.log.warn(
        'the installed files of mts have changed since this server started, so it starts no more request workers; ' +
          'restart its process to run the installed release',
      );
    this.#hasWarned = !isSame;
    return isSame;
  }
}
