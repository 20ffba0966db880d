/** Limits the running and the waiting queries. Each running query has a thread to itself. */
import { startThread, ThreadPool, type PooledThread } from '../../shared/base/index.js';
import { SelectError } from './errors.js';
import { HEAP_MB, RUNNING_MAX, STALL_MS_MAX, WAITING_MAX } from './limits.js';

const YOUNG_HEAP_MB = 24;

export interface QueueLimits {
  readonly running: number;
  readonly waiting: number;
  readonly heapMb: number;
  readonly stallMs: number;
}

export class QueryQueue {
  readonly #pool: ThreadPool<PooledThread>;
  readonly #waiting = new Set<() => void>();
  #runningCount = 0;
  readonly limits: QueueLimits;

  constructor(limits: Partial<QueueLimits> = {}) {
    this.limits = { running: RUNNING_MAX, waiting: WAITING_MAX, heapMb: HEAP_MB, stallMs: STALL_MS_MAX, ...limits };
    const options = { name: 'select', oldHeapMb: this.limits.heapMb };
    const start = () => startThread(new URL('./select-thread.js', import.meta.url), YOUNG_HEAP_MB, options);
    this.#pool = new ThreadPool({ name: 'Select', threadCountMax: Infinity, start }, (thread) => thread);
  }

  get hasWaiters(): boolean {
    return this.#waiting.size > 0;
  }

  /**
   * Calls `start` as soon as a thread is free, in the order of arrival. The caller must release the thread.
   * @returns a function that leaves the queue
   * @throws SelectError SlowDown
   */
  acquire(start: (thread: PooledThread) => void, fail: (error: unknown) => void): () => void {
    const { running, waiting } = this.limits;
    if (this.#runningCount >= running && this.#waiting.size >= waiting)
      throw new SelectError(
        'SlowDown',
        `${running} Select queries are running and ${waiting} are waiting; retry later`,
      );
    const run = (): void => {
      let thread: PooledThread;
      try {
        thread = this.#pool.pick();
      } catch (error) {
        return fail(error);
      }
      thread.startJob();
      thread.worker.ref();
      this.#runningCount++;
      start(thread);
    };
    this.#waiting.add(run);
    this.#admit();
    return () => this.#waiting.delete(run);
  }

  /** @param isFinished false if the thread may still be computing; it is then stopped, which is how a query is cancelled */
  release(thread: PooledThread, isFinished: boolean): void {
    if (isFinished) {
      thread.worker.unref();
      thread.finishJob();
    } else void thread.terminate();
    this.#runningCount--;
    this.#admit();
  }

  #admit(): void {
    for (const run of this.#waiting) {
      if (this.#runningCount >= this.limits.running) return;
      this.#waiting.delete(run);
      run();
    }
  }
}
