/** Writes what comes from a socket into a file, and makes the MD5 of it. */
import type { FileHandle } from 'node:fs/promises';
import { freeMemory } from '../../base/index.js';
import type { Digest } from '../../hash/index.js';
import { Blocks } from './blocks.js';
import { md5Digest, md5Hex } from './body-md5.js';
import { writeFully } from './local-target.js';

export class RangeWriter {
  readonly #digest: Digest;
  readonly #blocks: Blocks;

  constructor(file: FileHandle, position: number, sizeBytes: number) {
    this.#digest = md5Digest(sizeBytes);
    let next = position;
    this.#blocks = new Blocks(async (block) => {
      const at = next;
      next += block.length;
      // Neither may read on in a block that is filled anew.
      const ends = await Promise.allSettled([writeFully(file, block, at), this.#digest.update(block)]);
      for (const end of ends) if (end.status === 'rejected') throw end.reason;
    });
  }

  /** Takes the chunk over. Throws what became of an earlier one. */
  async write(chunk: Uint8Array): Promise<void> {
    await this.#blocks.add(chunk);
    freeMemory(chunk);
  }

  /** Resolves to the MD5, in hex, when the file has all that was given. */
  async finish(): Promise<string> {
    await this.#blocks.finish();
    return md5Hex(await this.#digest.finish());
  }

  /** Gives up. Resolves when nothing is being written any more. */
  async drop(): Promise<void> {
    await this.#blocks.drop();
    this.#digest.close();
  }
}
