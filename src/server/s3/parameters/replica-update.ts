/** The CopyObject request with which a replication source changes the metadata of a version in place. */
import { SENDER_HEADER, type ReplicaUpdate } from '../../../shared/bucket/index.js';
import { S3Error } from '../errors.js';
import { header, type RawRequest } from '../request/request.js';
import { copySourceOf } from './copy-source.js';
import { replaces } from './copy.js';
import { namesRetention } from './lock.js';
import { requestMetadata, TAGGING_KEY } from './metadata.js';
import { originClaim, type OriginClaim } from './origin.js';
import { trimKey, versionParameter } from './values.js';

export interface ReplicaUpdateParameters {
  readonly versionId: string;
  readonly origin: OriginClaim;
  readonly update: ReplicaUpdate;
}

/** @throws S3Error InvalidRequest unless the request copies a version onto itself; the errors of `requestMetadata` */
export function replicaUpdateParameters(request: RawRequest): ReplicaUpdateParameters {
  const { bucket, key, query } = request.target;
  const origin = originClaim(request);
  const source = copySourceOf(request);
  const versionId = versionParameter(query) ?? 'null';
  const isInPlace =
    source?.bucket === bucket && source.key === trimKey(key) && (source.versionId ?? 'null') === versionId;
  if (origin === undefined || !isInPlace)
    throw new S3Error(
      'InvalidRequest',
      'A replication request can copy a version only onto itself: x-amz-copy-source must name the same key and version id.',
    );
  const { metaUser, lock } = requestMetadata(request);
  const replacesTags = replaces('x-amz-tagging-directive', header(request, 'x-amz-tagging-directive'));
  const tags = replacesTags ? (metaUser.get(TAGGING_KEY) ?? '') : undefined;
  metaUser.delete(TAGGING_KEY);
  // Ignore the storage class that the replication source sends. On this server, the storage class determines the parity
  // of the object's data, and this request does not rewrite the data.
  metaUser.delete('x-amz-storage-class');
  if (header(request, 'content-type') === undefined) metaUser.delete('content-type');
  const { retention, legalHold } = lock ?? {};
  return {
    versionId,
    origin,
    update: {
      metaUser,
      tags,
      lock: { ...(namesRetention(request) && { retention }), ...(legalHold !== undefined && { legalHold }) },
      changeTimesNs: origin.changeTimesNs,
      writtenNs: origin.modTimeNs,
      isFromMts: header(request, SENDER_HEADER) !== undefined,
    },
  };
}
