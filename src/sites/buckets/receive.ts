/** Applies the bucket changes that a peer sends. */
import { isStorageError } from '../../base/index.js';
import {
  bucketLifecycle,
  bucketQuota,
  parseLifecycle,
  parseVersioning,
  storedLifecycle,
  OBJECT_LOCK_DOCUMENT,
  type BucketSettings,
  type LifecycleRule,
} from '../../bucket/index.js';
import { APPLY_DOCUMENT, type SettingsContext } from '../../s3/index.js';
import type { ObjectStore } from '../../store/index.js';
import type { SiteContext } from '../context.js';
import { SiteError } from '../errors.js';
import type { BucketItem } from '../messages.js';
import { timeMs, type SiteState } from '../state.js';
import { linkBucket } from './rules.js';
import { canonicalSetting, decodeMember, expiryRules, sharedDocument, sharedSettings, wireType } from './settings.js';
import type { Setting } from './settings.js';

export async function findBucket(store: ObjectStore, bucket: string): Promise<BucketSettings | undefined> {
  try {
    return await store.bucketSettings(bucket);
  } catch (error) {
    if (isStorageError(error, 'bucket-not-found')) return undefined;
    throw error;
  }
}

/** A bucket that this site has deleted since `createdMs` is not created again. */
export async function receiveBucket(
  context: SiteContext,
  { peers }: SiteState,
  name: string,
  { createdMs, objectLock }: { readonly createdMs: number; readonly objectLock: boolean },
): Promise<void> {
  const { store, outbox, clock } = context;
  const isKnown = (await findBucket(store, name)) !== undefined;
  if (!isKnown && (await outbox.overrides(peers, { kind: 'bucket-removal', name }, createdMs))) return;
  try {
    const options = {
      versioning: 'enabled',
      objectLock,
      createdMs: Math.min(createdMs || Infinity, clock.now()),
    } as const;
    if (!isKnown) await store.makeBucket(name, options);
  } catch (error) {
    if (!isStorageError(error, 'bucket-exists')) throw error;
  }
  // At once, so that objects that clients write here from now on are replicated.
  await linkBucket(context, name);
  if (objectLock && !(await store.bucketSettings(name)).objectLockEnabled)
    await store.updateBucket(name, new Map([['ObjectLockConfigXML', Buffer.from(OBJECT_LOCK_DOCUMENT)]]));
}

export async function receiveSetting(context: SiteContext, state: SiteState, item: BucketItem): Promise<void> {
  const setting = sharedSettings(state, true).find((shared) => wireType(shared) === item.type);
  if (setting === undefined) throw new SiteError('Replication of lifecycle expiration rules is disabled on this site');
  const { member, type } = setting;
  // MinIO's initial sync and its healing put the object lock configuration into the member for tags.
  const value = item.members[member] ?? (type === 'object-lock-config' ? item.members['tags'] : undefined);
  await applySetting(context, state, item.bucket, {
    setting,
    bytes: decodeMember(member, value),
    sentMs: timeMs(item.updatedAt),
  });
}

interface ReceivedSetting {
  readonly setting: Setting;
  /** Undefined removes it. */
  readonly bytes: Uint8Array | undefined;
  /** 0 if the peer gave no time. */
  readonly sentMs: number;
}

/** The later change wins. */
export function applySetting(
  context: SiteContext,
  { peers }: SiteState,
  name: string,
  { setting, bytes, sentMs }: ReceivedSetting,
): Promise<void> {
  const { store, outbox, clock } = context;
  const subject = { kind: setting.type, name };
  return outbox.locked(subject, async () => {
    const settings = await store.bucketSettings(name);
    const ownMs = settings.updatedMs.get(setting.document) ?? 0;
    const own = sharedDocument(setting, settings);
    const isSame = canonicalSetting(setting, own) === canonicalSetting(setting, bytes);
    const isStored =
      isSame && (setting.type === 'lc-config' || Buffer.from(own ?? []).equals(bytes ?? Buffer.alloc(0)));
    if (isStored && sentMs <= Math.max(ownMs, settings.createdMs)) return;
    if (sentMs > 0 && ownMs > settings.createdMs && ownMs > sentMs) return;
    if (await outbox.overrides(peers, subject, sentMs)) return;
    // The time of the change, not of its arrival: otherwise it would override a later change that is still on its way.
    // A setting as old as its bucket counts as a default.
    const atMs = Math.max(Math.min(sentMs || Infinity, clock.now()), settings.createdMs + 1);
    const write = (content: Uint8Array | undefined): Promise<void> =>
      store.updateBucket(name, new Map([[setting.document, content ?? new Uint8Array()]]), atMs);
    if (!isStored) return storeSetting(context, name, settings, { setting, bytes, write });
    const document = settings.documents.get(setting.document);
    if (document !== undefined || isRemovable(setting.type)) await write(document);
  });
}

/** MinIO sends the removal of the other two when its own site lacks them. */
const isRemovable = (type: Setting['type']): boolean => type !== 'version-config' && type !== 'object-lock-config';

interface SettingWrite extends Omit<ReceivedSetting, 'sentMs'> {
  readonly write: (content: Uint8Array | undefined) => Promise<void>;
}

async function storeSetting(
  { store, kms, region }: SiteContext,
  bucket: string,
  settings: BucketSettings,
  { setting: { type, document }, bytes, write }: SettingWrite,
): Promise<void> {
  if (document === 'LifecycleConfigXML') bytes = mergedLifecycle(settings, bytes);
  if (bytes === undefined) {
    if (isRemovable(type)) await write(undefined);
    return;
  }
  if (document === 'QuotaConfigJSON') return write(checkedQuota(bytes));
  if (type === 'version-config' && parseVersioning(bytes).status !== 'Enabled')
    throw new SiteError(`Versioning of the bucket ${bucket} cannot be suspended while site replication is enabled`);
  const sent = bytes;
  // MinIO compares these documents byte by byte, so the validated original is stored instead of its normal form.
  const keepsOriginal = type !== 'policy-config' && type !== 'lc-config';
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
  const limits =
    typeof sent === 'object' && sent !== null && !Array.isArray(sent) ? (sent as Record<string, unknown>) : undefined;
  const isValid = (limit: unknown): boolean => Number.isSafeInteger(limit) && Number(limit) >= 0;
  if (limits === undefined || !isValid(limits['quota'] ?? 0) || !isValid(limits['size'] ?? 0))
    throw new SiteError('Invalid site replication message: quota: expected whole numbers of 0 or more');
  const quota = bucketQuota(bytes);
  return quota.quota + quota.size === 0 ? undefined : Buffer.from(JSON.stringify(quota));
}

/** The peer's expiration rules with this site's own transitions and rules for incomplete uploads. */
function mergedLifecycle(settings: BucketSettings, bytes: Uint8Array | undefined): Uint8Array | undefined {
  const sent = bytes === undefined ? [] : expiryRules(parseLifecycle(bytes, 'stored').rules);
  const rules = new Map<string, LifecycleRule>(sent.map((rule) => [rule.id, rule]));
  for (const own of bucketLifecycle(settings)?.rules ?? []) {
    const { transitions, noncurrentTransitions } = own;
    const shared = rules.get(own.id);
    if (shared !== undefined) rules.set(own.id, { ...shared, transitions, noncurrentTransitions });
    else if (transitions.length + noncurrentTransitions.length > 0 || expiryRules([own]).length === 0)
      rules.set(own.id, { ...own, expiration: undefined, noncurrent: undefined, deleteMarkerDays: undefined });
  }
  return rules.size === 0 ? undefined : Buffer.from(storedLifecycle({ rules: [...rules.values()] }));
}
