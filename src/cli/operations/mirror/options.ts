/** The options of a mirror, and the names that they select. */
import { UsageError } from '../../../shared/base/index.js';
import { compilePattern, matchesAny, NameFilter, type NamePatterns } from '../filter/name-filter.js';
import type { TransferContext } from '../transfer/context.js';
import { passesAge, type AgeLimits } from '../transfer/copy-plan.js';
import { locationName, type Location } from '../transfer/location.js';
import { addressOf } from '../transfer/real-path.js';
import type { RunOptions } from '../transfer/run.js';
import { OtherFileSystem, walkSettings, type WalkOptions } from '../transfer/walk.js';
import type { Facts } from './decide.js';
import type { KnownPairs } from './known-pairs.js';
import { isFolder, type ListingFilter, type MirrorEntry } from './listing.js';
import type { Outcome } from './outcomes.js';
import type { Pair, SideName } from './side-by-side.js';

export interface MirrorOptions extends NamePatterns, WalkOptions, AgeLimits {
  readonly transfer: RunOptions;
  readonly isOverwriting: boolean;
  /** Existing entries are skipped without a comparison. */
  readonly isKeepingExisting?: boolean | undefined;
  readonly isRemoving: boolean;
  /** Remove after failures too, except at or below the names that failed. */
  readonly isIgnoringErrors?: boolean | undefined;
  /** Remove even if the source has no selected file. */
  readonly allowsEmptySource?: boolean | undefined;
  /** Continue even after a failure that will affect the remaining objects. */
  readonly isSkippingErrors: boolean;
  /** Nothing is removed if more files or objects than this would be. */
  readonly deleteMax?: number | undefined;
  /** The source as it was at this time. */
  readonly rewindMs?: number | undefined;
  /** The target is the source itself, and changes only by new versions and delete markers. */
  readonly isRollback?: boolean | undefined;
  /** Receives the target's entries before they are overwritten or removed. */
  readonly backupDir?: Location | undefined;
  readonly excludeBuckets: readonly string[];
  readonly excludeStorageClasses: readonly string[];
  /** The directory of the cache that records which files earlier runs have copied or found equal. */
  readonly memoryDir?: string | undefined;
  readonly signal: AbortSignal;
}

export interface Mirror {
  readonly source: Location;
  readonly target: Location;
  readonly options: MirrorOptions;
  readonly context: TransferContext;
}

/** What `--watch` adds to one comparison. */
export interface WatchScope {
  /** Only these names and everything below them are compared. Undefined: all. */
  readonly names: readonly string[] | undefined;
  readonly known: KnownPairs;
  /** Earlier removals that count towards `deleteMax`. */
  readonly removedCount: number;
  /** False for an outcome that an earlier comparison has counted and reported, such as a lasting conflict. */
  readonly isNew: (outcome: Outcome) => boolean;
  originOf(source: MirrorEntry, target: MirrorEntry): Facts['origin'];
  /** True if this comparison must leave its removals to the next comparison of all names. */
  postpones(): boolean;
  /** Throws if the source directory has been replaced. */
  confirmSource(): Promise<void>;
}

export class MirrorFilter {
  readonly #names: NameFilter;
  readonly #buckets: readonly RegExp[];

  constructor(private readonly mirror: Omit<Mirror, 'context'>) {
    this.#names = new NameFilter(mirror.options);
    this.#buckets = mirror.options.excludeBuckets.map(compilePattern);
  }

  /** Why a name is excluded. The source's entry is tested, and the target's only if the source has none. */
  excludedBy({ source: from, target: to }: Pair): Facts['excludedBy'] {
    const { options } = this.mirror;
    const [entry, side] = from === undefined ? [to as MirrorEntry, 'target' as const] : [from, 'source' as const];
    const { name, obstacle } = entry;
    // Folder objects have no versions on MinIO and mts, so a rollback of one could not be undone.
    if (obstacle instanceof OtherFileSystem || (options.isRollback === true && name.endsWith('/'))) return 'filter';
    // The contents of an unreadable directory are unknown, so it takes an exclude pattern to ignore it.
    if (obstacle !== undefined && name.endsWith('/'))
      return this.#reaches(side, name) && !this.#names.excludes(name.slice(0, -1)) ? 'nothing' : 'filter';
    if (!this.#names.selects(name) || this.#excludesBucket(side, name)) return 'filter';
    // A directory that only the target has is removed once it is empty, whatever the size limits.
    const hasSize = obstacle === undefined && (from !== undefined || !isFolder(entry));
    if (hasSize && options.sizes !== undefined && !this.#names.selects(name, entry.sizeBytes)) return 'size';
    if (from?.storageClass && options.excludeStorageClasses.includes(from.storageClass)) return 'filter';
    // In a rollback, the age limits apply to the time of the change that is undone, not to the version that is
    // restored.
    const timeMs = options.isRollback ? (entry.changedMs ?? entry.modifiedMs) : obstacle ? undefined : from?.modifiedMs;
    return timeMs === undefined || passesAge(timeMs, options) ? 'nothing' : 'filter';
  }

  /** True for the directories, prefixes and buckets in which nothing takes part on either side. */
  readonly skipsDirectory = (name: string): boolean =>
    this.#names.skipsDirectory(name) || (this.#excludesBucket('source', name) && this.#excludesBucket('target', name));

  /** How the source is listed. */
  async sourceSettings(): Promise<ListingFilter> {
    const { source, target, options } = this.mirror;
    const walk = await walkSettings(source, options, [target, options.backupDir]);
    return {
      ...walk,
      skipsDirectory: this.skipsDirectory,
      rewindMs: options.rewindMs,
      reportsVanished: options.isRemoving,
    };
  }

  /** A target inside the source would be copied repeatedly; a source inside the target would be deleted by `--remove`. */
  async refuseNesting(): Promise<void> {
    const { source, target, options } = this.mirror;
    const [from, to] = [await addressOf(source), await addressOf(target)];
    const contains = (side: SideName, outer: string, inner: string): boolean =>
      inner !== outer && inner.startsWith(outer) && this.#reaches(side, inner.slice(outer.length));
    if (contains('source', from, to) || (options.isRemoving && contains('target', to, from)))
      throw new UsageError(
        `The source ${locationName(source)} and destination ${locationName(target)} cannot be subdirectories of each other.`,
        'Exclude the inner directory with --exclude "NAME/*".',
      );
  }

  #reaches(side: SideName, directory: string): boolean {
    const names = this.#names;
    return !names.excludes(directory) && !names.skipsDirectory(directory) && !this.#excludesBucket(side, directory);
  }

  /** The bucket is part of the name if a side is an entire alias. A local entry has the bucket of the other side. */
  #excludesBucket(side: SideName, name: string): boolean {
    const { mirror } = this;
    const folder = mirror[side].kind === 'remote' ? mirror[side] : mirror[side === 'source' ? 'target' : 'source'];
    if (folder.kind === 'local' || this.#buckets.length === 0) return false;
    const bucket = folder.bucket || name.slice(0, Math.max(0, name.indexOf('/')));
    return bucket !== '' && matchesAny(this.#buckets, bucket);
  }
}
