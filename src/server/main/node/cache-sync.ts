/**
 * Keeps a process's caches of system documents (IAM, settings) in step with the drives. A process that changes such a
 * document adds its path to a change log on the drives. The others poll that log and reload the documents that it
 * names, so a lost notification only delays a change.
 */
import {
  CACHE_AGE_MAX_MS,
  errorMessage,
  isStorageError,
  pause,
  Revalidated,
  scheduleAligned,
  scheduleByTimers,
  withLimit,
  type Clock,
  type Log,
} from '../../../shared/base/index.js';
import { PeriodicTask } from '../../../engine/jobs/index.js';
import { ChangeLog, type ChangeLogOptions, type LoggedChange } from './change-log.js';

const POLL_MS = CACHE_AGE_MAX_MS / 2;
/** Retries for 30 s if a changed document could not be read, because the change may be a revocation. */
const RETRY = { pauseMs: 200, rounds: 150 };
/** How long a request waits for an overdue check, so that a hung drive does not hold up requests to other sets. */
const WAIT_MS = 2000;
/** The interval of full reloads, for changes that are not logged, such as temporary credentials. */
const RELOAD_MS = 5 * 60_000;

export interface DocumentCache {
  /** Reloads these documents, named without the prefix, and any that it failed to read before. Never rejects. */
  reload(paths: readonly string[]): Promise<void>;
  /** True while a changed document is still to be read. */
  isBehind?(): boolean;
  /** Finds and loads all changes. Throws store errors. */
  reloadAll(): Promise<unknown>;
}

interface CacheSyncOptions extends ChangeLogOptions {
  /**
   * `alone`: the only process. `main`: the main process of a single node with request workers, which makes every logged
   * change itself. `peer`: the main process of a cluster node. `worker`: a request worker.
   */
  readonly role: 'alone' | 'main' | 'peer' | 'worker';
  readonly clock: Clock;
  readonly log: Log;
}

export class CacheSync {
  readonly #changes: ChangeLog;
  readonly #caches = new Map<string, DocumentCache>();
  readonly #checked: Revalidated<void>;
  readonly #poll: PeriodicTask;
  readonly #reload: PeriodicTask;
  readonly #readsLog: boolean;
  /** The ID of the last logged change that is loaded; undefined if it is unknown. */
  #position: string | undefined;
  /** Changes by this process that could not be logged yet. */
  readonly #unlogged = new Set<string>();
  #needsReload = false;
  #hasWarned = false;
  /** Consecutive checks that left a cache behind. */
  #incompleteChecks = 0;
  /** Until when requests wait for failed reads to be retried; undefined while the caches are current. */
  #retriesUntilMs: number | undefined;

  private constructor(private readonly options: CacheSyncOptions) {
    this.#readsLog = options.role === 'peer' || options.role === 'worker';
    this.#changes = new ChangeLog(options);
    this.#checked = new Revalidated(() => this.#check(), options.clock, this.#readsLog ? CACHE_AGE_MAX_MS : Infinity);
    // Drive failures are logged where they are detected.
    const ignore = (): void => undefined;
    const pollMs = (): number =>
      this.#incompleteChecks > 0 && this.#incompleteChecks <= RETRY.rounds ? RETRY.pauseMs : POLL_MS;
    this.#poll = new PeriodicTask(scheduleAligned, pollMs, () => this.#round(), ignore);
    const reloadMs = (): number => (this.#needsReload ? POLL_MS : RELOAD_MS);
    this.#reload = new PeriodicTask(scheduleByTimers, reloadMs, () => this.#reloadAll(), ignore);
  }

  /** Call it before the caches load, so that no change falls between their load and the first check. */
  static async open(options: CacheSyncOptions): Promise<CacheSync> {
    const sync = new CacheSync(options);
    let position: string | undefined;
    if (sync.#readsLog) {
      const reading = sync.#changes.read().then((changes) => (position = changes.at(-1)?.id));
      await withLimit(Promise.allSettled([reading]), WAIT_MS);
    }
    sync.#position = position;
    return sync;
  }

  /** @param prefix of the cache's documents, below `.minio.sys` */
  follow(prefix: string, cache: DocumentCache): void {
    this.#caches.set(prefix, cache);
  }

  /** Starts polling. Call it after every cache has been registered with `follow`. */
  start(): void {
    this.#poll.start();
    this.#reload.start({ isDelayed: true });
  }

  /**
   * Returns a check for a request to await if the caches may be outdated, as after the process was suspended or could
   * not read the drives; otherwise undefined. It never rejects: without the drives, the caches stay in use.
   */
  overdue(): Promise<void> | undefined {
    if (this.#isCurrent) return (this.#retriesUntilMs = undefined);
    return withLimit(this.#catchUp(), WAIT_MS);
  }

  /** Reloads these documents, named with their prefixes, in the caches that hold them. Never rejects. */
  async reload(paths: readonly string[]): Promise<void> {
    await Promise.all(
      [...this.#caches].map(([prefix, cache]) =>
        cache.reload(paths.filter((path) => path.startsWith(prefix)).map((path) => path.slice(prefix.length))),
      ),
    );
  }

  /** Logs a change of these documents. If this throws, do not report success to the client; logging is retried. */
  async record(paths: readonly string[]): Promise<void> {
    if (this.options.role === 'alone') return;
    try {
      await this.#changes.append(paths);
    } catch (error) {
      // An invalid log does not fail the change, because every process then compares all documents instead.
      if (isStorageError(error, 'state-unreadable')) return;
      for (const path of paths) this.#unlogged.add(path);
      throw error;
    }
  }

  /** Reloads everything in the background, until that succeeds. */
  reloadAll(): void {
    this.#needsReload = true;
    this.#reload.wake();
  }

  async close(): Promise<void> {
    await Promise.all([this.#poll.close(), this.#reload.close()]);
  }

  get #isBehind(): boolean {
    for (const cache of this.#caches.values()) if (cache.isBehind?.() === true) return true;
    return false;
  }

  get #isCurrent(): boolean {
    return (!this.#readsLog || this.#checked.isCurrent) && !this.#isBehind;
  }

  /** Retries, because the first reads after a suspension fail until the other nodes are connected again. */
  async #catchUp(): Promise<void> {
    const { clock } = this.options;
    const untilMs = (this.#retriesUntilMs ??= clock.monotonicMs() + WAIT_MS);
    await Promise.allSettled([this.#checked.get()]);
    while (!this.#isCurrent && clock.monotonicMs() < untilMs) {
      this.#poll.wake();
      await pause(RETRY.pauseMs / 2, undefined);
    }
  }

  async #round(): Promise<void> {
    await this.#checked.renew();
    if (this.#isCurrent) this.#retriesUntilMs = undefined;
    const unlogged = [...this.#unlogged];
    this.#unlogged.clear();
    if (unlogged.length > 0) await this.record(unlogged);
  }

  async #check(): Promise<void> {
    const position = this.#position;
    const changes = this.#readsLog ? await this.#readLog() : [];
    const index = changes.findIndex(({ id }) => id === position);
    if (this.#readsLog && index === -1) this.reloadAll();
    await this.reload([...new Set(changes.slice(index + 1).flatMap((change) => change.paths))]);
    this.#position = changes.at(-1)?.id;
    this.#incompleteChecks = this.#isBehind ? this.#incompleteChecks + 1 : 0;
    if (this.#incompleteChecks === 1) this.#poll.wake();
  }

  /** Empty if the log is invalid. */
  async #readLog(): Promise<readonly LoggedChange[]> {
    try {
      return await this.#changes.read();
    } catch (error) {
      if (!isStorageError(error, 'state-unreadable')) throw error;
      if (!this.#hasWarned)
        this.options.log.warn(
          `${errorMessage(error)}. Until then, all IAM documents are listed every ${POLL_MS / 1000} s`,
        );
      this.#hasWarned = true;
      return [];
    }
  }

  async #reloadAll(): Promise<void> {
    // A worker gets the results of the periodic reload from its main process.
    if (!this.#needsReload && this.options.role === 'worker') return;
    this.#needsReload = false;
    const results = await Promise.allSettled([...this.#caches.values()].map((cache) => cache.reloadAll()));
    if (results.some(({ status }) => status === 'rejected')) this.#needsReload = true;
  }
}
