/**
 * The undelivered events of a notification or log target: a directory with one file per event. The files are compatible
 * with MinIO's queues, so mts can deliver the events that MinIO left, and the reverse. mts starts each file name with
 * the time, to keep the events in order. MinIO sorts by modification time instead, which is less precise.
 */
import { readFile as readText, unlink as unlinkFile, writeFile as writeText } from 'node:fs';
import { readdir, stat } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';

import { isErrno, mapParallel, shortageOf, withLimit } from '../../shared/base/index.js';
import { createQueueDirectory, QueueHome } from './queue-home.js';

/** The promisified callback functions use a third less CPU time than those of fs/promises. */
const [readFile, writeFile, unlink] = [promisify(readText), promisify(writeText), promisify(unlinkFile)];

const ENDING = '.event';
/** How many events are also cached in memory, so that a target that keeps up causes no disk reads. */
const AT_HAND_MAX = 1000;
const READ_AT_ONCE = 64;
const TRANSIENT_RETRY_MS = 250;
/** If a write takes longer than this, the queue's disk counts as hung. */
const WRITE_WAIT_MS = 10_000;
/** An event that is added with `isDeferred` is written to disk after one to two of these intervals. */
const DEFER_MS = 100;

/** An entry of a queue. */
export interface QueueRecord {
  /** Entries with the same path are delivered in order. */
  readonly path: string;
  /** JSON, as stored. */
  readonly record: string;
}

export interface QueuedEvent<E extends QueueRecord> {
  readonly name: string;
  /** The cached event; undefined if it is on disk only. */
  event: E | undefined;
  /**
   * Resolves with true when the file is written, and with false if the event is in memory only. Undefined while the
   * write is deferred.
   */
  written: Promise<boolean> | undefined;
}

export class EventQueue<E extends QueueRecord> {
  #waiting: (QueuedEvent<E> | undefined)[] = [];
  /** The number of leading entries that were taken and cleared, which avoids shifting the array for each event. */
  #taken = 0;
  #count = 0;
  #lastMs = 0;
  #isFailing = false;
  #isHung = false;
  /** The number of queued events, including those that were taken but not yet removed. */
  #kept = 0;
  /** The events whose write is deferred, oldest first, each with the value of `#ticks` when it was added. */
  readonly #deferred = new Map<QueuedEvent<E>, number>();
  #ticks = 0;
  #tickTimer: NodeJS.Timeout | undefined;
  readonly #writes = new Set<Promise<boolean>>();

  private constructor(
    /** undefined: the queue is in memory only. */
    private readonly folder: string | undefined,
    private readonly limit: number,
    /** Throws if the text is not a record. */
    private readonly readRecord: (text: string) => E,
    private readonly onStoreFailure: (error: unknown) => void,
    private readonly home: QueueHome,
  ) {}

  /**
   * Opens the queue, with the events that an earlier process left in `folder`.
   *
   * @param onStoreFailure is called if the directory cannot be opened or a write fails or hangs. The queue keeps
   *   working, and holds the events that it could not write in memory.
   */
  static async open<E extends QueueRecord>(
    folder: string | undefined,
    limit: number,
    readRecord: (text: string) => E,
    onStoreFailure: (error: unknown) => void,
    home = new QueueHome(),
  ): Promise<EventQueue<E>> {
    const queue = new EventQueue(folder, limit, readRecord, onStoreFailure, home);
    if (folder !== undefined) {
      try {
        await home.write(folder, createQueueDirectory);
        const left = await home.read(folder, eventsIn);
        queue.#waiting = left.map(({ name }) => ({ name, event: undefined, written: Promise.resolve(true) }));
        queue.#kept = left.length;
        queue.#lastMs = (left.at(-1)?.ms ?? 0) + 1;
      } catch (error) {
        onStoreFailure(error);
      }
    }
    return queue;
  }

  /** The number of events that the target has not acknowledged. */
  get length(): number {
    return this.#kept;
  }

  /**
   * Resolves with true after the attempt to write the event's file, or without waiting for it if the disk hangs.
   * Resolves with false, and adds nothing, if the queue is full.
   *
   * @param isDeferred if true, the call does not wait for a write, and the event is written only if it is not delivered
   *   promptly
   */
  async add(event: E, nowMs: number, isDeferred = false): Promise<boolean> {
    if (this.#kept >= this.limit) return false;
    this.#kept++;
    // Names are monotonic even if the clock goes back: queued events may come from an earlier process.
    this.#lastMs = Math.max(this.#lastMs, nowMs);
    const name = `${String(this.#lastMs).padStart(15, '0')}-${String(this.#count++ % 1e9).padStart(9, '0')}${ENDING}`;
    const queued: QueuedEvent<E> = { name, event, written: undefined };
    if (this.#waiting.push(queued) - this.#taken > AT_HAND_MAX) this.evict(queued);
    if (isDeferred && queued.written === undefined) {
      this.#deferred.set(queued, this.#ticks);
      this.#scheduleTick();
    } else {
      const written = this.#store(queued);
      if (!this.#isHung) await this.#unlessHung(written);
    }
    return true;
  }

  /** Writes the deferred events. Resolves when all writes have ended, unless the disk hangs. */
  async flush(): Promise<void> {
    for (const queued of this.#deferred.keys()) void this.#store(queued);
    if (!this.#isHung) await withLimit(Promise.all(this.#writes), WRITE_WAIT_MS);
  }

  #scheduleTick(): void {
    this.#tickTimer ??= setTimeout(() => {
      this.#tickTimer = undefined;
      for (const [queued, addedAt] of this.#deferred) if (addedAt < this.#ticks) void this.#store(queued);
      this.#ticks++;
      if (this.#deferred.size > 0) this.#scheduleTick();
    }, DEFER_MS).unref();
  }

  /** Starts the event's write, unless it has started. */
  #store(queued: QueuedEvent<E>): Promise<boolean> {
    if (queued.written !== undefined) return queued.written;
    this.#deferred.delete(queued);
    if (this.folder === undefined || queued.event === undefined) return (queued.written = Promise.resolve(false));
    const written = this.#write(join(this.folder, queued.name), queued.event.record);
    this.#writes.add(written);
    void written.then(() => this.#writes.delete(written));
    return (queued.written = written);
  }

  /** Waits for a write, but not for a hung disk, which must not stop the requests that publish events. */
  #unlessHung(written: Promise<boolean>): Promise<void> {
    return new Promise((resolve) => {
      const timer = setTimeout(() => {
        resolve();
        if (this.#isHung) return;
        this.#isHung = true;
        this.onStoreFailure(new Error(`the disk did not respond within ${WRITE_WAIT_MS} ms`));
      }, WRITE_WAIT_MS);
      void written.then(() => {
        clearTimeout(timer);
        this.#isHung = false;
        resolve();
      });
    });
  }

  async #write(path: string, text: string): Promise<boolean> {
    try {
      await this.home.write(path, (filePath) => writeEvent(filePath, text));
      this.#isFailing = false;
      return true;
    } catch (error) {
      // Report only the first of consecutive failures. The report is logged, so if this queue carries the server log,
      // each report would add an event whose write fails and is reported in turn.
      if (!this.#isFailing) this.onStoreFailure(error);
      this.#isFailing = true;
      return false;
    }
  }

  /** Writes the event to disk if that has not happened yet, and then drops its copy in memory. */
  evict(queued: QueuedEvent<E>): void {
    void this.#store(queued).then((isOnDisk) => {
      if (isOnDisk) queued.event = undefined;
    });
  }

  get hasNext(): boolean {
    return this.#taken < this.#waiting.length;
  }

  /** The next event in order, or undefined. Its file stays on disk. */
  take(): QueuedEvent<E> | undefined {
    const next = this.#waiting[this.#taken];
    if (next === undefined) return undefined;
    this.#waiting[this.#taken++] = undefined;
    if (this.#taken >= AT_HAND_MAX) {
      this.#waiting = this.#waiting.slice(this.#taken);
      this.#taken = 0;
    }
    return next;
  }

  /** Returns undefined if the file is missing or invalid: a process may have exited while writing it. */
  async read({ name, event }: QueuedEvent<E>): Promise<E | undefined> {
    if (event !== undefined || this.folder === undefined) return event;
    for (;;) {
      try {
        return this.parse(await this.home.read(join(this.folder, name), (filePath) => readFile(filePath, 'utf8')));
      } catch (error) {
        if (shortageOf(error) === undefined) return undefined;
      }
      await sleep(TRANSIENT_RETRY_MS, undefined, { ref: false });
    }
  }

  /** Returns undefined if the text is not a record. */
  parse(text: string): E | undefined {
    try {
      return this.readRecord(text);
    } catch {
      return undefined;
    }
  }

  /** Deletes an event that was delivered, was moved to the store of rejected events, or is unreadable. */
  async remove(queued: QueuedEvent<E>): Promise<void> {
    const wasDeferred = this.#deferred.delete(queued);
    await queued.written;
    if (this.folder !== undefined && !wasDeferred)
      await this.home.remove(join(this.folder, queued.name), (filePath) => unlink(filePath).catch(() => undefined));
    this.#kept--;
  }
}

async function writeEvent(path: string, text: string): Promise<void> {
  try {
    await writeFile(path, text);
  } catch (error) {
    if (!isErrno(error, 'ENOENT')) throw error;
    // Create the missing directory. The drive was replaced, or was not mounted when the queue opened.
    await createQueueDirectory(dirname(path));
    await writeFile(path, text);
  }
}

interface LeftEvent {
  readonly name: string;
  readonly ms: number;
}

/** The oldest first. */
async function eventsIn(folder: string): Promise<LeftEvent[]> {
  const names = (await readdir(folder)).filter((name) => name.endsWith(ENDING));
  const left = await mapParallel(names, READ_AT_ONCE, (name) => dated(folder, name));
  return left.sort((a, b) => a.ms - b.ms || (a.name < b.name ? -1 : 1));
}

async function dated(folder: string, name: string): Promise<LeftEvent> {
  const ms = /^(\d{15})-/.exec(name)?.[1];
  if (ms !== undefined) return { name, ms: Number(ms) };
  return stat(join(folder, name)).then(
    ({ mtimeMs }) => ({ name, ms: Math.floor(mtimeMs) }),
    () => ({ name, ms: 0 }),
  );
}
