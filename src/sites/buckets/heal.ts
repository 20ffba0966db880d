/** Compares the buckets of this site with those of a peer, and repairs what no outbox entry covers. */
import { isStorageError } from '../../base/index.js';
import type { SiteContext } from '../context.js';
import { reasonOf } from '../errors.js';
import type { BucketInfo } from '../messages.js';
import type { Peer } from '../peer.js';
import { timeMs, type SiteState } from '../state.js';
import { applySetting, findBucket, receiveBucket } from './receive.js';
import { receiveRemoval } from './removal.js';
import { linkBucket, siteArn, siteRuleId } from './rules.js';
import { compareSetting, isLive, remoteDocument, remoteTimeMs } from './send.js';
import { sharedSettings } from './settings.js';

export async function healBuckets(context: SiteContext, state: SiteState, peer: Peer): Promise<void> {
  const { store, clock, log, signal } = context;
  const startedMs = clock.now();
  const { Buckets: remote } = await peer.client.info(peer.site, { buckets: 'true', showDeleted: 'true' });
  const names = new Set([...(await store.listBuckets()).map(({ name }) => name), ...remote.keys()]);
  for (const name of names) {
    signal.throwIfAborted();
    try {
      await healBucket(context, state, peer, { name, remote: remote.get(name), startedMs });
    } catch (error) {
      if (signal.aborted) throw error;
      if (!isStorageError(error, 'bucket-not-found', 'bucket-not-empty'))
        log.warn(`comparing the bucket ${name} with site ${peer.site.name} failed; retrying`, {
          reason: reasonOf(error),
        });
    }
  }
}

interface Compared {
  readonly name: string;
  readonly remote: BucketInfo | undefined;
  /** The peer's listing is at least this new. */
  readonly startedMs: number;
}

async function healBucket(context: SiteContext, state: SiteState, peer: Peer, compared: Compared): Promise<void> {
  const { store, outbox, deploymentId } = context;
  const { name, remote, startedMs } = compared;
  const settings = await findBucket(store, name);
  if (settings === undefined) {
    // Each site sends the buckets that it has, but MinIO only those that it created last.
    if (!isLive(remote) || peer.isMts) return;
    const objectLock = remote.members['objectLockConfig'] !== undefined;
    return receiveBucket(context, state, name, { createdMs: timeMs(remote.bucketTimestamp), objectLock });
  }
  const subject = { kind: 'bucket', name } as const;
  if (settings.createdMs >= startedMs || (await outbox.pending(peer.site, subject)) !== undefined) return;
  const deletedMs = timeMs(remote?.bucketDeletedTimestamp);
  if (!isLive(remote)) {
    if (deletedMs > Math.max(settings.createdMs, 0)) return receiveRemoval(context, state, name, true);
    const hadBucket = siteArn(settings, peer.site) !== undefined;
    return outbox.queue([peer.site], {
      ...subject,
      atMs: settings.createdMs,
      detail: hadBucket ? 'resync' : undefined,
    });
  }
  await linkBucket(context, name);
  if (!Buffer.from(remote.replicationConfig, 'base64').includes(siteRuleId(deploymentId)))
    await peer.client.bucketOperation(name, 'configure-replication');
  for (const setting of sharedSettings(state, peer.isMts)) {
    const ownMs = settings.updatedMs.get(setting.document) ?? 0;
    const verdict = ownMs >= startedMs ? 'same' : compareSetting(setting, settings, remote);
    const change = { kind: setting.type, name, atMs: ownMs };
    if (verdict === 'newer' && (await outbox.pending(peer.site, change)) === undefined)
      await outbox.queue([peer.site], change);
    if (verdict !== 'older') continue;
    const sentMs = remoteTimeMs(setting, remote);
    await applySetting(context, state, name, { setting, bytes: remoteDocument(setting, remote), sentMs });
  }
}
