/**
 * The arena: one shared memory that holds stripes from the socket to the drives, so that the SIMD kernel, the digest
 * threads and the drive threads work on the same bytes. Its size is fixed: when it is full, callers wait in FIFO order.
 *
 * The memory is divided into slots, each of which is one large slab, two medium or seven small ones. Slabs are reused in LIFO
 * order and new slots are opened only when none is free, so pages that were never needed are never touched.
 */
import { assert } from '../base/index.js';

/** Bytes of the object in the largest stripe that gets a slab of the arena, and as much again for parity (m <= k). */
const LARGE_STRIPE_SIZE = 2 * 1024 * 1024;
const PAGE_SIZE = 4096;
/** Rounding up k shards and m shards, and a 32-byte hash for each of 16, take less than a page. */
const SLOT_SIZE = LARGE_STRIPE_SIZE + PAGE_SIZE;

/** Slabs of up to this many bytes are small: seven of them take the place of a large one. */
export const SMALL_SLAB_SIZE = Math.floor(SLOT_SIZE / 7 / PAGE_SIZE) * PAGE_SIZE;
/** One block without its parity. */
const MEDIUM_SLAB_SIZE = SLOT_SIZE / 2;
/** Slabs of up to this many bytes come from the arena; larger ones get memory of their own. */
export const LARGE_SLAB_SIZE = SLOT_SIZE;

/** There are slabs to spare while fewer slots are in use. With more transfers, each makes smaller calls. */
export const SPARE_THRESHOLD_SLOTS = 32;
/** Slow clients can hold all leased and spare slabs. */
const LEASED_SLABS_MAX = 32;
const LEASED_AND_SPARE_SLABS_MAX = 36;
/**
 * The most spare slabs plus the recent peak of other slots in use. An upload holds no slab while it commits, and the next
 * one would have to open a further slot if a spare slab had taken its place.
 */
const EXPECTED_SLOTS_MAX = 44;
const PEAK_WINDOW_MS = 5000;

const WASM_PAGE_SIZE = 65536;
const ARENA_SIZE_DEFAULT = 144 * 1024 * 1024;

/** A piece of shared memory for one holder. */
export interface Slab {
  /** Exactly the requested size. It still contains the previous holder's data. */
  readonly bytes: Uint8Array;
  /** Frees the slab; `bytes` may then belong to another holder. Idempotent. */
  release(): void;
}

export interface ArenaOptions {
  /** The total size of all slabs; 144 MiB by default. */
  readonly sizeBytes?: number;
  /** Bytes at the start of the memory that are never allocated. */
  readonly reservedBytes?: number;
}

interface Waiter {
  readonly size: number;
  readonly resolve: (slab: Slab) => void;
}

/** The slots that are cut into pieces of one size. */
interface Cut {
  readonly pieceSize: number;
  /** The offsets of the free pieces, by that of their slot; the slot used last at the end. */
  readonly free: Map<number, number[]>;
}

/** The largest value of the current and the previous time window. */
class RecentPeak {
  #window = 0;
  #current = 0;
  #previous = 0;

  including(value: number): number {
    const window = Math.floor(performance.now() / PEAK_WINDOW_MS);
    if (window !== this.#window) {
      this.#previous = window === this.#window + 1 ? this.#current : 0;
      this.#current = 0;
      this.#window = window;
    }
    this.#current = Math.max(this.#current, value);
    return Math.max(this.#current, this.#previous);
  }
}

export class Arena {
  readonly memory: WebAssembly.Memory;
  readonly #slotsStart: number;
  readonly #slotCount: number;
  #openedSlotCount = 0;
  /** Offsets of free slots, the one released last at the end. */
  readonly #freeSlots: number[] = [];
  readonly #cuts: readonly Cut[] = [SMALL_SLAB_SIZE, MEDIUM_SLAB_SIZE].map((pieceSize) => ({
    pieceSize,
    free: new Map(),
  }));
  readonly #waiters = new Set<Waiter>();
  readonly #ownSlotPeak = new RecentPeak();
  #spareCount = 0;
  #leasedCount = 0;

  constructor({ sizeBytes = ARENA_SIZE_DEFAULT, reservedBytes = 0 }: ArenaOptions = {}) {
    this.#slotsStart = Math.ceil(reservedBytes / PAGE_SIZE) * PAGE_SIZE;
    this.#slotCount = Math.floor(sizeBytes / SLOT_SIZE);
    assert(this.#slotCount >= 1, `an arena fits one slab of ${SLOT_SIZE} bytes`);
    const pages = Math.ceil((this.#slotsStart + this.#slotCount * SLOT_SIZE) / WASM_PAGE_SIZE);
    // Allocated in full: address space is free, and a memory that never grows keeps the same buffer.
    this.memory = new WebAssembly.Memory({ initial: pages, maximum: pages, shared: true });
  }

  /**
   * Waits for a slab. A holder must not wait for a second one, which could deadlock: it calls `trySpare`, and otherwise
   * continues with one. Rejects with the signal's reason on abort.
   */
  acquire(size: number, signal?: AbortSignal): Promise<Slab> {
    if (signal?.aborted) return Promise.reject(reasonOf(signal));
    const slab = this.tryAcquire(size);
    if (slab) return Promise.resolve(slab);
    return new Promise((resolve, reject) => {
      const abort = (): void => {
        this.#waiters.delete(waiter);
        reject(reasonOf(signal));
        // Waiters behind the aborted one may fit now.
        this.#serve();
      };
      const waiter: Waiter = {
        size,
        resolve: (granted) => {
          signal?.removeEventListener('abort', abort);
          resolve(granted);
        },
      };
      this.#waiters.add(waiter);
      signal?.addEventListener('abort', abort, { once: true });
    });
  }

  /** A slab if one is free and there are no waiters. */
  tryAcquire(size: number): Slab | undefined {
    if (size > LARGE_SLAB_SIZE) return { bytes: new Uint8Array(new SharedArrayBuffer(size)), release: () => undefined };
    return this.#waiters.size > 0 ? undefined : this.#take(size);
  }

  /** A further slab for the holder of one, if there is one to spare. */
  trySpare(size: number): Slab | undefined {
    const isAllowed =
      this.#recordOwnSlots() + this.#spareCount < EXPECTED_SLOTS_MAX &&
      Math.max(this.#usedSlotCount, this.#spareCount + this.#leasedCount) < SPARE_THRESHOLD_SLOTS;
    return isAllowed ? this.#tryCounted(size, (change) => (this.#spareCount += change)) : undefined;
  }

  /** A slab that a reader keeps for as long as its client takes, if few others do so. */
  tryLease(size: number): Slab | undefined {
    const isAllowed =
      this.#leasedCount < LEASED_SLABS_MAX && this.#spareCount + this.#leasedCount < LEASED_AND_SPARE_SLABS_MAX;
    return isAllowed ? this.#tryCounted(size, (change) => (this.#leasedCount += change)) : undefined;
  }

  get #usedSlotCount(): number {
    return this.#openedSlotCount - this.#freeSlots.length;
  }

  /** Returns their recent peak. It is capped, so that some spare slabs remain right after a burst. */
  #recordOwnSlots(): number {
    return this.#ownSlotPeak.including(Math.min(this.#usedSlotCount - this.#spareCount, SPARE_THRESHOLD_SLOTS));
  }

  #tryCounted(size: number, count: (change: 1 | -1) => void): Slab | undefined {
    const slab = this.tryAcquire(size);
    if (slab === undefined) return undefined;
    count(1);
    let isHeld = true;
    return {
      bytes: slab.bytes,
      release: () => {
        if (isHeld) count(-1);
        isHeld = false;
        slab.release();
      },
    };
  }

  #take(size: number): Slab | undefined {
    const cut = this.#cuts.find(({ pieceSize }) => size <= pieceSize);
    if (cut !== undefined) return this.#takePiece(cut, size);
    const slot = this.#takeSlot();
    return slot === undefined ? undefined : this.#slab(slot, size, () => this.#freeSlots.push(slot));
  }

  #takeSlot(): number | undefined {
    // Under the heaviest load, uploads do not ask for spare slabs.
    this.#recordOwnSlots();
    const free = this.#freeSlots.pop();
    if (free !== undefined || this.#openedSlotCount === this.#slotCount) return free;
    return this.#slotsStart + SLOT_SIZE * this.#openedSlotCount++;
  }

  #takePiece({ pieceSize, free }: Cut, size: number): Slab | undefined {
    const slot = [...free.keys()].at(-1) ?? this.#takeSlot();
    if (slot === undefined) return undefined;
    const count = Math.floor(SLOT_SIZE / pieceSize);
    const pieces =
      free.get(slot) ?? Array.from({ length: count }, (_, index) => slot + (count - 1 - index) * pieceSize);
    const piece = pieces.pop();
    assert(piece !== undefined, 'a cut slot on the list has a free piece');
    if (pieces.length === 0) free.delete(slot);
    else free.set(slot, pieces);
    return this.#slab(piece, size, () => {
      pieces.push(piece);
      free.delete(slot);
      if (pieces.length === count) this.#freeSlots.push(slot);
      else free.set(slot, pieces);
    });
  }

  #slab(offset: number, size: number, giveBack: () => void): Slab {
    let isHeld = true;
    return {
      bytes: new Uint8Array(this.memory.buffer, offset, size),
      release: () => {
        if (!isHeld) return;
        isHeld = false;
        giveBack();
        this.#serve();
      },
    };
  }

  /** Serves waiters in strict FIFO order, so that small requests never starve a large one. */
  #serve(): void {
    for (const waiter of this.#waiters) {
      const slab = this.#take(waiter.size);
      if (!slab) return;
      this.#waiters.delete(waiter);
      waiter.resolve(slab);
    }
  }
}

function reasonOf(signal: AbortSignal | undefined): Error {
  const reason: unknown = signal?.reason;
  return reason instanceof Error ? reason : new Error('aborted', { cause: reason });
}
