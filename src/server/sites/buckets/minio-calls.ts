/**
 * Changes a bucket on a peer site that runs MinIO or an old release of mts, with the requests that a client would use.
 */
import { NEW_VERSIONING_DOCUMENTS, parseLifecycle } from '../../../shared/bucket/index.js';
import { isS3Error, md5Header, readText } from '../../../shared/client/index.js';
import type { SiteContext } from '../context.js';
import type { BucketChange } from '../messages.js';
import { policyFor, type Peer, type PeerClient } from '../peer.js';
import type { SiteState } from '../state.js';
import { remoteDocument, withExpiry } from './documents.js';
import { findBucket, isLive } from './identity.js';
import { hasSiteRules } from './rules.js';
import { canonicalSetting, decodeSettings, SETTINGS, type Setting } from './settings.js';

export async function changeOnMinio(peer: Peer, change: BucketChange): Promise<void> {
  const { bucket } = change;
  const { s3, signal } = peer.client;
  const request = { bucket, signal, attempts: 1 };
  if (change.type === 'delete-bucket') return void (await s3.request({ ...request, method: 'DELETE' }));
  if (change.type === 'create-bucket') {
    const headers = change.objectLock ? { 'x-amz-bucket-object-lock-enabled': 'true' } : {};
    await s3.request({ ...request, method: 'PUT', headers });
  }
  for (const [setting, bytes] of decodeSettings(change.settings)) await putOnMinio(peer, bucket, setting, bytes);
}

/** Returns undefined if the bucket lacks the setting. */
export async function readOnMinio(
  { s3, signal }: PeerClient,
  bucket: string,
  { resource }: Setting,
): Promise<Buffer | undefined> {
  try {
    const { body } = await s3.request({ method: 'GET', bucket, query: { [resource]: '' }, signal });
    return Buffer.from(await readText(body));
  } catch (error) {
    if (isS3Error(error) && error.status === 404 && error.code !== 'NoSuchBucket') return undefined;
    throw error;
  }
}

export function ignoreNoBucket(error: unknown): undefined {
  if (!isS3Error(error, 'NoSuchBucket')) throw error;
}

/** Stores a shared setting in the form that the peer accepts. @param wanted undefined removes the setting */
export async function putOnMinio(
  peer: Peer,
  bucket: string,
  setting: Setting,
  wanted: Uint8Array | undefined,
): Promise<void> {
  const { client } = peer;
  let body = wanted;
  if (setting.type === 'quota-config')
    return void (await client.call('PUT', 'set-bucket-quota', { query: { bucket }, body: body ?? Buffer.from('{}') }));
  if (setting.type === 'lc-config') {
    const own = await readOnMinio(client, bucket, setting);
    body = withExpiry(own === undefined ? [] : parseLifecycle(own, 'stored').rules, wanted, !peer.isMts);
  }
  if (setting.type === 'policy-config' && body !== undefined)
    body = Buffer.from(JSON.stringify(await policyFor(peer, JSON.parse(Buffer.from(body).toString()), bucket)));
  await writeOnMinio(client, bucket, setting, body);
}

/** @param body undefined removes the setting */
export async function writeOnMinio(
  { s3, signal }: PeerClient,
  bucket: string,
  { resource }: Setting,
  body: Uint8Array | undefined,
): Promise<void> {
  const request = { bucket, query: { [resource]: '' }, signal };
  if (body === undefined) await s3.request({ ...request, method: 'DELETE' });
  else await s3.request({ ...request, method: 'PUT', body, headers: md5Header(body) });
}

/**
 * Makes a MinIO peer add the replication rules that its buckets lack. MinIO adds the rules for a new site by itself
 * only if the site was added through that MinIO.
 */
export async function linkOnMinio({ store, signal }: SiteContext, state: SiteState, peer: Peer): Promise<void> {
  const { Buckets: buckets } = await peer.client.info(peer.site, { buckets: 'true' });
  const [versioning] = SETTINGS;
  for (const [name, remote] of buckets) {
    signal.throwIfAborted();
    if (!isLive(remote) || hasSiteRules(state, peer.site, remote)) continue;
    if ((await findBucket(store, name)) === undefined) continue;
    if (!canonicalSetting(versioning, remoteDocument(versioning, remote)).includes('Enabled'))
      await putOnMinio(peer, name, versioning, Buffer.from(NEW_VERSIONING_DOCUMENTS.enabled));
    const query = { mts: '{}', bucket: name, operation: 'configure-replication' };
    await peer.client.call('PUT', 'site-replication/peer/bucket-ops', { query });
  }
}
