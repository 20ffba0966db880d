/**
 * Exchanges all versions of a restored bucket. Here, that is a bucket that some sites deleted, and created again
 * because another site had kept versions in it. The versions are sent by a resync, a job that compares every version
 * with the peer.
 */
import { bucketSiteState } from '../../../shared/bucket/index.js';
import type { SiteContext } from '../context.js';
import { RESTORED, type Entry } from '../outbox.js';
import type { Peer } from '../peer.js';
import type { SiteState } from '../state.js';
import { bucketOn, findBucket, isLive, remoteIdentity } from './identity.js';
import { defaultArn, siteArn } from './rules.js';

/** Throws until the peer has the restored bucket, and while an earlier resync is running. */
export async function resendBucket(
  { store, replication }: SiteContext,
  { self }: SiteState,
  peer: Peer,
  { name, detail }: Entry,
): Promise<void> {
  const settings = await findBucket(store, name);
  if (settings === undefined) return;
  const [remote, arn] = [await bucketOn(peer, name), siteArn(settings, peer.site)];
  // Wait until the peer has applied the bucket's deletion, or it would delete these versions too.
  const isBehind =
    !isLive(remote) ||
    (detail === RESTORED && remoteIdentity(remote).liveMs !== bucketSiteState(name, settings).liveMs);
  if (isBehind || arn === undefined) throw new Error('the site does not have the restored bucket yet');
  const isRunning = (await replication.resync.status(name)).some((one) => one.arn === arn && one.state === 'Ongoing');
  if (isRunning) throw new Error('an earlier resync is still running');
  if (detail === RESTORED && peer.product === 'mts') {
    const { s3, signal } = peer.client;
    const query = { 'replication-reset': '', arn: defaultArn(name, self) };
    await s3.request({ method: 'PUT', bucket: name, query, signal });
  }
  await replication.resync.start(name, { arn });
}
