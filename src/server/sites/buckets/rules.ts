/**
 * The replication rule and remote target that every bucket has for each peer, with MinIO's names.
 *
 * A site rule is a bucket replication rule whose target is a peer site.
 */
import {
  isJoining,
  isSiteRule,
  NEW_VERSIONING_DOCUMENTS,
  replicationRules,
  siteRuleId,
  type BucketSettings,
  type ReplicationRule,
} from '../../../shared/bucket/index.js';
import { SITE_ACCESS_KEY } from '../../iam/index.js';
import type { BucketReplication, RemoteTarget } from '../../replication/index.js';
import type { SiteContext } from '../context.js';
import type { BucketInfo } from '../messages.js';
import { idsOf, sitesExcept, type Site, type SiteState } from '../state.js';
import { changeSiteState, eachBucket } from './identity.js';
import type { Held } from '../../../engine/cluster/index.js';

const PRIORITY_STEP = 10;

export const defaultArn = (bucket: string, peer: Site): string =>
  `arn:minio:replication::${peer.deploymentID}:${bucket}`;

export const siteArn = (settings: BucketSettings, peer: Site): string | undefined =>
  replicationRules(settings).find(({ id }) => id === siteRuleId(peer.deploymentID))?.arn;

/** True if the bucket that a site has listed has a rule for each of the other sites. */
export const hasSiteRules = ({ sites }: SiteState, own: Pick<Site, 'deploymentID'>, bucket: BucketInfo): boolean =>
  sites.every(
    ({ deploymentID: id }) =>
      id === own.deploymentID || Buffer.from(bucket.replicationConfig, 'base64').includes(siteRuleId(id)),
  );

/**
 * Enables versioning and gives the bucket exactly the site rules of the current peers. Other rules stay.
 * @param empty the peers that are known to hold no versions that this site lacks
 */
export async function linkBucket(context: SiteContext, bucket: string, empty: readonly Site[] = []): Promise<void> {
  const { store, recorder, replication, outbox } = context;
  // The lock keeps rules from being added again to a bucket that is being deleted, or for a site that was removed.
  await outbox.exclusively(`rules/${bucket}`, async (lock) => {
    const peers = (await recorder.state())?.peers ?? [];
    const settings = await store.bucketSettings(bucket);
    const secretKey = peers.length === 0 ? '' : await recorder.secretKey();
    // Enable versioning, dated with the bucket's creation time. With the current time, this default document would win
    // over a peer's versioning configuration that excludes prefixes.
    if (peers.length > 0 && settings.versioning !== 'enabled')
      await store
        .under(lock)
        .updateBucket(
          bucket,
          new Map([['VersioningConfigXML', Buffer.from(NEW_VERSIONING_DOCUMENTS.enabled)]]),
          Math.max(settings.createdMs, 1),
        );
    // Wait for the existing versions of each peer that gets its rule now, and keep the unfinished waits.
    await changeSiteState(context, bucket, ({ awaited }) => {
      const isAwaited = (peer: Site): boolean =>
        siteArn(settings, peer) === undefined || awaited.includes(peer.deploymentID);
      return { awaited: idsOf(sitesExcept(peers, empty).filter(isAwaited)) };
    });
    const wanted = (current: BucketReplication): BucketReplication => linked(bucket, current, peers, secretKey);
    const current = await replication.configuration.read(bucket);
    if (JSON.stringify(wanted(current)) !== JSON.stringify(current))
      await replication.configuration.editUnder(lock, bucket, wanted);
    if (isJoining(settings, 0)) await changeSiteState(context, bucket, () => ({ joinsUntilMs: undefined }));
  });
}

/** Runs `linkBucket` on each bucket that lacks the rule for a peer. @param checksAll runs it on all buckets */
export function linkBuckets(context: SiteContext, { peers }: SiteState, checksAll: boolean): Promise<void> {
  return eachBucket(context, async (bucket) => {
    context.signal.throwIfAborted();
    const settings = await context.store.bucketSettings(bucket);
    if (checksAll || peers.some((site) => siteArn(settings, site) === undefined)) await linkBucket(context, bucket);
  });
}

function linked(
  bucket: string,
  current: BucketReplication,
  peers: readonly Site[],
  secretKey: string,
): BucketReplication {
  const ids = new Set(peers.map(({ deploymentID }) => siteRuleId(deploymentID)));
  const stale = current.rules.filter(({ id }) => isSiteRule(id) && !ids.has(id));
  const rules = current.rules.filter((rule) => !stale.includes(rule));
  const isStale = ({ arn }: RemoteTarget): boolean =>
    stale.some((rule) => rule.arn === arn) && !rules.some((rule) => rule.arn === arn);
  const targets = current.targets.filter((target) => !isStale(target));
  const put = <Item>(items: Item[], before: Item | undefined, item: Item): void =>
    void (before === undefined ? items.push(item) : (items[items.indexOf(before)] = item));
  for (const peer of peers) {
    const id = siteRuleId(peer.deploymentID);
    const rule = rules.find((one) => one.id === id);
    // Releases of MinIO before 2023 chose random ARNs.
    const arn = rule?.arn ?? defaultArn(bucket, peer);
    const priority = rule?.priority ?? Math.max(0, ...rules.map((one) => one.priority)) + PRIORITY_STEP;
    const target = targets.find((one) => one.arn === arn);
    put(rules, rule, { ...rule, ...siteRule(id, arn, priority) });
    put(targets, target, { ...target, ...siteTarget(bucket, arn, peer, secretKey, target) });
  }
  return { rules, targets };
}

const siteRule = (id: string, arn: string, priority: number): ReplicationRule => ({
  id,
  isEnabled: true,
  priority,
  arn,
  prefix: '',
  tags: [],
  storageClass: '',
  deleteMarkers: true,
  deletes: true,
  existingObjects: true,
  replicaModifications: true,
});

function siteTarget(
  bucket: string,
  arn: string,
  peer: Site,
  secretKey: string,
  before: RemoteTarget | undefined,
): RemoteTarget {
  const { host, protocol } = new URL(peer.endpoint);
  const { set, bandwidthLimitPerBucket: limit } = peer.defaultbandwidth;
  return {
    arn,
    sourcebucket: bucket,
    targetbucket: bucket,
    endpoint: host,
    secure: protocol === 'https:',
    credentials: { ...before?.credentials, accessKey: SITE_ACCESS_KEY, secretKey },
    type: 'replication',
    api: 's3v4',
    deploymentID: peer.deploymentID,
    ...(peer.sync !== '' && { replicationSync: peer.sync === 'enable' }),
    // A limit of the bucket's own overrides the site's default.
    ...(set && limit > 0 && !before?.bandwidthlimit && { bandwidthlimit: limit }),
  };
}

/** Moves the buckets that have the site's former default limit to its new one. */
export function replaceBandwidth(
  { replication }: SiteContext,
  bucket: string,
  before: Site,
  after: Site,
): Promise<void> {
  const [from, bandwidthlimit] = [before, after].map((site) => site.defaultbandwidth.bandwidthLimitPerBucket);
  const hasDefault = (target: RemoteTarget): boolean =>
    target.deploymentID === after.deploymentID && (target.bandwidthlimit ?? 0) === from;
  return replication.configuration.edit(bucket, ({ targets }) => ({
    targets: targets.map((target) =>
      hasDefault(target) ? { ...target, bandwidthlimit: bandwidthlimit ?? 0 } : target,
    ),
  }));
}

/** Runs the deletion of a bucket without its rules, and restores them if it fails. */
export function withoutReplication(
  context: SiteContext,
  bucket: string,
  work: (lock: Held) => Promise<void>,
): Promise<void> {
  const { configuration } = context.replication;
  return context.outbox.exclusively(`rules/${bucket}`, async (lock) => {
    const { rules } = await configuration.read(bucket);
    await configuration.editUnder(lock, bucket, () => ({ rules: [] }));
    try {
      await work(lock);
    } catch (error) {
      // Restore the rules even if the lock was lost, because a bucket that stays must keep replicating.
      await configuration.edit(bucket, () => ({ rules }));
      throw error;
    }
  });
}
