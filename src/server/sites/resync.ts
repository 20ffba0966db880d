/**
 * Resyncs a peer site: compares every version with that site, and sends what it lacks. Each bucket has its own resync
 * job, and all of them have the same ID.
 */
import { randomUUID } from 'node:crypto';
import { errorMessage } from '../../shared/base/index.js';
import { nsToMs } from '../../shared/format/index.js';
import type { ResyncStatus } from '../replication/index.js';
import { eachBucket } from './buckets/identity.js';
import { siteArn } from './buckets/rules.js';
import type { SiteContext } from './context.js';
import { SiteError } from './errors.js';
import { wireTime, type Site } from './state.js';

async function bucketResyncs(context: SiteContext, peer: Site): Promise<ResyncStatus[]> {
  const { store, replication } = context;
  const all: ResyncStatus[] = [];
  await eachBucket(context, async (bucket) => {
    const arn = siteArn(await store.bucketSettings(bucket), peer);
    const resync = (await replication.resync.status(bucket)).find((one) => one.arn === arn);
    if (resync !== undefined) all.push({ ...resync, bucket });
  });
  const [latest] = all.toSorted((a, b) => Number(b.startedNs - a.startedNs));
  return all.filter(({ id }) => id === latest?.id);
}

const isRunning = ({ state }: ResyncStatus): boolean => state === 'Ongoing' || state === 'Pending';

export async function startResync(context: SiteContext, peer: Site): Promise<object> {
  const { store, replication } = context;
  if ((await bucketResyncs(context, peer)).some(isRunning))
    throw new SiteError(`A resync to site ${peer.name} is already running; cancel it first`);
  const id = randomUUID();
  const buckets: object[] = [];
  await eachBucket(context, async (bucket) => {
    try {
      const arn = siteArn(await store.bucketSettings(bucket), peer);
      if (arn === undefined) throw new SiteError(`The bucket has no rule for site ${peer.name} yet`);
      await replication.resync.start(bucket, { arn, id });
    } catch (error) {
      buckets.push({ bucket, status: 'Failed', errorDetail: errorMessage(error) });
    }
  });
  const errorDetail = buckets.length === 0 ? undefined : `The resync of ${buckets.length} buckets did not start`;
  return { op: 'start', id, status: 'Ongoing', buckets, errorDetail };
}

export async function cancelResync(context: SiteContext, peer: Site): Promise<object> {
  const running = (await bucketResyncs(context, peer)).filter(isRunning);
  if (running[0] === undefined) throw new SiteError(`No resync to site ${peer.name} is running`);
  for (const { bucket, arn } of running) await context.replication.resync.cancel(bucket, arn);
  return { op: 'cancel', id: running[0].id, status: 'Canceled', buckets: [] };
}

/** The last resync as MinIO's real-time metrics show it; undefined if there was none. */
export async function resyncProgress(context: SiteContext, peer: Site): Promise<object | undefined> {
  const all = await bucketResyncs(context, peer);
  const [first] = all;
  if (first === undefined) return undefined;
  const sum = (value: (one: ResyncStatus) => number): number => all.reduce((total, one) => total + value(one), 0);
  const running = all.find(isRunning);
  const ended = ['Canceled', 'Failed'].find((status) => all.some(({ state }) => state === status));
  return {
    collected: wireTime(context.clock.now()),
    resyncStatus: running === undefined ? (ended ?? 'Completed') : 'Ongoing',
    startTime: wireTime(Math.min(...all.map(({ startedNs }) => nsToMs(startedNs)))),
    lastUpdate: wireTime(Math.max(...all.map(({ updatedNs }) => nsToMs(updatedNs)))),
    numBuckets: all.length,
    resyncID: first.id,
    deplID: peer.deploymentID,
    completedReplicationSize: sum((one) => one.sentBytes),
    replicationCount: sum((one) => one.sentCount),
    failedReplicationSize: sum((one) => one.failedBytes),
    failedReplicationCount: sum((one) => one.failedCount),
    failedBuckets: all.flatMap((one) => (one.state === 'Failed' || one.failedCount > 0 ? [one.bucket] : [])),
    bucket: running?.bucket,
    object: running?.key,
  };
}
