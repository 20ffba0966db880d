/** Applies the bucket changes that a peer sends. */
import { isDeepStrictEqual } from 'node:util';
import { isRecord, isStorageError, withLimit } from '../../../shared/base/index.js';
import {
  bucketLifecycle,
  bucketQuota,
  bucketSiteState,
  OBJECT_LOCK_DOCUMENT,
  parseLifecycle,
  parseVersioning,
  publicAccessBlock,
  replaces,
  siteStateDocuments,
  storedLifecycle,
  type BucketSettings,
  type LifecycleRule,
} from '../../../shared/bucket/index.js';
import { heldPolicy } from '../../../shared/policy/index.js';
import { APPLY_DOCUMENT, type SettingsContext } from '../../s3/index.js';
import type { SiteContext } from '../context.js';
import { SiteError } from '../errors.js';
import type { BucketItem } from '../messages.js';
import { afterCreation } from '../peer-clock.js';
import { SKEW_MS, timeMs, type Site, type SiteState } from '../state.js';
import { ownSetting } from './compare.js';
import { bucketOn, findBucket, isLive, isRestoredPredecessor, type PeerBucket } from './identity.js';
import { grantsOrDeletes, prevails, settingDigest, weakens, type DatedSetting } from './precedence.js';
import { linkBucket } from './rules.js';
import { canonicalSetting, decodeMember, expiryRules, sharedSettings, wireType, type Setting } from './settings.js';
import { unshared } from '../../../engine/cluster/index.js';

/** MinIO waits for the response while this site asks it. */
const CHECK_MS = 5000;

interface NewBucket {
  readonly liveMs: number;
  readonly objectLock: boolean;
  /** These three come only from mts. */
  readonly originMs?: number;
  readonly replacedMs?: number;
  /** The sites that may hold versions of it. */
  readonly awaited?: readonly string[];
}

/** A bucket that this site has deleted since `liveMs` is not created again. */
export async function receiveBucket(
  context: SiteContext,
  { peers }: SiteState,
  name: string,
  sent: NewBucket,
): Promise<void> {
  const { store, outbox, clock } = context;
  const { objectLock, awaited } = sent;
  const removal = { kind: 'bucket-removal', name } as const;
  const guarded = store.under(unshared('the store creates a bucket only once, and object lock is never turned off'));
  let isNew = false;
  if ((await findBucket(store, name)) === undefined) {
    if (await outbox.overrides(peers, removal, sent.liveMs)) return;
    const deletedMs = (await outbox.tombstone(removal))?.atMs ?? 0;
    const liveMs = Math.min(sent.liveMs || clock.now(), clock.now() + SKEW_MS);
    if (awaited !== undefined && liveMs <= deletedMs) return;
    const originMs = Math.min(sent.originMs || liveMs, liveMs);
    const replacedMs = Math.min(sent.replacedMs ?? (deletedMs < originMs ? deletedMs : 0), originMs - 1);
    try {
      const ids = awaited ?? peers.map(({ deploymentID }) => deploymentID);
      const documents = siteStateDocuments({
        originMs,
        replacedMs,
        liveMs,
        awaited: ids,
        isPartlyLinked: replacedMs > 0,
      });
      await guarded.makeBucket(name, { versioning: 'enabled', objectLock, createdMs: originMs, documents });
      isNew = true;
    } catch (error) {
      if (!isStorageError(error, 'bucket-exists')) throw error;
    }
  }
  const empty =
    isNew && awaited !== undefined ? peers.filter(({ deploymentID }) => !awaited.includes(deploymentID)) : [];
  // At once, so that objects that clients write here from now on are replicated.
  await linkBucket(context, name, empty);
  const settings = await store.bucketSettings(name);
  // Dated like the bucket, so that the default retention that follows prevails.
  if (objectLock && !settings.objectLockEnabled)
    await guarded.updateBucket(
      name,
      new Map([['ObjectLockConfigXML', Buffer.from(OBJECT_LOCK_DOCUMENT)]]),
      Math.max(settings.createdMs, 1),
    );
}

export async function receiveSetting(context: SiteContext, state: SiteState, item: BucketItem): Promise<void> {
  const setting = sharedSettings(state, item.mts !== undefined || item.type !== 'lc-config').find(
    (shared) => wireType(shared) === item.type,
  );
  if (setting === undefined) throw new SiteError('Replication of lifecycle expiration rules is disabled on this site');
  const { member, type } = setting;
  // MinIO's initial sync and its healing put the object lock configuration into the member for tags.
  const value = item.members[member] ?? (type === 'object-lock-config' ? item.members['tags'] : undefined);
  const shownMs = timeMs(item.updatedAt);
  const sentMs = item.mts === undefined ? await context.clients.minioTime(state.peers, shownMs) : shownMs;
  const bytes = decodeMember(member, value);
  if (
    item.mts === undefined &&
    grantsOrDeletes(setting, undefined, bytes) &&
    (await mayBeOfPredecessor(context, state, setting, item.bucket))
  )
    return;
  await applySetting(context, state, item.bucket, {
    setting,
    bytes,
    sentMs,
    shownMs,
    source: item.mts,
  });
}

/**
 * True if MinIO's first value for a recreated bucket may belong to the former one, which its healing sends as well. That
 * includes a missing response; the comparison then fetches the value.
 */
async function mayBeOfPredecessor(
  { store, clients }: SiteContext,
  state: SiteState,
  setting: Setting,
  name: string,
): Promise<boolean> {
  const settings = state.peers.length > 1 ? await findBucket(store, name) : undefined;
  const own = settings && bucketSiteState(name, settings);
  if (settings === undefined || !own?.replacedMs || ownSetting(setting, name, settings).atMs > 0) return false;
  const checks = clients.knownMinios(state.peers).map(async (site) => {
    const peer = clients.last(site);
    const remote = peer && (await bucketOn(peer, name));
    return peer !== undefined && isLive(remote) && isRestoredPredecessor(state, own, { peer, remote });
  });
  let isPossible = true;
  const checked = Promise.all(checks).then((all) => (isPossible = all.includes(true)));
  await withLimit(
    checked.catch(() => true),
    CHECK_MS,
  );
  return isPossible;
}

interface ReceivedSetting {
  readonly setting: Setting;
  /** Undefined removes it. */
  readonly bytes: Uint8Array | undefined;
  /** 0 if the peer gave no time. */
  readonly sentMs: number;
  /** That time by the peer's clock, if it has been converted. */
  readonly shownMs?: number;
  /** The time of this site's setting in a comparison. The result is void if the setting has changed since. */
  readonly comparedMs?: number;
  /** The peer and its bucket, if they are known. */
  readonly source?: (PeerBucket & { readonly from: string }) | undefined;
}

/** The later change wins. One without a time, or with an equal one, weakens nothing. */
export function applySetting(
  context: SiteContext,
  { peers }: SiteState,
  name: string,
  { setting, bytes, sentMs: convertedMs, shownMs = convertedMs, comparedMs, source }: ReceivedSetting,
): Promise<void> {
  const { store, outbox, clock, changeClock } = context;
  const subject = { kind: setting.type, name };
  return outbox.locked(subject, async (lock) => {
    const settings = await store.bucketSettings(name);
    if (comparedMs !== undefined && comparedMs !== (settings.updatedMs.get(setting.document) ?? 0)) return;
    const identity = bucketSiteState(name, settings);
    if (source !== undefined && replaces(source, identity))
      throw new SiteError(`This site still has the previous bucket with the name ${name}`);
    // It may be meant for the previous bucket. If it is not, healing fetches it.
    if (source === undefined ? identity.isPartlyLinked : replaces(identity, source)) return;
    // The deleting site's own clock has dated the deletion. That was a faster one if the time is in the future.
    const leadMs = source === undefined && identity.replacedMs <= clock.now() ? changeClock.leadMs : 0;
    if (convertedMs > 0 && convertedMs - leadMs <= identity.replacedMs) return;
    const own = ownSetting(setting, name, settings);
    const datedMs = afterCreation(convertedMs, shownMs, identity.originMs);
    const sentMs = source === undefined ? changeClock.following(own.atMs, datedMs) : datedMs;
    const sent = { bytes, atMs: sentMs > (source ?? identity).originMs ? sentMs : 0 };
    const isSame = canonicalSetting(setting, own.bytes) === canonicalSetting(setting, bytes);
    // Its time says nothing about the actions that MinIO does not see.
    if (isSame && setting.isMinioView === true) return;
    const isStored =
      isSame && (setting.type === 'lc-config' || Buffer.from(own.bytes ?? []).equals(bytes ?? Buffer.alloc(0)));
    if (
      isSame ? sent.atMs < own.atMs || (isStored && sent.atMs === own.atMs) : isOverridden(setting, own, sent, sentMs)
    )
      return;
    const { minioCreatedMs = 0 } = identity;
    const isUnaware = (source?.knownUntilMs ?? Infinity) < minioCreatedMs;
    if (
      isUnaware &&
      grantsOrDeletes(setting, own.bytes, bytes) &&
      (await hasMinioSince(context, peers, minioCreatedMs))
    )
      throw new SiteError(
        `MinIO has created the bucket ${name} again, and the sending site has yet to compare it with MinIO`,
      );
    const pending = (await Promise.all(peers.map((peer) => outbox.pending(peer, subject)))).flatMap((one) => one ?? []);
    // MinIO's healing sends back what it has, dated by when it received that.
    const isEcho = pending.some(({ replaced }) => sentMs === 0 || replaced?.includes(settingDigest(setting, bytes)));
    if (source === undefined && isEcho && (sentMs === 0 || weakens(setting, own.bytes, bytes))) return;
    // The time of the change, not of its arrival: otherwise it would override a later change that is still on its way.
    const nowMs = changeClock.now();
    const changedMs = sentMs === 0 ? Math.max(nowMs, own.atMs + 1) : Math.min(sentMs, nowMs + SKEW_MS);
    const atMs = sentMs > 0 && sent.atMs === 0 ? identity.originMs : Math.max(changedMs, identity.originMs + 1);
    const write = async (content: Uint8Array | undefined): Promise<void> => {
      // This site may have sent the replaced value to a MinIO peer, where it now looks later than this one.
      const others = peers.filter(({ deploymentID }) => source !== undefined && deploymentID !== source.from);
      if (!isSame && own.atMs > 0)
        await outbox.add(others, { ...subject, atMs, replaced: [settingDigest(setting, own.bytes)] }, lock);
      await store.under(lock).updateBucket(name, new Map([[setting.document, content ?? new Uint8Array()]]), atMs);
    };
    if (!isStored) return storeSetting(context, name, settings, { setting, bytes, write });
    const document = settings.documents.get(setting.document);
    if (document !== undefined || isRemovable(setting.type)) await write(document);
  });
}

/** Without such a peer, a site that has missed a creation at that time can no longer learn of it. */
async function hasMinioSince({ epochs }: SiteContext, peers: readonly Site[], sinceMs: number): Promise<boolean> {
  const all = await Promise.all(peers.map((site) => epochs.of(site)));
  // MinIO stores no checkpoints.
  return all.some(({ held, joinedMs = 0 }) => held === 0 && joinedMs < sinceMs);
}

function isOverridden(setting: Setting, own: DatedSetting, sent: DatedSetting, sentMs: number): boolean {
  if (sentMs > 0) return !prevails(setting, sent, own);
  return (own.bytes !== undefined || own.atMs > 0) && weakens(setting, own.bytes, sent.bytes);
}

/** MinIO sends the removal of the other two when its own site lacks them. */
const isRemovable = (type: Setting['type']): boolean => type !== 'version-config' && type !== 'object-lock-config';

interface SettingWrite extends Pick<ReceivedSetting, 'setting' | 'bytes'> {
  readonly write: (content: Uint8Array | undefined) => Promise<void>;
}

async function storeSetting(
  { store, kms, region }: SiteContext,
  bucket: string,
  settings: BucketSettings,
  { setting: { type, document, isMinioView }, bytes, write }: SettingWrite,
): Promise<void> {
  if (document === 'LifecycleConfigXML') bytes = mergedLifecycle(settings, bytes, isMinioView === true);
  if (bytes === undefined) {
    if (isRemovable(type)) await write(undefined);
    return;
  }
  if (document === 'QuotaConfigJSON') return write(checkedQuota(bytes));
  // These two are in effect on the peer, so they are stored as if they had been found on its drives.
  if (type === 'lc-config') return write(bytes);
  if (type === 'policy-config' && !publicAccessBlock(settings).has('BlockPublicPolicy'))
    return write(Buffer.from(JSON.stringify(heldPolicy(JSON.parse(Buffer.from(bytes).toString()), bucket))));
  if (type === 'version-config' && parseVersioning(bytes).status !== 'Enabled')
    throw new SiteError(`Versioning of the bucket ${bucket} cannot be suspended while site replication is enabled`);
  const sent = bytes;
  // MinIO compares these documents byte by byte, so the validated original is stored instead of its normal form.
  const keepsOriginal = type !== 'policy-config';
  const target: SettingsContext['store'] = {
    bucketSettings: (name) => store.bucketSettings(name),
    updateBucket: (_, documents) => write(keepsOriginal ? sent : documents.get(document)),
  };
  await APPLY_DOCUMENT[document](
    { store: target, kms, region: region(), events: undefined, isImport: true },
    bucket,
    () => Promise.resolve(sent),
  );
}

function checkedQuota(bytes: Uint8Array): Uint8Array | undefined {
  const sent: unknown = JSON.parse(Buffer.from(bytes).toString());
  const isValid = (limit: unknown): boolean => Number.isSafeInteger(limit) && Number(limit) >= 0;
  if (!isRecord(sent) || !isValid(sent['quota'] ?? 0) || !isValid(sent['size'] ?? 0))
    throw new SiteError('Invalid site replication message: quota: expected whole numbers of 0 or more');
  const quota = bucketQuota(bytes);
  return quota.quota + quota.size === 0 ? undefined : Buffer.from(JSON.stringify(quota));
}

/** The peer's expiration rules with this site's own transitions and rules for incomplete uploads. */
export function mergedLifecycle(
  settings: BucketSettings,
  bytes: Uint8Array | undefined,
  isMinioView: boolean,
): Uint8Array | undefined {
  const sent = bytes === undefined ? [] : expiryRules(parseLifecycle(bytes, 'stored').rules);
  const rules = new Map<string, LifecycleRule>(sent.map((rule) => [rule.id, rule]));
  for (const own of bucketLifecycle(settings)?.rules ?? []) {
    const { transitions, noncurrentTransitions, deleteMarkerDays, abortUploadDays } = own;
    const shared = rules.get(own.id);
    if (shared !== undefined) {
      // A deletion must not spread to the objects of another filter.
      const keepsActions = isMinioView && isDeepStrictEqual(own.filter, shared.filter);
      rules.set(own.id, {
        ...shared,
        transitions,
        noncurrentTransitions,
        ...(keepsActions && { deleteMarkerDays, abortUploadDays }),
      });
    } else if (expiryRules([own], isMinioView).length === 0) rules.set(own.id, own);
    else if (transitions.length + noncurrentTransitions.length > 0)
      rules.set(own.id, { ...own, expiration: undefined, noncurrent: undefined, deleteMarkerDays: undefined });
  }
  return rules.size === 0 ? undefined : Buffer.from(storedLifecycle({ rules: [...rules.values()] }));
}
