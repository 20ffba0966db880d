/**
 * The state that site replication stores for a bucket. A bucket can be deleted and created again with the same name, so
 * the state identifies which of those buckets this one is. It also lists the peer sites whose existing versions have
 * yet to arrive. While there are any, the bucket is "catching up".
 */
import { getOrInsert, isStorageError, unlessStorageError } from '../base/index.js';
import { storedDocument } from '../encoding/index.js';
import { replicationRules } from './replication.js';
import type { BucketSettings } from './settings.js';

/** Distinguishes a bucket from earlier and later ones with the same name. */
export interface BucketIdentity {
  /** When a client created it, on whichever site. */
  readonly originMs: number;
  /** When the previous bucket with this name was deleted; 0 if there was none. */
  readonly replacedMs: number;
}

export interface BucketSiteState extends BucketIdentity {
  /**
   * When another site reports that it deleted a bucket with this name, this bucket is deleted only if that deletion is
   * dated at or after `liveMs`. The value is `originMs` at first. If the bucket is kept despite a deletion, for example
   * because it has unreplicated versions, the value is raised past that deletion's time.
   */
  readonly liveMs: number;
  /** The deployment IDs of the sites whose existing versions have not all arrived here. */
  readonly awaited: readonly string[];
  /**
   * Set while this site is joining a group of replicated sites. Lifecycle expiration is suspended until the bucket has
   * its replication rules for those sites, but at most until this time.
   */
  readonly joinsUntilMs?: number | undefined;
  /**
   * Set while the bucket catches up after a restore from a backup. Versions from before this time come from the backup.
   */
  readonly restoredMs?: number | undefined;
}

const DOCUMENT = 'SiteStateJSON';

const stored = storedDocument<BucketSiteState>({
  name: 'site replication state in',
  version: 1,
  schema: (v) =>
    v.openFields({
      originMs: v.number(),
      replacedMs: v.number(),
      liveMs: v.number(),
      awaited: v.array(v.string()),
      joinsUntilMs: v.optional(v.number()),
      restoredMs: v.optional(v.number()),
    }),
});

/** Caches parsed documents by their byte array. Changed settings have a new array, so no entry becomes stale. */
const known = new WeakMap<Uint8Array, BucketSiteState>();

/** Throws state-unreadable. */
export function bucketSiteState(bucket: string, { documents, createdMs }: BucketSettings): BucketSiteState {
  const bytes = documents.get(DOCUMENT);
  // At least 1, because a MinIO site that is told a creation time of 0 concludes that the bucket does not exist.
  const originMs = Math.max(createdMs, 1);
  if (bytes === undefined) return { originMs, replacedMs: 0, liveMs: originMs, awaited: [] };
  return getOrInsert(known, bytes, () => stored.decode(bytes, `buckets/${bucket}/.metadata.bin`));
}

export function siteStateDocuments(state: BucketSiteState): BucketSettings['documents'] {
  // During a rolling upgrade, a node of release 0.6 cannot read the document without this field.
  const readable = { ...state, isPartlyLinked: false };
  return new Map([[DOCUMENT, stored.encode(readable)]]);
}

/** True while a key that is missing here may only be waiting for its first transfer from another site. */
export function isCatchingUp(settings: BucketSettings): boolean {
  try {
    return settings.documents.has(DOCUMENT) && bucketSiteState('', settings).awaited.length > 0;
  } catch (error) {
    if (isStorageError(error, 'state-unreadable')) return true;
    throw error;
  }
}

/**
 * True while this site is joining a group of replicated sites. Lifecycle rules must not run then: a delete marker that
 * they created would be replicated to the other sites along with the existing objects.
 */
export function isJoining(settings: BucketSettings, nowMs: number): boolean {
  if (!settings.documents.has(DOCUMENT)) return false;
  return (unlessStorageError(() => bucketSiteState('', settings).joinsUntilMs, 'state-unreadable') ?? 0) > nowMs;
}

/**
 * While the bucket catches up after a restore from a backup, a version that a peer deletes is not erased, but moved to
 * the quarantine, from which an administrator can bring it back. Returns the reason to record there; undefined at any
 * other time.
 */
export function quarantineReasonOf(bucket: string, settings: BucketSettings): string | undefined {
  if (bucketSiteState(bucket, settings).restoredMs === undefined) return undefined;
  return 'it was deleted after the backup from which this site was restored';
}

/**
 * The header that identifies the sender of each request to a peer site, as `DEPLOYMENT/INSTANCE`: the site's deployment
 * ID, and an ID of the running node.
 */
export const SENDER_HEADER = 'x-mts-sender';

/** True if `later` was created after `earlier` had been deleted. */
export const replaces = (later: BucketIdentity, earlier: BucketIdentity): boolean =>
  later.replacedMs >= earlier.originMs;

/** The header in which a site sends the `BucketIdentity` of the bucket for which it sends or requests an object. */
export const BUCKET_IDENTITY_HEADER = 'x-mts-bucket-identity';

/** Empty for a bucket that does not replicate to sites. */
export function bucketIdentityHeaders(bucket: string, settings: BucketSettings): Record<string, string> {
  if (siteArns(settings).length === 0) return {};
  const { originMs, replacedMs } = bucketSiteState(bucket, settings);
  return { [BUCKET_IDENTITY_HEADER]: `${originMs},${replacedMs}` };
}

const SITE_RULE_PREFIX = 'site-repl-';

export const siteRuleId = (deploymentId: string): string => SITE_RULE_PREFIX + deploymentId;

export const isSiteRule = (id: string): boolean => id.startsWith(SITE_RULE_PREFIX);

/** The targets that are peer sites. */
export function siteArns(settings: Pick<BucketSettings, 'documents'>): string[] {
  return replicationRules(settings).flatMap(({ id, arn }) => (isSiteRule(id) ? [arn] : []));
}

/** The deployment ID of the peer site that is this target; undefined for any other target. */
export function siteOfArn(settings: Pick<BucketSettings, 'documents'>, arn: string): string | undefined {
  return replicationRules(settings)
    .find((rule) => rule.arn === arn && isSiteRule(rule.id))
    ?.id.slice(SITE_RULE_PREFIX.length);
}
