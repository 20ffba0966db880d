interface QueueLimit {
  readonly waitingMax: number;
  /** The error for a task that finds the queue full. */
  readonly refusal: () => Error;
}

/** Bounds the number of tasks that run at once and, optionally, the number that wait. */
export class Slots {
  #free: number;
  readonly #waiting: { priority: number; start: () => void; refuse: (error: Error) => void }[] = [];

  constructor(
    private readonly count: number,
    private readonly queue?: QueueLimit,
  ) {
    this.#free = count;
  }

  get isIdle(): boolean {
    return this.#free === this.count;
  }

  /** Runs `task` as soon as a slot is free, lowest `priority` first, then first come first served. */
  async run<T>(task: () => Promise<T>, priority = 0): Promise<T> {
    if (this.#free > 0) this.#free -= 1;
    else if (this.queue !== undefined && this.#waiting.length >= this.queue.waitingMax) throw this.queue.refusal();
    else {
      const at = this.#waiting.findLastIndex((other) => other.priority <= priority) + 1;
      await new Promise<void>((start, refuse) => this.#waiting.splice(at, 0, { priority, start, refuse }));
    }
    try {
      return await task();
    } finally {
      const next = this.#waiting.shift();
      if (next) next.start();
      else this.#free += 1;
    }
  }

  /** Waits for a slot as `run` does. The returned function frees it, and is idempotent. */
  take(priority = 0): Promise<() => void> {
    return new Promise((resolve, reject) => void this.run(() => new Promise<void>(resolve), priority).catch(reject));
  }

  /** Rejects the tasks that are waiting; running ones continue. */
  refuseWaiting(refusal: () => Error): void {
    for (const { refuse } of this.#waiting.splice(0)) refuse(refusal());
  }
}
