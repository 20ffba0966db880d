interface QueueLimit {
  readonly waitingMax: number;
  /** The error for a task that finds the queue full. */
  readonly refusal: () => Error;
}

/** Bounds the number of tasks that run at once and, optionally, the number that wait. */
export class Slots {
  #free: number;
  readonly #waiting: (() => void)[] = [];

  constructor(
    private readonly count: number,
    private readonly queue?: QueueLimit,
  ) {
    this.#free = count;
  }

  get isIdle(): boolean {
    return this.#free === this.count;
  }

  /** Runs `task` as soon as a slot is free, first come first served. */
  async run<T>(task: () => Promise<T>): Promise<T> {
    if (this.#free > 0) this.#free -= 1;
    else if (this.queue !== undefined && this.#waiting.length >= this.queue.waitingMax) throw this.queue.refusal();
    else await new Promise<void>((resume) => this.#waiting.push(resume));
    try {
      return await task();
    } finally {
      const next = this.#waiting.shift();
      if (next) next();
      else this.#free += 1;
    }
  }
}
