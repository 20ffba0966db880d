/** Sends the current state of a bucket, of one of its settings, or its deletion, to one peer. */
import type { BucketSettings } from '../../bucket/index.js';
import { isS3Error, type Marker, type VersionEntry } from '../../client/index.js';
import type { SiteContext } from '../context.js';
import type { BucketInfo } from '../messages.js';
import type { Entry } from '../outbox.js';
import type { Peer } from '../peer.js';
import { timeMs, wireTime, type SiteState } from '../state.js';
import { findBucket, receiveBucket } from './receive.js';
import { resyncBucket } from './removal.js';
import { linkBucket } from './rules.js';
import { canonicalSetting, decodeMember, encodeMember, sharedDocument, sharedSettings, wireType } from './settings.js';
import type { Setting } from './settings.js';

const CONCURRENT_HEADS = 16;

export const isLive = (info: BucketInfo | undefined): info is BucketInfo =>
  info !== undefined && timeMs(info.bucketTimestamp) > timeMs(info.bucketDeletedTimestamp);

export async function sendBucketChange(
  context: SiteContext,
  state: SiteState,
  peer: Peer,
  entry: Entry,
): Promise<void> {
  const { kind, name } = entry;
  if (kind === 'bucket-removal') return sendRemoval(context, state, peer, entry);
  const settings = await findBucket(context.store, name);
  if (settings === undefined) return;
  if (kind === 'bucket') return sendBucket(context, state, peer, entry, settings);
  const setting = sharedSettings(state, peer.isMts).find(({ type }) => type === kind);
  if (setting !== undefined) await sendSetting(peer, name, settings, setting, entry.atMs);
}

async function bucketOn({ client, site }: Peer, name: string): Promise<BucketInfo | undefined> {
  return (await client.info(site, { entity: 'bucket', entityvalue: name, showDeleted: 'true' })).Buckets.get(name);
}

async function sendBucket(
  context: SiteContext,
  state: SiteState,
  peer: Peer,
  { name, atMs, detail }: Entry,
  settings: BucketSettings,
): Promise<void> {
  const { client, site } = peer;
  if ((await context.outbox.pending(site, { kind: 'bucket-removal', name })) !== undefined)
    throw new Error('the deletion of an earlier bucket with this name is still pending');
  let remote = await bucketOn(peer, name);
  const isNew = !isLive(remote);
  // On MinIO, this operation also resets the versioning and object lock settings of an existing bucket.
  if (isNew) {
    const createdMs = Math.max(settings.createdMs, atMs);
    // The peer deleted it later; healing applies that deletion here.
    if (timeMs(remote?.bucketDeletedTimestamp) > createdMs) return;
    await client.bucketOperation(name, 'make-with-versioning', {
      createdAt: wireTime(createdMs),
      versioningEnabled: 'true',
      ...(settings.objectLockEnabled && { lockEnabled: 'true' }),
    });
    remote = await bucketOn(peer, name);
  }
  // An mts peer has deleted it later, and sends that deletion.
  if (!isLive(remote)) return;
  await linkBucket(context, name);
  const failures: unknown[] = [];
  const fail = (error: unknown): void => void failures.push(error);
  for (const setting of sharedSettings(state, peer.isMts))
    if (compareSetting(setting, settings, remote) === 'newer' || (isNew && differsInBytes(setting, settings, remote)))
      await sendSetting(peer, name, settings, setting, 0).catch(fail);
  await client.bucketOperation(name, 'configure-replication').catch(fail);
  if (detail === 'resync' && (isNew || failures.length === 0)) await resyncBucket(context, name, site);
  if (failures.length > 0) throw failures[0];
}

export const remoteDocument = ({ listed }: Setting, { members }: BucketInfo): Uint8Array | undefined =>
  decodeMember(listed, members[listed]);

export const remoteTimeMs = ({ time }: Setting, { members }: BucketInfo): number => timeMs(String(members[time]));

const differs = (setting: Setting, settings: BucketSettings, remote: BucketInfo): boolean =>
  canonicalSetting(setting, sharedDocument(setting, settings)) !==
  canonicalSetting(setting, remoteDocument(setting, remote));

/** MinIO compares XML documents byte by byte, and reports a bucket as out of sync where they differ. */
function differsInBytes(setting: Setting, settings: BucketSettings, remote: BucketInfo): boolean {
  const own = sharedDocument(setting, settings);
  if (own === undefined || !setting.document.endsWith('XML') || setting.type === 'lc-config')
    return differs(setting, settings, remote);
  return !Buffer.from(own).equals(remoteDocument(setting, remote) ?? Buffer.alloc(0));
}

/** This site's setting against the peer's. A setting as old as its bucket is a default, which any change overrides. */
export function compareSetting(
  setting: Setting,
  settings: BucketSettings,
  remote: BucketInfo,
): 'same' | 'newer' | 'older' {
  if (!differs(setting, settings, remote)) return 'same';
  const ownMs = settings.updatedMs.get(setting.document) ?? 0;
  const peerMs = remoteTimeMs(setting, remote);
  if (peerMs > timeMs(remote.bucketTimestamp)) return ownMs > Math.max(peerMs, settings.createdMs) ? 'newer' : 'older';
  if (sharedDocument(setting, settings) !== undefined) return 'newer';
  return ownMs > settings.createdMs ? 'newer' : 'older';
}

/** @param atMs 0 overrides whatever the peer has */
async function sendSetting(
  { client }: Peer,
  bucket: string,
  settings: BucketSettings,
  setting: Setting,
  atMs: number,
): Promise<void> {
  const bytes = sharedDocument(setting, settings);
  const change = { type: wireType(setting), bucket, updatedAt: wireTime(atMs) };
  try {
    await client.put('peer/bucket-meta', { ...change, [setting.member]: encodeMember(setting.member, bytes) });
  } catch (error) {
    // MinIO refuses to merge its lifecycle configuration into one without rules.
    const isEmpty = setting.type === 'lc-config' && canonicalSetting(setting, bytes) === '';
    if (!isEmpty || !isS3Error(error) || !/at least one rule/i.test(error.message)) throw error;
    await client.put('peer/bucket-meta', change);
  }
}

async function sendRemoval(context: SiteContext, state: SiteState, peer: Peer, { name, atMs }: Entry): Promise<void> {
  const remote = await bucketOn(peer, name);
  if (!isLive(remote) || timeMs(remote.bucketTimestamp) > atMs) return;
  const isDeleted = await deleteOnPeer(peer, name);
  const { outbox, store, clock, log } = context;
  if ((await findBucket(store, name)) !== undefined) {
    // Versions of the new bucket may have reached the peer's old one.
    await outbox.queue([peer.site], { kind: 'bucket', name, atMs: clock.now(), detail: 'resync' });
  } else if (!isDeleted && !peer.isMts) {
    log.warn(
      `site ${peer.site.name} holds unreplicated versions in the deleted bucket ${name}; the bucket is restored`,
    );
    const objectLock = remote.members['objectLockConfig'] !== undefined;
    await receiveBucket(context, state, name, { createdMs: clock.now(), objectLock });
    await outbox.queue(state.peers, { kind: 'bucket', name, atMs: clock.now() });
    const query = { 'replication-reset': '', arn: `arn:minio:replication::${context.deploymentId}:${name}` };
    const { body } = await peer.client.s3.request({ method: 'PUT', bucket: name, query, signal: context.signal });
    body.resume();
  }
}

/** False if the peer keeps the bucket. mts checks for unreplicated versions itself; MinIO does not. */
async function deleteOnPeer(peer: Peer, bucket: string): Promise<boolean> {
  const attempt = async (operation: string): Promise<boolean> => {
    try {
      await peer.client.bucketOperation(bucket, operation);
      return true;
    } catch (error) {
      if (isS3Error(error, 'BucketNotEmpty')) return false;
      if (isS3Error(error, 'NoSuchBucket')) return true;
      throw error;
    }
  };
  if (await attempt('delete-bucket')) return true;
  return (peer.isMts || !(await holdsUnreplicated(peer, bucket))) && attempt('force-delete-bucket');
}

async function holdsUnreplicated({ client: { s3, signal } }: Peer, bucket: string): Promise<boolean> {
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
  let marker: Marker | undefined;
  do {
    const page = await s3.listVersions(bucket, { marker, signal });
    const versions = page.entries.filter(({ isDeleteMarker }) => !isDeleteMarker);
    for (let at = 0; at < versions.length; at += CONCURRENT_HEADS)
      if ((await Promise.all(versions.slice(at, at + CONCURRENT_HEADS).map(isReplicated))).includes(false)) return true;
    marker = page.next;
  } while (marker !== undefined);
  return false;
}
