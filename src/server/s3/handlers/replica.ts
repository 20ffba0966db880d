/**
 * What PutObject and multipart uploads do differently for a version that comes from another server. The `claim` of such
 * a request is what its headers say about that version: its ID, time and ETag, and whether replication sends it.
 */
import { isStorageError } from '../../../shared/base/index.js';
import {
  isReplica,
  markedAsReplica,
  PLACEHOLDER_TIME_NS,
  replicationRules,
  siteArns,
  withChangeTime,
  withReplicaStatus,
  type BucketSettings,
  type ReplicatedProperty,
} from '../../../shared/bucket/index.js';
import { encryptionKind, NewContent, type Encryption } from '../../../engine/content/index.js';
import { msToNs } from '../../../shared/format/index.js';
import type { ObjectInfo, Origin, PutOptions, UploadInfo } from '../../../engine/store/index.js';
import { OWNER } from '../access/permission.js';
import { presented } from '../response/presented.js';
import { S3Error } from '../errors.js';
import type { S3Context, S3Request } from '../handler.js';
import type { RequestedEncryption } from '../parameters/encryption.js';
import { etagOf } from '../parameters/metadata.js';
import { originOf, requireSigned, type OriginClaim } from '../parameters/origin.js';
import { authorizeOrigin } from '../access/replica.js';
import type { WriteParameters } from '../parameters/write.js';

interface Metadata {
  readonly metaUser: ReadonlyMap<string, string>;
  readonly metaSys: ReadonlyMap<string, Uint8Array>;
}

/** How a PUT differs if it names the version ID, time or ETag that the object has on another server. */
interface Import {
  /** Replaces the ETag that the server would compute. */
  readonly etag: string | undefined;
  readonly sealedContent: () => NewContent | undefined;
  /** Returns the options that override those of a plain PUT. The plain PUT's `precondition` is still checked. */
  readonly putOptions: (precondition: Precondition | undefined) => Promise<Partial<PutOptions>>;
}

/**
 * Checks a PUT that has a `claim`, before its body is read.
 * @throws S3Error AccessDenied, InvalidArgument, PreconditionFailed
 */
export async function admitImport(
  context: S3Context,
  request: Pick<S3Request, 'bucket' | 'key' | 'permission'>,
  settings: BucketSettings,
  claim: OriginClaim,
  { metaUser, encryption }: WriteParameters,
): Promise<Import> {
  const origin = originOf(claim, settings, request.key);
  const refuse = (): Promise<void> => refuseExisting(context, request, claim, origin);
  await refuse();
  await authorizeOrigin(context, request, origin, metaUser);
  return {
    etag: keptEtag(claim, encryption),
    sealedContent: () => sealedContent(claim, encryption),
    putOptions: async (precondition) => ({
      ...withReplicaState(context, claim, { metaUser, metaSys: new Map() }),
      ...(origin?.versionId !== undefined && { precondition: withRefusal(precondition, refuse) }),
      ...(origin && { origin }),
      ignoresQuota: await ignoresQuota(context, request, claim),
    }),
  };
}

/** The metadata of a new version, with the replication state if it is a replica. */
export function withReplicaState({ clock }: S3Context, claim: OriginClaim | undefined, metadata: Metadata): Metadata {
  if (claim?.isReplica !== true) return metadata;
  let metaSys = markedAsReplica(metadata.metaSys, msToNs(clock.now()));
  for (const [property, ns] of Object.entries(claim.changeTimesNs))
    metaSys = withChangeTime(metaSys, property as ReplicatedProperty, ns);
  return { metaUser: withReplicaStatus(metadata.metaUser), metaSys };
}

/**
 * True if the bucket's quota does not apply. That is the case for a replication request from a peer site, and for one
 * that the root user sends to a bucket in site replication.
 */
export async function ignoresQuota(
  { store }: S3Context,
  { bucket, permission }: Pick<S3Request, 'bucket' | 'permission'>,
  claim: OriginClaim | undefined,
): Promise<boolean> {
  if (claim?.isReplication !== true) return false;
  return claim.isFromSite || (permission === OWNER && siteArns(await store.bucketSettings(bucket)).length > 0);
}

/**
 * The content of an SSE-C replica, which arrives encrypted; undefined for any other write.
 * @throws S3Error InvalidRequest
 */
export function sealedContent(
  claim: OriginClaim | undefined,
  asked: RequestedEncryption | undefined,
): NewContent | undefined {
  if (claim?.sealed === undefined) return undefined;
  if (!claim.isReplica || asked !== undefined)
    throw new S3Error(
      'InvalidRequest',
      'A sealed key is accepted only with a replica that requests no other encryption.',
    );
  return NewContent.ofCiphertext(claim.sealed);
}

/**
 * Refuses a write whose version ID exists here. Outside replication, as in a migration, such a write is always refused.
 *
 * A replicated write is refused only if this server has the identical version, a deletion of that version that is still
 * being replicated, or a later null version. The source treats this refusal as success. In all other cases, the
 * replicated version replaces the one here.
 *
 * @throws S3Error PreconditionFailed
 */
export async function refuseExisting(
  context: S3Context,
  { bucket, key }: Pick<S3Request, 'bucket' | 'key'>,
  claim: OriginClaim | undefined,
  origin: Origin | undefined,
): Promise<void> {
  if (claim === undefined || origin?.versionId === undefined) return;
  // To delete a null delete marker on MinIO, mts first overwrites it with an empty placeholder object. MinIO can
  // replicate that placeholder back before it is deleted, and it must not be stored.
  if (claim.isReplication && origin.versionId === 'null' && claim.modTimeNs === PLACEHOLDER_TIME_NS)
    throw versionExists();
  try {
    const existing = await context.store.stat(bucket, key, { versionId: origin.versionId });
    if (claim.isReplication && !(await isSuperseded(context, bucket, origin, existing))) {
      // CreateMultipartUpload carries no time. An equal ID then means the same version, except for the reused ID
      // `null`.
      const isSameTime =
        claim.modTimeNs === undefined ? origin.versionId !== 'null' : claim.modTimeNs === existing.modTimeNs;
      if (!isSameTime || claim.etag === undefined || !(await hasEtag(context, bucket, existing, claim.etag))) return;
    }
  } catch (error) {
    if (isStorageError(error, 'object-not-found', 'version-not-found')) return;
    if (!isStorageError(error, 'delete-marker')) throw error;
    // A version that was deleted here must not come back before that deletion has reached the source.
    const isPurged = error.replication?.ofDeletion !== undefined;
    // Add a nanosecond, so that a deletion also supersedes a null version with the same time. The times are equal if
    // a third site made the deletion, because that site dates it with the time of the version that it deleted.
    const deletion = { modTimeNs: (error.modTimeNs ?? 0n) + (isPurged ? 1n : 0n), metaSys: new Map() };
    const isDeleted = origin.versionId === 'null' ? await isSuperseded(context, bucket, origin, deletion) : isPurged;
    if (claim.isReplication && !isDeleted) return;
  }
  throw versionExists();
}

/**
 * True if another server sends a write or deletion of the null version that must be ignored, because `existing`, the
 * null version or its deletion on this server, is later.
 */
export async function isSuperseded(
  { store }: S3Context,
  bucket: string,
  { versionId, modTimeNs }: Pick<OriginClaim | Origin, 'versionId' | 'modTimeNs'>,
  existing: Pick<ObjectInfo, 'modTimeNs' | 'metaSys'>,
): Promise<boolean> {
  if (versionId !== 'null' || modTimeNs === undefined || existing.modTimeNs <= modTimeNs) return false;
  const settings = await store.bucketSettings(bucket);
  // Keep `existing` only if it will be replicated to the sender, or the two servers would never agree. A version that a
  // client wrote here reaches the sender if the bucket has replication rules. A version that is itself a replica
  // reaches the sender only in site replication, where the site that first stored it sends it to all sites.
  return isReplica(existing) ? siteArns(settings).length > 0 : replicationRules(settings).length > 0;
}

type Precondition = (current: ObjectInfo | undefined) => void | Promise<void>;

/**
 * Adds `refuse` to the checks under the key's lock. Two sites can send the same version at once, and the second copy
 * must not replace the first, which may have more recent tags.
 */
export function withRefusal(precondition: Precondition | undefined, refuse: () => Promise<void>): Precondition {
  return async (current) => {
    await refuse();
    await precondition?.(current);
  };
}

/**
 * Repeats `refuseExisting` when a multipart replica is completed, because only that request carries the version's time.
 * @throws S3Error PreconditionFailed
 */
export async function refuseExistingUpload(
  context: S3Context,
  request: Pick<S3Request, 'bucket' | 'key'>,
  claim: OriginClaim | undefined,
  upload: UploadInfo | undefined,
): Promise<void> {
  if (claim?.modTimeNs === undefined || upload?.versionId === undefined) return;
  await refuseExisting(context, request, claim, { versionId: upload.versionId, modTimeNs: claim.modTimeNs });
}

export function versionExists(): S3Error {
  return new S3Error('PreconditionFailed', 'A version with this id already exists.');
}

/**
 * The claimed ETag that a new object keeps. For an empty SSE-S3 object MinIO sends an encrypted ETag, which only MinIO
 * can decrypt, so that one is dropped.
 */
function keptEtag(claim: OriginClaim, encryption: Encryption | undefined): string | undefined {
  const isSealed =
    encryption?.kind === 'SSE-S3' && claim.sealed === undefined && /^[0-9a-f]{96}$/.test(claim.etag ?? '');
  return isSealed ? undefined : claim.etag;
}

/**
 * True if the version has the ETag that a replication source sent. A source sends the ETag that clients see, except for
 * SSE-C, where it sends the encrypted ETag as it is stored.
 */
export async function hasEtag(context: S3Context, bucket: string, info: ObjectInfo, etag: string): Promise<boolean> {
  const compared = encryptionKind(info.metaSys) === 'SSE-C' ? info : await presented(context, bucket, info);
  return etagOf(compared) === etag;
}

/** Only a replication source may add parts to the upload of a replica, or complete it. @throws S3Error AccessDenied */
export async function authorizeUpload(
  { permission }: S3Request,
  upload: UploadInfo,
  claim: OriginClaim | undefined,
): Promise<void> {
  if (claim !== undefined) requireSigned(claim);
  if (isReplica(upload)) await permission.require('ReplicateObject');
}

/**
 * Whether a replicated change may bypass governance mode. The source has already authorized it, so no Allow is needed
 * here, but an explicit Deny applies.
 */
export async function replicaMayBypass({ permission, bucket, key }: S3Request, claim: OriginClaim): Promise<boolean> {
  return claim.isReplica && (await permission.evaluate('BypassGovernanceRetention', bucket, key)).decision !== 'denied';
}
