/** Request parameters for deleting objects. */
import { S3Error } from '../errors.js';
import { header, type RawRequest } from '../request/request.js';
import { bodyClaims, type BodyClaims } from './checksums.js';
import { deleteConditions, isConditional, type DeleteConditions } from './conditions.js';
import { bypassesGovernance } from './lock.js';
import { hasOriginHeaders, originClaim, type OriginClaim } from './origin.js';
import { versionParameter } from './values.js';

/** DeleteObject. */
export interface DeleteParameters {
  readonly versionId: string | undefined;
  readonly conditions: DeleteConditions;
  readonly origin: OriginClaim | undefined;
  /** MinIO's force delete: deletes all versions of the key, and every object under the prefix `KEY/`. */
  readonly force: boolean;
  readonly bypass: boolean;
}

/** @throws S3Error InvalidArgument, InvalidRequest */
export function deleteParameters(request: RawRequest): DeleteParameters {
  const versionId = versionParameter(request.target.query);
  const conditions = deleteConditions(request);
  const force = isForced(request);
  if (force && (versionId !== undefined || isConditional(conditions)))
    throw new S3Error(
      'InvalidArgument',
      'A force delete removes all versions and cannot have a version ID or conditions.',
    );
  const origin = hasOriginHeaders(request) ? originClaim(request) : undefined;
  if (origin?.isReplica === true && isConditional(conditions))
    throw new S3Error('InvalidArgument', 'A replicated deletion cannot have conditions.');
  return { versionId, conditions, origin, force, bypass: bypassesGovernance(request) };
}

/** Parses MinIO's force-delete header as a Go boolean. @throws S3Error InvalidRequest */
export function isForced(request: RawRequest): boolean {
  const text = header(request, 'x-minio-force-delete') ?? '';
  if (/^(1|t|T|TRUE|true|True)$/.test(text)) return true;
  if (/^(|0|f|F|FALSE|false|False)$/.test(text)) return false;
  throw new S3Error('InvalidRequest', 'x-minio-force-delete must be true or false.');
}

/** DeleteObjects. */
export interface DeleteObjectsParameters {
  readonly claims: BodyClaims;
  readonly bypass: boolean;
}

export function deleteObjectsParameters(request: RawRequest): DeleteObjectsParameters {
  return { claims: bodyClaims(request), bypass: bypassesGovernance(request) };
}
