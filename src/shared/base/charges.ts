/**
 * The memory and the file descriptors that requests hold in this process. The code that takes them charges them here. A
 * server sets the limits; without one there are none.
 */

const listeners = new Set<() => void>();
let isNotifying = false;
let hasNewRoom = false;

/** Calls `listener` whenever a charge has fallen, until the returned function is called. Earlier listeners come first. */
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

  /** @param whole is charged too, and can be full before its parts are */
  constructor(private readonly whole?: Allowance) {}

  get used(): number {
    return this.#used;
  }

  get room(): number {
    return Math.min(this.max - this.#used, this.whole?.room ?? Infinity);
  }

  /** An unused allowance has room for any amount, so that no kind of work stops entirely. */
  fits(amount: number): boolean {
    return amount <= this.room || this.#used === 0;
  }

  /** Charges a whole number, also beyond the limit. A negative one releases a charge. */
  add(amount: number): void {
    this.#used += amount;
    if (this.whole !== undefined) this.whole.add(amount);
    else if (amount < 0 && listeners.size > 0) notify();
  }
}

const memory = new Allowance();

export const charges = {
  /** In bytes. Its two parts have limits of their own, so neither can starve the other. */
  memory,
  /** The state and the socket buffers of running requests. */
  requests: new Allowance(memory),
  /** The blocks of uploads, and Select's threads. */
  buffers: new Allowance(memory),
  /** The part files of uploads, on the drives of any node. */
  partFiles: new Allowance(),
  /** The resident size beyond which the system may kill this process. A query that would exceed it is refused. */
  residentBytesMax: Infinity,
  /** With request workers: the memory that the queries of every process can have at once. More needs the node's turn. */
  ownQueryBytes: Infinity,
  /** How long a request waits for room before it is refused. */
  waitMs: 10_000,
  /** The uploads that are waiting for room. */
  waitingCount: 0,
};
