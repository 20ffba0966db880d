/** Decompresses the blocks of one S2 or Snappy stream. */
import { loadSnappy } from '../../snappy.js';
import { decodeBlock, readUvarint } from './block.js';

/** A block that decodes to less than this is decoded synchronously, which is faster than waking a thread. */
const THREADED_BYTES_MIN = 256 * 1024;

/**
 * This server writes Snappy blocks, which the native library decodes several times faster than `decodeBlock`. MinIO
 * writes S2, an extension of Snappy whose "repeat" elements the library rejects. After the first block that the library
 * rejects, `decodeBlock` decodes the rest of the stream.
 */
export class BlockDecoder {
  #isSnappy = true;

  constructor(private readonly sizeMax: number) {}

  /** Throws content-corrupt for an invalid block or one that decodes to more than `sizeMax`. */
  async decode(block: Uint8Array): Promise<Uint8Array> {
    const { value: size } = readUvarint(block, 0);
    const snappy = this.#isSnappy && size <= this.sizeMax ? await loadSnappy() : undefined;
    if (snappy !== undefined) {
      try {
        const { uncompress, uncompressSync } = snappy;
        // `copyOutputData` returns a buffer that owns its memory, so it can be freed without a garbage collection.
        const options = { copyOutputData: true };
        return (await (size < THREADED_BYTES_MIN ? uncompressSync : uncompress)(block, options)) as Buffer;
      } catch {
        this.#isSnappy = false;
      }
    }
    return decodeBlock(block, this.sizeMax);
  }
}
