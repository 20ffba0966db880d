/**
 * Tells a bucket from earlier, deleted buckets with the same name, and records which peer sites have yet to send it
 * their existing versions.
 */
import { orUndefined } from '../../../shared/base/index.js';
import { bucketSiteState, siteStateDocuments } from '../../../shared/bucket/index.js';
import type { BucketIdentity, BucketSettings, BucketSiteState } from '../../../shared/bucket/index.js';
import type { Held } from '../../../engine/cluster/index.js';
import type { ObjectStore } from '../../../engine/store/index.js';
import type { SiteContext } from '../context.js';
import type { BucketInfo } from '../messages.js';
import type { Peer } from '../peer.js';
import { timeMs } from '../state.js';

export async function findBucket(
  store: Pick<ObjectStore, 'bucketSettings'>,
  bucket: string,
): Promise<BucketSettings | undefined> {
  return orUndefined(store.bucketSettings(bucket), 'bucket-not-found');
}

export async function bucketOn({ client, site }: Peer, name: string): Promise<BucketInfo | undefined> {
  return (await client.info(site, { entity: 'bucket', entityvalue: name })).Buckets.get(name);
}

/** False if the peer does not list the bucket, or lists it as deleted. */
export const isLive = (info: BucketInfo | undefined): info is BucketInfo =>
  info !== undefined && timeMs(info.bucketTimestamp) > timeMs(info.bucketDeletedTimestamp);

/** The times that identify a peer's bucket. MinIO reports only a creation time, so the others get defaults. */
export function remoteIdentity({ mts, bucketTimestamp }: BucketInfo): BucketIdentity & { readonly liveMs: number } {
  const liveMs = timeMs(bucketTimestamp);
  return { originMs: mts?.originMs ?? liveMs, replacedMs: mts?.replacedMs ?? 0, liveMs };
}

/**
 * Under this lock, a bucket is created, copied from the primary site or deleted. The lock also guards the record of the
 * bucket's deletions.
 */
export const lockingBucket = <T>({ outbox }: SiteContext, name: string, work: (lock: Held) => Promise<T>): Promise<T> =>
  outbox.locked({ kind: 'bucket-removal', name }, work);

/** Changes the times that identify a bucket, or the peers that it waits for. The change stays on this site. */
export function changeSiteState(
  { store, outbox }: Pick<SiteContext, 'store' | 'outbox'>,
  bucket: string,
  change: (state: BucketSiteState) => Partial<BucketSiteState>,
): Promise<void> {
  return outbox.exclusively(`state/${bucket}`, async (lock) => {
    const before = bucketSiteState(bucket, await store.bucketSettings(bucket));
    const after = { ...before, ...change(before) };
    if (after.awaited.length === 0) after.restoredMs = undefined;
    if (JSON.stringify(after) !== JSON.stringify(before))
      await store.under(lock).updateBucket(bucket, siteStateDocuments(after));
  });
}

export async function eachBucket({ store }: SiteContext, work: (bucket: string) => Promise<void>): Promise<void> {
  for (const { name } of await store.listBuckets()) await orUndefined(work(name), 'bucket-not-found');
}
