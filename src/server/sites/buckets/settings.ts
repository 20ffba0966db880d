/**
 * The bucket settings that sites share, and their names in the peer protocol.
 *
 * `metainfo` is the admin call in which a site lists its buckets and identities for its peers.
 */
import {
  bucketLifecycle,
  bucketQuota,
  corsDocument,
  encryptionDocument,
  NEW_VERSIONING_DOCUMENTS,
  OBJECT_LOCK_DOCUMENT,
  objectLockDocument,
  parseCors,
  parseEncryption,
  parseLifecycle,
  parseObjectLock,
  parsePublicAccessBlock,
  parseTagging,
  parseVersioning,
  publicAccessBlockDocument,
  quotaBytes,
  storedLifecycle,
  taggingDocument,
  versioningDocument,
  type BucketSettings,
  type LifecycleRule,
} from '../../../shared/bucket/index.js';
import { canonicalPolicy } from '../../../shared/policy/index.js';
import { SiteError } from '../errors.js';
import type { Scope } from '../identities/shared.js';
import { replicatesExpiry, wireTime, type SiteState } from '../state.js';

const row = <const Row extends { readonly type: string; readonly canonical: (bytes: Uint8Array) => string }>(
  fields: Row,
): Row & { readonly isMtsOnly?: true; readonly isMinioView?: true } => fields;

/**
 * The shared settings, in the order in which they are stored. `resource` is the query parameter of the setting's own
 * request. `listed` and `time` are the fields for its value and its time in a peer's `metainfo` response. `canonical`
 * returns equal texts for equal settings, and the empty text for a setting that has no effect.
 */
export const SETTINGS = [
  row({
    type: 'version-config',
    resource: 'versioning',
    document: 'VersioningConfigXML',
    listed: 'versioningConfig',
    time: 'versioningTimestamp',
    canonical: (bytes) => versioningDocument(parseVersioning(bytes, 'stored')),
  }),
  row({
    type: 'object-lock-config',
    resource: 'object-lock',
    document: 'ObjectLockConfigXML',
    listed: 'objectLockConfig',
    time: 'olockTimestamp',
    canonical: (bytes) => objectLockDocument(parseObjectLock(bytes, 'stored')),
  }),
  row({
    type: 'public-access-block',
    resource: 'publicAccessBlock',
    document: 'PublicAccessBlockXML',
    listed: 'publicAccessBlock',
    time: 'publicAccessBlockTimestamp',
    canonical: (bytes) => publicAccessBlockDocument(parsePublicAccessBlock(bytes)),
    isMtsOnly: true,
  }),
  row({
    type: 'policy-config',
    resource: 'policy',
    document: 'PolicyConfigJSON',
    listed: 'policy',
    time: 'policyTimestamp',
    canonical: (bytes) => canonicalPolicy(jsonOf(bytes), true),
  }),
  row({
    type: 'tags',
    resource: 'tagging',
    document: 'TaggingConfigXML',
    listed: 'tags',
    time: 'tagTimestamp',
    canonical: (bytes) => taggingDocument(parseTagging(bytes, 'bucket')),
  }),
  row({
    type: 'sse-config',
    resource: 'encryption',
    document: 'EncryptionConfigXML',
    listed: 'sseConfig',
    time: 'sseTimestamp',
    canonical: (bytes) => encryptionDocument(parseEncryption(bytes, 'stored')),
  }),
  row({
    type: 'quota-config',
    resource: 'quota',
    document: 'QuotaConfigJSON',
    listed: 'quotaConfig',
    time: 'quotaTimestamp',
    canonical: (bytes) => (quotaBytes(bytes) === 0 ? '' : String(quotaBytes(bytes))),
  }),
  row({
    type: 'lc-config',
    resource: 'lifecycle',
    document: 'LifecycleConfigXML',
    listed: 'expLCConfig',
    time: 'expLCTimestamp',
    canonical: (bytes) => canonicalRules(bytes, false),
  }),
  row({
    type: 'cors-config',
    resource: 'cors',
    document: 'CorsConfigXML',
    listed: 'corsConfig',
    time: 'corsTimestamp',
    canonical: (bytes) => corsDocument(parseCors(bytes)),
    isMtsOnly: true,
  }),
] as const;
export type Setting = (typeof SETTINGS)[number];
export type SettingType = Setting['type'];

export const settingOf = (type: SettingType): Setting => SETTINGS.find((setting) => setting.type === type) as Setting;

/** The scope `extras` has the settings that MinIO cannot store, and `shared` has the others. */
export const isInScope = ({ isMtsOnly }: Setting, scope: Scope): boolean =>
  scope === 'all' || (isMtsOnly === true) === (scope === 'extras');

export const settingsIn = (state: SiteState, scope: Scope): readonly Setting[] =>
  SETTINGS.filter(
    (setting) => isInScope(setting, scope) && (setting.type !== 'lc-config' || replicatesExpiry(state)),
  ).map((setting) =>
    scope !== 'shared' || setting.type !== 'lc-config'
      ? setting
      : { ...setting, isMinioView: true, canonical: (bytes: Uint8Array) => canonicalRules(bytes, true) },
  );

/** Every replicated setting, in the form for a primary that owns `scope`. Those that MinIO cannot store come last. */
export const forwardedSettings = (state: SiteState, scope: Scope): readonly Setting[] =>
  settingsIn(state, scope).concat(scope === 'shared' ? settingsIn(state, 'extras') : []);

/** Undefined stands for a setting that is removed. */
type Values = readonly (readonly [Setting, Uint8Array | undefined])[];

/** The settings by type, in base64: the form in which another site sends them to the primary site. */
export const encodeSettings = (values: Values): Record<string, string> =>
  Object.fromEntries(values.map(([{ type }, bytes]) => [type, Buffer.from(bytes ?? []).toString('base64')]));

export const decodeSettings = (encoded: Readonly<Record<string, string>>): Values =>
  SETTINGS.filter(({ type }) => type in encoded).map((setting) => [setting, decodeMember('', encoded[setting.type])]);

function canonicalRules(bytes: Uint8Array, isMinioView: boolean): string {
  const rules = expiryRules(parseLifecycle(bytes, 'stored').rules, isMinioView).sort((a, b) => (a.id < b.id ? -1 : 1));
  return rules.length === 0 ? '' : storedLifecycle({ rules: rules.map((rule) => ({ ...rule, isOldForm: false })) });
}

const jsonOf = (bytes: Uint8Array): unknown => JSON.parse(Buffer.from(bytes).toString());

/**
 * The parts of lifecycle rules that sites share. Transitions name tiers, which each site has for itself.
 * @param isMinioView MinIO neither shows nor keeps a peer's actions for delete markers and incomplete uploads
 */
export function expiryRules(rules: readonly LifecycleRule[], isMinioView = false): LifecycleRule[] {
  const isShared = ({ expiration, noncurrent, deleteMarkerDays }: LifecycleRule): boolean =>
    (noncurrent ?? (isMinioView ? (expiration?.days ?? expiration?.dateMs) : (expiration ?? deleteMarkerDays))) !==
    undefined;
  const omitted = isMinioView && { deleteMarkerDays: undefined, abortUploadDays: undefined };
  return rules.filter(isShared).map((rule) => ({ ...rule, transitions: [], noncurrentTransitions: [], ...omitted }));
}

/** A setting's document as other sites get it; undefined if the bucket lacks the setting. */
export function sharedDocument(
  { type, document, isMinioView }: Setting,
  settings: BucketSettings,
): Uint8Array | undefined {
  const stored = settings.documents.get(document);
  const updatedMs = settings.updatedMs.get(document) ?? 0;
  if (type === 'lc-config' && (stored !== undefined || updatedMs > settings.createdMs)) {
    const rules = expiryRules(bucketLifecycle(settings)?.rules ?? [], isMinioView);
    return Buffer.from(storedLifecycle({ rules, expiryUpdatedAt: wireTime(updatedMs) }));
  }
  if (type === 'quota-config' && stored !== undefined) return Buffer.from(JSON.stringify(bucketQuota(stored)));
  if (stored !== undefined || !settings.objectLockEnabled) return stored;
  // Buckets of early 2020 have a flag instead of these documents.
  if (type === 'object-lock-config') return Buffer.from(OBJECT_LOCK_DOCUMENT);
  return type === 'version-config' ? Buffer.from(NEW_VERSIONING_DOCUMENTS.enabled) : undefined;
}

/** In a bucket's listing, the member `policy` holds JSON as it is; all others hold base64. */
const isJson = (member: string): boolean => member === 'policy';

export function encodeMember(member: string, bytes: Uint8Array | undefined): unknown {
  return bytes && (isJson(member) ? jsonOf(bytes) : Buffer.from(bytes).toString('base64'));
}

export function decodeMember(member: string, value: unknown): Uint8Array | undefined {
  if (value === undefined || value === null || value === '') return undefined;
  if (isJson(member)) return Buffer.from(JSON.stringify(value));
  if (typeof value === 'string' && /^[A-Za-z0-9+/]*={0,2}$/.test(value)) return Buffer.from(value, 'base64');
  throw new SiteError(`Invalid site replication message: ${member}: expected base64`);
}

/** A document that cannot be parsed equals only its own bytes. */
export function canonicalSetting(setting: Setting, bytes: Uint8Array | undefined): string {
  try {
    return bytes === undefined ? '' : setting.canonical(bytes);
  } catch {
    return Buffer.from(bytes ?? []).toString('base64');
  }
}
