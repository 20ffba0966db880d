/** The uploads whose bodies are arriving. A drive that one of them lacks cannot join it later, even if it is back online. */
import type { ErasureSet } from '../../cluster/index.js';
import type { ShardWriters } from './shard-writers.js';

export class RunningUploads {
  readonly #sets = new Map<ShardWriters, ErasureSet>();

  add(writers: ShardWriters, set: ErasureSet): void {
    this.#sets.set(writers, set);
  }

  /** Call it after the commit, which records the missed writes, or after the failure. */
  delete(writers: ShardWriters): void {
    this.#sets.delete(writers);
  }

  /** The endpoints of the drives that any of them is written without. */
  skippedDrives(): string[] {
    const endpoints = [...this.#sets].flatMap(([{ failures }, { drives }]) =>
      drives.flatMap((drive, slot) => (failures[slot] === undefined ? [] : (drive?.endpoint ?? []))),
    );
    return [...new Set(endpoints)];
  }
}
