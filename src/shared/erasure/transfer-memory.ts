/**
 * Divides the memory budget among transfers (uploads and downloads). The blocks that they are working on are in
 * *slabs*, shared buffers which together are the *working memory*. If a transfer's client stalls and other transfers
 * need memory, the transfer gives its slabs back and *parks* its incomplete block: it copies the block into the part of
 * the budget that is not working memory.
 *
 * Transfers belong to *shares*, named groups such as the uploads to one erasure set. A share, or a transfer that reads
 * ahead, can grow only in proportion to the memory that is still free, so a slow one always leaves memory for the
 * others.
 */
import {
  freeMemory,
  getOrInsert,
  InFlightMap,
  memoryBudget,
  ResizableBuffer,
  sharedMemory,
  workingMemory,
} from '../base/index.js';
import { footprintOf, slabOf, SMALL_SLAB_SIZE, type Slab } from './arena.js';
import { processArena } from './codec.js';

/** A share gets another slab only while it holds less than this many times the working memory that is still free. */
const SHARE_FACTOR = 2;
/** The part of the working memory that can be pinned, that is, kept for as long as a client takes. */
const PINNED_PART = 1 / 4;
/**
 * If a client takes longer than this for one block, its transfer loses its slabs when any other transfer needs memory.
 */
const STALL_MS = 200;
/**
 * While transfers wait for a slab, the clients that hold slabs of the same share are checked at short intervals, called
 * steps. After this many steps, a client that does not keep up (`Holder.keepsUp`) loses its slabs.
 */
const GRACE_STEPS = 12;
/**
 * The time between two steps. A client's progress is judged by the number of steps, not by elapsed time: on a busy
 * server the steps come later, so the server's own delay does not make its clients look slow.
 */
const STEP_MS = 1;

/** A slab of the working memory. */
export interface Lease extends Slab {
  /** True if the holder may keep the slab for as long as its client takes, for example in a socket write. */
  tryPin(): boolean;
  /** Stops counting a slab that only an unfinished drive call still uses, so that a hung drive starves no transfer. */
  abandon(): void;
}

/** A transfer that holds slabs while it waits for its client to send or take a block. */
interface Holder {
  /** True if the client has made enough progress for this number of steps. */
  keepsUp(stepCount: number): boolean;
  /** Releases the slabs that are not pinned, at once or when their drive calls end. */
  giveBack(): void;
}

interface Share {
  heldBytes: number;
  readonly waiters: { readonly size: number; readonly resolve: (lease: Lease) => void }[];
}

interface ClientWait {
  readonly id: number;
  readonly holder: Holder;
  readonly share: Share;
  readonly sinceMs: number;
  stepCount: number;
}

export class TransferMemory {
  readonly #shares = new Map<string, Share>();
  /** The shares that have waiters. */
  readonly #starved = new Set<Share>();
  /** The longest wait comes first. */
  readonly #clientWaits = new InFlightMap<number, ClientWait>();
  #lastId = 0;
  #workingBytes = 0;
  #pinnedBytes = 0;
  #parkedBytes = 0;
  #readerCount = 0;
  #isStepping = false;

  usage(): { readonly workingBytes: number; readonly parkedBytes: number; readonly readerCount: number } {
    return { workingBytes: this.#workingBytes, parkedBytes: this.#parkedBytes, readerCount: this.#readerCount };
  }

  /**
   * Waits for a slab. Any slabs that the caller already holds must be released even while it waits here. Otherwise
   * transfers could deadlock, each waiting for the slabs of another.
   * @param name the name of the share
   * @param isUrgent puts the caller ahead of the share's other waiters
   */
  acquire(name: string, size: number, isUrgent = false): Promise<Lease> {
    const share = this.#share(name, size);
    if (this.#makeRoom(share, 0)) return Promise.resolve(this.#lease(share, size));
    return new Promise((resolve) => {
      if (isUrgent) share.waiters.unshift({ size, resolve });
      else share.waiters.push({ size, resolve });
      this.#starved.add(share);
      this.#scheduleStep();
    });
  }

  /** A further slab for a transfer that has `heldCount` of them, if there is one to spare. */
  trySpare(name: string, size: number, heldCount: number): Lease | undefined {
    const share = this.#share(name, size);
    return this.#makeRoom(share, heldCount * footprintOf(size)) ? this.#lease(share, size) : undefined;
  }

  /** Returns a slab at once, ignoring the limits. It is for a drive read that replaces a slow or failed one. */
  take(name: string, size: number): Lease {
    return this.#lease(this.#share(name, size), size);
  }

  /** Lets other transfers take the holder's slabs, of `size` bytes each, until the returned function is called. */
  awaitClient(name: string, size: number, holder: Holder): () => void {
    const share = this.#share(name, size);
    const id = ++this.#lastId;
    this.#clientWaits.set(id, { id, holder, share, sinceMs: performance.now(), stepCount: -GRACE_STEPS });
    this.#scheduleStep();
    return () => this.#clientWaits.delete(id);
  }

  /** Counts a download until the returned function is called, which must happen once. */
  addReader(): () => void {
    this.#readerCount++;
    return () => void this.#readerCount--;
  }

  /**
   * The bytes that one download may park: the budget for parking divided by the number of downloads, but no more than
   * is still free of that budget.
   */
  parkingAllowance(): number {
    const total = memoryBudget() - workingMemory();
    return Math.max(0, Math.floor(Math.min(total / this.#readerCount, total - this.#parkedBytes)));
  }

  /**
   * Allocates memory for a parked block. Its pages are mapped as they are filled, and return to the operating system
   * when it is released.
   */
  park(size: number): Slab {
    const bytes = new Uint8Array(new ResizableBuffer(size, { maxByteLength: size }), 0, size);
    this.#parkedBytes += size;
    return slabOf(bytes, () => {
      this.#parkedBytes -= size;
      freeMemory(bytes);
    });
  }

  /** Small slabs have a share of their own, so that small objects do not wait behind large ones. */
  #share(name: string, size: number): Share {
    const key = size <= SMALL_SLAB_SIZE ? `small ${name}` : name;
    return getOrInsert(this.#shares, key, () => ({ heldBytes: 0, waiters: [] }));
  }

  #hasRoom({ heldBytes }: Share, ownBytes: number): boolean {
    const freeBytes = workingMemory() - this.#workingBytes;
    // `ownBytes > 0` means that a transfer with that many bytes asks for a spare slab (`trySpare`). This limit is
    // stricter than the share's limit below, and the more the transfer holds, the sooner it is refused.
    if (ownBytes > 0) return heldBytes + ownBytes / 2 < freeBytes;
    // An empty share always gets one slab, so that it progresses even if all others hang.
    return heldBytes === 0 || heldBytes < SHARE_FACTOR * freeBytes;
  }

  /** Takes slabs back from stalled clients until a transfer that has `ownBytes` may get another. */
  #makeRoom(share: Share, ownBytes: number): boolean {
    if (share.waiters.length > 0) return false;
    if (this.#hasRoom(share, ownBytes)) return true;
    const stalledMs = performance.now() - STALL_MS;
    for (const wait of this.#clientWaits.values()) {
      if (wait.sinceMs > stalledMs) break;
      if (!this.#starved.has(wait.share)) this.#takeBack(wait);
      if (this.#hasRoom(share, ownBytes)) return true;
    }
    return false;
  }

  #scheduleStep(): void {
    if (this.#isStepping || this.#starved.size === 0 || this.#clientWaits.size === 0) return;
    this.#isStepping = true;
    setTimeout(() => this.#step(), STEP_MS);
  }

  #step(): void {
    const stalledMs = performance.now() - STALL_MS;
    for (const wait of [...this.#clientWaits.values()]) {
      if (this.#starved.size === 0) break;
      const isSlow = this.#starved.has(wait.share) ? !wait.holder.keepsUp(++wait.stepCount) : wait.sinceMs <= stalledMs;
      if (isSlow) this.#takeBack(wait);
    }
    this.#isStepping = false;
    this.#scheduleStep();
  }

  #takeBack({ id, holder }: ClientWait): void {
    this.#clientWaits.delete(id);
    holder.giveBack();
  }

  #serve(): void {
    for (const share of this.#starved) {
      const { waiters } = share;
      for (let [next] = waiters; next !== undefined && this.#hasRoom(share, 0); [next] = waiters)
        waiters.shift()?.resolve(this.#lease(share, next.size));
      if (waiters.length === 0) this.#starved.delete(share);
    }
  }

  #lease(share: Share, size: number): Lease {
    const slab = processArena().tryAcquire(size) ?? pooledSlab(size);
    const footprint = footprintOf(size);
    let state: 'held' | 'pinned' | 'uncounted' = 'held';
    share.heldBytes += footprint;
    this.#workingBytes += footprint;
    const abandon = (): void => {
      if (state === 'uncounted') return;
      if (state === 'held') share.heldBytes -= footprint;
      else this.#pinnedBytes -= footprint;
      this.#workingBytes -= footprint;
      state = 'uncounted';
      this.#serve();
    };
    const tryPin = (): boolean => {
      if (state === 'held' && this.#pinnedBytes + footprint <= PINNED_PART * workingMemory()) {
        share.heldBytes -= footprint;
        this.#pinnedBytes += footprint;
        state = 'pinned';
        this.#serve();
      }
      return state === 'pinned';
    };
    const release = (): void => {
      slab.release();
      abandon();
    };
    return { bytes: slab.bytes, tryPin, abandon, release };
  }
}

/**
 * A slab outside the arena, the fixed memory that slabs normally come from. It is needed for the 10 MiB blocks of old
 * MinIO releases, and while hung drives keep the arena full.
 */
function pooledSlab(size: number): Slab {
  const bytes = sharedMemory.take(size);
  return slabOf(bytes, () => sharedMemory.give(bytes));
}

export const transferMemory = new TransferMemory();
