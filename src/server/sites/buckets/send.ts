/** Sends the current state of a bucket, or of one of its settings, to one peer. */
import { bucketSiteState } from '../../../shared/bucket/index.js';
import { isS3Error } from '../../../shared/client/index.js';
import type { SiteContext } from '../context.js';
import { RESTORED, type Entry } from '../outbox.js';
import { policyFor, type Peer } from '../peer.js';
import { timeMs, wireTime, type SiteState } from '../state.js';
import { compareSetting, differs, ownSetting, remoteDocument, type ComparedBucket } from './compare.js';
import {
  bucketOn,
  changeSiteState,
  findBucket,
  isLive,
  isRestoredPredecessor,
  remoteIdentity,
  sentIdentity,
} from './identity.js';
import { settingDigest, weakens } from './precedence.js';
import { removeFormerSettings } from './recreation.js';
import { NOT_INHERITED, reconcileIdentity, resyncBucket } from './removal.js';
import { defaultArn, linkBucket } from './rules.js';
import { canonicalSetting, encodeMember, sharedDocument, sharedSettings, wireType, type Setting } from './settings.js';

const RESYNC_RETRY_MS = 10 * 60_000;

export async function sendBucketChange(
  context: SiteContext,
  state: SiteState,
  peer: Peer,
  entry: Entry,
): Promise<void> {
  const { kind, name } = entry;
  const own = await findBucket(context.store, name);
  if (own === undefined) return;
  if ((await context.outbox.pending(peer.site, { kind: 'bucket-removal', name })) !== undefined)
    throw new Error('the deletion of an earlier bucket with this name is still pending');
  let remote = await bucketOn(peer, name);
  if (isLive(remote) && isRestoredPredecessor(state, bucketSiteState(name, own), { peer, remote }, kind === 'bucket')) {
    await replaceKeptBucket(context, state, peer, { name, remote });
    remote = await bucketOn(peer, name);
  }
  if (isLive(remote) && !(await reconcileIdentity(context, peer, name, remote)))
    throw new Error('it was deleted and created again, and one of the two sites still has the old bucket');
  if (isLive(remote)) await removeFormerSettings(context, state, peer, { name, remote });
  const settings = await context.store.bucketSettings(name);
  if (kind === 'bucket') return sendBucket(context, state, { peer, name, settings, remote }, entry);
  const setting = sharedSettings(state, peer.isMts).find(({ type }) => type === kind);
  // A peer that lacks the bucket gets the setting with it.
  if (setting === undefined || !isLive(remote)) return;
  const compared = { peer, name, settings, remote };
  const comparison = compareSetting(setting, compared);
  // MinIO dates a setting by its arrival, so a value that this change replaced can look later than the change.
  const isReplaced = !peer.isMts && entry.replaced?.includes(settingDigest(setting, remoteDocument(setting, remote)));
  if (comparison === 'newer' || (comparison === 'same' ? peer.isMts || differsInBytes(setting, compared) : isReplaced))
    await sendSetting(context, setting, compared);
}

async function sendBucket(
  context: SiteContext,
  state: SiteState,
  found: Omit<ComparedBucket, 'remote'> & { readonly remote: ComparedBucket['remote'] | undefined },
  entry: Entry,
): Promise<void> {
  const { detail } = entry;
  const { peer, name } = found;
  const { client, site } = peer;
  let { remote } = found;
  const isNew = !isLive(remote);
  // On MinIO, this operation also resets the versioning and object lock settings of an existing bucket.
  if (isNew) {
    // MinIO's record of the previous bucket's deletion can be later by its clock, and would delete this one too.
    const deletedMs = timeMs(remote?.bucketDeletedTimestamp);
    await changeSiteState(context, name, ({ liveMs }) => ({ liveMs: Math.max(liveMs, deletedMs + 1) }));
    await makeOnPeer(context, peer, name, found.settings.objectLockEnabled);
    remote = await bucketOn(peer, name);
  }
  // An mts peer has deleted it later, and sends that deletion.
  if (!isLive(remote)) return;
  await linkBucket(context, name, isNew ? [site] : []);
  const compared = { peer, name, settings: await context.store.bucketSettings(name), remote };
  const failures: unknown[] = [];
  const fail = (error: unknown): void => void failures.push(error);
  for (const setting of sharedSettings(state, peer.isMts)) {
    const isNewer = compareSetting(setting, compared) === 'newer' || lacksTime(setting, compared);
    if (isNewer || (isNew && differsInBytes(setting, compared)))
      await sendSetting(context, setting, compared).catch(fail);
  }
  await client.bucketOperation(name, 'configure-replication').catch(fail);
  if (detail === RESTORED && failures.length === 0) await resyncFromMinio(context, state, peer, entry);
  if ((detail === 'resync' || detail === RESTORED) && (isNew || failures.length === 0))
    await resyncBucket(context, name, site);
  if (failures.length > 0) throw failures[0];
}

/** Throws while MinIO may yet accept: it refuses during an earlier resync, and until it has a rule for a new site. */
async function resyncFromMinio(context: SiteContext, { sites }: SiteState, minio: Peer, entry: Entry): Promise<void> {
  const { clock, log, signal } = context;
  const { name: bucket, atMs } = entry;
  for (const site of sites.filter(({ deploymentID }) => deploymentID !== minio.site.deploymentID)) {
    const query = { 'replication-reset': '', arn: defaultArn(bucket, site) };
    try {
      (await minio.client.s3.request({ method: 'PUT', bucket, query, signal })).body.resume();
    } catch (error) {
      if (!isS3Error(error) || clock.now() - atMs < RESYNC_RETRY_MS) throw error;
      log.warn(
        `site ${minio.site.name} did not start a resync of the bucket ${bucket}; run "mts admin replicate resync start"`,
        { reason: error.message },
      );
    }
  }
}

/** Makes a former bucket that MinIO has kept the successor here. Its versions stay, and it gets the successor's settings. */
export async function replaceKeptBucket(
  context: SiteContext,
  state: SiteState,
  minio: Peer,
  { name, remote }: Pick<ComparedBucket, 'name' | 'remote'>,
): Promise<void> {
  const settings = await context.store.bucketSettings(name);
  for (const setting of sharedSettings(state, false))
    if (NOT_INHERITED.includes(setting) && differs(setting, settings, remote))
      await putSetting(minio, name, setting, sharedDocument(setting, settings));
  await makeOnPeer(context, minio, name, false);
}

export async function makeOnPeer(
  { store, deploymentId }: SiteContext,
  { client }: Peer,
  name: string,
  isLocked: boolean,
): Promise<void> {
  const { originMs, replacedMs, liveMs, awaited } = bucketSiteState(name, await store.bucketSettings(name));
  await client.bucketOperation(name, 'make-with-versioning', {
    createdAt: wireTime(liveMs),
    versioningEnabled: 'true',
    ...(isLocked && { lockEnabled: 'true' }),
    mts: JSON.stringify({ originMs, replacedMs, awaited: [...awaited, deploymentId] }),
  });
}

/** An mts peer has this value with an earlier time, as after a join. A slow clock would date its next change before this one. */
function lacksTime(setting: Setting, { peer, name, settings, remote }: ComparedBucket): boolean {
  const isEarlier = timeMs(String(remote.members[setting.time])) < ownSetting(setting, name, settings).atMs;
  return peer.isMts && isEarlier && !differs(setting, settings, remote);
}

/** MinIO compares XML documents byte by byte, and reports a bucket as out of sync where they differ. */
function differsInBytes(setting: Setting, { settings, remote }: ComparedBucket): boolean {
  const own = sharedDocument(setting, settings);
  if (own === undefined || !setting.document.endsWith('XML') || setting.type === 'lc-config')
    return differs(setting, settings, remote);
  return !Buffer.from(own).equals(remoteDocument(setting, remote) ?? Buffer.alloc(0));
}

/** Throws if the peer still has a value that protects less. */
async function sendSetting(
  context: SiteContext,
  setting: Setting,
  { peer, name, settings, remote }: ComparedBucket,
): Promise<void> {
  const bytes = sharedDocument(setting, settings);
  const mts = { from: context.deploymentId, ...sentIdentity(bucketSiteState(name, settings)) };
  const { originMs } = mts;
  // MinIO gets no time, because the comparison is made. So does an earlier release of mts for a setting without one.
  const ownMs = settings.updatedMs.get(setting.document) ?? 0;
  const isDated = peer.isMts && (remote.mts !== undefined || ownMs > originMs);
  await putSetting(peer, name, setting, bytes, isDated ? { updatedAt: wireTime(Math.max(ownMs, originMs)), mts } : {});
  const before = remoteDocument(setting, remote);
  if (!differs(setting, settings, remote) || !weakens(setting, bytes, before)) return;
  const after = await bucketOn(peer, name);
  const isKept = isLive(after) && remoteIdentity(after).originMs === remoteIdentity(remote).originMs;
  if (isKept && settingDigest(setting, remoteDocument(setting, after)) === settingDigest(setting, before))
    throw new Error('the site accepted the change, but did not apply it');
}

/** Without a time in `more`, it overrides whatever MinIO has. */
export async function putSetting(
  peer: Peer,
  bucket: string,
  setting: Setting,
  bytes: Uint8Array | undefined,
  more: object = {},
): Promise<void> {
  const { client } = peer;
  const encoded = encodeMember(setting.member, bytes);
  const value = setting.type === 'policy-config' ? await policyFor(peer, encoded, bucket) : encoded;
  const change = { type: wireType(setting), bucket, updatedAt: wireTime(0), ...more };
  try {
    await client.put('peer/bucket-meta', { ...change, [setting.member]: value });
  } catch (error) {
    // MinIO refuses to merge its lifecycle configuration into one without rules.
    const isEmpty = setting.type === 'lc-config' && canonicalSetting(setting, bytes) === '';
    if (!isEmpty || !isS3Error(error) || !/at least one rule/i.test(error.message)) throw error;
    await client.put('peer/bucket-meta', change);
  }
}
