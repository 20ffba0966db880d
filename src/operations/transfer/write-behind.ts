/** Lets the write of one chunk continue while the next is received and hashed, if the chunk's memory can be retained. */
import { ReadBuffer } from '../../inbound/index.js';

export class WriteBehind {
  #pending: Promise<void> | undefined;

  /** Resolves when the caller may release `chunk`, which `written` reads. Throws if this or the previous write failed. */
  async add(chunk: Uint8Array, written: Promise<void>): Promise<void> {
    const buffer = ReadBuffer.retain(chunk);
    if (buffer === undefined) return written;
    const previous = this.#pending;
    const release = (): void => buffer.release();
    this.#pending = written;
    written.then(release, release);
    await previous;
  }

  /** Waits for the last write, and throws if it failed. */
  async finish(): Promise<void> {
    await this.#pending;
  }
}
