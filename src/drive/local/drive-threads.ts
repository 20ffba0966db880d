/**
 * Threads shared by drives, because even an idle thread takes about 18 MB. The drives of one thread wait for each
 * other, so a hung drive blocks the others. This is not a `ThreadPool`: a drive's open files and transactions live in
 * its thread, so the drive stays there until it is closed.
 */
import type { Worker } from 'node:worker_threads';

import { startThread } from '../../base/index.js';
import { Mailbox, type OutgoingBatch, type BatchEnvelope } from '../mailbox.js';
import type { ResponseBatch, RequestBatch, ThreadData } from '../messages.js';
import type { DriveThread } from './thread-link.js';

/** A thread allocates only small objects; without a limit each would accumulate tens of megabytes of garbage. */
const YOUNG_HEAP_MB = 12;

export class DriveThreads {
  readonly #threads: SharedThread[] = [];

  /** At most `most` threads run. */
  constructor(private readonly most: number) {}

  /** Assigns one more drive to a thread. */
  start(data: ThreadData): DriveThread {
    const thread =
      this.#threads.length < this.most
        ? this.#add()
        : this.#threads.reduce((least, one) => (one.driveCount < least.driveCount ? one : least));
    return new DriveLine(thread, data);
  }

  #add(): SharedThread {
    const thread = new SharedThread(() => this.#threads.splice(this.#threads.indexOf(thread), 1));
    this.#threads.push(thread);
    return thread;
  }
}

/** A thread, with a numbered line for each of its drives. */
class SharedThread {
  readonly worker: Worker;
  readonly mailbox: Mailbox<RequestBatch>;
  readonly #lines = new Map<number, (batch: ResponseBatch) => void>();
  /** The lines that keep the process alive. */
  readonly #held = new Set<number>();
  #lastLine = 0;
  #driveCount = 0;

  constructor(private readonly onEmpty: () => void) {
    this.worker = startThread(new URL('../thread/drive-thread.js', import.meta.url), YOUNG_HEAP_MB);
    // Each drive listens for the thread's exit.
    this.worker.setMaxListeners(0);
    this.worker.on('message', (post: BatchEnvelope<ResponseBatch>) => {
      for (const [line, batch] of post) this.#lines.get(line)?.(batch);
    });
    this.mailbox = new Mailbox(this.worker);
  }

  get driveCount(): number {
    return this.#driveCount;
  }

  open(data: ThreadData): number {
    const line = ++this.#lastLine;
    this.#driveCount++;
    this.#held.add(line);
    this.worker.ref();
    this.worker.postMessage({ line, data });
    return line;
  }

  listen(line: number, listener: (batch: ResponseBatch) => void): void {
    this.#lines.set(line, listener);
  }

  release(line: number): void {
    this.#held.delete(line);
    if (this.#held.size === 0) this.worker.unref();
  }

  async close(line: number): Promise<void> {
    this.#lines.delete(line);
    this.release(line);
    if (--this.#driveCount > 0) {
      this.worker.postMessage({ line });
      return;
    }
    this.onEmpty();
    await this.worker.terminate();
  }
}

class DriveLine implements DriveThread {
  readonly #line: number;

  constructor(
    private readonly thread: SharedThread,
    data: ThreadData,
  ) {
    this.#line = thread.open(data);
  }

  on(event: 'message', listener: (batch: ResponseBatch) => void): unknown;
  on(event: 'error', listener: (error: Error) => void): unknown;
  on(event: 'exit', listener: () => void): unknown;
  on(
    event: 'message' | 'error' | 'exit',
    listener: ((batch: ResponseBatch) => void) | ((error: Error) => void) | (() => void),
  ): unknown {
    return event === 'message'
      ? this.thread.listen(this.#line, listener as (batch: ResponseBatch) => void)
      : this.thread.worker.on(event, listener as () => void);
  }

  plan(write: () => OutgoingBatch<RequestBatch>): void {
    this.thread.mailbox.plan(this.#line, write);
  }

  flushSoon(): void {
    this.thread.mailbox.flushSoon();
  }

  terminate(): Promise<unknown> {
    return this.thread.close(this.#line);
  }

  unref(): void {
    this.thread.release(this.#line);
  }
}
