/**
 * Aligns the buckets of a joining site and their settings with those of the members.
 *
 * In a join, a site is added to a site replication, whose existing sites are the members. A returning site has
 * replicated with the members before, and is being added again. Aligning a joining site removes or replaces whatever it
 * holds that would delete or overwrite the members' data once replication starts.
 */
import { orUndefined } from '../../shared/base/index.js';
import { bucketLifecycle, bucketSiteState, NEW_VERSIONING_DOCUMENTS } from '../../shared/bucket/index.js';
import { isS3Error, readText, type S3 } from '../../shared/client/index.js';
import type { BucketDocumentName } from '../../shared/format/index.js';
import { loadJoinParts, SiteError, type Setting, type SiteContext } from '../sites/index.js';
import type { Alignment } from './alignment.js';
import { alignVersions } from './versions.js';

/** Lifecycle expiration is paused during a join. If the join fails, it resumes after this time. */
const EXPIRY_PAUSE_MS = 24 * 3_600_000;

/** For each bucket, the time since which it exists. A deletion of its name before that time does not apply to it. */
export async function liveTimes({ store }: SiteContext): Promise<Record<string, number>> {
  const times = new Map<string, number>();
  for (const { name } of await store.listBuckets()) {
    const settings = await orUndefined(store.bucketSettings(name), 'bucket-not-found');
    if (settings !== undefined) times.set(name, bucketSiteState(name, settings).liveMs);
  }
  return Object.fromEntries(times);
}

/** Aligns every bucket of this site, and returns the names of those that the members lack. */
export async function alignBuckets(alignment: Alignment): Promise<string[]> {
  const { context, members, isDryRun, signal } = alignment;
  const { changeSiteState } = await loadJoinParts();
  const created = members.map(
    ({ buckets }) => new Map(buckets.map(({ name, createdAt }) => [name, createdAt.getTime()])),
  );
  const live = members.map(({ history }) => new Map(Object.entries(history?.liveMs ?? {})));
  for (const { name } of await context.store.listBuckets()) {
    signal.throwIfAborted();
    const originMs = created[0]?.get(name);
    if (created.some((buckets) => buckets.has(name) !== (originMs !== undefined)))
      throw new SiteError(
        `Only some members have the bucket ${name}; retry when "mts admin replicate status" shows them in sync`,
      );
    const nowMs = context.clock.now();
    const theirs = live.map((times) => times.get(name) ?? 0);
    // Set `liveMs` so that an earlier deletion of a bucket with this name cannot delete this bucket, while a later
    // deletion on a member applies here too.
    if (!isDryRun)
      await changeSiteState(context, name, ({ liveMs }) => ({
        ...(originMs !== undefined && { originMs: Math.max(originMs, 1) }),
        liveMs: originMs === undefined ? Math.max(liveMs, nowMs) : Math.max(originMs, 1, ...theirs),
        joinsUntilMs: nowMs + EXPIRY_PAUSE_MS,
      }));
    await (originMs === undefined ? alignOwnBucket(alignment, name) : alignSharedBucket(alignment, name, originMs));
  }
  return (await context.store.listBuckets()).flatMap(({ name }) => (created[0]?.has(name) === true ? [] : name));
}

/**
 * Aligns a bucket that the members have too. A setting that differs from theirs is removed, and copied after the join.
 */
async function alignSharedBucket(alignment: Alignment, bucket: string, originMs: number): Promise<void> {
  const { context, joiner, members, plan } = alignment;
  const [member] = members;
  const { canonicalSetting, SETTINGS, withExpiry } = await loadJoinParts();
  const settings = await context.store.bucketSettings(bucket);
  const documents = new Map<BucketDocumentName, Uint8Array>();
  for (const setting of SETTINGS) {
    const { type, document, isMtsOnly } = setting;
    documents.set(document, settings.documents.get(document) ?? new Uint8Array());
    if (isMtsOnly && member.history === undefined) continue;
    const [own, theirs] = await Promise.all([joiner, member].map(({ s3 }) => readSetting(s3, bucket, setting)));
    if (canonicalSetting(setting, own) === canonicalSetting(setting, theirs)) continue;
    if (type === 'lc-config' && !alignment.replicatesExpiry) {
      if (canonicalSetting(setting, own) === '') continue;
      // Keep the joining site's expiration rules, unless the site is a former member and changed them after its
      // replication rules were removed. Those may have been added to empty the site, and would now delete replicas.
      const { updatedMs } = settings;
      if (!joiner.isReturning || (updatedMs.get(document) ?? 0) <= (updatedMs.get('ReplicationConfigXML') ?? 0)) {
        plan.note(joiner.name, 'expiryKept', bucket);
        continue;
      }
    }
    if (type === 'object-lock-config' && theirs === undefined)
      throw new SiteError(
        `Its bucket ${bucket} has object lock, which the members' bucket has not and which cannot be turned off. ` +
          'Remove that bucket there, or add an empty deployment',
      );
    plan.note(joiner.name, 'settingsReplaced', `${setting.resource} of ${bucket}`);
    // Versioning and Object Lock cannot be removed, so they get the members' value at once.
    let rest = type === 'version-config' || type === 'object-lock-config' ? theirs : undefined;
    if (type === 'lc-config') rest = withExpiry(bucketLifecycle(settings)?.rules ?? [], undefined, false);
    documents.set(document, rest ?? new Uint8Array());
  }
  await alignVersions(alignment, bucket, member);
  if (!alignment.isDryRun)
    await context.store.under(alignment.lock).updateBucket(bucket, documents, Math.max(originMs, 1));
}

/**
 * Reads one setting of a site's bucket; undefined if it is not set. Versioning that is not enabled is returned as
 * enabled, because the join enables it on every site.
 */
async function readSetting(s3: S3, bucket: string, { type, resource }: Setting): Promise<Uint8Array | undefined> {
  const where =
    type === 'quota-config'
      ? { plainPath: '/minio/admin/v3/get-bucket-quota', query: { bucket } }
      : { bucket, query: { [resource]: '' } };
  try {
    const text = await readText((await s3.request({ method: 'GET', ...where })).body);
    return Buffer.from(
      type !== 'version-config' || text.includes('>Enabled</Status>') ? text : NEW_VERSIONING_DOCUMENTS.enabled,
    );
  } catch (error) {
    if (isS3Error(error) && [404, 501].includes(error.status) && error.code !== 'NoSuchBucket') return undefined;
    throw error;
  }
}

/**
 * Aligns a bucket that only this site has. The members may have deleted it while a returning site was away, so such a
 * site keeps the bucket only if it holds new versions, and drops the Allow statements of its policy.
 */
async function alignOwnBucket(alignment: Alignment, bucket: string): Promise<void> {
  const { context, joiner, isDryRun, plan } = alignment;
  const { store } = context;
  const keepsVersions = await alignVersions(alignment, bucket, undefined);
  if (joiner.isReturning && !keepsVersions) {
    plan.note(joiner.name, 'bucketsRemoved', bucket);
    if (!isDryRun) await store.under(alignment.lock).deleteBucket(bucket, { force: false });
    return;
  }
  plan.noteForMembers('bucketsAdded', bucket);
  const bytes = (await store.bucketSettings(bucket)).documents.get('PolicyConfigJSON');
  if (!joiner.isReturning || bytes === undefined) return;
  const denials = (await loadJoinParts()).withoutGrants(bytes);
  if (denials === bytes) return;
  plan.note(joiner.name, 'settingsReplaced', `Allow statements in the policy of ${bucket}`);
  const rest = new Map([['PolicyConfigJSON', denials ?? new Uint8Array()]] as const);
  if (!isDryRun) await store.under(alignment.lock).updateBucket(bucket, rest);
}
