/**
 * Tracks the uploads whose bodies are arriving, so that the health report can name the drives that they skip. A drive
 * that an upload has dropped cannot join that upload later, even if the drive is back online.
 */
import type { ErasureSet } from '../../cluster/index.js';
import type { ShardWriters } from './shard-writers.js';

export class RunningUploads {
  readonly #sets = new Map<ShardWriters, ErasureSet>();

  add(writers: ShardWriters, set: ErasureSet): void {
    this.#sets.set(writers, set);
  }

  /**
   * Call this after the upload has failed or committed. The commit records the skipped drives as having missed the
   * write, and the health report then finds them there.
   */
  delete(writers: ShardWriters): void {
    this.#sets.delete(writers);
  }

  /** The endpoints of the drives that at least one running upload does not write to. */
  skippedDrives(): string[] {
    const endpoints = [...this.#sets].flatMap(([{ failures }, { drives }]) =>
      drives.flatMap((drive, slot) => (failures[slot] === undefined ? [] : (drive?.endpoint ?? []))),
    );
    return [...new Set(endpoints)];
  }
}
