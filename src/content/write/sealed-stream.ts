/** Hashes an upload as it arrives and encrypts it into DARE packages. */
import { createDigest, type DigestName, type DigestValues } from '../../hash/index.js';
import { ByteFeed } from '../byte-feed.js';
import { sealInThread } from '../cipher-pool.js';
import { PAYLOAD_BYTES } from '../dare.js';
import { Block, BLOCK_BYTES } from './block.js';
import { newStreamNonce, sealInto } from './packages.js';

/** Encrypting a shorter body is faster than passing it to a thread. */
const THREADED_BYTES_MIN = 4 * PAYLOAD_BYTES;

export interface ClientBytes {
  /** Undefined if the client did not declare it. */
  readonly size: number | undefined;
  /** Each buffer is valid until the next is requested. */
  readonly stream: AsyncIterable<Uint8Array>;
  readonly digests: readonly DigestName[];
}

/** Can be read once; each buffer is valid until the next is requested. */
export class SealedStream implements AsyncIterable<Uint8Array> {
  /** Digests of the plaintext; complete when the stream has ended. */
  digests: DigestValues = new Map();
  /** Plaintext bytes read so far. */
  size = 0;

  constructor(
    private readonly bytes: ClientBytes,
    private readonly key: Uint8Array,
  ) {}

  [Symbol.asyncIterator](): AsyncIterator<Uint8Array, void> {
    const feed = new ByteFeed(this.bytes.stream);
    const packages = this.#packages(feed);
    return {
      next: () => packages.next(),
      return: async () => {
        // A generator that was never started would not close its source.
        await feed.close();
        return packages.return();
      },
    };
  }

  async *#packages(feed: ByteFeed): AsyncGenerator<Uint8Array, void> {
    const blockSize = Math.max(1, Math.min(this.bytes.size ?? BLOCK_BYTES, BLOCK_BYTES));
    const isThreaded = blockSize >= THREADED_BYTES_MIN;
    const digest = createDigest(this.bytes.digests, { threaded: isThreaded });
    const position = { key: this.key, streamNonce: newStreamNonce() };
    /** One block is filled while the other is encrypted. */
    const blocks: Block[] = [];
    const read = async (i: number): Promise<Sealing> => {
      const block = (blocks[i % 2] ??= new Block(blockSize));
      await block.whenUnused();
      const bytes = block.plain.subarray(0, await feed.fill(block.plain));
      this.size += bytes.length;
      if (bytes.length > 0) block.use(digest.update(bytes));
      const isEnd = await feed.hasEnded();
      const packages = block.packagesOf(bytes.length);
      const number = (i * BLOCK_BYTES) / PAYLOAD_BYTES;
      const sealed = (isThreaded ? sealInThread : sealInto)(packages, bytes, { ...position, number, isEnd });
      block.use(sealed);
      return { packages, isEnd, sealed };
    };
    try {
      let block = await read(0);
      for (let i = 1; ; i++) {
        const next = block.isEnd ? undefined : await read(i);
        await block.sealed;
        if (block.packages.length > 0) yield block.packages;
        if (next === undefined) break;
        block = next;
      }
      this.digests = await digest.finish();
    } finally {
      digest.close();
      for (const block of blocks) block.release();
      await feed.close();
    }
  }
}

/** A block that is being encrypted. */
interface Sealing {
  readonly packages: Uint8Array;
  /** True for the last block. */
  readonly isEnd: boolean;
  /** Settles when the packages are ready. */
  readonly sealed: Promise<void> | void;
}
