/**
 * Receives one block of an upload into a slab, which is a buffer of the memory that all transfers share. Until the
 * upload has a slab, its data waits in the socket.
 */
import { copyBytes } from '../../../shared/base/index.js';
import { transferMemory, type Slab } from '../../../shared/erasure/index.js';
import type { BodyReader } from './body-reader.js';

/** If other transfers wait for memory, a client must send this much per check interval to keep its slab. */
const STEP_BYTES = 32 * 1024;

/** The blocks of one upload. */
export interface BlockSource {
  readonly reader: BodyReader;
  /** Names the part of the transfer memory that the upload draws from. */
  readonly share: string;
  readonly blockSize: number;
  readonly slabSize: number;
}

/** A slab that starts with `size` bytes of the body. */
export interface ReceivedBlock {
  readonly slab: Slab;
  readonly size: number;
}

/**
 * Takes over a slab and fills it. If the client is so slow that the slab is taken back, the block is completed in a
 * temporary ("parked") buffer, and then copied to a new slab. Throws what the reader throws.
 */
export async function receiveBlock(
  slab: Slab,
  { reader, share, blockSize, slabSize }: BlockSource,
): Promise<ReceivedBlock> {
  const earlierBytes = reader.receivedBytes;
  let parked: Slab | undefined;
  const endWait = transferMemory.awaitClient(share, slabSize, {
    // The client keeps up if it has sent `STEP_BYTES` for each of the `stepCount` check intervals so far. Count at most
    // two blocks of its bytes: a compressed block can consume any number of client bytes, so the upload could otherwise
    // keep the slab indefinitely.
    keepsUp: (stepCount) =>
      reader.isEncoding || Math.min(reader.receivedBytes - earlierBytes, 2 * blockSize) >= stepCount * STEP_BYTES,
    giveBack: () => {
      parked = transferMemory.park(blockSize);
      reader.moveTo(parked.bytes);
      slab.release();
    },
  });
  try {
    const size = await reader.fill(slab.bytes.subarray(0, blockSize));
    if (parked === undefined) return { slab, size };
    const next = await transferMemory.acquire(share, slabSize, true);
    copyBytes(parked.bytes, next.bytes.subarray(0, size));
    return { slab: next, size };
  } catch (error) {
    slab.release();
    throw error;
  } finally {
    endWait();
    parked?.release();
  }
}
