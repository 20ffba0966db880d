/**
 * Tracks the uploads whose bodies are arriving, so that the health report can name the drives that they skip. A drive
 * that an upload has dropped cannot join that upload later, even if the drive is back online.
 */
import type { ErasureSet } from '../../cluster/index.js';
import type { ShardWriters } from './shard-writers.js';

export class RunningUploads {
  readonly #uploads = new Map<ShardWriters, { readonly set: ErasureSet; readonly takenOffline: Set<string> }>();

  add(writers: ShardWriters, set: ErasureSet): void {
    this.#uploads.set(writers, { set, takenOffline: new Set() });
  }

  /**
   * Call this after the upload has failed or committed. The commit enters the skipped drives in the heal journal (the
   * list of writes that drives have missed), which is where the health report finds them from then on.
   */
  delete(writers: ShardWriters): void {
    this.#uploads.delete(writers);
  }

  /**
   * Records that these drives went offline, so that all running uploads count as skipping them. The uploads have lost
   * their part files there, but an upload whose client is pausing notices that only at its next write.
   */
  noteOffline(endpoints: readonly string[]): void {
    for (const { takenOffline } of this.#uploads.values()) for (const endpoint of endpoints) takenOffline.add(endpoint);
  }

  /** The endpoints of the drives that at least one running upload does not write to. */
  skippedDrives(): string[] {
    const endpoints = [...this.#uploads].flatMap(([{ failures }, { set, takenOffline }]) =>
      set.drives.flatMap((drive, slot) =>
        drive !== undefined && (failures[slot] !== undefined || takenOffline.has(drive.endpoint)) ? drive.endpoint : [],
      ),
    );
    return [...new Set(endpoints)];
  }
}
