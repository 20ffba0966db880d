/**
 * Counts what a bucket holds, key by key. A count is plain JSON, because it is part of a scan's checkpoint.
 *
 * A free version is a hidden record of data on a tier that awaits deletion.
 */
import {
  decodeVersion,
  sizeRange,
  tieredObject,
  tierOf,
  versionRange,
  type BucketUsage,
  type TierUsage,
  type XlVersionEntry,
} from '../../../shared/format/index.js';
import type { StoredSchema } from '../../../shared/encoding/index.js';
import { addParity, type ParityUsage } from '../../../shared/health/index.js';
import type { SpaceCount, SpaceTally } from '../../../shared/space/index.js';
import { storedAs } from '../repair/heal-items.js';
import type { HealItem } from '../repair/types.js';
import type { SetKey } from '../list/set-keys.js';
import { addShares, spaceCountSchema, tallySchema } from './space-count.js';

export interface BucketCount {
  readonly bucket: string;
  size: number;
  objects: number;
  versions: number;
  deleteMarkers: number;
  readonly sizes: Record<string, number>;
  readonly versionCounts: Record<string, number>;
  /** By tier name: the part of the bucket that was transitioned to that tier. */
  tiers?: Record<string, TierUsage> | undefined;
  /**
   * The versions, grouped by their number of parity shards. In a count that mts 0.4 stored, the groups can add up to
   * less than `versions`.
   */
  parities?: ParityUsage[] | undefined;
  /**
   * The data and parity bytes that each single drive should hold, computed from the versions' metadata. `sharesOf` is
   * the number of versions that were added to `shares`. Both are stored only in a checkpoint.
   */
  shares?: SpaceTally | undefined;
  sharesOf?: number | undefined;
  /**
   * By a drive's position in the set: the space that the drive has measured up to the key `through`. `through` is
   * undefined once the drive has measured the whole bucket. Stored only in a checkpoint.
   */
  measured?: Record<string, { through?: string | undefined; readonly tally: SpaceTally }> | undefined;
  /**
   * The disk space of the whole set. The scan of a set saves only a list of counts, so it stores this in an extra count
   * for `.minio.sys` at the end of the list.
   */
  readonly space?: SpaceCount | undefined;
}

export const bucketCountsSchema: StoredSchema<BucketCount[]> = (v) => {
  const totals = { size: v.number(), objects: v.number(), versions: v.number() };
  return v.array(
    v.openFields({
      bucket: v.string(),
      ...totals,
      deleteMarkers: v.number(),
      sizes: v.recordOf(v.number()),
      versionCounts: v.recordOf(v.number()),
      tiers: v.optional(v.recordOf(v.openFields(totals))),
      shares: v.optional(tallySchema(v)),
      sharesOf: v.optional(v.number()),
      measured: v.optional(v.recordOf(v.openFields({ through: v.optional(v.string()), tally: tallySchema(v) }))),
      space: v.optional(spaceCountSchema(v)),
      parities: v.optional(
        v.array(v.openFields({ parity: v.number(), isReduced: v.boolean(), versions: v.number(), bytes: v.number() })),
      ),
    }),
  );
};

export function emptyCount(bucket: string): BucketCount {
  return { bucket, size: 0, objects: 0, versions: 0, deleteMarkers: 0, sizes: {}, versionCounts: {} };
}

/**
 * Adds a key to the count, and returns its number of versions and its bytes. Free versions do not count.
 * @param items the result of the key's heal, if any; it is used where the drives disagree
 */
export function countKey(
  count: BucketCount,
  { isSame, versions }: SetKey,
  items: readonly HealItem[] | undefined,
): { readonly objects: number; readonly bytes: number } {
  const listed = versions.filter(({ header }) => !header.isFreeVersion);
  // Undefined for delete markers and unreadable records.
  const stored = listed.map(storedAs);
  const held =
    items === undefined || isSame
      ? stored
      : items
          .filter(({ isFreeVersion, isLost }) => isFreeVersion !== true && isLost !== true)
          .filter(({ outcome }) => outcome === 'ok' || outcome === 'healed' || outcome === 'failed')
          .map((item) => (item.isDeleteMarker || item.dataShards === 0 ? undefined : item));
  const objects = held.filter((version) => version !== undefined);
  const bytes = objects.reduce((sum, { size }) => sum + size, 0);
  if (objects.length > 0) count.objects++;
  count.versions += objects.length;
  count.deleteMarkers += held.length - objects.length;
  count.size += bytes;
  for (const { size, parityShards, isReduced = false } of objects) {
    increment(count.sizes, sizeRange(size), 1);
    addParity((count.parities ??= []), { parity: parityShards, isReduced, versions: 1, bytes: size });
  }
  if (held.length > 0) increment(count.versionCounts, versionRange(held.length), 1);
  countTiered(count, versions);
  addShares((count.shares ??= {}), listed, stored);
  count.sharesOf = (count.sharesOf ?? 0) + objects.length;
  return { objects: held.length, bytes };
}

function countTiered(count: BucketCount, versions: readonly XlVersionEntry[]): void {
  const objects = versions.filter(({ header }) => header.type !== 'delete-marker');
  for (const [index, entry] of objects.entries()) {
    const version = tieredObject(entry) === undefined ? undefined : decodeVersion(entry);
    if (version?.kind === 'object')
      addToTier(count, tierOf(version) ?? '', { size: version.size, versions: 1, objects: index === 0 ? 1 : 0 });
  }
}

function addToTier(count: BucketCount, tier: string, added: TierUsage): void {
  const { size = 0, versions = 0, objects = 0 } = count.tiers?.[tier] ?? {};
  (count.tiers ??= {})[tier] = {
    size: size + added.size,
    versions: versions + added.versions,
    objects: objects + added.objects,
  };
}

/** The usage of these buckets, from the counts of all sets. */
export function usageOf(buckets: readonly string[], counts: readonly BucketCount[]): Map<string, BucketUsage> {
  const sums = new Map(buckets.map((bucket) => [bucket, emptyCount(bucket)]));
  for (const count of counts) {
    const sum = sums.get(count.bucket);
    if (sum === undefined) continue;
    for (const field of ['size', 'objects', 'versions', 'deleteMarkers'] as const) sum[field] += count[field];
    for (const field of ['sizes', 'versionCounts'] as const)
      for (const [range, value] of Object.entries(count[field])) increment(sum[field], range, value);
    for (const [tier, usage] of Object.entries(count.tiers ?? {})) addToTier(sum, tier, usage);
  }
  return new Map(
    [...sums.values()].map(({ bucket, sizes, versionCounts, tiers, ...totals }) => [
      bucket,
      {
        ...totals,
        ...(tiers && { tiers: new Map(Object.entries(tiers)) }),
        sizeHistogram: new Map(Object.entries(sizes)),
        versionHistogram: new Map(Object.entries(versionCounts)),
      },
    ]),
  );
}

function increment(counts: Record<string, number>, name: string, by: number): void {
  counts[name] = (counts[name] ?? 0) + by;
}
