/**
 * Limits the memory of uploads. They take turns with a few slabs, block by block, and the others' data waits in their
 * sockets. A slow client cannot keep a slab from them: its incomplete block is moved to a buffer without room for parity.
 */
import { allocateBytes, copyBytes, freeMemory, getOrInsert, Slots } from '../../../shared/base/index.js';
import type { ErasureSet } from '../../cluster/index.js';
import { SMALL_SLAB_SIZE, trySpareSlab, type Slab } from '../../../shared/erasure/index.js';
import { acquireSlab, takeSlab } from '../slabs.js';
import { DRIVE_STALL_MS, Turns, type Turn } from '../turns.js';
import type { BodyReader } from './body-reader.js';

const TURN_COUNT = 24;
/** Includes the blocks whose drives have stalled. It exceeds TURN_COUNT, so slow clients alone cannot reach it. */
const BLOCKS_PER_SET_MAX = 28;
/** After this time, a client must send STEP_BYTES per step to keep a slab that others wait for. */
const CLIENT_GRACE_MS = 10;
/** A step also lasts one turn of the event loop, so a busy server does not make its clients look slow. */
const STEP_MS = 1;
const STEP_BYTES = 32 * 1024;
const GRACE_STEPS = 4;
/** Complete blocks are written before further ones are received. */
const RECEIVED_PRIORITY = -1;

/** The blocks of one upload. */
export interface BlockSource {
  readonly reader: BodyReader;
  readonly set: Pick<ErasureSet, 'poolIndex' | 'setIndex'>;
  readonly blockSize: number;
  readonly slabSize: number;
}

/** A slab that starts with `size` bytes of the body. */
export interface ReceivedBlock {
  readonly slab: Slab;
  readonly size: number;
}

export class StripePool {
  readonly #turns = new Turns(TURN_COUNT);
  readonly #sets = new Map<string, Slots>();

  /** Waits for a slab and the next block. An upload holds one such slab at a time. Throws what the reader throws. */
  async receive(source: BlockSource): Promise<ReceivedBlock> {
    const { reader, blockSize, slabSize } = source;
    if (slabSize <= SMALL_SLAB_SIZE) return receiveInto(await acquireSlab(slabSize), source);
    let slab = await this.#take(source);
    let moved: Uint8Array | undefined;
    let stepCount = -GRACE_STEPS;
    const earlierBytes = reader.receivedBytes;
    const step = (): void => {
      // Limited, because a compressed block can take any number of bytes.
      const receivedBytes = Math.min(reader.receivedBytes - earlierBytes, 2 * blockSize);
      if (reader.isEncoding || receivedBytes >= ++stepCount * STEP_BYTES) return slab.turn.keep(STEP_MS, step);
      moved = allocateBytes(blockSize);
      reader.moveTo(moved);
      slab.release();
    };
    slab.turn.keep(CLIENT_GRACE_MS, step);
    try {
      const { size } = await receiveInto(slab, source);
      if (moved !== undefined) {
        slab = await this.#take(source, RECEIVED_PRIORITY);
        copyBytes(moved, slab.bytes.subarray(0, size));
      }
      slab.turn.keep(DRIVE_STALL_MS, () => slab.turn.end());
      return { slab, size };
    } finally {
      if (moved !== undefined) freeMemory(moved);
    }
  }

  /** The next block in a further slab, if there is one to spare. */
  tryReceive(source: BlockSource): Promise<ReceivedBlock> | undefined {
    const slab = this.#turns.hasWaiters ? undefined : trySpareSlab(source.slabSize);
    return slab && receiveInto(slab, source);
  }

  async #take({ set, slabSize }: BlockSource, priority?: number): Promise<Slab & { readonly turn: Turn }> {
    const slots = getOrInsert(this.#sets, `${set.poolIndex}/${set.setIndex}`, () => new Slots(BLOCKS_PER_SET_MAX));
    const free = await slots.take(priority);
    const turn = await this.#turns.take(priority);
    const slab = takeSlab(slabSize);
    const release = (): void => {
      slab.release();
      turn.end();
      free();
    };
    return { bytes: slab.bytes, release, turn };
  }
}

async function receiveInto(slab: Slab, { reader, blockSize }: BlockSource): Promise<ReceivedBlock> {
  try {
    return { slab, size: await reader.fill(slab.bytes.subarray(0, blockSize)) };
  } catch (error) {
    slab.release();
    throw error;
  }
}
