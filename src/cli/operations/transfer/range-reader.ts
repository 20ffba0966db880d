/**
 * Hands one byte range of a source to a sink (the writer of the target), and counts and hashes the bytes that pass. To
 * retry a request, the sink reads the range again.
 */
import { assert, toError } from '../../../shared/base/index.js';
import type { DigestName } from '../../../shared/hash/index.js';
import { Blocks } from './blocks.js';
import { BodyDigest, type Segment } from './body-digest.js';
import { partSize, type ByteRange } from './parts.js';
import { throttled, type RateLimit } from './rate-limit.js';
import type { Source } from './source/source.js';

interface ReaderOptions {
  readonly digestName: DigestName;
  /** The parts of the range that get a digest each. */
  readonly segments: readonly ByteRange[];
  readonly limit: RateLimit | undefined;
  readonly signal: AbortSignal;
  /** Called for every chunk, and with a negative count for those that are read again. */
  readonly onBytes: (count: number) => void;
  /**
   * Verifies the digests once the whole range is read. `chunks` calls it before it yields the last chunk of a range of
   * known size, so that a rejection keeps the sink from completing its upload.
   */
  readonly beforeEnd?: ((segments: readonly Segment[]) => Promise<void>) | undefined;
}

/** One read of the range. */
interface Pass {
  readonly digest: BodyDigest;
  /** The MD5 of the whole range, if the sink needs it. May be `digest`. */
  readonly md5: BodyDigest | undefined;
  count: number;
  isComplete: boolean;
}

export class RangeReader {
  /** Why the source could not be read. It is kept here because an upload would report only a network error. */
  failure: Error | undefined;
  #pass: Pass | undefined;

  constructor(
    private readonly source: Source,
    readonly range: ByteRange,
    private readonly options: ReaderOptions,
  ) {}

  /** True if the source is local and no rate limit applies, so that the sink does not have to wait for the bytes. */
  get isFast(): boolean {
    return this.options.limit === undefined && !this.source.isRemote;
  }

  /** Each chunk is valid until the next is requested. */
  async *chunks(withMd5 = false): AsyncGenerator<Uint8Array> {
    const pass = this.#begin({ withMd5 });
    try {
      for await (const chunk of this.#open()) {
        // Stop if the sink has begun another read or closed the reader. An abandoned request may still pull chunks.
        if (pass !== this.#pass) return;
        this.#count(pass, chunk);
        await pass.digest.add(chunk);
        if (pass.md5 !== pass.digest) await pass.md5?.add(chunk);
        if (pass.count === partSize(this.range)) await this.#end(pass);
        yield chunk;
      }
      await this.#end(pass);
    } catch (error) {
      if (pass === this.#pass) throw this.#fail(error);
    }
  }

  /** Passes large blocks to `store`, a few at a time. The digest reads the same memory. */
  async blocks(store: (block: Uint8Array, position: number) => Promise<void>): Promise<void> {
    const pass = this.#begin({ takesBlocks: true });
    let position = this.range.first;
    const blocks = new Blocks(async (block) => {
      const at = position;
      position += block.length;
      // Wait for both the write and the digest, even if one fails, because the block's memory is reused afterwards.
      const ends = await Promise.allSettled([store(block, at), pass.digest.addBlock(block)]);
      for (const end of ends) if (end.status === 'rejected') throw end.reason;
    });
    try {
      for await (const chunk of this.#open()) {
        this.#count(pass, chunk);
        await blocks.add(chunk);
      }
      await blocks.finish();
    } catch (error) {
      await blocks.drop();
      throw error;
    }
    await this.#end(pass);
  }

  /** Reads the range without reporting progress, to compute a checksum that must be sent before the body. */
  async *preview(): AsyncGenerator<Uint8Array> {
    try {
      yield* this.source.open(this.range);
    } catch (error) {
      throw this.#fail(error);
    }
  }

  /** The digests of the last read. Throws if the sink has not taken all of it. */
  async segments(): Promise<Segment[]> {
    const pass = this.#pass;
    if (pass?.isComplete !== true)
      throw new Error(`The target reported success before it had received all of \`${this.source.name}\`.`);
    return pass.digest.finish();
  }

  /** The MD5 of the last read, if `chunks` was asked for it. */
  async md5(): Promise<string | undefined> {
    await this.segments();
    return (await this.#pass?.md5?.finish())?.[0]?.hex;
  }

  close(): void {
    this.#pass?.digest.close();
    this.#pass?.md5?.close();
    this.#pass = undefined;
  }

  #begin({ withMd5 = false, takesBlocks = false }): Pass {
    const { digestName, segments, onBytes } = this.options;
    if (this.#pass !== undefined && this.#pass.count > 0) onBytes(-this.#pass.count);
    this.close();
    const digest = new BodyDigest(digestName, segments, takesBlocks);
    const isMd5 = digestName === 'md5' && segments.length === 1;
    const md5 = !withMd5 ? undefined : isMd5 ? digest : new BodyDigest('md5', [this.range]);
    return (this.#pass = { digest, md5, count: 0, isComplete: false });
  }

  #open(): AsyncIterable<Uint8Array> {
    const { limit, signal } = this.options;
    return throttled(this.source.open(this.range), limit, signal);
  }

  #count(pass: Pass, { length }: Uint8Array): void {
    this.options.signal.throwIfAborted();
    pass.count += length;
    this.options.onBytes(length);
  }

  async #end(pass: Pass): Promise<void> {
    if (pass.isComplete) return;
    // A source stream that was aborted may end without an error, so check the signal before accepting the data.
    this.options.signal.throwIfAborted();
    assert(this.range.last === Infinity || pass.count === partSize(this.range), 'a source yields exactly its range');
    await this.options.beforeEnd?.(await pass.digest.finish());
    pass.isComplete = true;
  }

  /** Wraps a read error so that the upload request does not retry it. The source has had its own retries. */
  #fail(error: unknown): Error {
    this.failure ??= toError(error);
    return new Error(`\`${this.source.name}\` could not be read.`);
  }
}
