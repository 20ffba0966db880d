/**
 * Computes the digests of a body in transit. One core computes some 600 MB of MD5 a second, less than a network
 * delivers, so several large bodies are hashed together in SIMD lanes. That happens in worker threads, except for
 * medium-sized bodies that are only written to files, for which a thread would cost more than it saves.
 */
import { assert } from '../../../shared/base/index.js';
import { combineCrcs, createDigest, type CrcName, type Digest, type DigestName } from '../../../shared/hash/index.js';
import { Blocks } from './blocks.js';
import { partSize, type ByteRange } from './parts.js';

/** Smaller bodies are hashed on this thread, because starting a thread takes longer. */
const THREADED_BYTES_MIN = 8 * 1024 * 1024;
/**
 * The sizes of the ranges that are hashed "in step": together with other ranges, in SIMD lanes on this thread. Smaller
 * ranges would rarely overlap in time. A larger one usually runs alone, so it gains more from a worker thread.
 */
const IN_STEP_BYTES = { min: 2 * 1024 * 1024, max: 128 * 1024 * 1024 };

/** A range of a source, with the digest of the bytes that were read there. */
export interface Segment extends ByteRange {
  readonly name: DigestName;
  readonly hex: string;
}

async function finishHex(digest: Digest): Promise<string> {
  const [value = []] = (await digest.finish()).values();
  return Buffer.from(value).toString('hex');
}

/** Computes one digest for each of several adjacent ranges, whose bytes arrive in order. */
export class BodyDigest {
  readonly isThreaded: boolean;
  readonly #isInStep: boolean;
  readonly #blocks = new Blocks((block) => this.addBlock(block));
  readonly #finished: Promise<Segment>[] = [];
  #digest: Digest;
  #position: number;
  #result: Promise<Segment[]> | undefined;

  /**
   * @param ranges at least one; the last may end at Infinity
   * @param takesBlocks all bytes come through `addBlock`, and this thread has little else to do with them
   */
  constructor(
    private readonly name: DigestName,
    private readonly ranges: readonly ByteRange[],
    takesBlocks = false,
  ) {
    const sizeBytes = partSize(this.#range);
    this.#isInStep = takesBlocks && name === 'md5' && sizeBytes >= IN_STEP_BYTES.min && sizeBytes <= IN_STEP_BYTES.max;
    // CRC-32 needs no worker thread, because it is computed faster than any network delivers data.
    this.isThreaded = !this.#isInStep && name !== 'crc32' && sizeBytes >= THREADED_BYTES_MIN;
    this.#position = this.#range.first;
    this.#digest = this.#open();
  }

  /** Adds the next bytes. Their memory can be reused once the promise resolves. */
  add(chunk: Uint8Array): Promise<unknown> {
    return this.isThreaded ? this.#blocks.add(chunk) : this.addBlock(chunk);
  }

  /** Like `add` for a block of `Blocks`, which is read in place. Calls need not wait for each other. */
  async addBlock(block: Uint8Array): Promise<void> {
    const updates = [];
    for (let at = 0; at < block.length;) {
      if (this.#position > this.#range.last) {
        this.#finishRange();
        this.#digest = this.#open();
      }
      const piece = block.subarray(at, at + Math.min(block.length, this.#range.last + 1 - this.#position));
      updates.push(Promise.resolve(this.#digest.update(piece)));
      at += piece.length;
      this.#position += piece.length;
    }
    await Promise.all(updates);
  }

  /** Ends the body. May be called repeatedly. */
  finish(): Promise<Segment[]> {
    return (this.#result ??= this.#blocks.finish().then(() => {
      this.#finishRange();
      return Promise.all(this.#finished);
    }));
  }

  /** Abandons the digests, unless `finish` has been called. */
  close(): void {
    if (this.#result !== undefined) return;
    void this.#blocks.drop();
    this.#digest.close();
  }

  get #range(): ByteRange {
    const range = this.ranges[this.#finished.length];
    assert(range, 'a body ends with its last range');
    return range;
  }

  #open(): Digest {
    const prefersLanes = this.isThreaded || this.#isInStep;
    return createDigest([this.name], { threaded: this.isThreaded, prefersLanes });
  }

  #finishRange(): void {
    const range = { first: this.#range.first, last: this.#position - 1, name: this.name };
    const segment = finishHex(this.#digest).then((hex) => ({ ...range, hex }));
    // Prevent an unhandled rejection. `finish` throws the error.
    segment.catch(() => undefined);
    this.#finished.push(segment);
  }
}

/** The digest of all chunks, in hex, computed on this thread. */
export async function inlineDigestOf(
  name: DigestName,
  chunks: AsyncIterable<Uint8Array> | Iterable<Uint8Array>,
): Promise<string> {
  const digest = createDigest([name], { threaded: false });
  for await (const chunk of chunks) await digest.update(chunk);
  return finishHex(digest);
}

/** The CRC of adjacent segments, in hex. */
export function combinedCrc(name: CrcName, segments: readonly Segment[]): string {
  const parts = segments.map((segment) => ({ crc: Buffer.from(segment.hex, 'hex'), size: partSize(segment) }));
  return Buffer.from(combineCrcs(name, parts)).toString('hex');
}
