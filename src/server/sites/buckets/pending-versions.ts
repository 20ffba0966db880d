/**
 * Finds out which of the versions that one site lacks will still be sent by its peer. The others must not be awaited: a
 * lifecycle rule may have expired them on the site that lacks them.
 */
import { pendingSinceMs } from '../../../shared/bucket/index.js';
import type { VersionEntry } from '../../../shared/client/index.js';
import { decodeVersion, isHidden } from '../../../shared/format/index.js';
import { loadTransfer } from '../../replication/index.js';
import type { SiteContext } from '../context.js';
import { missingReplySchema, readMessage, type MissingVersions } from '../messages.js';
import type { Peer } from '../peer.js';
import type { Site, SiteState } from '../state.js';
import { siteArn } from './rules.js';

export async function firstPending(
  { self, peers }: SiteState,
  { client, epoch }: Peer,
  bucket: string,
  missing: readonly VersionEntry[],
): Promise<VersionEntry | undefined> {
  if (missing.length === 0) return undefined;
  if (epoch !== undefined) {
    const versions = missing.map(({ key, versionId }) => ({ key, versionId }));
    const reply = await client.ask('peer/missing', { from: self.deploymentID, bucket, versions });
    return missing[readMessage(missingReplySchema, reply).firstPending];
  }
  if (peers.length === 1) return missing[0];
  // Skip the peer's replicas: it does not pass them on, so they are awaited from the site that wrote them.
  const { inspectVersion } = await loadTransfer();
  const destination = { s3: client.s3, bucket, protocol: 'replica', signal: client.signal } as const;
  for (const one of missing) {
    const found = await inspectVersion(destination, one.key, one.versionId);
    if (typeof found !== 'object' || found.headers['x-amz-replication-status'] !== 'REPLICA') return one;
  }
  return undefined;
}

/**
 * Answers another site's `firstPending` call: the index of the first of `versions` that this site will still send
 * there, or -1. A version's replication status cannot tell while the bucket has no rule for that site, or while all its
 * versions are about to be compared or sent again, as in a resync. The result is then 0, so that the other site keeps
 * waiting.
 */
export async function indexOfPending(
  context: SiteContext,
  site: Site,
  { bucket, versions }: MissingVersions,
): Promise<number> {
  const { store, epochs, outbox, replication } = context;
  const settings = await store.bucketSettings(bucket);
  const arn = siteArn(settings, site);
  if (arn === undefined || (await epochs.of(site)).steps.length > 0) return 0;
  if ((await outbox.pending(site, { kind: 'bucket', name: bucket })) !== undefined) return 0;
  if ((await replication.resync.status(bucket)).some((one) => one.arn === arn && one.state === 'Ongoing')) return 0;
  let records: Awaited<ReturnType<typeof store.records.ofKey>> = [];
  for (const [index, { key, versionId }] of versions.entries()) {
    if (key !== versions[index - 1]?.key) records = await store.records.ofKey(bucket, key);
    const entry = records.find((one) => one.header.versionId === versionId && !isHidden(one));
    if (entry !== undefined && pendingSinceMs(settings, key, decodeVersion(entry), arn) !== undefined) return index;
  }
  return -1;
}
