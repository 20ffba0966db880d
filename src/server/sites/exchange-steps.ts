/**
 * The steps that send a peer site what it may lack, for example after a join or its restore from a backup. Each step
 * yields cursors, the positions at which it can resume after an interruption.
 */
import { errorMessage, forEachParallel, isRejectionStatus, orUndefined, pause } from '../../shared/base/index.js';
import { isS3Error } from '../../shared/client/index.js';
import { isHidden, msToNs, NULL_VERSION_ID } from '../../shared/format/index.js';
import { keyPages, loadTransfer } from '../replication/index.js';
import { findBucket, isLive } from './buckets/identity.js';
import { siteArn } from './buckets/rules.js';
import type { SiteContext } from './context.js';
import type { DeletedVersion } from './deletion-log.js';
import type { ExchangeStep } from './epochs.js';
import type { Peer } from './peer.js';

const CONCURRENCY = 16;
const KEY_ATTEMPTS = 4;
const KEY_RETRY_MS = 1000;

type Step = (context: SiteContext, peer: Peer, cursor: string) => AsyncIterable<string>;

export const STEPS: Readonly<Partial<Record<ExchangeStep, Step>>> = {
  deletions: sendDeletions,
  versions: sendVersions,
};

/** Logs and skips an item that the peer refuses, so that it blocks no other. */
const skipRefused =
  ({ log }: SiteContext, { site }: Peer, name: string) =>
  (error: unknown): void => {
    const isRefused = isS3Error(error)
      ? isRejectionStatus(error.status, error.code)
      : (error as Error).name === 'TransferRefusal';
    if (!isRefused) throw error;
    log.warn(`site ${site.name} refused a change; see "mts replicate verify"`, { name, reason: errorMessage(error) });
  };

async function* sendDeletions(context: SiteContext, peer: Peer, cursor: string): AsyncGenerator<string, void> {
  const { deletions } = context;
  const { Buckets: remote } = await peer.client.info(peer.site, { buckets: 'true' });
  for await (const { path, versions } of deletions.segments(cursor)) {
    const applicable = versions.filter(({ bucket }) => isLive(remote.get(bucket)));
    await forEachParallel(applicable, CONCURRENCY, (version) =>
      repeatDeletion(context, peer, version).catch(skipRefused(context, peer, `${version.bucket}/${version.key}`)),
    );
    yield path;
  }
}

async function repeatDeletion({ store, signal }: SiteContext, peer: Peer, version: DeletedVersion): Promise<void> {
  const { bucket, key, versionId, modifiedMs } = version;
  const own =
    (await findBucket(store, bucket)) && (await orUndefined(store.records.ofKey(bucket, key), 'bucket-not-found'));
  // The version exists here again (rewritten, or restored from a backup), so its deletion must not be sent.
  if (own?.some((entry) => entry.header.versionId === versionId && !isHidden(entry)) === true) return;
  const { deleteNullVersion, deleteVersion, inspectVersion } = await loadTransfer();
  const destination = { s3: peer.client.s3, bucket, protocol: 'replica', signal } as const;
  if (versionId !== NULL_VERSION_ID) return deleteVersion(destination, key, versionId);
  const found = await inspectVersion(destination, key, versionId);
  if (found !== 'absent')
    await deleteNullVersion({ destination, key, isSite: true }, found, msToNs(modifiedMs + 1) - 1n);
}

/** Compares every version with the peer, whatever its status says. The cursor is `BUCKET/KEY`. */
async function* sendVersions(context: SiteContext, peer: Peer, cursor: string): AsyncGenerator<string, void> {
  const { store, signal } = context;
  const [firstBucket = ''] = cursor.split('/', 1);
  if (!peer.isSettled) throw new Error('the site has not sent its deletions yet');
  const names = (await store.listBuckets()).map(({ name }) => name).filter((name) => name >= firstBucket);
  for (const bucket of names.sort()) {
    const after = bucket === firstBucket ? cursor.slice(bucket.length + 1) : '';
    const arn = siteArn(await store.bucketSettings(bucket), peer.site);
    if (arn === undefined) throw new Error(`the bucket ${bucket} has no rule for the site yet`);
    for await (const page of keyPages(store, bucket, { after, signal })) {
      await forEachParallel(page, CONCURRENCY, ({ key }) => sendKey(context, { bucket, arn }, key));
      yield `${bucket}/${page.at(-1)?.key ?? after}`;
    }
  }
}

/**
 * Sends one key. A version that fails stays queued in bucket replication, which repeats it later. This function
 * retries, because the first failures of an outage come before the peer is known to be offline.
 */
async function sendKey(
  { replication, signal }: SiteContext,
  target: { bucket: string; arn: string },
  key: string,
): Promise<void> {
  for (let attempt = 0; attempt < KEY_ATTEMPTS; attempt++) {
    const result = await replication.resync.sendKey(target, key, signal);
    if (result?.remaining === undefined)
      throw new Error(`${target.bucket}/${key}: ${result?.failure?.message ?? 'see "mts replicate status"'}`);
    if (result.failure?.isRejection !== false) return;
    await pause(KEY_RETRY_MS, signal);
  }
}
