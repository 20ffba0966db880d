/**
 * DeleteObject from another server. It either creates a delete marker with the version ID and time that the marker has
 * on that server, or deletes a version or a delete marker.
 */
import { markedAsReplica, quarantineReasonOf } from '../../../shared/bucket/index.js';
import { msToNs, NULL_VERSION_ID } from '../../../shared/format/index.js';
import type { VersionInfo } from '../../../engine/store/index.js';
import { refuseVersionDeletion } from '../access/permission.js';
import { S3Error } from '../errors.js';
import type { S3Context, S3Request, S3Response } from '../handler.js';
import { originOf, requireSameBucket, type OriginClaim } from '../parameters/origin.js';
import { checkKey } from '../parameters/values.js';
import { isSuperseded, replicaMayBypass, versionExists } from './replica.js';

/** Aborts the write of a delete marker, under the object's lock, if the marker exists. */
class MarkerExists extends Error {
  constructor(readonly modTimeNs: bigint) {
    super('The delete marker exists');
  }
}

/** Aborts a deletion, under the object's lock, if the null version here is newer than the deletion. */
class Superseded extends Error {}

/**
 * MinIO sends the same request for the creation of a delete marker and for its removal. If the marker already exists
 * here, the time in the request decides: the marker's own time (or none) means a repeated creation, and any other time
 * means a removal.
 */
export async function receiveMarker(context: S3Context, request: S3Request, claim: OriginClaim): Promise<S3Response> {
  const { bucket, key } = request;
  checkKey(key);
  const settings = await context.store.bucketSettings(bucket);
  const origin = originOf(claim, settings, key);
  if (origin?.versionId === undefined || settings.versioning === 'unversioned')
    throw new S3Error('InvalidArgument', 'A replicated delete marker needs its version id and a versioned bucket.');
  const { versionId, modTimeNs } = origin;
  let replacesObject = false;
  const precondition = async (existing: VersionInfo | undefined): Promise<void> => {
    replacesObject = existing !== undefined;
    if (existing === undefined) return;
    if (!claim.isReplication) throw versionExists();
    if (existing.kind === 'delete-marker') throw new MarkerExists(existing.modTimeNs);
    if (versionId !== NULL_VERSION_ID)
      throw new S3Error('InvalidRequest', `The version ${versionId} of ${bucket}/${key} is not a delete marker.`);
    if (await isSuperseded(context, bucket, origin, existing)) throw new Superseded();
    await refuseVersionDeletion(request.permission, bucket, key, versionId);
  };
  // The precondition for removing the marker again below. While the other sites are being asked about a marker with the
  // ID `null`, a client can overwrite it, and the client's version must not be deleted.
  const requireMarker = (current: VersionInfo | undefined): void => {
    if (current?.kind === 'object' || (versionId === NULL_VERSION_ID && current?.modTimeNs !== modTimeNs))
      throw new Superseded();
  };
  const metaSys = claim.isReplica ? markedAsReplica(new Map(), msToNs(context.clock.now())) : new Map();
  try {
    await context.store.delete(bucket, key, {
      marker: { ...origin, metaSys },
      precondition,
      isLocal: claim.isReplica,
      replacesExpiryMarker: claim.isFromSite,
    });
    request.noteDeletion?.(key, true);
    // MinIO sends a marker several times, and a late copy can arrive after the marker was deleted everywhere. If no
    // other site has the marker, remove it again.
    const mayBeStale = claim.isFromSite && claim.source === undefined && !replacesObject;
    if (mayBeStale && (await context.proxy?.isOnNoSite(settings, bucket, key, versionId)) === true)
      await context.store.delete(bucket, key, { versionId, precondition: requireMarker, isLocal: true });
    if (!claim.isReplication) await request.publish('s3:ObjectRemoved:DeleteMarkerCreated', { key, versionId });
  } catch (error) {
    if (error instanceof Superseded) return { status: 204 };
    if (!(error instanceof MarkerExists)) throw error;
    if (modTimeNs !== undefined && modTimeNs !== error.modTimeNs) await removeMarker(context, request, versionId);
  }
  return { status: 204, headers: { 'x-amz-delete-marker': 'true', 'x-amz-version-id': versionId } };
}

async function removeMarker({ store }: S3Context, request: S3Request, versionId: string): Promise<void> {
  const { bucket, key, permission } = request;
  await refuseVersionDeletion(permission, bucket, key, versionId);
  const precondition = (current: VersionInfo | undefined): void => {
    if (current?.kind === 'object')
      throw new S3Error('InvalidRequest', `The version ${versionId} of ${bucket}/${key} is not a delete marker.`);
  };
  const { wasMissing } = await store.delete(bucket, key, {
    versionId,
    precondition,
    isLocal: true,
    isReplicated: true,
  });
  if (wasMissing !== true) request.noteDeletion?.(key, false);
}

/** Also succeeds if the version is already gone. Compliance retention and legal holds still protect it. */
export async function receiveVersionDeletion(
  context: S3Context,
  request: S3Request,
  claim: OriginClaim,
  versionId: string,
): Promise<S3Response> {
  const { bucket, key, permission } = request;
  checkKey(key);
  await refuseVersionDeletion(permission, bucket, key, versionId);
  const mayBypass = await replicaMayBypass(request, claim);
  const settings = await context.store.bucketSettings(bucket);
  requireSameBucket(claim.source, settings);
  const quarantineReason = claim.isFromSite ? quarantineReasonOf(bucket, settings) : undefined;
  const precondition = async (current: VersionInfo | undefined): Promise<void> => {
    if (current !== undefined && (await isSuperseded(context, bucket, claim, current))) throw new Superseded();
  };
  const options = { versionId, mayBypass, quarantineReason, isLocal: true, isReplicated: true };
  const deleted = await context.store
    .delete(bucket, key, versionId === NULL_VERSION_ID ? { ...options, precondition } : options)
    .catch((error: unknown) => {
      if (!(error instanceof Superseded)) throw error;
      return { isDeleteMarker: false, wasMissing: true };
    });
  if (deleted.wasMissing !== true) request.noteDeletion?.(key, false);
  return {
    status: 204,
    headers: { ...(deleted.isDeleteMarker && { 'x-amz-delete-marker': 'true' }), 'x-amz-version-id': versionId },
  };
}
