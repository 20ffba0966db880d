/** The documents that a site stores for the settings of another site's bucket. No I/O. */
import { isDeepStrictEqual } from 'node:util';
import {
  bucketLifecycle,
  parseLifecycle,
  publicAccessBlock,
  storedLifecycle,
  type BucketSettings,
  type LifecycleRule,
} from '../../../shared/bucket/index.js';
import type { BucketDocumentName } from '../../../shared/format/index.js';
import { heldPolicy, isPublic, parseBucketPolicy } from '../../../shared/policy/index.js';
import type { BucketInfo } from '../messages.js';
import { canonicalSetting, decodeMember, expiryRules, SETTINGS, sharedDocument, type Setting } from './settings.js';

type Document = Uint8Array | undefined;

export const remoteDocument = ({ listed }: Setting, { members }: BucketInfo): Document =>
  decodeMember(listed, members[listed]);

/** False for a value that would turn off versioning or Object Lock, which site replication does not allow. */
const isPossible = (setting: Setting, bytes: Document): boolean =>
  setting.type === 'version-config'
    ? canonicalSetting(setting, bytes).includes('Enabled')
    : setting.type !== 'object-lock-config' || bytes !== undefined;

/** The settings of a bucket that is about to be created. */
export const NO_SETTINGS: BucketSettings = {
  documents: new Map(),
  updatedMs: new Map(),
  createdMs: 0,
  versioning: 'unversioned',
  objectLockEnabled: false,
};

/** True if this site has to store another site's value of a setting. */
export function mustStore(setting: Setting, settings: BucketSettings, theirs: Document): boolean {
  if (!isPossible(setting, theirs)) return false;
  const own = sharedDocument(setting, settings);
  if (canonicalSetting(setting, own) !== canonicalSetting(setting, theirs)) return true;
  // MinIO compares these documents byte by byte, and reports a bucket as out of sync where they differ.
  const isCompared = setting.document.endsWith('XML') && setting.type !== 'lc-config';
  return isCompared && own !== undefined && theirs !== undefined && !Buffer.from(own).equals(theirs);
}

/**
 * The document to store for another site's value; an empty one removes the setting. The value is not validated, because
 * it is already in effect on that site.
 */
export function documentFor(setting: Setting, settings: BucketSettings, theirs: Document): Uint8Array {
  const isLifecycle = setting.type === 'lc-config';
  const bytes = isLifecycle
    ? withExpiry(bucketLifecycle(settings)?.rules ?? [], theirs, setting.isMinioView === true)
    : theirs;
  return bytes === undefined || (setting.type === 'quota-config' && canonicalSetting(setting, bytes) === '')
    ? new Uint8Array()
    : bytes;
}

/**
 * True if this site's public access block forbids the policy. MinIO has no such block, so it can send such a policy.
 */
export function isBlocked(bucket: string, settings: BucketSettings, policy: Document): boolean {
  if (policy === undefined || !publicAccessBlock(settings).has('BlockPublicPolicy')) return false;
  return isPublic(parseBucketPolicy(heldPolicy(JSON.parse(Buffer.from(policy).toString()), bucket), bucket));
}

/** Another site's expiration rules with this site's own transitions and rules for incomplete uploads. */
export function withExpiry(ownRules: readonly LifecycleRule[], bytes: Document, isMinioView: boolean): Document {
  const sent = bytes === undefined ? [] : expiryRules(parseLifecycle(bytes, 'stored').rules);
  const rules = new Map<string, LifecycleRule>(sent.map((rule) => [rule.id, rule]));
  for (const own of ownRules) {
    const { transitions, noncurrentTransitions, deleteMarkerDays, abortUploadDays } = own;
    const shared = rules.get(own.id);
    if (shared !== undefined) {
      // With `isMinioView`, the received rule lacks the actions for delete markers and incomplete uploads, so keep this
      // site's. Drop them if the rule's filter has changed, because they would then delete other objects.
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

/** The Deny statements of a bucket policy; undefined if it has none, and the argument itself if it has only those. */
export function withoutGrants(bytes: Document): Document {
  const policy = JSON.parse(Buffer.from(bytes ?? '{}').toString()) as { readonly Statement?: unknown };
  const statements = [policy.Statement ?? []].flat() as readonly { readonly Effect?: unknown }[];
  const Statement = statements.filter(({ Effect }) => Effect === 'Deny');
  if (Statement.length === statements.length) return bytes;
  return Statement.length === 0 ? undefined : Buffer.from(JSON.stringify({ ...policy, Statement }));
}

const NOT_INHERITED = SETTINGS.filter(({ type }) =>
  ['lc-config', 'cors-config', 'tags', 'quota-config'].includes(type),
);

/**
 * The settings to overwrite in a bucket that another site has deleted, but that stays here because it holds versions
 * which that site never had. Those that grant access, delete objects or describe the bucket are cleared; the others
 * stay.
 */
export const afterDeletion = ({ documents }: BucketSettings): Map<BucketDocumentName, Uint8Array> =>
  new Map([
    ...NOT_INHERITED.map(({ document }) => [document, new Uint8Array()] as const),
    ['PolicyConfigJSON', withoutGrants(documents.get('PolicyConfigJSON')) ?? new Uint8Array()],
  ]);
