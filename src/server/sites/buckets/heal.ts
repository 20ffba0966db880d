/** Compares the buckets of this site with those of a peer, and repairs what no outbox entry covers. */
import { errorMessage, isStorageError } from '../../../shared/base/index.js';
import { bucketSiteState } from '../../../shared/bucket/index.js';
import type { SiteContext } from '../context.js';
import type { BucketInfo } from '../messages.js';
import type { Peer } from '../peer.js';
import type { Refusal } from '../problems.js';
import { settingItem, skippingRefusal } from '../refusals.js';
import { timeMs, type SiteState } from '../state.js';
import { compareSetting, remoteDocument, remoteTimeMs } from './compare.js';
import { bucketOn, findBucket, isLive, isRestoredPredecessor, remoteIdentity } from './identity.js';
import { recordedBuckets, restoreAfterJoin } from './join-record.js';
import { weakens } from './precedence.js';
import { applySetting, receiveBucket } from './receive.js';
import { removeFormerSettings } from './recreation.js';
import { receiveUndatedRemoval, reconcileIdentity } from './removal.js';
import { hasSiteRule, linkBucket, siteArn } from './rules.js';
import { sharedDocument, sharedSettings } from './settings.js';

const JOIN_MS = 5 * 60_000;

export async function healBuckets(context: SiteContext, state: SiteState, peer: Peer): Promise<void> {
  const { store, clock, log, signal } = context;
  const startedMs = clock.now();
  const refusals = context.problems.refusals(peer.site.deploymentID);
  const { Buckets: remote } = await peer.client.info(peer.site, { buckets: 'true', showDeleted: 'true' });
  const names = new Set([...(await store.listBuckets()).map(({ name }) => name), ...remote.keys()]);
  const recorded = await recordedBuckets(context);
  for (const name of names) {
    signal.throwIfAborted();
    try {
      await healBucket(context, state, peer, {
        name,
        remote: remote.get(name),
        startedMs,
        isRecorded: recorded.has(name),
        refusals,
      });
    } catch (error) {
      if (signal.aborted) throw error;
      if (!isStorageError(error, 'bucket-not-found', 'bucket-not-empty'))
        log.warn(`comparing the bucket ${name} with site ${peer.site.name} failed; retrying`, {
          reason: errorMessage(error),
        });
    }
  }
}

interface Compared {
  readonly name: string;
  readonly remote: BucketInfo | undefined;
  /** The peer's listing is at least this new. */
  readonly startedMs: number;
  /** A join may have reset its settings. */
  readonly isRecorded: boolean;
  /** Of the peer's changes, from before its listing. */
  readonly refusals: readonly Refusal[];
}

async function healBucket(context: SiteContext, state: SiteState, peer: Peer, compared: Compared): Promise<void> {
  const { store, outbox, deploymentId } = context;
  const { name, remote, startedMs } = compared;
  const settings = await findBucket(store, name);
  if (settings === undefined) {
    if (!isLive(remote)) return;
    // Each site sends the buckets that it has, but MinIO only those that it created last.
    if (peer.isMts) return repeatRemoval(context, peer, name, remote);
    const objectLock = remote.members['objectLockConfig'] !== undefined;
    return receiveBucket(context, state, name, { liveMs: timeMs(remote.bucketTimestamp), objectLock });
  }
  const subject = { kind: 'bucket', name } as const;
  for (const kind of ['bucket', 'bucket-removal'] as const)
    if ((await outbox.pending(peer.site, { kind, name })) !== undefined) return;
  if (!isLive(remote)) {
    // The bucket may have been created since the listing.
    const current = await bucketOn(peer, name);
    const deletedMs = timeMs(current?.bucketDeletedTimestamp);
    if (isLive(current)) return;
    const { liveMs } = bucketSiteState(name, settings);
    if (deletedMs > liveMs) return receiveUndatedRemoval(context, state, name, { isForced: false, deletedMs });
    const hadBucket = siteArn(settings, peer.site) !== undefined;
    return outbox.queue([peer.site], { ...subject, atMs: liveMs, detail: hadBucket ? 'resync' : undefined });
  }
  // The listing may show the previous bucket with this name.
  if (settings.createdMs >= startedMs && settings.createdMs <= context.clock.now()) return;
  const own = bucketSiteState(name, settings);
  if (isRestoredPredecessor(state, own, { peer, remote }))
    return outbox.queue([peer.site], { ...subject, atMs: own.liveMs });
  if (!(await reconcileIdentity(context, peer, name, remote))) return;
  await removeFormerSettings(context, state, peer, { name, remote });
  await linkBucket(context, name);
  // MinIO ends its first synchronization if this call overlaps with its own.
  const isJoining = !peer.isMts && state.peers.length === 1 && startedMs - state.updatedMs < JOIN_MS;
  if (!isJoining && !hasSiteRule(remote, deploymentId))
    await peer.client.bucketOperation(name, 'configure-replication');
  if (compared.isRecorded && !peer.isMts && (await restoreAfterJoin(context, state, name, remote))) return;
  const current = await store.bucketSettings(name);
  const source = { ...remoteIdentity(remote), from: peer.site.deploymentID };
  for (const setting of sharedSettings(state, peer.isMts)) {
    const change = { kind: setting.type, name, atMs: current.updatedMs.get(setting.document) ?? 0 };
    // No change is pending when this decides, but one that a third site has made may still be on its way.
    const isDelivered = (info: BucketInfo): boolean =>
      state.peers.length === 1 || !weakens(setting, sharedDocument(setting, current), remoteDocument(setting, info));
    const compare = (info: BucketInfo | undefined): string =>
      isLive(info)
        ? compareSetting(setting, { peer, name, settings: current, remote: info }, isDelivered(info))
        : 'same';
    const isSame = compare(remote) === 'same';
    const refusal = compared.refusals.find((one) => one.kind === setting.type && one.name === name);
    if (isSame && refusal !== undefined) context.problems.endRefusal(refusal);
    if (isSame || (await outbox.pending(peer.site, change)) !== undefined) continue;
    // A change may have been delivered since the listing.
    const latest = await bucketOn(peer, name);
    if (compare(latest) === 'newer') await outbox.queue([peer.site], change);
    if (latest === undefined || compare(latest) !== 'older') continue;
    const sentMs = Math.max(remoteTimeMs(peer, setting, latest, isDelivered(latest)), source.originMs);
    const received = { setting, bytes: remoteDocument(setting, latest), sentMs, source, comparedMs: change.atMs };
    await skippingRefusal(context, [peer.site], settingItem(setting.type, name), () =>
      applySetting(context, state, name, received),
    );
  }
}

/** This site refuses a bucket that it has deleted. The peer deletes it too if it is empty, and otherwise restores it. */
async function repeatRemoval({ outbox }: SiteContext, peer: Peer, name: string, remote: BucketInfo): Promise<void> {
  const subject = { kind: 'bucket-removal', name } as const;
  const { atMs = 0 } = (await outbox.tombstone(subject)) ?? {};
  if (
    peer.takesTombstones &&
    timeMs(remote.bucketTimestamp) <= atMs &&
    (await outbox.pending(peer.site, subject)) === undefined
  )
    await outbox.queue([peer.site], { ...subject, atMs });
}
