/**
 * The arguments and results of the calls with which a drive measures and frees its space.
 *
 * A walk passes over the objects of a bucket, and a sweep over the files outside the buckets.
 */
import type { FileSystemUse, SpaceTally, SpaceUse } from '../../shared/space/index.js';

/** A directory of part files that no version in the xl.meta beside it refers to, or that has no xl.meta beside it. */
export interface Orphan {
  /** The object's directory in its volume. */
  readonly path: string;
  readonly dataDir: string;
}

/** What a walk has measured since its previous report. */
export interface Measured {
  readonly tally: SpaceTally;
  readonly orphans: readonly Orphan[];
  /** Everything up to this key is measured, which includes every key that the walk has yielded. */
  readonly through: string;
  readonly isLast: boolean;
}

export type SweepOptions =
  /** Measures everything on the drive except the contents of these volumes. */
  | { readonly kind: 'measure'; readonly except: readonly string[] }
  /**
   * `remove` deletes the leftover files and caches at or below a path in `.minio.sys`, and nothing else. `preview` only
   * measures what `remove` would delete.
   */
  | { readonly kind: 'remove' | 'preview'; readonly path: string; readonly olderThanMs: number };

/** What a sweep has measured or removed since its previous step. */
export interface SweepStep {
  readonly tally: SpaceTally;
  /** Only the last step has it. */
  readonly fileSystem?: FileSystemUse;
}

/**
 * `entry` is a directory below `.minio.sys`. `quarantine` writes `record` to the file `recordName` in `entry`, and then
 * moves the orphan into `entry`. `restore` moves the orphan back.
 */
export type OrphanAction =
  | { readonly kind: 'check' }
  | { readonly kind: 'quarantine'; readonly entry: string; readonly recordName: string; readonly record: string }
  | { readonly kind: 'restore'; readonly entry: string };

/** The space that an orphan uses is 0 unless the action was `check` and found the directory without an `obstacle`. */
export interface OrphanState extends SpaceUse {
  /** The time since the last modification of the orphan or its files, on the drive's clock. */
  readonly ageMs: number;
  /** Why the directory must not be moved. If this is set, it was left in place. */
  readonly obstacle?: string;
}
