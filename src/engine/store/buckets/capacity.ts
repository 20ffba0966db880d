/** How much a bucket can hold: its quota, or the usable capacity of the deployment. */
import { withLimit } from '../../../shared/base/index.js';
import { quotaBytes, type BucketSettings } from '../../../shared/bucket/index.js';
import { isResizing, type Deployment, type ErasureSet } from '../../cluster/index.js';
import type { DriveInfo } from '../../drive/index.js';
import { readLastCount } from '../scan/last-count.js';
import type { BucketCapacity } from '../types.js';
import type { Documents } from '../documents.js';

/** A drive that takes longer is not counted. */
const DRIVE_INFO_MS = 2000;

/** Throws read-quorum. */
export async function bucketCapacity(
  { deployment, objects }: { readonly deployment: Deployment; readonly objects: Documents },
  bucket: string,
  { documents }: BucketSettings,
): Promise<BucketCapacity> {
  // During a resize (a move to another layout of drives), count only the pools of the new layout: the old and the new
  // layout can be on the same disks, whose space would be counted twice.
  const pools = deployment.pools.filter(({ isAdded = false }) => isAdded === isResizing(deployment));
  const [count, sets] = await Promise.all([
    readLastCount(objects),
    Promise.all(pools.flatMap((pool) => pool.sets).map(usableSpace)),
  ]);
  const usedBytes = count.buckets.get(bucket)?.size ?? 0;
  const totalBytes = quotaBytes(documents.get('QuotaConfigJSON')) || sets.reduce((sum, { total }) => sum + total, 0);
  const freeBytes = sets.reduce((sum, { free }) => sum + free, 0);
  return { totalBytes, usedBytes, availableBytes: Math.max(0, Math.min(freeBytes, totalBytes - usedBytes)) };
}

/** Every object has a shard on each drive, so the fullest drive limits the set. */
async function usableSpace(set: ErasureSet): Promise<{ readonly total: number; readonly free: number }> {
  const infos: DriveInfo[] = [];
  const online = set.drives.flatMap((drive) => (drive?.state === 'online' ? [drive] : []));
  await withLimit(Promise.allSettled(online.map(async (drive) => infos.push(await drive.info()))), DRIVE_INFO_MS);
  const usable = (of: (info: DriveInfo) => number): number =>
    infos.length === 0 ? 0 : Math.min(...infos.map(of)) * (set.size - set.defaultParity);
  return { total: usable((info) => info.usedBytes + info.freeBytes), free: usable((info) => info.freeBytes) };
}
