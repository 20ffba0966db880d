/** Query threads: started on demand, limited in number, and stopped when they have been idle for a while. */
import type { Worker } from 'node:worker_threads';
import { startThread } from '../base/index.js';
import { SelectError } from './errors.js';
import { HEAP_MB, RUNNING_MAX, STALL_MS_MAX, WAITING_MAX } from './limits.js';

const YOUNG_HEAP_MB = 24;
const IDLE_MS = 10_000;

export interface PoolLimits {
  readonly running: number;
  readonly waiting: number;
  readonly heapMb: number;
  readonly stallMs: number;
}

export class ThreadPool {
  /** Each with the timer that stops it. */
  readonly #idle = new Map<Worker, NodeJS.Timeout>();
  readonly #waiting = new Set<() => void>();
  #runningCount = 0;
  readonly limits: PoolLimits;

  constructor(limits: Partial<PoolLimits> = {}) {
    this.limits = { running: RUNNING_MAX, waiting: WAITING_MAX, heapMb: HEAP_MB, stallMs: STALL_MS_MAX, ...limits };
  }

  get hasWaiters(): boolean {
    return this.#waiting.size > 0;
  }

  /**
   * Calls `start` as soon as a thread is free, in the order of arrival. The caller must release the thread.
   * @returns a function that leaves the queue
   * @throws SelectError SlowDown
   */
  acquire(start: (thread: Worker) => void, fail: (error: unknown) => void): () => void {
    const { running, waiting } = this.limits;
    if (this.#runningCount >= running && this.#waiting.size >= waiting)
      throw new SelectError(
        'SlowDown',
        `${running} Select queries are running and ${waiting} are waiting; retry later`,
      );
    const turn = (): void => {
      let thread: Worker;
      try {
        thread = this.#take();
      } catch (error) {
        return fail(error);
      }
      this.#runningCount++;
      start(thread);
    };
    this.#waiting.add(turn);
    this.#admit();
    return () => this.#waiting.delete(turn);
  }

  /** @param isFinished false if the thread may still be computing; it is then stopped, which is how a query is cancelled */
  release(thread: Worker, isFinished: boolean): void {
    if (isFinished) {
      thread.unref();
      this.#idle.set(thread, setTimeout(() => this.#stopIdle(thread), IDLE_MS).unref());
    } else void thread.terminate();
    this.#runningCount--;
    this.#admit();
  }

  #admit(): void {
    for (const turn of this.#waiting) {
      if (this.#runningCount >= this.limits.running) return;
      this.#waiting.delete(turn);
      turn();
    }
  }

  #take(): Worker {
    const idle = [...this.#idle.keys()].pop();
    if (idle !== undefined) {
      clearTimeout(this.#idle.get(idle));
      this.#idle.delete(idle);
      idle.ref();
      return idle;
    }
    const script = new URL('./select-thread.js', import.meta.url);
    const thread = startThread(script, YOUNG_HEAP_MB, { name: 'select', oldHeapMb: this.limits.heapMb });
    // A running query has its own listener. Without this one, an error in an idle thread would end the process.
    return thread.on('error', () => this.#stopIdle(thread));
  }

  #stopIdle(thread: Worker): void {
    clearTimeout(this.#idle.get(thread));
    if (this.#idle.delete(thread)) void thread.terminate();
  }
}
