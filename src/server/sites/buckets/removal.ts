/**
 * Deletes a bucket on one site. If it holds versions that the deleting site never had, those and the bucket are kept.
 */
import { forEachParallel, orUndefined, pause, StorageError } from '../../../shared/base/index.js';
import {
  awaitsDeletion,
  bucketSiteState,
  hasExcludedPrefix,
  isReplica,
  pendingSinceMs,
  quarantineReasonOf,
  sentTimeNs,
  statusOf,
} from '../../../shared/bucket/index.js';
import { decodeVersion, isHidden, nsToMs, type Version, type XlVersionEntry } from '../../../shared/format/index.js';
import { keyPages } from '../../replication/index.js';
import type { Held } from '../../../engine/cluster/index.js';
import type { VersionInfo } from '../../../engine/store/index.js';
import type { SiteContext } from '../context.js';
import { findSite, type SiteState } from '../state.js';
import { defaultArn, siteArn, withoutReplication } from './rules.js';

const CONCURRENT_KEYS = 32;
/** The versions of one key that are deleted at a time. Concurrent deletions share a transaction. */
const CONCURRENT_VERSIONS = 1000;
const DRAIN_POLL_MS = 200;
/** If the unsent deletions do not advance for this many polls, a site is taken to be offline and the wait ends. */
const DRAIN_POLLS = 50;

const notEmpty = (bucket: string, reason: string): StorageError =>
  new StorageError('bucket-not-empty', `The bucket ${bucket} ${reason}`, { bucket });

/** Leaves out what clients do not see: the records of unsent deletions, and of data to remove from a tier. */
const visible = (versions: readonly XlVersionEntry[]): XlVersionEntry[] =>
  versions.filter((entry) => !entry.header.isFreeVersion && !isHidden(entry));

async function hasVersions({ store }: SiteContext, bucket: string): Promise<boolean> {
  return (await store.listVersions(bucket, { prefix: '', delimiter: '', after: '', limit: 1 })).versions.length > 0;
}

/**
 * The first key with a deletion that has not been sent to some site. If the bucket were deleted here now, that site
 * would keep the version.
 */
async function firstUnsentDeletion({ store, signal }: SiteContext, bucket: string): Promise<string | undefined> {
  const settings = await store.bucketSettings(bucket);
  const isUnsent = (entry: XlVersionEntry): boolean =>
    !entry.header.isFreeVersion && isHidden(entry) && awaitsDeletion(settings, decodeVersion(entry));
  for await (const page of keyPages(store, bucket, { signal }))
    for (const { key, versions } of page) if (versions.some(isUnsent)) return key;
  return undefined;
}

/** Throws bucket-not-empty where a client's deletion without force would fail on this site. */
export async function requireEmpty(context: SiteContext, bucket: string): Promise<void> {
  if (await hasVersions(context, bucket)) throw notEmpty(bucket, 'is not empty');
  if ((await firstUnsentDeletion(context, bucket)) !== undefined)
    throw notEmpty(bucket, 'has deletions that are not replicated yet. Retry when all sites are online');
}

/** Throws while the bucket still awaits a peer's existing versions, because it may only seem to be empty. */
export async function requireCaughtUp({ store }: SiteContext, { peers }: SiteState, bucket: string): Promise<void> {
  const { awaited } = bucketSiteState(bucket, await store.bucketSettings(bucket));
  const names = peers.flatMap(({ deploymentID, name }) => (awaited.includes(deploymentID) ? [name] : []));
  if (names.length > 0)
    throw notEmpty(
      bucket,
      `may hold objects on site ${names.join(' and ')} that have not been replicated here yet. See "mts admin replicate status"`,
    );
}

/**
 * Deletes every version as a client would, and waits until the other sites have these deletions or stop taking them.
 */
export async function deleteEverywhere(context: SiteContext, bucket: string, lock: Held): Promise<void> {
  const { store, signal } = context;
  const guarded = store.under(lock);
  for await (const page of keyPages(store, bucket, { signal }))
    await forEachParallel(page, CONCURRENT_KEYS, ({ key, versions }) =>
      forEachParallel(visible(versions).reverse(), CONCURRENT_VERSIONS, async ({ header: { versionId } }) => {
        await guarded.delete(bucket, key, { versionId });
      }),
    );
  for (let [last, polls] = ['', 0]; polls < DRAIN_POLLS; polls++) {
    const key = await firstUnsentDeletion(context, bucket);
    if (key === undefined) return;
    if (key !== last) [last, polls] = [key, 0];
    await pause(DRAIN_POLL_MS, signal);
  }
}

/**
 * Returns false if the bucket has versions. Unsent deletions do not prevent it, because the bucket's replication rules
 * are removed first.
 */
export async function deleteIfEmpty(context: SiteContext, bucket: string, lock: Held): Promise<boolean> {
  if (await hasVersions(context, bucket)) return false;
  const deleted = withoutReplication(context, bucket, (rules) =>
    context.store.under(rules.under(lock)).deleteBucket(bucket, { force: false }),
  ).then(() => true);
  return (await orUndefined(deleted, 'bucket-not-empty')) ?? false;
}

/**
 * Applies a forced deletion of the bucket on the site `by` (a deployment ID): deletes the versions that were replicated
 * to that site, and keeps the rest. Versions are deleted one by one, so that one that is written meanwhile survives.
 */
export async function deleteReplicated(
  { store, signal }: SiteContext,
  { peers }: SiteState,
  bucket: string,
  by: string,
  lock: Held,
): Promise<void> {
  const settings = await store.bucketSettings(bucket);
  const deleter = findSite(peers, by);
  const holders = deleter === undefined ? peers : [deleter];
  const { restoredMs = 0 } = bucketSiteState(bucket, settings);
  const quarantineReason = quarantineReasonOf(bucket, settings);
  // A replica counts as sent: the site that wrote the version decides whether to keep it.
  const wasSent = (key: string, version: Version): boolean =>
    !hasExcludedPrefix(settings, key) &&
    holders.every((peer) => {
      // A version from before this site was restored from a backup counts as sent, because its replication status in
      // the backup is outdated.
      if (nsToMs(sentTimeNs(version) ?? version.modTimeNs) < restoredMs) return true;
      const arn = siteArn(settings, peer);
      if (arn !== undefined) return pendingSinceMs(settings, key, version, arn) === undefined;
      return isReplica(version) || statusOf(version, defaultArn(bucket, peer)) === 'COMPLETED';
    });
  const guarded = store.under(lock);
  const deleteKey = async (key: string, entries: readonly XlVersionEntry[]): Promise<void> => {
    const versions = visible(entries).map((entry) => decodeVersion(entry));
    // If an object version is kept, so are the key's delete markers, or the object would become visible again.
    const keepsObjects = versions.some((version) => version.kind === 'object' && !wasSent(key, version));
    await forEachParallel(versions.toReversed(), CONCURRENT_VERSIONS, async (version) => {
      if (version.kind === 'object' ? !wasSent(key, version) : keepsObjects) return;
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
    });
  };
  for await (const page of keyPages(store, bucket, { signal }))
    await forEachParallel(page, CONCURRENT_KEYS, ({ key, versions }) => deleteKey(key, versions));
}
