/**
 * When MinIO adds a site, it resets the default retention and the versioning exceptions of all its buckets. They are
 * read while it waits for the response to its join request, and restored afterwards.
 */
import { forEachParallel } from '../../../shared/base/index.js';
import { bucketSiteState, NEW_VERSIONING_DOCUMENTS, OBJECT_LOCK_DOCUMENT } from '../../../shared/bucket/index.js';
import { isS3Error, readText } from '../../../shared/client/index.js';
import { SITE_ACCESS_KEY } from '../../iam/index.js';
import { storedDocument } from '../../../shared/encoding/index.js';
import type { SiteContext } from '../context.js';
import { readMessage, siteInfoSchema, type BucketInfo } from '../messages.js';
import type { PeerClient } from '../peer.js';
import { OWN_PREFIX, type Site, type SiteState } from '../state.js';
import { remoteDocument } from './compare.js';
import { splitMarkerRules } from './marker-rules.js';
import { settingDigest, weakens } from './precedence.js';
import { SETTINGS, sharedDocument, type Setting } from './settings.js';
import { unshared, type Held } from '../../../engine/cluster/index.js';

const PREFIX = `${OWN_PREFIX}before-join/`;
const CONCURRENT_READS = 16;
/** MinIO has reset every bucket by then, or never will. */
const RECORD_MS = 24 * 3_600_000;

const RESOURCES: Readonly<Partial<Record<Setting['type'], string>>> = {
  'version-config': 'versioning',
  'object-lock-config': 'object-lock',
};
const RESET_DOCUMENTS: typeof RESOURCES = {
  'version-config': NEW_VERSIONING_DOCUMENTS.enabled,
  'object-lock-config': OBJECT_LOCK_DOCUMENT,
};
const RESET_SETTINGS = SETTINGS.filter(({ type }) => type in RESOURCES);

interface JoinRecord {
  readonly atMs: number;
  /** XML, by the type of the setting. */
  readonly settings: Readonly<Record<string, string>>;
}

const stored = storedDocument<JoinRecord>({
  name: 'record of bucket settings',
  version: 1,
  schema: (v) => v.openFields({ atMs: v.number(), settings: v.recordOf(v.string()) }),
});

/** Throws a SiteError if the settings of a site cannot be read. */
export async function recordBeforeJoin(
  context: SiteContext,
  sites: readonly Site[],
  secretKey: string,
  lock: Held,
): Promise<void> {
  const { documents, clients, deploymentId } = context;
  for await (const { path } of documents.list(PREFIX)) await documents.remove(path, lock);
  for (const site of sites.filter(({ deploymentID }) => deploymentID !== deploymentId))
    await clients.using({ ...site, accessKey: SITE_ACCESS_KEY, secretKey }, async (client) => {
      if (!(await isMinio(client))) return;
      const buckets = await client.s3.listBuckets(client.signal);
      await forEachParallel(buckets, CONCURRENT_READS, ({ name }) => record(context, client, name, lock));
      if (sites.some((one) => one['replicate-ilm-expiry'])) await protectMarkerRules(context, client);
    });
}

/** Before a site starts to replicate expiration rules. */
export async function protectMarkerRules({ log }: SiteContext, client: PeerClient): Promise<void> {
  if (!(await isMinio(client))) return;
  await forEachParallel(await client.s3.listBuckets(client.signal), CONCURRENT_READS, async ({ name: bucket }) => {
    if (await splitMarkerRules(client, bucket))
      log.info(`DelMarkerExpiration has a lifecycle rule of its own on site ${client.s3.alias.name} now`, { bucket });
  });
}

async function isMinio(client: PeerClient): Promise<boolean> {
  try {
    return !readMessage(siteInfoSchema, await client.probe({ 'peer-state': 'true' })).mts;
  } catch (error) {
    // 403: it is joining too, and has neither the shared key nor buckets.
    if (isS3Error(error) && error.status === 403) return false;
    throw error;
  }
}

async function record(
  { documents, changeClock }: SiteContext,
  { s3, signal }: PeerClient,
  bucket: string,
  lock: Held,
): Promise<void> {
  const settings: Record<string, string> = {};
  for (const setting of RESET_SETTINGS) {
    try {
      const query = { [RESOURCES[setting.type] ?? '']: '' };
      const text = await readText((await s3.request({ method: 'GET', bucket, query, signal })).body);
      if (/<Status>Enabled|<Rule>/.test(text) && weakens(setting, Buffer.from(text), undefined))
        settings[setting.type] = text;
    } catch (error) {
      if (!isS3Error(error) || error.status !== 404) throw error;
    }
  }
  if (Object.keys(settings).length > 0)
    await documents.write(PREFIX + bucket, stored.encode({ atMs: changeClock.now(), settings }), lock);
}

/** The buckets whose settings may still be reset. */
export async function recordedBuckets({ documents, clock }: SiteContext): Promise<Set<string>> {
  const names = new Set<string>();
  for await (const { path, changedMs } of documents.list(PREFIX)) {
    if (clock.now() - changedMs < RECORD_MS) names.add(path.slice(PREFIX.length));
    else await documents.remove(path, unshared('the record has expired'));
  }
  return names;
}

/**
 * Restores the recorded settings here, and queues them for the peers. True if there were any.
 * @param remote without it, the bucket is known to have been reset
 */
export async function restoreAfterJoin(
  context: SiteContext,
  { peers }: SiteState,
  name: string,
  remote?: BucketInfo,
): Promise<boolean> {
  const { documents, store, outbox, changeClock } = context;
  const path = PREFIX + name;
  const before = await documents.load(path, stored);
  if (before === undefined) return false;
  const recorded = RESET_SETTINGS.flatMap((setting) => {
    const text = before.settings[setting.type];
    return text === undefined ? [] : [{ setting, document: Buffer.from(text) }];
  });
  if (remote && !recorded.some(({ setting, document }) => weakens(setting, document, remoteDocument(setting, remote))))
    return false;
  for (const { setting, document } of recorded) {
    const subject = { kind: setting.type, name };
    await outbox.locked(subject, async (lock) => {
      const settings = await store.bucketSettings(name);
      const own = sharedDocument(setting, settings);
      const ownMs = settings.updatedMs.get(setting.document) ?? 0;
      const isChanged = ownMs > Math.max(before.atMs, bucketSiteState(name, settings).originMs);
      const atMs = Math.max(changeClock.now(), ownMs + 1);
      const replaced = [settingDigest(setting, Buffer.from(RESET_DOCUMENTS[setting.type] ?? ''))];
      await outbox.add(peers, { ...subject, atMs, replaced }, lock);
      // A client's change since the join stays, and is sent instead.
      await store
        .under(lock)
        .updateBucket(name, new Map([[setting.document, (isChanged ? own : undefined) ?? document]]), atMs);
    });
  }
  await documents.remove(path, unshared('the recorded settings are restored'));
  return true;
}
