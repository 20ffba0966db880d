/**
 * Threads shared by drives, because even an idle thread takes about 18 MB. The drives of one thread wait for each
 * other, so a hung drive blocks the others. This is not a `ThreadPool`: a drive's open files and transactions live in
 * its thread, so the drive stays there until it is closed.
 */
import { EventEmitter } from 'node:events';
import type { Worker } from 'node:worker_threads';

import { shortageOf, startThread, toError } from '../../../shared/base/index.js';
import { Mailbox, type OutgoingBatch, type BatchEnvelope } from '../mailbox.js';
import type { ResponseBatch, RequestBatch, ThreadData } from '../messages.js';
import type { DriveThread } from './thread-link.js';

/**
 * The limit of a thread's young generation in V8. A thread allocates only small objects; without a limit each thread
 * would accumulate tens of megabytes of garbage.
 */
const YOUNG_HEAP_MB = 12;
/** The pause before a thread that could not start is started again. */
const RETRY_MS = 250;

export class DriveThreads {
  readonly #threads: SharedThread[] = [];

  /** At most `threadCountMax` threads run. */
  constructor(private readonly threadCountMax: number) {}

  /** Assigns one more drive to a thread. */
  start(data: ThreadData): DriveThread {
    const thread =
      this.#threads.length < this.threadCountMax
        ? this.#add()
        : this.#threads.reduce((least, one) => (one.driveCount < least.driveCount ? one : least));
    return new DriveChannel(thread, data);
  }

  #add(): SharedThread {
    const thread = new SharedThread(() => this.#threads.splice(this.#threads.indexOf(thread), 1));
    this.#threads.push(thread);
    return thread;
  }
}

/**
 * A thread, with a numbered channel for each of its drives. If it cannot start for lack of descriptors or threads, it
 * emits `error` without `exit`, and starts again. The drives' batches of calls are held back until the thread runs, so
 * that none is lost.
 */
class SharedThread extends EventEmitter {
  #worker: Worker | undefined;
  /** Exists once the thread has responded. */
  #mailbox: Mailbox<RequestBatch> | undefined;
  readonly #held = new Map<number, () => OutgoingBatch<RequestBatch>>();
  #retryTimer: NodeJS.Timeout | undefined;
  readonly #drives = new Map<number, ThreadData>();
  readonly #channels = new Map<number, (batch: ResponseBatch) => void>();
  /** The channels that keep the process alive. */
  readonly #referenced = new Set<number>();
  #lastChannel = 0;

  constructor(private readonly onEmpty: () => void) {
    super();
    // Each drive listens for the thread's exit.
    this.setMaxListeners(0);
    this.#start();
  }

  get driveCount(): number {
    return this.#drives.size;
  }

  servesOtherThan(root: string): boolean {
    return [...this.#drives.values()].some((drive) => drive.root !== root);
  }

  open(data: ThreadData): number {
    const channel = ++this.#lastChannel;
    this.#drives.set(channel, data);
    this.#referenced.add(channel);
    this.#retryTimer?.ref();
    this.#worker?.ref();
    this.#worker?.postMessage({ channel, data });
    return channel;
  }

  listen(channel: number, listener: (batch: ResponseBatch) => void): void {
    this.#channels.set(channel, listener);
  }

  schedule(channel: number, write: () => OutgoingBatch<RequestBatch>): void {
    if (this.#mailbox === undefined) this.#held.set(channel, write);
    else this.#mailbox.schedule(channel, write);
  }

  flushSoon(): void {
    this.#mailbox?.flushSoon();
  }

  release(channel: number): void {
    this.#referenced.delete(channel);
    this.#unrefIfUnused();
  }

  async close(channel: number): Promise<void> {
    this.#channels.delete(channel);
    this.#held.delete(channel);
    this.#drives.delete(channel);
    this.release(channel);
    if (this.#drives.size > 0) return this.#worker?.postMessage({ channel });
    this.onEmpty();
    clearTimeout(this.#retryTimer);
    await this.#worker?.terminate();
  }

  #unrefIfUnused(): void {
    if (this.#referenced.size > 0) return;
    this.#retryTimer?.unref();
    this.#worker?.unref();
  }

  #start(): void {
    let worker: Worker;
    try {
      worker = startThread(new URL('../thread/drive-thread.js', import.meta.url), YOUNG_HEAP_MB);
    } catch (error) {
      // Report the failure later: this can run in the constructor, before any drive listens for errors.
      return queueMicrotask(() => this.#failed(toError(error)));
    }
    this.#worker = worker;
    worker.once('message', () => {
      this.#mailbox = new Mailbox(worker);
      for (const [channel, write] of this.#held) this.#mailbox.schedule(channel, write);
      this.#held.clear();
    });
    worker.on('message', (post: BatchEnvelope<ResponseBatch>) => {
      for (const [channel, batch] of post) this.#channels.get(channel)?.(batch);
    });
    worker.on('error', (error: Error) => this.#failed(error));
    worker.on('exit', () => this.#worker === worker && this.emit('exit'));
    for (const [channel, data] of this.#drives) worker.postMessage({ channel, data });
  }

  #failed(error: Error): void {
    if (this.#mailbox === undefined && this.#drives.size > 0 && shortageOf(error) !== undefined) {
      this.#worker = undefined;
      this.#retryTimer = setTimeout(() => {
        this.#start();
        this.#unrefIfUnused();
      }, RETRY_MS);
      this.#unrefIfUnused();
    }
    this.emit('error', error);
  }
}

class DriveChannel implements DriveThread {
  readonly #channel: number;

  constructor(
    private readonly thread: SharedThread,
    private readonly data: ThreadData,
  ) {
    this.#channel = thread.open(data);
  }

  get isShared(): boolean {
    return this.thread.servesOtherThan(this.data.root);
  }

  on(event: 'message', listener: (batch: ResponseBatch) => void): unknown;
  on(event: 'error', listener: (error: Error) => void): unknown;
  on(event: 'exit', listener: () => void): unknown;
  on(
    event: 'message' | 'error' | 'exit',
    listener: ((batch: ResponseBatch) => void) | ((error: Error) => void) | (() => void),
  ): unknown {
    return event === 'message'
      ? this.thread.listen(this.#channel, listener as (batch: ResponseBatch) => void)
      : this.thread.on(event, listener as () => void);
  }

  schedule(write: () => OutgoingBatch<RequestBatch>): void {
    this.thread.schedule(this.#channel, write);
  }

  flushSoon(): void {
    this.thread.flushSoon();
  }

  terminate(): Promise<unknown> {
    return this.thread.close(this.#channel);
  }

  unref(): void {
    this.thread.release(this.#channel);
  }
}
