/**
 * The arena: one shared memory that holds object data on its way between the socket and the drives, so that the SIMD
 * erasure coder, the hashing threads and the drive I/O threads work on the same bytes. `transfer-memory.ts` decides how
 * much of it each upload or download (a transfer) gets.
 *
 * A slab is the piece of the arena that one holder gets. The memory is divided into slots, each of which is one large
 * slab, two medium or seven small ones. Slabs are reused in LIFO order, and a slot that was never used is taken only
 * when no other is free, so pages that were never needed are never touched.
 *
 * A stripe is one block of an object together with its parity shards.
 */
import { assert } from '../base/index.js';

/** The largest stripe in the arena: a block of 1 MiB, and at most as much again for its parity. */
const LARGE_STRIPE_SIZE = 2 * 1024 * 1024;
const PAGE_SIZE = 4096;
/**
 * A slot has one page more than the largest stripe, for the shards' padding and a 32-byte hash for each of up to 16
 * shards.
 */
const SLOT_SIZE = LARGE_STRIPE_SIZE + PAGE_SIZE;

/** Slabs of up to this many bytes are small: seven of them take the place of a large one. */
export const SMALL_SLAB_SIZE = Math.floor(SLOT_SIZE / 7 / PAGE_SIZE) * PAGE_SIZE;
/** A medium slab fits one block without its parity. */
const MEDIUM_SLAB_SIZE = SLOT_SIZE / 2;
/** The largest slab of the arena. */
export const LARGE_SLAB_SIZE = SLOT_SIZE;

const WASM_PAGE_SIZE = 65536;
/**
 * Transfers may hold at most 128 MiB of slabs. The arena is larger to allow for fragmentation: a single small slab can
 * occupy a slot whose rest is unused.
 */
const ARENA_SIZE_DEFAULT = 144 * 1024 * 1024;

/** A piece of memory for one holder. */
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

/** The slots that are cut into pieces of one size. */
interface Cut {
  readonly pieceSize: number;
  /** Maps a slot's offset to the offsets of its free pieces. The next piece is taken from the last entry. */
  readonly free: Map<number, number[]>;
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

  constructor({ sizeBytes = ARENA_SIZE_DEFAULT, reservedBytes = 0 }: ArenaOptions = {}) {
    this.#slotsStart = Math.ceil(reservedBytes / PAGE_SIZE) * PAGE_SIZE;
    this.#slotCount = Math.floor(sizeBytes / SLOT_SIZE);
    assert(this.#slotCount >= 1, `an arena fits one slab of ${SLOT_SIZE} bytes`);
    const pages = Math.ceil((this.#slotsStart + this.#slotCount * SLOT_SIZE) / WASM_PAGE_SIZE);
    // Allocated in full: address space is free, and a memory that never grows keeps the same buffer.
    this.memory = new WebAssembly.Memory({ initial: pages, maximum: pages, shared: true });
  }

  /** Returns a slab, or undefined if the arena is full or the size exceeds that of a large slab. */
  tryAcquire(size: number): Slab | undefined {
    if (size > LARGE_SLAB_SIZE) return undefined;
    const cut = this.#cuts.find(({ pieceSize }) => size <= pieceSize);
    if (cut !== undefined) return this.#takePiece(cut, size);
    const slot = this.#takeSlot();
    return slot === undefined ? undefined : this.#slab(slot, size, () => this.#freeSlots.push(slot));
  }

  #takeSlot(): number | undefined {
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
    return slabOf(new Uint8Array(this.memory.buffer, offset, size), giveBack);
  }
}

/** A slab whose first release calls `giveBack`. */
export function slabOf(bytes: Uint8Array, giveBack: () => void): Slab {
  let isHeld = true;
  const release = (): void => {
    if (!isHeld) return;
    isHeld = false;
    giveBack();
  };
  return { bytes, release };
}

/** The memory that a slab of this size occupies. */
export function footprintOf(size: number): number {
  if (size <= SMALL_SLAB_SIZE) return SMALL_SLAB_SIZE;
  return size <= MEDIUM_SLAB_SIZE ? MEDIUM_SLAB_SIZE : Math.max(size, SLOT_SIZE);
}
