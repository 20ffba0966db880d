/**
 * Protects the bucket settings that MinIO loses in a join, which adds a site to site replication.
 *
 * When MinIO adds a site, it resets the default retention of its buckets and their prefixes that are excluded from
 * versioning. mts records both while MinIO waits for the response to its join request, and restores them afterwards.
 */
import { randomUUID } from 'node:crypto';
import { forEachParallel } from '../../../shared/base/index.js';
import {
  NEW_VERSIONING_DOCUMENTS,
  OBJECT_LOCK_DOCUMENT,
  parseLifecycle,
  storedLifecycle,
  type LifecycleRule,
} from '../../../shared/bucket/index.js';
import { isS3Error } from '../../../shared/client/index.js';
import { SITE_ACCESS_KEY } from '../../iam/index.js';
import { storedDocument } from '../../../shared/encoding/index.js';
import type { SiteContext } from '../context.js';
import { readMessage, siteInfoSchema } from '../messages.js';
import { PROBE_TIMEOUT_MS, type Peer, type PeerClient } from '../peer.js';
import { OWN_PREFIX, type Site } from '../state.js';
import { remoteDocument } from './documents.js';
import { bucketOn, isLive } from './identity.js';
import { ignoreNoBucket, putOnMinio, readOnMinio, writeOnMinio } from './minio-calls.js';
import { canonicalSetting, expiryRules, settingOf, SETTINGS, type Setting } from './settings.js';
import { unshared, type Held } from '../../../engine/cluster/index.js';

const PREFIX = `${OWN_PREFIX}before-join/`;
const CONCURRENT_READS = 16;
/** How long the recorded settings are kept. By then MinIO has reset every bucket, or never will. */
const RECORD_MS = 24 * 3_600_000;
const RULE_ID_PREFIX_LENGTH_MAX = 50;

const RESET_DOCUMENTS: Readonly<Partial<Record<Setting['type'], string>>> = {
  'version-config': NEW_VERSIONING_DOCUMENTS.enabled,
  'object-lock-config': OBJECT_LOCK_DOCUMENT,
};
const RESET_SETTINGS = SETTINGS.filter(({ type }) => type in RESET_DOCUMENTS);

const isReset = (setting: Setting, bytes: Uint8Array | undefined): boolean =>
  canonicalSetting(setting, bytes) === canonicalSetting(setting, Buffer.from(RESET_DOCUMENTS[setting.type] ?? ''));

/** The settings of one bucket as XML, by the type of the setting. */
const stored = storedDocument({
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

/**
 * Once expiration rules are replicated, MinIO drops `DelMarkerExpiration` from each rule that also expires versions.
 * It keeps a rule that has only this action, so such rules are split beforehand. Their effect stays the same.
 */
export async function protectMarkerRules({ log }: SiteContext, client: PeerClient): Promise<void> {
  if (!(await isMinio(client))) return;
  const lifecycle = settingOf('lc-config');
  await forEachParallel(await client.s3.listBuckets(client.signal), CONCURRENT_READS, async ({ name: bucket }) => {
    const bytes = await readOnMinio(client, bucket, lifecycle).catch(ignoreNoBucket);
    const before = bytes?.includes('<DelMarkerExpiration>') ? parseLifecycle(bytes, 'stored').rules : [];
    const rules = before.flatMap(split);
    if (rules.length === before.length) return;
    await writeOnMinio(client, bucket, lifecycle, Buffer.from(storedLifecycle({ rules })));
    log.info(`DelMarkerExpiration has a lifecycle rule of its own on site ${client.s3.alias.name} now`, { bucket });
  });
}

function split(rule: LifecycleRule): LifecycleRule[] {
  const { isEnabled, filter, isOldForm, deleteMarkerDays } = rule;
  if (deleteMarkerDays === undefined || expiryRules([rule], true).length === 0) return [rule];
  const id = `${rule.id.slice(0, RULE_ID_PREFIX_LENGTH_MAX)}-markers-${randomUUID().slice(0, 8)}`;
  return [
    { ...rule, deleteMarkerDays: undefined },
    { id, isEnabled, filter, isOldForm, deleteMarkerDays, transitions: [], noncurrentTransitions: [] },
  ];
}

async function isMinio(client: PeerClient): Promise<boolean> {
  try {
    const options = { query: { 'peer-state': 'true' }, timeoutMs: PROBE_TIMEOUT_MS };
    return !readMessage(siteInfoSchema, await client.call('GET', 'site-replication/metainfo', options)).mts;
  } catch (error) {
    // 403: that site is joining too, and has neither the shared key nor buckets.
    if (isS3Error(error) && error.status === 403) return false;
    throw error;
  }
}

async function record(context: SiteContext, client: PeerClient, bucket: string, lock: Held): Promise<void> {
  const { documents, clock } = context;
  const settings: Record<string, string> = {};
  for (const setting of RESET_SETTINGS) {
    const bytes = await readOnMinio(client, bucket, setting).catch(ignoreNoBucket);
    if (bytes && /<Status>Enabled|<Rule>/.test(bytes.toString()) && !isReset(setting, bytes))
      settings[setting.type] = bytes.toString();
  }
  if (Object.keys(settings).length > 0)
    await documents.write(PREFIX + bucket, stored.encode({ atMs: clock.now(), settings }), lock);
}

/**
 * Restores the recorded settings on MinIO where it has reset them. All sites then copy them from there.
 * @param passed the one bucket to restore, once MinIO has finished with it; its record is then deleted. By default,
 * all recorded buckets are checked.
 */
export async function restoreAfterJoin(context: SiteContext, minio: Peer, passed?: string): Promise<void> {
  const { documents, clients, clock } = context;
  const restore = async (name: string, isFinal: boolean): Promise<void> => {
    const before = await documents.load(PREFIX + name, stored);
    if (before === undefined) return;
    const remote = await bucketOn(minio, name);
    let isRestored = false;
    for (const setting of RESET_SETTINGS) {
      const text = before.settings[setting.type];
      if (text === undefined || !isLive(remote) || !isReset(setting, remoteDocument(setting, remote))) continue;
      await clients.callingMinio(() => putOnMinio(minio, name, setting, Buffer.from(text)));
      isRestored = true;
    }
    if (isRestored || isFinal) await documents.remove(PREFIX + name, unshared('the record has no further use'));
  };
  if (passed !== undefined) return restore(passed, true);
  for await (const { path, changedMs } of documents.list(PREFIX))
    await restore(path.slice(PREFIX.length), clock.now() - changedMs > RECORD_MS);
}
