/**
 * Hashes an upload as it arrives and encrypts (seals) it into packages of 64 KiB, the units of MinIO's encryption
 * format DARE. A `Block` is the memory for several packages and their plaintext.
 */
import { BLOCK_SIZE_BYTES, ByteFeed } from '../../../shared/base/index.js';
import { createDigest, type DigestName, type DigestValues, type RangeOwner } from '../../../shared/hash/index.js';
import { sealInThread } from '../cipher-pool.js';
import { PACKAGE_BYTES, PAYLOAD_BYTES, sealedSize } from '../dare.js';
import { Block } from './block.js';
import { newStreamNonce, sealInto } from './packages.js';

/** A body below this size is encrypted on the event loop, which is faster than passing it to a thread. */
const THREADED_BYTES_MIN = 4 * PAYLOAD_BYTES;

export interface ClientBytes {
  /** Undefined if the client did not declare it. */
  readonly size: number | undefined;
  /** Each buffer is valid until the next is requested. */
  readonly stream: AsyncIterable<Uint8Array>;
  readonly digests: readonly DigestName[];
  /**
   * For a body that is sent in signed chunks (aws-chunked): supplies the byte range of each chunk. The thread that
   * computes `digests` then also computes each chunk's SHA-256, which the signature check needs.
   */
  readonly ranges?: RangeOwner | undefined;
}

/** Can be read once; each buffer is valid until the next is requested. */
export class SealedStream implements AsyncIterable<Uint8Array> {
  /** Digests of the plaintext; complete when the stream has ended. */
  digests: DigestValues = new Map();
  /** Plaintext bytes read so far. */
  size = 0;
  /** The input, once the stream is being read. */
  feed: ByteFeed | undefined;

  constructor(
    private readonly bytes: ClientBytes,
    private readonly key: Uint8Array,
  ) {}

  [Symbol.asyncIterator](): AsyncIterator<Uint8Array, void> {
    const feed = (this.feed = new ByteFeed(this.bytes.stream));
    const packages = this.#packages(feed);
    return {
      next: () => packages.next(),
      return: async () => {
        // Close the source here: `return` on a generator that was never started does not run its cleanup.
        await feed.close();
        return packages.return();
      },
    };
  }

  async *#packages(feed: ByteFeed): AsyncGenerator<Uint8Array, void> {
    const size = Math.max(1, this.bytes.size ?? Infinity);
    const isThreaded = size >= THREADED_BYTES_MIN;
    const digest = createDigest(this.bytes.digests, { threaded: isThreaded, ranges: this.bytes.ranges });
    const position = { key: this.key, streamNonce: newStreamNonce() };
    const read: Read = async (block, packageCount = Infinity) => {
      await block.whenUnused();
      const bytes = block.plain.subarray(0, await feed.fill(block.plain.subarray(0, packageCount * PAYLOAD_BYTES)));
      const number = this.size / PAYLOAD_BYTES;
      this.size += bytes.length;
      if (bytes.length > 0) block.use(digest.update(bytes));
      const isEnd = await feed.hasEnded();
      if (block.isInPlace) await block.whenUnused();
      const packages = block.packagesOf(bytes.length);
      const sealed = (isThreaded ? sealInThread : sealInto)(packages, bytes, { ...position, number, isEnd });
      block.use(sealed);
      return { packages, isEnd, sealed };
    };
    try {
      for (let isEnd = false; !isEnd;) {
        const large = Block.tryLarge(size);
        isEnd = yield* large ? sealRest(read, large) : sealErasureBlock(read, Block.small(size), sealedSize(this.size));
      }
      this.digests = await digest.finish();
    } finally {
      digest.close();
      await feed.close();
    }
  }
}

/**
 * Yields all remaining packages. If memory for a second large `Block` is free, one is filled while the other is
 * encrypted.
 */
async function* sealRest(read: Read, first: Block): AsyncGenerator<Uint8Array, true> {
  let current = first;
  let other: Block | undefined;
  try {
    for (let sealing = await read(current); ;) {
      if (!sealing.isEnd) other ??= Block.tryLarge();
      const next = sealing.isEnd || other === undefined ? undefined : await read(other);
      await sealing.sealed;
      if (sealing.packages.length > 0) yield sealing.packages;
      if (sealing.isEnd) return true;
      if (other !== undefined) [current, other] = [other, current];
      sealing = next ?? (await read(current));
    }
  } finally {
    current.release();
    other?.release();
  }
}

/**
 * Yields packages until the encrypted stream has completed an erasure block, the 1 MiB that the object store
 * erasure-codes at a time. Returns true at the end of the body.
 *
 * The consumer can pause for a long time once it has the last byte of an erasure block, and this generator would hold
 * the memory of `block` meanwhile. That byte and the rest of its package are therefore yielded as a copy, after `block`
 * has been released.
 *
 * @param offset the position in the encrypted stream of the first package that this call yields
 */
async function* sealErasureBlock(read: Read, block: Block, offset: number): AsyncGenerator<Uint8Array, boolean> {
  let left = BLOCK_SIZE_BYTES - (offset % BLOCK_SIZE_BYTES);
  let sealing: Sealing;
  let rest: Uint8Array;
  try {
    do {
      sealing = await read(block, Math.ceil(left / PACKAGE_BYTES));
      await sealing.sealed;
      const head = sealing.packages.subarray(0, left - 1);
      rest = sealing.packages.slice(head.length);
      left -= sealing.packages.length;
      if (head.length > 0) yield head;
    } while (left > 0 && !sealing.isEnd);
  } finally {
    block.release();
  }
  if (rest.length > 0) yield rest;
  return sealing.isEnd;
}

/** Fills a `Block` with the plaintext of at most `packageCount` packages, and starts its encryption. */
type Read = (block: Block, packageCount?: number) => Promise<Sealing>;

/** A block that is being encrypted. */
interface Sealing {
  readonly packages: Uint8Array;
  /** True for the last block. */
  readonly isEnd: boolean;
  /** Settles when the packages are ready. */
  readonly sealed: Promise<void> | void;
}
