/** Decodes the blocks of one stream. */
import { loadSnappy } from '../../snappy.js';
import { decodeBlock, readUvarint } from './block.js';

/** Smaller ones are done in less time than it takes to wake a thread. */
const THREADED_BYTES_MIN = 256 * 1024;

/**
 * Those of this server are Snappy's: a library decodes them several times faster than `decodeBlock`, large ones in a thread of its own. It does not know
 * the repeats that MinIO writes: a stream in which it meets one is decoded here from there on.
 */
export class BlockDecoder {
  #isSnappy = true;

  constructor(private readonly sizeMax: number) {}

  /** Throws content-corrupt for what no encoder writes, and for more than `sizeMax`. */
  async decode(block: Uint8Array): Promise<Uint8Array> {
    const { value: size } = readUvarint(block, 0);
    const snappy = this.#isSnappy && size <= this.sizeMax ? await loadSnappy() : undefined;
    if (snappy !== undefined) {
      try {
        const { uncompress, uncompressSync } = snappy;
        // Memory of its own can be given back at once.
        const options = { copyOutputData: true };
        return (await (size < THREADED_BYTES_MIN ? uncompressSync : uncompress)(block, options)) as Buffer;
      } catch {
        this.#isSnappy = false;
      }
    }
    return decodeBlock(block, this.sizeMax);
  }
}
