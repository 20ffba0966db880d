/**
 * Threads shared by drives, because even an idle thread takes about 18 MB. The drives of one thread wait for each
 * other, so a hung drive blocks the others. This is not a `ThreadPool`: a drive's open files and transactions live in
 * its thread, so the drive stays there until it is closed.
 */
import type { Worker } from 'node:worker_threads';

import { startThread } from '../../../shared/base/index.js';
import { Mailbox, type OutgoingBatch, type BatchEnvelope } from '../mailbox.js';
import type { ResponseBatch, RequestBatch, ThreadData } from '../messages.js';
import type { DriveThread } from './thread-link.js';

/** A thread allocates only small objects; without a limit each would accumulate tens of megabytes of garbage. */
const YOUNG_HEAP_MB = 12;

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

/** A thread, with a numbered channel for each of its drives. */
class SharedThread {
  readonly worker: Worker;
  readonly mailbox: Mailbox<RequestBatch>;
  readonly #channels = new Map<number, (batch: ResponseBatch) => void>();
  /** The channels that keep the process alive. */
  readonly #referenced = new Set<number>();
  #lastChannel = 0;
  #driveCount = 0;

  constructor(private readonly onEmpty: () => void) {
    this.worker = startThread(new URL('../thread/drive-thread.js', import.meta.url), YOUNG_HEAP_MB);
    // Each drive listens for the thread's exit.
    this.worker.setMaxListeners(0);
    this.worker.on('message', (post: BatchEnvelope<ResponseBatch>) => {
      for (const [channel, batch] of post) this.#channels.get(channel)?.(batch);
    });
    this.mailbox = new Mailbox(this.worker);
  }

  get driveCount(): number {
    return this.#driveCount;
  }

  open(data: ThreadData): number {
    const channel = ++this.#lastChannel;
    this.#driveCount++;
    this.#referenced.add(channel);
    this.worker.ref();
    this.worker.postMessage({ channel, data });
    return channel;
  }

  listen(channel: number, listener: (batch: ResponseBatch) => void): void {
    this.#channels.set(channel, listener);
  }

  release(channel: number): void {
    this.#referenced.delete(channel);
    if (this.#referenced.size === 0) this.worker.unref();
  }

  async close(channel: number): Promise<void> {
    this.#channels.delete(channel);
    this.release(channel);
    if (--this.#driveCount > 0) {
      this.worker.postMessage({ channel });
      return;
    }
    this.onEmpty();
    await this.worker.terminate();
  }
}

class DriveChannel implements DriveThread {
  readonly #channel: number;

  constructor(
    private readonly thread: SharedThread,
    data: ThreadData,
  ) {
    this.#channel = thread.open(data);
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
      : this.thread.worker.on(event, listener as () => void);
  }

  schedule(write: () => OutgoingBatch<RequestBatch>): void {
    this.thread.mailbox.schedule(this.#channel, write);
  }

  flushSoon(): void {
    this.thread.mailbox.flushSoon();
  }

  terminate(): Promise<unknown> {
    return this.thread.close(this.#channel);
  }

  unref(): void {
    this.thread.release(this.#channel);
  }
}
