/**
 * Changes to a directory's entries, by any process on this machine (inotify). The kernel queues an event before the
 * system call that caused it returns, so after `drainEvents` every change that was complete before has been reported.
 * Other platforms and network file systems give no such guarantee, and their directories are not watched.
 */
import { readFileSync, watch, type FSWatcher } from 'node:fs';
import { basename } from 'node:path';

/**
 * If `drainEvents` takes at most this long, the kernel's event queue counts as nearly empty: other processes cannot
 * fill half of the queue in so short a time.
 */
const SHORT_TURN_MS = 20;

interface WatchListener {
  /** The entry was created, removed or modified. */
  onEntry(name: string): void;
  /** Changes may have been missed, or the directory itself was moved or removed. Nothing is reported after this. */
  onLost(): void;
}

/** All watches of a thread share one kernel queue. */
const watches = new Set<DirectoryWatch>();
let eventsInTurn = 0;
let eventsInTurnMax: number | undefined;

/** Uses the global `setImmediate`, so that the simulation tests can replace it. */
export function nextTurn(): Promise<void> {
  return new Promise((resolve) => setImmediate(resolve));
}

/** Resolves after a complete poll phase of the event loop, in which libuv empties the kernel's queue. */
export async function drainEvents(): Promise<void> {
  await nextTurn();
  await nextTurn();
}

/**
 * Detects an overflow of the kernel's event queue, which libuv does not report. libuv reads the whole queue in one turn
 * of the event loop, so a turn with too many events means that some may be lost.
 */
function countEvent(): void {
  if (eventsInTurn++ === 0) setImmediate(() => (eventsInTurn = 0));
  if (eventsInTurn >= (eventsInTurnMax ?? 0)) for (const one of watches) one.lose();
}

export class DirectoryWatch {
  readonly #watcher: FSWatcher;

  private constructor(
    directory: string,
    private readonly listener: WatchListener,
  ) {
    // An event about the directory itself, such as its removal, carries the directory's own name. Give up the watch
    // then.
    const ownName = basename(directory);
    this.#watcher = watch(directory, { persistent: false }, (_, name) => {
      countEvent();
      if (name === null || name === ownName) this.lose();
      else if (watches.has(this)) listener.onEntry(name);
    });
    this.#watcher.on('error', () => this.lose());
    watches.add(this);
  }

  /** Undefined if inotify is not available, or the user's limits are reached. */
  static start(directory: string, listener: WatchListener): DirectoryWatch | undefined {
    try {
      eventsInTurnMax ??= Number(readFileSync('/proc/sys/fs/inotify/max_queued_events', 'utf8')) / 2;
      return eventsInTurnMax > 0 ? new DirectoryWatch(directory, listener) : undefined;
    } catch {
      // The caller then validates by timestamps, and reports a failing drive when it reads the directory.
      return undefined;
    }
  }

  lose(): void {
    if (!watches.has(this)) return;
    this.close();
    this.listener.onLost();
  }

  close(): void {
    if (watches.delete(this)) void this.#closeWhenDrained();
  }

  /**
   * Closes the watcher once the queue is nearly empty. libuv drops the queued events of a closed watcher without
   * reporting them, so `countEvent` could miss an overflow that affects other watches.
   */
  async #closeWhenDrained(): Promise<void> {
    for (let tookMs = Infinity; tookMs > SHORT_TURN_MS && watches.size > 0;) {
      const startMs = performance.now();
      await drainEvents();
      tookMs = performance.now() - startMs;
    }
    this.#watcher.close();
  }
}
