/**
 * Protects the bucket settings that MinIO loses in a join, which adds a site to site replication.
 *
 * When MinIO adds a site, it resets the default retention of its buckets and their prefixes that are excluded from
 * versioning. mts records both while MinIO waits for the response to its join request.
 *
 * MinIO then takes two steps per bucket, each on all sites at once: `make-with-versioning` resets the settings, and
 * `configure-replication` adds the replication rules. Both rewrite all settings of the bucket without a lock, so a
 * setting that mts restores during a step can be lost again. mts therefore restores them between the steps, or else
 * after the second.
 */
import { randomUUID } from 'node:crypto';
import { forEachParallel, pause } from '../../../shared/base/index.js';
import {
  NEW_VERSIONING_DOCUMENTS,
  OBJECT_LOCK_DOCUMENT,
  parseLifecycle,
  storedLifecycle,
  type LifecycleRule,
} from '../../../shared/bucket/index.js';
import { isS3Error } from '../../../shared/client/index.js';
import { SITE_ACCESS_KEY } from '../../iam/index.js';
import { storedDocument, type SchemaOutput } from '../../../shared/encoding/index.js';
import type { SiteContext } from '../context.js';
import { SiteError } from '../errors.js';
import { readMessage, siteInfoSchema, type BucketInfo, type joinSchema } from '../messages.js';
import { PROBE_TIMEOUT_MS, type Peer, type PeerClient } from '../peer.js';
import { OWN_PREFIX, type SiteState } from '../state.js';
import { remoteDocument } from './documents.js';
import { bucketOn, isLive } from './identity.js';
import { ignoreNoBucket, putOnMinio, readOnMinio, writeOnMinio } from './minio-calls.js';
import { hasSiteRules } from './rules.js';
import { canonicalSetting, expiryRules, settingOf, SETTINGS, type Setting } from './settings.js';
import { unshared, type Held } from '../../../engine/cluster/index.js';

const PREFIX = `${OWN_PREFIX}before-join/`;
const CONCURRENT_READS = 16;
/** How long the recorded settings are kept. By then MinIO has reset every bucket, or never will. */
const RECORD_MS = 24 * 3_600_000;
const RESET_POLLS = 100;
const RESET_POLL_MS = 20;
const RESTORE_WRITES_MAX = 6;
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
  { peers: sites, svcAcctSecretKey: secretKey, mtsAligned: isAddedByMts }: SchemaOutput<typeof joinSchema>,
  lock: Held,
): Promise<void> {
  const { documents, clients, deploymentId } = context;
  for await (const { path } of documents.list(PREFIX)) await documents.remove(path, lock);
  for (const site of sites.filter(({ deploymentID }) => deploymentID !== deploymentId))
    await clients.using({ ...site, accessKey: SITE_ACCESS_KEY, secretKey }, async (client) => {
      if (!(await isMinio(client))) return;
      // If mts adds the site, MinIO resets nothing. With a record, a setting that a client removes would be restored.
      const buckets = isAddedByMts ? [] : await client.s3.listBuckets(client.signal);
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

type Recorded = Readonly<Record<string, string>>;

/** The recorded settings that MinIO has reset in this bucket. */
const lostSettings = (recorded: Recorded, remote: BucketInfo | undefined): Setting[] =>
  RESET_SETTINGS.filter(
    (setting) => setting.type in recorded && isLive(remote) && isReset(setting, remoteDocument(setting, remote)),
  );

const forget = ({ documents }: SiteContext, bucket: string): Promise<void> =>
  documents.remove(PREFIX + bucket, unshared('the record has no further use'));

/** Restores the settings that MinIO has reset, and deletes the record. All sites then copy the settings from MinIO. */
async function restore(context: SiteContext, minio: Peer, bucket: string, recorded: Recorded): Promise<void> {
  // The settings are read again after each write, because MinIO's periodic healing can rewrite the bucket meanwhile.
  for (let writes = 0; ; writes++) {
    const remote = await bucketOn(minio, bucket);
    // Keep the record, because MinIO also leaves out a bucket whose settings it cannot read at the moment.
    if (!isLive(remote)) return;
    const [lost] = lostSettings(recorded, remote);
    if (lost === undefined) return forget(context, bucket);
    if (writes === RESTORE_WRITES_MAX)
      throw new SiteError(
        `Site ${minio.site.name} reset the ${lost.resource} setting of the bucket ${bucket} in a join, and ` +
          'mts could not restore it; set it again on that site',
      );
    await context.clients.callingMinio(() => putOnMinio(minio, bucket, lost, Buffer.from(recorded[lost.type] ?? '')));
  }
}

/**
 * Waits until every MinIO site has reset the bucket, and restores it. Call this before responding to
 * `make-with-versioning`, because MinIO begins its next step only after that response. If a site does not reset the
 * bucket in time, the record is left for `restoreAfterJoin`.
 */
export async function restoreDuringJoin(context: SiteContext, { peers }: SiteState, bucket: string): Promise<void> {
  const { documents, clients, signal } = context;
  const before = await documents.load(PREFIX + bucket, stored);
  if (before === undefined) return;
  const minios = (await clients.others(peers)).filter(({ isMts }) => !isMts);
  const [first] = minios;
  for (let polls = 0; first !== undefined && polls < RESET_POLLS; polls++) {
    const remotes = await Promise.all(minios.map((minio) => bucketOn(minio, bucket)));
    if (remotes.every((remote) => lostSettings(before.settings, remote).length > 0))
      return restore(context, first, bucket, before.settings);
    await pause(RESET_POLL_MS, signal);
  }
}

/** Restores the buckets that `restoreDuringJoin` has missed, once MinIO has added their replication rules. */
export async function restoreAfterJoin(context: SiteContext, state: SiteState, minio: Peer): Promise<void> {
  const { documents, clock } = context;
  for await (const { path, changedMs } of documents.list(PREFIX)) {
    const [bucket, before] = [path.slice(PREFIX.length), await documents.load(path, stored)];
    if (before === undefined) continue;
    const remote = await bucketOn(minio, bucket);
    const isExpired = clock.now() - changedMs > RECORD_MS;
    const isFinished = isExpired || (isLive(remote) && hasSiteRules(state, minio.site, remote));
    if (isFinished && lostSettings(before.settings, remote).length > 0)
      await restore(context, minio, bucket, before.settings);
    else if (isExpired) await forget(context, bucket);
  }
}

/** Deletes the record of a bucket that MinIO has passed, unless a setting is still to be restored. */
export async function forgetIfIntact(context: SiteContext, minio: Peer, bucket: string): Promise<void> {
  const before = await context.documents.load(PREFIX + bucket, stored);
  if (before === undefined) return;
  const remote = await bucketOn(minio, bucket);
  if (isLive(remote) && lostSettings(before.settings, remote).length === 0) await forget(context, bucket);
}
