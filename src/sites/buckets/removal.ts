/** Deletes a bucket that a peer has deleted, unless this site holds versions that no peer has received. */
import { isStorageError, LIST_KEYS_MAX, StorageError } from '../../base/index.js';
import { replicationStatus } from '../../bucket/index.js';
import type { ObjectStore, VersionInfo } from '../../store/index.js';
import type { SiteContext } from '../context.js';
import { reasonOf, SiteError } from '../errors.js';
import type { Site, SiteState } from '../state.js';
import { findBucket } from './receive.js';
import { siteArn, withoutReplication } from './rules.js';

const CONCURRENT_DELETES = 32;
const FORWARDED = 'forwarded';

/** Throws bucket-not-empty if the bucket stays. */
export async function receiveRemoval(
  context: SiteContext,
  state: SiteState,
  name: string,
  isForced: boolean,
): Promise<void> {
  const { store, outbox } = context;
  await outbox.exclusively(`removal/${name}`, async () => {
    const settings = await findBucket(store, name);
    if (settings === undefined) return;
    if (await isNewerThanPeers(context, state, name))
      throw new SiteError(`The bucket ${name} was created again on this site, and the other sites do not have it yet`);
    try {
      await (isForced ? forceDelete(context, name) : store.deleteBucket(name, { force: false }));
    } catch (error) {
      if (!isForced || !isStorageError(error, 'bucket-not-empty', 'object-locked')) throw error;
      await restoreOnPeers(context, state, name, error.message);
      throw new StorageError('bucket-not-empty', error.message, { bucket: name });
    }
    // A third site that is offline now would otherwise send the bucket back. The time spares a later one of this name.
    if (state.peers.length > 1)
      await outbox.queue(state.peers, { kind: 'bucket-removal', name, atMs: settings.createdMs, detail: FORWARDED });
  });
}

async function isNewerThanPeers({ outbox }: SiteContext, { peers }: SiteState, name: string): Promise<boolean> {
  const pending = (kind: 'bucket' | 'bucket-removal'): Promise<boolean[]> =>
    Promise.all(
      peers.map(async (peer) => {
        const entry = await outbox.pending(peer, { kind, name });
        return entry !== undefined && entry.detail !== FORWARDED;
      }),
    );
  return (await pending('bucket')).every(Boolean) || (await pending('bucket-removal')).some(Boolean);
}

/** Version by version, so that a version that is written meanwhile keeps the bucket. */
async function forceDelete(context: SiteContext, bucket: string): Promise<void> {
  const { store, signal } = context;
  const check = (version: VersionInfo | undefined): void => {
    const status = version && replicationStatus(version);
    if (version === undefined || status === 'REPLICA' || status === 'COMPLETED') return;
    throw new StorageError(
      'bucket-not-empty',
      `The bucket ${bucket} holds versions that were never replicated, such as ${JSON.stringify(version.key)}`,
    );
  };
  for await (const page of pages(store, bucket, signal)) page.forEach(check);
  // Without rules, these deletions are not replicated to sites that may keep the bucket.
  await withoutReplication(context, bucket, async () => {
    for await (const page of pages(store, bucket, signal))
      for (let at = 0; at < page.length; at += CONCURRENT_DELETES)
        await Promise.all(
          page
            .slice(at, at + CONCURRENT_DELETES)
            .map(({ key, versionId }) => store.delete(bucket, key, { versionId, precondition: check })),
        );
    await store.deleteBucket(bucket, { force: false });
  });
}

async function* pages(store: ObjectStore, bucket: string, signal: AbortSignal): AsyncGenerator<readonly VersionInfo[]> {
  const options = { prefix: '', delimiter: '', limit: LIST_KEYS_MAX };
  let page = await store.listVersions(bucket, { ...options, after: '' });
  while (page.isTruncated) {
    signal.throwIfAborted();
    // The next page is read first, because its marker is a version of this one.
    const { nextKey: after = '', nextVersionId: afterVersionId = '' } = page;
    const next = await store.listVersions(bucket, { ...options, after, afterVersionId });
    yield page.versions;
    page = next;
  }
  yield page.versions;
}

/** Creates the bucket again on the sites that deleted it; they receive all its versions after that. */
async function restoreOnPeers(context: SiteContext, { peers }: SiteState, name: string, reason: string): Promise<void> {
  const { outbox, clock, log } = context;
  log.warn(`another site deleted the bucket ${name}; it is kept and restored on all sites`, { bucket: name, reason });
  await outbox.queue(peers, { kind: 'bucket', name, atMs: clock.now(), detail: 'resync' });
}

/** Sends all versions of a bucket to a site that has lost them. */
export async function resyncBucket(
  { store, replication, log }: SiteContext,
  bucket: string,
  peer: Site,
): Promise<void> {
  try {
    const arn = siteArn(await store.bucketSettings(bucket), peer);
    if (arn !== undefined) await replication.resync.start(bucket, { arn });
  } catch (error) {
    log.warn(
      `the resync of bucket ${bucket} to site ${peer.name} did not start; run "mts admin replicate resync start"`,
      {
        reason: reasonOf(error),
      },
    );
  }
}
