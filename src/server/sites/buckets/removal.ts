/**
 * Deletes a bucket that a peer has deleted. Versions that the deleting site never had are kept, and the bucket is
 * restored with them on all sites.
 */
import {
  errorMessage,
  forEachParallel,
  isStorageError,
  orUndefined,
  StorageError,
} from '../../../shared/base/index.js';
import {
  bucketSiteState,
  hasExcludedPrefix,
  isReplica,
  pendingSinceMs,
  quarantineReasonOf,
  replaces,
  sentTimeNs,
  siteStateDocuments,
  statusOf,
} from '../../../shared/bucket/index.js';
import { decodeVersion, isHidden, nsToMs, type Version } from '../../../shared/format/index.js';
import { keyPages } from '../../replication/index.js';
import type { VersionInfo } from '../../../engine/store/index.js';
import type { SiteContext } from '../context.js';
import { SiteError } from '../errors.js';
import type { BucketInfo } from '../messages.js';
import type { BucketRemoval } from '../outbox.js';
import type { Peer } from '../peer.js';
import { timeMs, type Site, type SiteState } from '../state.js';
import { bucketOn, changeSiteState, findBucket, isLive, remoteIdentity } from './identity.js';
import { defaultArn, siteArn, withoutReplication } from './rules.js';
import { SETTINGS, type Setting } from './settings.js';
import type { Held } from '../../../engine/cluster/index.js';

const CONCURRENT_DELETES = 32;

/** The settings that grant access, delete objects or describe a bucket. Its successor starts without them. */
export const NOT_INHERITED: readonly Setting[] = SETTINGS.filter(({ type }) =>
  ['policy-config', 'lc-config', 'cors-config', 'tags', 'quota-config'].includes(type),
);

/** Throws bucket-not-empty if the bucket stays. */
export function receiveRemoval(
  context: SiteContext,
  state: SiteState,
  name: string,
  removal: BucketRemoval,
): Promise<void> {
  const { store, outbox, clock, log } = context;
  const { atMs, by } = removal;
  const subject = { kind: 'bucket-removal', name, atMs } as const;
  return outbox.locked(subject, async (lock) => {
    const settings = await findBucket(store, name);
    const isCovered = settings !== undefined && bucketSiteState(name, settings).liveMs <= atMs;
    if (!isCovered && ((await outbox.tombstone(subject))?.atMs ?? 0) >= atMs) return;
    let reason: string | undefined;
    try {
      if (isCovered) await deleteBucket(context, state, name, removal, lock);
    } catch (error) {
      if (!isStorageError(error, 'bucket-not-empty')) throw error;
      reason = error.message;
    }
    await outbox.noteTombstone({ ...subject, removals: [removal] }, lock);
    // A third site that is offline now would otherwise send the bucket back.
    const others = state.peers.length > 1 ? state.peers.filter(({ deploymentID }) => deploymentID !== by) : [];
    if (isCovered) await outbox.add(others, { ...subject, removals: [removal] }, lock);
    if (reason === undefined) return;
    log.warn(`another site deleted the bucket ${name}; it is kept and restored on all sites`, { bucket: name, reason });
    await changeSiteState(context, name, () => ({ liveMs: atMs + 1 }));
    await outbox.queue(state.peers, { kind: 'bucket', name, atMs: clock.now(), detail: 'resync' });
    throw new StorageError('bucket-not-empty', reason, { bucket: name });
  });
}

/**
 * The same for MinIO and earlier releases of mts, which name neither the bucket's identity nor the deleting site.
 * @param deletedMs if the peer shows when it deleted the bucket
 */
export async function receiveUndatedRemoval(
  context: SiteContext,
  state: SiteState,
  name: string,
  { isForced, deletedMs = 0 }: { readonly isForced: boolean; readonly deletedMs?: number },
): Promise<void> {
  const { store, outbox } = context;
  const settings = await findBucket(store, name);
  if (settings === undefined) return;
  const { liveMs, replacedMs } = bucketSiteState(name, settings);
  const unsent = await Promise.all(
    state.peers.map(async (peer) => (await outbox.pending(peer, { kind: 'bucket', name })) !== undefined),
  );
  // A peer that lacks this bucket means the previous one.
  if (unsent.every(Boolean) || (replacedMs > 0 && unsent.some(Boolean) && isForced))
    throw new SiteError(`The bucket ${name} was created again on this site, and the other sites do not have it yet`);
  const mayForce = isForced && (await wasForced(context, state, name));
  await receiveRemoval(context, state, name, { atMs: Math.max(liveMs, deletedMs), isForced: mayForce, by: '' });
}

/**
 * No client can force the deletion of a replicated bucket on MinIO, but its healing forces every deletion that a peer
 * refused. So a forced one comes from an earlier release of mts. Throws while a current one may have it pending.
 */
async function wasForced({ clients }: SiteContext, { peers }: SiteState, name: string): Promise<boolean> {
  const origins = await Promise.all(
    peers.map(async (site) => {
      const peer = await clients.connect(site).catch(() => undefined);
      if (peer === undefined) return 'unknown';
      return peer.isMts && !peer.takesTombstones && !isLive(await bucketOn(peer, name));
    }),
  );
  if (origins.includes(true)) return true;
  if (!origins.includes('unknown')) return false;
  throw new SiteError(
    `The bucket ${name} is kept until all sites are online, because one may have forced its deletion`,
  );
}

async function deleteBucket(
  context: SiteContext,
  state: SiteState,
  bucket: string,
  removal: BucketRemoval,
  lock: Held,
): Promise<void> {
  const { store } = context;
  if (removal.isForced) await deleteReplicated(context, state, bucket, removal.by, lock);
  const [left] = (await store.listVersions(bucket, { prefix: '', delimiter: '', after: '', limit: 1 })).versions;
  if (left !== undefined)
    throw new StorageError(
      'bucket-not-empty',
      `The bucket ${bucket} holds versions that the deleting site did not have, such as ${JSON.stringify(left.key)}`,
    );
  // Without rules, deletions that still wait for a site do not keep the bucket.
  await withoutReplication(context, bucket, (rules) =>
    store.under(rules.under(lock)).deleteBucket(bucket, { force: false }),
  );
}

/** Version by version, so that a version that is written meanwhile keeps the bucket. */
async function deleteReplicated(
  { store, signal }: SiteContext,
  { peers }: SiteState,
  bucket: string,
  by: string,
  lock: Held,
): Promise<void> {
  const settings = await store.bucketSettings(bucket);
  const deleter = peers.find(({ deploymentID }) => deploymentID === by);
  const holders = deleter === undefined ? peers : [deleter];
  const { restoredMs = 0 } = bucketSiteState(bucket, settings);
  const quarantineReason = quarantineReasonOf(bucket, settings);
  // The site that wrote a replica decides for it.
  const wasSent = (key: string, version: Version): boolean =>
    !hasExcludedPrefix(settings, key) &&
    holders.every((peer) => {
      // The status in a backup is outdated.
      if (nsToMs(sentTimeNs(version) ?? version.modTimeNs) < restoredMs) return true;
      const arn = siteArn(settings, peer);
      if (arn !== undefined) return pendingSinceMs(settings, key, version, arn) === undefined;
      return isReplica(version) || statusOf(version, defaultArn(bucket, peer)) === 'COMPLETED';
    });
  const guarded = store.under(lock);
  const deleteKey = async (key: string, versions: readonly Version[]): Promise<void> => {
    // Markers stay with the objects that they may hide.
    const keepsObjects = versions.some((version) => version.kind === 'object' && !wasSent(key, version));
    for (const version of versions.toReversed()) {
      if (version.kind === 'object' ? !wasSent(key, version) : keepsObjects) continue;
      const precondition = (current: VersionInfo | undefined): void => {
        if (current !== undefined && current.modTimeNs !== version.modTimeNs)
          throw new StorageError('precondition-failed', `${bucket}/${key} was replaced`);
      };
      const deleting = guarded.delete(bucket, key, {
        versionId: version.versionId,
        isLocal: true,
        precondition,
        quarantineReason,
      });
      await orUndefined(deleting, 'precondition-failed', 'object-locked');
    }
  };
  for await (const page of keyPages(store, bucket, { signal }))
    await forEachParallel(page, CONCURRENT_DELETES, ({ key, versions }) =>
      deleteKey(
        key,
        versions
          .filter((entry) => !entry.header.isFreeVersion && !isHidden(entry))
          .map((entry) => decodeVersion(entry)),
      ),
    );
}

/** False while one of the two sites has a bucket that the other has deleted and created again. */
export async function reconcileIdentity(
  context: SiteContext,
  { site }: Peer,
  name: string,
  remote: BucketInfo,
): Promise<boolean> {
  const { store, outbox, deploymentId, log } = context;
  const [own, theirs] = [bucketSiteState(name, await store.bucketSettings(name)), remoteIdentity(remote)];
  if (replaces(own, theirs)) {
    const subject = { kind: 'bucket-removal', name, atMs: own.replacedMs } as const;
    const hasSurvived = timeMs(remote.bucketTimestamp) > own.replacedMs;
    if (!hasSurvived && (await outbox.pending(site, subject)) === undefined)
      await outbox.queue([site], {
        ...subject,
        removals: [{ atMs: own.replacedMs, isForced: false, by: deploymentId }],
      });
    return false;
  }
  if (!replaces(theirs, own)) return true;
  // The deletion has yet to arrive.
  if (own.liveMs <= theirs.replacedMs) return false;
  log.warn(
    `the bucket ${name} was created again on site ${site.name}; the versions that were kept here are now part of it`,
  );
  await outbox.exclusively(`state/${name}`, async (lock) => {
    const current = bucketSiteState(name, await store.bucketSettings(name));
    const { originMs, replacedMs } = theirs;
    const state = siteStateDocuments({ ...current, originMs, replacedMs, liveMs: Math.max(current.liveMs, originMs) });
    const cleared = NOT_INHERITED.map(({ document }) => [document, new Uint8Array()] as const);
    await store.under(lock).updateBucket(name, new Map([...cleared, ...state]), originMs);
  });
  return true;
}

/** Sends all versions of a bucket to a site that has lost them. */
export async function resyncBucket(
  { store, replication, log }: SiteContext,
  bucket: string,
  peer: Site,
): Promise<void> {
  try {
    const arn = siteArn(await store.bucketSettings(bucket), peer);
    if (arn !== undefined) await replication.resync.start(bucket, { arn });
  } catch (error) {
    log.warn(
      `the resync of bucket ${bucket} to site ${peer.name} did not start; run "mts admin replicate resync start"`,
      {
        reason: errorMessage(error),
      },
    );
  }
}
