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
/**
 * If a changed document could not be read, poll at this faster rate for up to 30 s, because the change may revoke
 * credentials or permissions.
 */
const RETRY = { pauseMs: 200, rounds: 150 };
/**
 * The longest that a request waits for outdated caches to be refreshed. Without a limit, a hung drive that holds the
 * change log would also block requests for objects in other erasure sets.
 */
const WAIT_MS = 2000;
/** The interval of full reloads, for changes that the change log omits, such as temporary credentials. */
const RELOAD_MS = 5 * 60_000;

export interface DocumentCache {
  /**
   * Reloads these documents, and any that the cache failed to read before. The paths omit the prefix under which the
   * cache was registered with `follow`. Never rejects.
   */
  reload(paths: readonly string[]): Promise<void>;
  /** True while a changed document is still to be read. */
  isBehind?(): boolean;
  /** Finds and loads all changes. Throws store errors. */
  reloadAll(): Promise<unknown>;
}

interface CacheSyncOptions extends ChangeLogOptions {
  /**
   * The kind of this process. Only `peer` and `worker` read the change log.
   * `alone`: the only process of a single-node server.
   * `main`: the main process of a single node with worker processes. It makes every logged change itself.
   * `peer`: the main process of a cluster node.
   * `worker`: a worker process that serves requests.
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
  /** The number of consecutive checks after which a cache still had a changed document to read. */
  #incompleteChecks = 0;
  /** Until when requests wait for failed reads to be retried; undefined while the caches are current. */
  #retriesUntilMs: number | undefined;

  private constructor(private readonly options: CacheSyncOptions) {
    this.#readsLog = options.role === 'peer' || options.role === 'worker';
    this.#changes = new ChangeLog(options);
    this.#checked = new Revalidated(() => this.#check(), options.clock, this.#readsLog ? CACHE_AGE_MAX_MS : Infinity);
    // The periodic tasks ignore their errors, because the code that detects a drive failure reports it.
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

  /** Registers a cache. @param prefix the common path prefix of the cache's documents, below `.minio.sys` */
  follow(prefix: string, cache: DocumentCache): void {
    this.#caches.set(prefix, cache);
  }

  /** Starts polling. Call it after every cache has been registered with `follow`. */
  start(): void {
    this.#poll.start();
    this.#reload.start({ isDelayed: true });
  }

  /**
   * If the caches may be outdated, as after the process was suspended or could not read the drives, starts to refresh
   * them and returns a promise for the request to await. Otherwise returns undefined. The promise never rejects: if the
   * drives cannot be read, the request uses the caches as they are.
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

  /**
   * Adds these paths to the change log. If this throws, do not report success to the client. The paths are then added
   * again at the next poll.
   */
  async record(paths: readonly string[]): Promise<void> {
    if (this.options.role === 'alone') return;
    try {
      await this.#changes.append(paths);
    } catch (error) {
      // A corrupt change log does not fail the change, because a process that cannot parse the log reloads all
      // documents.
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

  /**
   * Checks the change log until the caches are current, for up to `WAIT_MS`. One attempt is not enough: after the
   * process was suspended, reads fail until the other nodes are connected again.
   */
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

  /** Returns no changes if the log is corrupt, which makes `#check` reload everything. */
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
