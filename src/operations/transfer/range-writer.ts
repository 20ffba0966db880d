/** Writes data from a socket to a file in large blocks and computes its digest. */
import type { FileHandle } from 'node:fs/promises';
import { freeMemory, getOrInsert, isErrno, Slots } from '../../base/index.js';
import type { Digest } from '../../hash/index.js';
import { Blocks } from './blocks.js';
import { finishHex } from './body-digest.js';
import { writeFully } from './local-target.js';

/** A multiple of every device's block size. */
const DIRECT_ALIGNMENT = 64 * 1024;

const turns = new WeakMap<FileHandle, Slots>();

export class RangeWriter {
  readonly #blocks: Blocks;

  /** @param direct the same file, opened for direct I/O */
  constructor(
    private readonly file: FileHandle,
    position: number,
    private readonly digest: Digest,
    private direct?: FileHandle,
  ) {
    let next = position;
    this.#blocks = new Blocks(async (block) => {
      const at = next;
      next += block.length;
      // Neither may still be reading the block when it is filled again.
      const ends = await Promise.allSettled([this.#store(block, at), digest.update(block)]);
      for (const end of ends) if (end.status === 'rejected') throw end.reason;
    });
  }

  /** Takes ownership of the chunk. Throws if an earlier write failed. */
  async write(chunk: Uint8Array): Promise<void> {
    await this.#blocks.add(chunk);
    freeMemory(chunk);
  }

  /** Resolves to the digest, in hex, when the file has all chunks. */
  async finish(): Promise<string> {
    await this.#blocks.finish();
    return finishHex(this.digest);
  }

  /** Aborts. Resolves when no write is pending. */
  async drop(): Promise<void> {
    await this.#blocks.drop();
    this.digest.close();
  }

  async #store(block: Uint8Array, at: number): Promise<void> {
    if (this.direct !== undefined && block.length % DIRECT_ALIGNMENT === 0 && at % DIRECT_ALIGNMENT === 0) {
      try {
        return await writeFully(this.direct, block, at);
      } catch (error) {
        // The file system accepted O_DIRECT when the file was opened, but not this write.
        if (!isErrno(error, 'EINVAL')) throw error;
        this.direct = undefined;
      }
    }
    // The kernel writes to a file's page cache one call at a time, and the other threads would spin.
    await getOrInsert(turns, this.file, () => new Slots(1)).run(() => writeFully(this.file, block, at));
  }
}
