/** Which of the buckets that have had a name a site holds, and whether its copy is complete. */
import { orUndefined } from '../../../shared/base/index.js';
import { bucketSiteState, siteStateDocuments } from '../../../shared/bucket/index.js';
import type { BucketIdentity, BucketSettings, BucketSiteState } from '../../../shared/bucket/index.js';
import type { ObjectStore } from '../../../engine/store/index.js';
import type { SiteContext } from '../context.js';
import type { BucketInfo } from '../messages.js';
import type { Peer } from '../peer.js';
import { timeMs, type SiteState } from '../state.js';

export async function findBucket(
  store: Pick<ObjectStore, 'bucketSettings'>,
  bucket: string,
): Promise<BucketSettings | undefined> {
  return orUndefined(store.bucketSettings(bucket), 'bucket-not-found');
}

export async function bucketOn({ client, site }: Peer, name: string): Promise<BucketInfo | undefined> {
  return (await client.info(site, { entity: 'bucket', entityvalue: name, showDeleted: 'true' })).Buckets.get(name);
}

export const isLive = (info: BucketInfo | undefined): info is BucketInfo =>
  info !== undefined && timeMs(info.bucketTimestamp) > timeMs(info.bucketDeletedTimestamp);

export interface PeerBucket extends BucketIdentity {
  /** The peer has missed any later creation of the bucket on MinIO. MinIO and earlier releases of mts do not send it. */
  readonly knownUntilMs?: number | undefined;
}

export function sentIdentity({ originMs, replacedMs, liveMs, minioCreatedMs = 0 }: BucketSiteState): PeerBucket {
  return { originMs, replacedMs, knownUntilMs: Math.max(liveMs, minioCreatedMs) };
}

/** MinIO and earlier releases of mts show only a creation time. */
export const remoteIdentity = ({ mts, bucketTimestamp }: BucketInfo): PeerBucket =>
  mts ?? { originMs: timeMs(bucketTimestamp), replacedMs: 0 };

/**
 * True if MinIO's bucket was created between the deletion of this one's predecessor and this one. A third site that has kept
 * the predecessor restores it there with such a time, and with the former settings.
 * @param isDelivery MinIO's own clock can have dated that too. Only a delivery allows for this, because a third site can
 * give the new bucket such a time as well, and their comparisons would never agree.
 */
export function isRestoredPredecessor(
  { peers }: SiteState,
  { originMs, replacedMs, liveMs }: BucketSiteState,
  { peer: { isMts, clock }, remote }: { readonly peer: Peer; readonly remote: BucketInfo },
  isDelivery = false,
): boolean {
  const createdMs = timeMs(remote.bucketTimestamp);
  if (isMts || peers.length < 2 || replacedMs === 0 || [originMs, liveMs].includes(createdMs)) return false;
  const ownMs = isDelivery ? clock.toOwn(clock.latest(createdMs)) : createdMs;
  return createdMs > replacedMs && Math.min(createdMs, ownMs) < originMs;
}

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
