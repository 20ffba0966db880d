/**
 * space: a breakdown by category of the used bytes and inodes of the drives' file systems. It does no I/O and imports
 * nothing.
 *
 * A count is one measurement of the files on the drives. A tally holds the bytes and inodes of each category.
 */

/** Allocated bytes, not file lengths. */
export interface SpaceUse {
  bytes: number;
  inodes: number;
}

const SPACE_CATEGORIES = [
  'current',
  'noncurrent',
  'parity',
  'overhead',
  'uploads',
  'temporary',
  'quarantine',
  'leftovers',
  'caches',
  'orphaned',
  'system',
  'foreign',
  'remainder',
] as const;
export type SpaceCategory = (typeof SPACE_CATEGORIES)[number];

/**
 * The categories, and three more keys of a tally:
 * - `objects`: the sum of `current`, `noncurrent`, `parity` and `overhead`, which a drive does not report separately.
 * - `unreadable`: its `inodes` is the number of paths that a drive could not measure.
 * - `recent`: unused files that a cleanup has kept because they are too new.
 */
export type SpaceKind = SpaceCategory | 'objects' | 'unreadable' | 'recent';
export type SpaceTally = Partial<Record<SpaceKind, SpaceUse>>;

export function addSpace(tally: SpaceTally, kind: SpaceKind, bytes: number, inodes: number): void {
  const use = (tally[kind] ??= { bytes: 0, inodes: 0 });
  use.bytes += bytes;
  use.inodes += inodes;
}

export function addTally(tally: SpaceTally, more: SpaceTally): void {
  for (const [kind, { bytes, inodes }] of Object.entries(more)) addSpace(tally, kind as SpaceKind, bytes, inodes);
}

export interface FileSystemUse extends SpaceUse {
  /** Equal for the drives that share a file system, also if they belong to different nodes of one machine. */
  readonly id: string;
  readonly atMs: number;
}

/** The measured space of an erasure set, or of a drive that was measured directly, without a running server. */
export interface SpaceCount {
  /** One for each drive that was measured completely. The tallies cover only those. */
  readonly fileSystems: readonly FileSystemUse[];
  readonly uncounted: readonly { readonly drive: string; readonly reason: string }[];
  readonly buckets: readonly { readonly bucket: string; readonly tally: SpaceTally }[];
  /** The files outside the buckets. */
  readonly rest: SpaceTally;
}

const BUCKET_CATEGORIES = ['current', 'noncurrent', 'parity', 'overhead', 'orphaned', 'foreign'] as const;

export interface SpaceReport {
  readonly drives: number;
  readonly uncounted: SpaceCount['uncounted'];
  /** Absent until a drive has been counted. */
  readonly counted?: {
    /** When the oldest count began. `ageMs` is how long ago that was, by the clock of the process that reports it. */
    readonly atMs: number;
    readonly ageMs: number;
    readonly drives: number;
    readonly fileSystems: number;
    /** Paths that could not be measured. Their space is in the remainder. */
    readonly unreadable: number;
    /** The file systems' own figures at the end of the count. The categories add up to them. */
    readonly used: SpaceUse;
    readonly categories: readonly (SpaceUse & { readonly category: SpaceCategory })[];
    /** Largest first, with the bytes of each category. */
    readonly buckets: readonly BucketSpace[];
  };
}

type BucketSpace = SpaceUse & { readonly bucket: string } & Record<(typeof BUCKET_CATEGORIES)[number], number>;

export function spaceReport(counts: readonly SpaceCount[], atMs: number, nowMs: number): SpaceReport {
  const uncounted = counts.flatMap((count) => count.uncounted);
  const drives = counts.flatMap((count) => count.fileSystems).sort((a, b) => a.atMs - b.atMs);
  const coverage = { drives: drives.length + uncounted.length, uncounted };
  if (drives.length === 0) return coverage;
  const all: SpaceTally = {};
  const buckets = new Map<string, SpaceTally>();
  for (const count of counts) {
    addTally(all, count.rest);
    for (const { bucket, tally } of count.buckets) {
      const sum = buckets.get(bucket) ?? {};
      buckets.set(bucket, sum);
      addTally(sum, tally);
      addTally(all, tally);
    }
  }
  const fileSystems = [...new Map(drives.map((use) => [use.id, use])).values()];
  const used = totalOf(fileSystems);
  const explained = totalOf(SPACE_CATEGORIES.map((category) => useOf(all, category)));
  // Some file systems, such as btrfs, report no used inodes. Use the sum of the counted inodes instead, or the
  // remainder would be negative.
  if (fileSystems.some(({ inodes }) => inodes === 0)) used.inodes = explained.inodes;
  addSpace(all, 'remainder', used.bytes - explained.bytes, used.inodes - explained.inodes);
  const counted = {
    atMs,
    ageMs: Math.max(0, nowMs - atMs),
    drives: drives.length,
    fileSystems: fileSystems.length,
    unreadable: useOf(all, 'unreadable').inodes,
    used,
    categories: SPACE_CATEGORIES.map((category) => ({ category, ...useOf(all, category) })),
    buckets: [...buckets].map(([bucket, tally]) => bucketSpace(bucket, tally)).sort((a, b) => b.bytes - a.bytes),
  };
  return { ...coverage, counted };
}

function bucketSpace(bucket: string, tally: SpaceTally): BucketSpace {
  const bytes = Object.fromEntries(BUCKET_CATEGORIES.map((category) => [category, useOf(tally, category).bytes]));
  return { bucket, ...totalOf(BUCKET_CATEGORIES.map((category) => useOf(tally, category))), ...bytes } as BucketSpace;
}

/**
 * The rounded use of one kind. A tally has fractions, because an object version's size is divided among its drives, and
 * a file with N hard links counts 1/N for each link.
 */
export function useOf(tally: SpaceTally, kind: SpaceKind): SpaceUse {
  return { bytes: Math.round(tally[kind]?.bytes ?? 0), inodes: Math.round(tally[kind]?.inodes ?? 0) };
}

function totalOf(uses: readonly SpaceUse[]): SpaceUse {
  return uses.reduce((a, b) => ({ bytes: a.bytes + b.bytes, inodes: a.inodes + b.inodes }), { bytes: 0, inodes: 0 });
}

export interface ReclaimOptions {
  readonly isDryRun: boolean;
  /** Files that were modified more recently stay. */
  readonly olderThanMs: number;
  /** False omits the search for orphaned data, which reads the metadata of every object. */
  readonly withOrphans: boolean;
  /** The `shown` of a dry run's result. Only what that dry run has found is then removed. */
  readonly shown?: string | undefined;
}

/** What was removed or quarantined, or would be in a dry run. */
export interface ReclaimResult extends Record<'leftovers' | 'caches' | 'orphaned' | 'recent', SpaceUse> {
  /** Orphaned data directories. Like `kept` and `failures`, it has the total count and only the first few examples. */
  readonly orphans: ReclaimList<{ readonly path: string; readonly bytes: number }>;
  /** Data that looks orphaned, but is not proven to be unused. */
  readonly kept: ReclaimList<{ readonly path: string; readonly reason: string }>;
  readonly failures: ReclaimList<string>;
  /**
   * Only from a dry run: an opaque record of what it has found. The real run passes it back, and is limited to that.
   */
  readonly shown?: string | undefined;
}

export interface ReclaimList<Example> {
  count: number;
  readonly examples: Example[];
}
