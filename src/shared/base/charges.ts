/**
 * Accounts for the memory and the file descriptors that requests hold in this process. Code that takes a resource adds
 * ("charges") the amount to an `Allowance`, and subtracts it afterwards. A server sets the limits; without a server
 * there are none.
 */

const listeners = new Set<() => void>();
let isNotifying = false;
let hasNewRoom = false;

/**
 * Calls `listener` whenever a charge is released, until the returned function is called. Listeners are called in the
 * order in which they were added.
 */
export function onRoom(listener: () => void): () => void {
  listeners.add(listener);
  return () => void listeners.delete(listener);
}

/** A listener can release a charge itself. The listeners are then called again, instead of recursively. */
function notify(): void {
  hasNewRoom = true;
  if (isNotifying) return;
  isNotifying = true;
  try {
    while (hasNewRoom) {
      hasNewRoom = false;
      for (const listener of listeners) listener();
    }
  } finally {
    isNotifying = false;
  }
}

export class Allowance {
  max = Infinity;
  #used = 0;

  /**
   * @param whole a larger allowance that this one is part of. It is charged too, and can be full before this one is.
   */
  constructor(private readonly whole?: Allowance) {}

  get used(): number {
    return this.#used;
  }

  get room(): number {
    return Math.min(this.max - this.#used, this.whole?.room ?? Infinity);
  }

  /**
   * True if there is room for `amount`. An unused allowance accepts any amount, so that no kind of work stops entirely.
   */
  fits(amount: number): boolean {
    return amount <= this.room || this.#used === 0;
  }

  /** Charges an integer amount, even beyond the limit. A negative amount releases a charge. */
  add(amount: number): void {
    this.#used += amount;
    if (this.whole !== undefined) this.whole.add(amount);
    else if (amount < 0 && listeners.size > 0) notify();
  }
}

const memory = new Allowance();

export const charges = {
  /** In bytes: `requests` and `buffers` together. Each has its own limit, so neither can starve the other. */
  memory,
  /** The state and the socket buffers of running requests. */
  requests: new Allowance(memory),
  /** The data buffers of uploads, and the memory of the threads that run S3 Select queries. */
  buffers: new Allowance(memory),
  /** In file descriptors: the part files that uploads keep open, on the drives of any node. */
  partFiles: new Allowance(),
  /**
   * The resident size beyond which the system may kill this process. An S3 Select query that would exceed it is
   * refused.
   */
  residentBytesMax: Infinity,
  /**
   * If the node runs several processes: the memory that each may use for S3 Select queries without coordinating with
   * the others. A process that needs more must wait for its turn, which only one process of the node has at a time.
   */
  ownQueryBytes: Infinity,
  /** How long a request waits for room before it is refused. */
  waitMs: 10_000,
  /** The uploads that are waiting for room. */
  waitingCount: 0,
};
