/**
 * A part file being written. Its bytes are collected in a chunk of aligned memory. Full chunks are written with direct
 * I/O while more bytes arrive, so the final sync has little left to do.
 */
import { closeSync, constants, openSync } from 'node:fs';

import { assert, copyBytes, toError, totalLength } from '../../../../shared/base/index.js';
import { isErrno } from '../../failures.js';
import { writeAll } from '../files/file-steps.js';
import type { Syncs } from '../files/syncs.js';
import type { AlignedMemory } from './aligned-memory.js';

/** How file systems refuse direct I/O. Some, such as mergerfs, accept the flag and then refuse the writes. */
const isRefusal = (error: unknown): boolean => isErrno(error, 'EINVAL', 'ENOTSUP', 'ENOSYS', 'EFAULT');

function closeQuietly(fd: number): void {
  try {
    closeSync(fd);
  } catch {
    // The descriptor is released even if `close` fails, and write errors are reported by the sync.
  }
}

export class PartFile {
  readonly #fd: number;
  #chunk: Uint8Array | undefined;
  #used = 0;
  #position = 0;
  /**
   * The file's second descriptor, for direct I/O. `refused`: direct I/O is not used, for example because the file
   * system, the settings or the open file limit do not allow it.
   */
  #direct: number | 'not-opened' | 'refused';
  #last: Promise<void> = Promise.resolve();
  #callCount = 0;
  #isClosed = false;

  /** Creates the file, which must not exist yet. */
  constructor(
    readonly path: string,
    private readonly memory: AlignedMemory,
    private readonly syncs: Syncs,
    usesDirectIo: boolean,
  ) {
    this.#direct = usesDirectIo ? 'not-opened' : 'refused';
    this.#fd = openSync(path, 'wx');
    this.#chunk = memory.take();
  }

  /** Appends the buffers, in the order of the calls. Resolves when they are not needed any more. */
  append(buffers: readonly Uint8Array[]): Promise<void> {
    return this.#inTurn(() => this.#append(buffers));
  }

  /** Finishes writing. Only `sync` and `close` may follow. */
  async finish(): Promise<void> {
    await this.#inTurn(() => this.#writeRest());
    this.#release();
  }

  /** Makes the finished file durable, and closes it in any case. */
  sync(): Promise<void> {
    return this.#inTurn(() => this.syncs.data(this.#fd)).finally(() => this.close());
  }

  /**
   * Closes the file as soon as no call uses it. Never rejects. Idempotent, because a second `close` could hit another
   * file that has been given the same descriptor.
   */
  async close(): Promise<void> {
    while (this.#callCount > 0) await this.#last.catch(() => undefined);
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#release();
    closeQuietly(this.#fd);
  }

  #inTurn(work: () => void | Promise<void>): Promise<void> {
    assert(!this.#isClosed, 'a closed part file gets no calls');
    this.#callCount++;
    this.memory.withdraw(this.#giveBack);
    this.#last = this.#last.then(work).finally(() => {
      if (--this.#callCount === 0 && this.#chunk !== undefined) this.memory.offer(this.#giveBack);
    });
    // Prevent an unhandled rejection. The caller still receives the error, and so does every later queued call.
    this.#last.catch(() => undefined);
    return this.#last;
  }

  async #append(buffers: readonly Uint8Array[]): Promise<void> {
    let chunk = this.#chunk;
    if (chunk === undefined) {
      this.#position = writeAll(this.#fd, buffers, this.#position);
      return;
    }
    // Each write has a fixed cost, so collect several full chunks for one write while spare chunks are available.
    const full: Uint8Array[] = [];
    let leftBytes = totalLength(buffers);
    for (const buffer of buffers) {
      for (let offset = 0; offset < buffer.length;) {
        const piece = buffer.subarray(offset, offset + chunk.length - this.#used);
        copyBytes(piece, chunk.subarray(this.#used, this.#used + piece.length));
        this.#used += piece.length;
        offset += piece.length;
        leftBytes -= piece.length;
        if (this.#used < chunk.length) continue;
        this.#used = 0;
        const next: Uint8Array | undefined = leftBytes >= chunk.length ? this.memory.takeSpare() : undefined;
        if (next === undefined) await this.#writeChunks(full.splice(0), chunk);
        else full.push(chunk);
        this.#chunk = chunk = next ?? chunk;
      }
    }
  }

  /**
   * Writes `earlier` and `last`. Returns the `earlier` chunks to `memory`; the file keeps `last` for its next bytes.
   */
  async #writeChunks(earlier: readonly Uint8Array[], last: Uint8Array): Promise<void> {
    const chunks = [...earlier, last];
    try {
      if (!(await this.#writeDirect(chunks))) writeAll(this.#fd, chunks, this.#position);
      this.#position += totalLength(chunks);
    } finally {
      for (const chunk of earlier) this.memory.give(chunk);
    }
  }

  /** Direct I/O takes whole blocks only: what is left goes through the page cache. */
  #writeRest(): void {
    if (this.#chunk === undefined || this.#used === 0) return;
    this.#position = writeAll(this.#fd, [this.#chunk.subarray(0, this.#used)], this.#position);
    this.#used = 0;
  }

  /** False if the chunks, and the rest of the file, must go through the page cache. */
  async #writeDirect(chunks: readonly Uint8Array[]): Promise<boolean> {
    if (this.#direct === 'refused') return false;
    if (this.#direct === 'not-opened' && !this.syncs.descriptors.tryTake()) {
      this.#direct = 'refused';
      return false;
    }
    try {
      if (this.#direct === 'not-opened') this.#direct = this.#openDirect();
      await this.syncs.direct(this.#direct, chunks, this.#position);
      return true;
    } catch (error) {
      if (!isRefusal(error)) throw error;
      this.#closeDirect();
      return false;
    }
  }

  #openDirect(): number {
    try {
      return openSync(this.path, constants.O_WRONLY | constants.O_DIRECT);
    } catch (error) {
      this.syncs.descriptors.give();
      throw error;
    }
  }

  #closeDirect(): void {
    if (typeof this.#direct === 'number') {
      closeQuietly(this.#direct);
      this.syncs.descriptors.give();
    }
    this.#direct = 'refused';
  }

  /**
   * Returns the file's chunk for another file to use, and continues through the page cache. If the chunk's bytes cannot
   * be written, the next call fails.
   */
  readonly #giveBack = (): void => {
    try {
      this.#writeRest();
    } catch (error) {
      void this.#inTurn(() => Promise.reject(toError(error)));
    }
    this.#release();
  };

  #release(): void {
    this.memory.withdraw(this.#giveBack);
    this.#closeDirect();
    if (this.#chunk !== undefined) this.memory.give(this.#chunk);
    this.#chunk = undefined;
  }
}
