/** The pool for all CPU-bound work. Threads start on demand, stop when idle, and never keep an idle process alive. */
import type { Worker } from 'node:worker_threads';

const IDLE_MS = 10_000;

export interface ThreadPoolOptions {
  /** For error messages, as in "a digest thread failed". */
  readonly name: string;
  readonly threadCountMax: number;
  /** A thread without jobs is stopped after this time, which frees its memory. */
  readonly idleMs?: number;
  /**
   * Replaces `idleMs` for a thread that is started in an empty pool. Under light load, that thread gets all the jobs,
   * so it may be worth keeping longer.
   */
  readonly firstIdleMs?: number;
  readonly start: () => Worker;
}

/** `Client` is the caller's state for one thread. */
export class ThreadPool<Client extends object> {
  readonly #clients = new Map<PooledThread, Client>();

  constructor(
    private readonly options: ThreadPoolOptions,
    private readonly connect: (thread: PooledThread) => Client,
  ) {}

  /**
   * Returns the client of the thread with the fewest jobs, or of a new thread if all are busy and the limit allows it.
   * The caller must start a job at once, because a thread's idle timer starts only when a job finishes.
   */
  pick(): Client {
    let best: PooledThread | undefined;
    for (const thread of this.#clients.keys()) if (!best || thread.jobCount < best.jobCount) best = thread;
    const isFull = this.#clients.size >= this.options.threadCountMax;
    const existing = best && (best.jobCount === 0 || isFull) ? this.#clients.get(best) : undefined;
    if (existing !== undefined) return existing;
    const { idleMs = IDLE_MS, firstIdleMs = idleMs } = this.options;
    const thread: PooledThread = new PooledThread(this.options, best ? idleMs : firstIdleMs, () =>
      this.#clients.delete(thread),
    );
    const client = this.connect(thread);
    // Adding a `message` listener references a worker again, so this must follow `connect`.
    thread.worker.unref();
    this.#clients.set(thread, client);
    return client;
  }

  /** Jobs in progress fail. The next job starts a new thread. */
  async terminate(): Promise<void> {
    await Promise.all([...this.#clients.keys()].map((thread) => thread.terminate()));
  }
}

export class PooledThread {
  /** Unreferenced at first: call `ref` on it while a response is pending. */
  readonly worker: Worker;
  #jobCount = 0;
  #idleTimer: NodeJS.Timeout | undefined;

  constructor(
    private readonly options: ThreadPoolOptions,
    private readonly idleMs: number,
    private readonly leavePool: () => void,
  ) {
    this.worker = options.start();
    // Without a listener, an error in an idle thread would end the process.
    this.onFailure(leavePool);
  }

  get jobCount(): number {
    return this.#jobCount;
  }

  /** Calls `listener` when the thread throws, and when it exits. */
  onFailure(listener: (error: Error) => void): void {
    const { name } = this.options;
    this.worker.on('error', (cause) => listener(new Error(`a ${name} thread failed`, { cause })));
    this.worker.on('exit', () => listener(new Error(`a ${name} thread exited`)));
  }

  startJob(): void {
    this.#jobCount++;
  }

  finishJob(): void {
    if (--this.#jobCount > 0) return;
    if (this.#idleTimer) this.#idleTimer.refresh();
    else
      this.#idleTimer = setTimeout(() => {
        if (this.#jobCount === 0) void this.terminate();
      }, this.idleMs).unref();
  }

  async terminate(): Promise<void> {
    clearTimeout(this.#idleTimer);
    this.leavePool();
    await this.worker.terminate();
  }
}

/** The client of a thread that sends one response to each request, in order. */
export class ThreadClient<Request, Response> {
  readonly #pending: { readonly resolve: (response: Response) => void; readonly reject: (error: Error) => void }[] = [];

  constructor(private readonly thread: PooledThread) {
    thread.worker.on('message', (response: Response) => {
      this.#pending.shift()?.resolve(response);
      if (this.#pending.length === 0) thread.worker.unref();
      thread.finishJob();
    });
    thread.onFailure((error) => this.#pending.splice(0).forEach(({ reject }) => reject(error)));
  }

  request(request: Request): Promise<Response> {
    return new Promise((resolve, reject) => {
      this.thread.worker.postMessage(request);
      this.thread.startJob();
      if (this.#pending.push({ resolve, reject }) === 1) this.thread.worker.ref();
    });
  }
}
