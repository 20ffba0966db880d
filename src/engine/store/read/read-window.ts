/**
 * Buffers the blocks of one download between the drives and the client. It reads ahead as far as the client's speed
 * justifies and memory allows; the blocks that are requested ahead are the window. Each block is in a slab, a buffer of
 * the memory that all transfers share. If other transfers need a slow client's slabs, the rest of the current block is
 * copied aside ("parked"), and the other blocks are dropped and read again later.
 */
import { allocateBytes, copyBytes, skipBytes, StorageError, totalLength } from '../../../shared/base/index.js';
import { shardSize, transferMemory, type Lease } from '../../../shared/erasure/index.js';
import type { ObjectVersion } from '../../../shared/format/index.js';
import type { ByteRange } from '../types.js';
import { BlockMemory, type BlockShape } from './block-memory.js';
import { BlockQueue, checkRange, type BlockRead } from './block-plan.js';

const MIB = 1024 * 1024;
/** Each call to a drive has a fixed cost, so one call reads a run of up to this many bytes of the object. */
const RUN_BYTES = 6 * MIB;
/**
 * With shards on other nodes, the window grows by this much per millisecond of round-trip time, so that those shards
 * arrive as a steady stream.
 */
const BYTES_PER_ROUND_TRIP_MS = MIB;
const WINDOW_BYTES_MAX = 32 * MIB;
/** A client gains nothing from blocks that it will not take within this time. */
const AHEAD_MS = 200;
/** With more open downloads than this, many clients are usually slow, so a new download starts with only one block. */
const EAGER_READERS_MAX = 10;
/** If other transfers wait for memory, a client must take this much per check interval to keep its slabs. */
const STEP_BYTES = 4 * 1024;
/**
 * The smallest buffer for bytes that are copied out of a slab for the socket. A paused client keeps no other memory.
 */
const COPY_BYTES_MIN = 32 * 1024;
const COPY_BYTES_MAX = 256 * 1024;
/** A client that takes nothing for this long has paused, and loses its parked bytes. */
const PAUSE_MS = 15_000;

/** A block and the memory that it is read into. If the read is repeated, `memory` is replaced. */
export interface PlacedBlock {
  readonly block: BlockRead;
  memory: BlockMemory;
}

export interface WindowSource extends Omit<BlockShape, 'shardSize'> {
  readonly version: Pick<ObjectVersion, 'size' | 'parts' | 'erasure'>;
  /** The round-trip time to other nodes that the read-ahead has to bridge; zero if all shards are local. */
  readonly roundTripMs: number;
  /**
   * Reads consecutive blocks of one part, and returns the wanted bytes of each. Once the promise has settled, the
   * caller may release the blocks' memory.
   */
  readRun(run: readonly PlacedBlock[]): Promise<Uint8Array[][]>;
}

/** A block that is being read, or has been read ahead. */
interface Requested {
  readonly placed: PlacedBlock;
  readonly run: { readonly slices: Promise<Uint8Array[][]>; isSettled: boolean };
  readonly index: number;
}

/** The next bytes for the client. */
interface Current {
  slices: readonly Uint8Array[];
  readonly memory: Pick<BlockMemory, 'tryPin' | 'release'>;
  isPinned: boolean;
}

export class ReadWindow {
  /** The offset of the first byte that the client has not been given. */
  #position = 0;
  #end = 0;
  #current: Current | undefined;
  readonly #requested: Requested[] = [];
  /** The blocks that follow the requested ones. */
  #queue: BlockQueue;
  readonly #slabSize: number;
  #isEager = false;
  #takenCount = 0;
  /** How long the client has recently needed to take one block. */
  #blockMs = 0;
  #copy: Uint8Array | undefined;
  #pauseTimer: NodeJS.Timeout | undefined;
  #endWait: (() => void) | undefined;
  #removeReader: (() => void) | undefined;
  #isClosed = false;

  constructor(private readonly source: WindowSource) {
    const { size, erasure } = source.version;
    this.#end = size;
    this.#queue = new BlockQueue(source.version, { start: 0, length: size });
    this.#slabSize = erasure.dataShards * shardSize(Math.min(size, erasure.blockSizeBytes), erasure.dataShards);
  }

  /**
   * Waits for the next block, which is the object's first block if `read` has not been called. Throws what the source
   * throws.
   */
  async load(): Promise<void> {
    const { share } = this.source;
    if (this.#removeReader === undefined && !this.#isClosed) {
      this.#removeReader = transferMemory.addReader();
      this.#isEager = transferMemory.usage().readerCount <= EAGER_READERS_MAX;
    }
    this.#request(this.#requested.length === 0 ? await transferMemory.acquire(share, this.#slabSize) : undefined);
    const next = this.#requested[0];
    const slices = next && (await next.run.slices)[next.index];
    if (this.#isClosed || next === undefined || slices === undefined)
      throw new StorageError('aborted', 'The read was closed');
    this.#requested.shift();
    this.#current = { slices, memory: next.placed.memory, isPinned: false };
    const start = this.#position;
    this.#endWait = transferMemory.awaitClient(share, this.#slabSize, {
      keepsUp: (stepCount) => this.#position - start >= stepCount * STEP_BYTES,
      giveBack: () => this.#giveBack(),
    });
  }

  /** The bytes of a range; each slice is valid until the next is requested. Throws range-invalid, and as `load` does. */
  async *read(range: ByteRange): AsyncGenerator<Uint8Array, void> {
    this.#narrow(range);
    while (this.#position < this.#end) {
      if (this.#current === undefined) await this.load();
      const [start, startedMs] = [this.#position, performance.now()];
      for (let piece = this.#nextPiece(); piece !== undefined; piece = this.#nextPiece()) yield piece;
      const blockCount = Math.max(this.#position - start, COPY_BYTES_MIN) / this.#slabSize;
      this.#blockMs = (this.#blockMs + (performance.now() - startedMs) / blockCount) / 2;
      this.#takenCount++;
      this.#dropCurrent();
    }
  }

  close(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#dropCurrent();
    this.#dropRequested();
    this.#removeReader?.();
  }

  #narrow({ start, length }: ByteRange): void {
    checkRange(this.#end, { start, length });
    if (length === this.#end) return;
    [this.#position, this.#end] = [start, start + length];
    if (this.#current !== undefined) this.#current.slices = firstBytes(skipBytes(this.#current.slices, start), length);
    this.#replan();
  }

  /**
   * The size of the window, in blocks. It starts at one run (`RUN_BYTES`), or at one block if many downloads are open,
   * and grows to two runs as the client takes blocks. It is larger if shards are remote, and smaller for a slow client.
   */
  #windowSize(): number {
    const { roundTripMs, version } = this.source;
    const { blockSizeBytes } = version.erasure;
    if (!this.#isEager && this.#takenCount === 0) return 1;
    const provenBytes = Math.min((this.#isEager ? RUN_BYTES : MIB) + this.#takenCount * blockSizeBytes, 2 * RUN_BYTES);
    const bytes = Math.min(provenBytes + roundTripMs * BYTES_PER_ROUND_TRIP_MS, WINDOW_BYTES_MAX);
    return Math.ceil(Math.min(bytes / blockSizeBytes, (AHEAD_MS + roundTripMs) / this.#blockMs));
  }

  /**
   * Requests runs of blocks until the window is full. If the window is empty, the first block is read into `first`.
   * Further blocks are requested only while the shared memory has slabs to spare.
   */
  #request(first: Lease | undefined): void {
    if (this.#isClosed) return first?.release();
    const { share, dataShards, version } = this.source;
    const windowSize = this.#windowSize();
    const runLength = Math.ceil(RUN_BYTES / version.erasure.blockSizeBytes);
    if (windowSize - this.#requested.length < Math.min(runLength, windowSize / 2)) return;
    let run: PlacedBlock[] = [];
    for (let count = this.#requested.length; count < windowSize && this.#queue.next !== undefined; count++) {
      const lease = count === 0 ? first : transferMemory.trySpare(share, this.#slabSize, count);
      if (lease === undefined) break;
      const block = this.#queue.next;
      this.#queue.advance();
      if (run.length === runLength || run[0]?.block.partNumber !== block.partNumber) {
        this.#start(run);
        run = [];
      }
      run.push({ block, memory: new BlockMemory(lease, { share, dataShards, shardSize: block.shardSize }) });
    }
    this.#start(run);
  }

  #start(blocks: readonly PlacedBlock[]): void {
    if (blocks.length === 0) return;
    const run = { slices: this.source.readRun(blocks), isSettled: false };
    const settle = (): void => void (run.isSettled = true);
    run.slices.then(settle, settle);
    for (const [index, placed] of blocks.entries()) this.#requested.push({ placed, run, index });
  }

  /**
   * The next bytes for the client. They are a view of the slab if the slab is pinned, which means that it cannot be
   * taken back. Otherwise they are a copy, so that the slab can be taken back while the socket write is pending.
   */
  #nextPiece(): Uint8Array | undefined {
    const current = this.#current;
    let piece = current?.slices[0];
    if (current === undefined || piece === undefined) return undefined;
    const isSlow = this.#blockMs > AHEAD_MS;
    current.isPinned ||= !isSlow && current.memory.tryPin();
    if (!current.isPinned) {
      const allowed = Math.min(Math.floor(transferMemory.parkingAllowance() / 4), COPY_BYTES_MAX);
      this.#copy ??= allocateBytes(Math.max(allowed, COPY_BYTES_MIN));
      // Give a slow client small pieces, so that its progress shows before it is taken for paused.
      piece = gather(current.slices, isSlow ? this.#copy.subarray(0, 2 * COPY_BYTES_MIN) : this.#copy);
    }
    current.slices = skipBytes(current.slices, piece.length);
    this.#position += piece.length;
    if (this.#pauseTimer !== undefined) this.#watchForPause();
    return piece;
  }

  #giveBack(): void {
    const current = this.#current;
    if (current?.isPinned === false) {
      const parked = transferMemory.park(Math.min(totalLength(current.slices), transferMemory.parkingAllowance()));
      const slices = parked.bytes.length === 0 ? [] : [gather(current.slices, parked.bytes)];
      current.memory.release();
      this.#current = { slices, memory: { tryPin: () => false, release: () => parked.release() }, isPinned: false };
      this.#watchForPause();
    }
    this.#replan();
  }

  #watchForPause(): void {
    clearTimeout(this.#pauseTimer);
    this.#pauseTimer = setTimeout(() => {
      this.#dropCurrent();
      this.#replan();
    }, PAUSE_MS).unref();
  }

  /** Continues reading right after the current bytes. */
  #replan(): void {
    this.#dropRequested();
    const start = this.#position + totalLength(this.#current?.slices ?? []);
    this.#queue = new BlockQueue(this.source.version, { start, length: this.#end - start });
  }

  #dropCurrent(): void {
    this.#endWait?.();
    clearTimeout(this.#pauseTimer);
    this.#current?.memory.release();
    this.#current = this.#pauseTimer = this.#endWait = undefined;
  }

  #dropRequested(): void {
    for (const { placed, run } of this.#requested.splice(0)) {
      const release = (): void => placed.memory.release();
      if (run.isSettled) release();
      else run.slices.then(release, release);
    }
  }
}

function firstBytes(slices: readonly Uint8Array[], count: number): Uint8Array[] {
  let left = count;
  return slices.flatMap((slice) => {
    const piece = slice.subarray(0, left);
    left -= piece.length;
    return piece.length === 0 ? [] : [piece];
  });
}

/** Copies the first bytes of the slices, and returns the filled part of `target`. */
function gather(slices: readonly Uint8Array[], target: Uint8Array): Uint8Array {
  let at = 0;
  for (const piece of firstBytes(slices, target.length)) copyBytes(piece, target.subarray(at, (at += piece.length)));
  return target.subarray(0, at);
}
