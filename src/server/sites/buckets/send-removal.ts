/** Sends the deletion of a bucket to one peer. It is forced only on mts, and only if the client forced it. */
import { mapInOrder } from '../../../shared/base/index.js';
import { bucketSiteState, replaces } from '../../../shared/bucket/index.js';
import {
  INSPECTION_HEADERS,
  isS3Error,
  loadVerify,
  shownByError,
  type ListedKey,
} from '../../../shared/client/index.js';
import { msToNs, NULL_VERSION_ID } from '../../../shared/format/index.js';
import { loadTransfer } from '../../replication/index.js';
import type { SiteContext } from '../context.js';
import type { BucketInfo } from '../messages.js';
import { RESTORED, type BucketRemoval, type Entry } from '../outbox.js';
import type { Peer } from '../peer.js';
import { timeMs, type SiteState } from '../state.js';
import { remoteDocument } from './compare.js';
import { bucketOn, isLive, remoteIdentity } from './identity.js';
import { receiveBucket } from './receive.js';
import { makeOnPeer, putSetting, replaceKeptBucket } from './send.js';
import { SETTINGS } from './settings.js';

const CONCURRENT_REQUESTS = 16;

export async function sendRemoval(context: SiteContext, state: SiteState, peer: Peer, entry: Entry): Promise<void> {
  const { name, removals = [{ atMs: entry.atMs, isForced: false, by: context.deploymentId }] } = entry;
  const remote = await bucketOn(peer, name);
  const last = removals.at(-1);
  if (!isLive(remote)) {
    // It needs the tombstone all the same, because another site may send it the bucket later.
    if (peer.takesTombstones && last !== undefined) await deleteOnPeer(peer, name, last);
    return;
  }
  const removal = removals.find(({ atMs }) => timeMs(remote.bucketTimestamp) <= atMs);
  if (removal === undefined) return;
  if (removal.isForced && !peer.isMts) await deleteReplicated(peer, name);
  const isDeleted = await deleteOnPeer(peer, name, { ...removal, isForced: removal.isForced && peer.isMts });
  if (peer.takesTombstones && last !== undefined && last !== removal && isDeleted) await deleteOnPeer(peer, name, last);
  // An mts peer that keeps the bucket restores it by itself.
  if (!isDeleted && !peer.isMts)
    await restoreFromMinio(context, state, peer, { name, remote, deletedMs: last?.atMs ?? 0 });
}

/** False if the peer keeps the bucket. */
async function deleteOnPeer({ client }: Peer, bucket: string, removal: BucketRemoval): Promise<boolean> {
  try {
    const operation = removal.isForced ? 'force-delete-bucket' : 'delete-bucket';
    await client.bucketOperation(bucket, operation, { mts: JSON.stringify(removal) });
    return true;
  } catch (error) {
    if (isS3Error(error, 'BucketNotEmpty')) return false;
    if (isS3Error(error, 'NoSuchBucket')) return true;
    throw error;
  }
}

/**
 * MinIO's forced deletion would also take the versions that it never sent, and no listing rules those out, because it
 * omits `a/b` while `a` exists. So the other versions are deleted one by one, until a listing shows no more of them.
 */
async function deleteReplicated({ client: { s3, signal } }: Peer, bucket: string): Promise<void> {
  const [{ s3Side }, { deleteNullVersion, deleteVersion }] = await Promise.all([loadVerify(), loadTransfer()]);
  const destination = { s3, bucket, protocol: 'replica', signal } as const;
  const isReplicated = async (key: string, versionId: string): Promise<boolean> => {
    const head = await s3.head(bucket, key, { versionId, headers: INSPECTION_HEADERS, signal }).catch(shownByError);
    // The status of an SSE-C object cannot be read without its key. The others were deleted meanwhile.
    if (typeof head === 'string') return head !== 'sealed';
    return ['REPLICA', 'COMPLETED'].includes(String(head.headers['x-amz-replication-status']));
  };
  const deleteKey = async ({ key, versions }: ListedKey): Promise<string> => {
    let keepsObject = false;
    // The oldest is first, so that a marker stays above the objects that it hides.
    for (const { versionId, isDeleteMarker, modifiedMs } of versions.toReversed()) {
      if (isDeleteMarker ? keepsObject : !(await isReplicated(key, versionId))) keepsObject = true;
      else if (!isDeleteMarker || versionId !== NULL_VERSION_ID) await deleteVersion(destination, key, versionId);
      else await deleteNullVersion({ destination, key, isSite: false }, 'marker', msToNs(modifiedMs));
    }
    return keepsObject ? '' : key;
  };
  const side = s3Side(s3, bucket, { prefix: '', withBytes: false, signal });
  // A pass that ends with the same key as the one before it has met a version that MinIO does not delete.
  for (let [before, emptied] = ['', '']; ; [before, emptied] = [emptied, '']) {
    for await (const key of mapInOrder(side.keys(), CONCURRENT_REQUESTS, deleteKey)) emptied = key || emptied;
    if (emptied === '' || emptied === before) return;
  }
}

interface Kept {
  readonly name: string;
  readonly remote: BucketInfo;
  readonly deletedMs: number;
}

/** The versions that MinIO has kept return to all sites: in the old bucket, or in its successor if there is one. */
async function restoreFromMinio(context: SiteContext, state: SiteState, peer: Peer, kept: Kept): Promise<void> {
  const { store, outbox, clock, log } = context;
  const { name, remote, deletedMs } = kept;
  log.warn(`site ${peer.site.name} holds versions in the deleted bucket ${name}; the bucket is restored`);
  const identity = remoteIdentity(remote);
  const objectLock = remote.members['objectLockConfig'] !== undefined;
  await receiveBucket(context, state, name, { ...identity, liveMs: deletedMs + 1, objectLock });
  const isReplaced = replaces(bucketSiteState(name, await store.bucketSettings(name)), identity);
  // The later creation time keeps other sites from deleting it again. MinIO resets the versioning settings with it.
  await (isReplaced ? replaceKeptBucket(context, state, peer, kept) : makeOnPeer(context, peer, name, false));
  const [versioning] = SETTINGS;
  if (!isReplaced) await putSetting(peer, name, versioning, remoteDocument(versioning, remote));
  const change = { kind: 'bucket', name, atMs: clock.now() } as const;
  await outbox.queue(state.peers, { ...change, detail: 'resync' });
  await outbox.queue([peer.site], { ...change, detail: RESTORED });
}
