/** Receives a block of an upload. Until the upload has a slab for it, the data waits in the socket. */
import { copyBytes } from '../../../shared/base/index.js';
import { transferMemory, type Slab } from '../../../shared/erasure/index.js';
import type { BodyReader } from './body-reader.js';

/** A client must send this much per step to keep a slab that others wait for. */
const STEP_BYTES = 32 * 1024;

/** The blocks of one upload. */
export interface BlockSource {
  readonly reader: BodyReader;
  /** Its share of the transfer memory. */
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
 * Takes over a slab and fills it. If it is taken back meanwhile, the block is completed in parked memory, and then gets
 * another slab. Throws what the reader throws.
 */
export async function receiveBlock(
  slab: Slab,
  { reader, share, blockSize, slabSize }: BlockSource,
): Promise<ReceivedBlock> {
  const earlierBytes = reader.receivedBytes;
  let parked: Slab | undefined;
  const endWait = transferMemory.awaitClient(share, slabSize, {
    // The progress is limited, because a compressed block can take any number of bytes.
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
