/** Sends the deletion of a bucket to one peer. It is forced there only if the client forced it. */
import { bucketSiteState, replaces } from '../../../shared/bucket/index.js';
import { isS3Error, type Marker, type VersionEntry } from '../../../shared/client/index.js';
import { loadTransfer } from '../../replication/index.js';
import type { SiteContext } from '../context.js';
import type { BucketInfo } from '../messages.js';
import { RESTORED, type BucketRemoval, type Entry } from '../outbox.js';
import type { Peer } from '../peer.js';
import { timeMs, type SiteState } from '../state.js';
import { remoteDocument } from './compare.js';
import { bucketOn, isLive, remoteIdentity } from './identity.js';
import { receiveBucket } from './receive.js';
import { NOT_INHERITED } from './removal.js';
import { makeOnPeer, putSetting } from './send.js';
import { SETTINGS, sharedSettings } from './settings.js';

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
  const mayForce = removal.isForced && (peer.isMts || !(await deleteReplicated(peer, name)));
  const isDeleted = await deleteOnPeer(peer, name, { ...removal, isForced: mayForce });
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
 * MinIO's forced deletion would also take the versions that it never sent. If it has any, only the others are deleted,
 * and the result is true.
 */
async function deleteReplicated(peer: Peer, bucket: string): Promise<boolean> {
  const { s3, signal } = peer.client;
  let hasUnreplicated = false;
  for await (const versions of classified(peer, bucket)) {
    hasUnreplicated = versions.some(({ isReplicated }) => !isReplicated);
    if (hasUnreplicated) break;
  }
  if (!hasUnreplicated) return false;
  const { deleteVersion } = await loadTransfer();
  const destination = { s3, bucket, protocol: 'replica', signal } as const;
  for await (const versions of classified(peer, bucket))
    await Promise.all(
      versions.flatMap(({ key, versionId, isReplicated }) =>
        isReplicated ? [deleteVersion(destination, key, versionId)] : [],
      ),
    );
  return true;
}

/** The object versions of a bucket on MinIO, a few at a time. */
async function* classified(
  { client: { s3, signal } }: Peer,
  bucket: string,
): AsyncGenerator<(VersionEntry & { readonly isReplicated: boolean })[], void> {
  const isReplicated = async ({ key, versionId }: VersionEntry): Promise<boolean> => {
    const headers = { 'x-minio-source-proxy-request': 'false' };
    try {
      const status = (await s3.head(bucket, key, { versionId, headers, signal })).headers['x-amz-replication-status'];
      return status === 'REPLICA' || status === 'COMPLETED';
    } catch (error) {
      // 404 and 405: deleted meanwhile. 400: SSE-C, whose status cannot be read without its key.
      if (isS3Error(error) && [400, 404, 405].includes(error.status)) return error.status !== 400;
      throw error;
    }
  };
  const list = (marker?: Marker): ReturnType<typeof s3.listVersions> => s3.listVersions(bucket, { marker, signal });
  for (let page: Awaited<ReturnType<typeof list>> | undefined = await list(); page !== undefined;) {
    const versions = page.entries.filter(({ isDeleteMarker }) => !isDeleteMarker);
    // The next page is read first, because its marker is a version of this one.
    page = page.next && (await list(page.next));
    for (let at = 0; at < versions.length; at += CONCURRENT_REQUESTS)
      yield Promise.all(
        versions
          .slice(at, at + CONCURRENT_REQUESTS)
          .map(async (one) => ({ ...one, isReplicated: await isReplicated(one) })),
      );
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
  for (const setting of sharedSettings(state, false))
    if (isReplaced && NOT_INHERITED.includes(setting) && remoteDocument(setting, remote) !== undefined)
      await putSetting(peer, name, setting, undefined);
  // The later creation time keeps other sites from deleting it again. MinIO resets the versioning settings with it.
  await makeOnPeer(context, peer, name, false);
  const [versioning] = SETTINGS;
  if (!isReplaced) await putSetting(peer, name, versioning, remoteDocument(versioning, remote));
  const change = { kind: 'bucket', name, atMs: clock.now() } as const;
  await outbox.queue(state.peers, { ...change, detail: 'resync' });
  await outbox.queue([peer.site], { ...change, detail: RESTORED });
}
