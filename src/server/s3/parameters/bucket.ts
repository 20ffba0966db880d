/** Request parameters for bucket operations, and for bucket and object configuration documents. */
import { isObjectOwnership, type ObjectOwnership } from '../../../shared/bucket/index.js';
import { S3Error } from '../errors.js';
import { header, type RawRequest } from '../request/request.js';
import { bodyClaims, type BodyClaims } from './checksums.js';
import { isForced } from './delete.js';
import { bypassesGovernance } from './lock.js';

/** CreateBucket. */
export interface CreateBucketParameters {
  readonly objectLock: boolean;
  readonly ownership: ObjectOwnership | undefined;
}

/** @throws S3Error InvalidRequest, InvalidArgument */
export function createBucketParameters(request: RawRequest): CreateBucketParameters {
  const objectLock = header(request, 'x-amz-bucket-object-lock-enabled')?.toLowerCase() ?? 'false';
  if (objectLock !== 'true' && objectLock !== 'false')
    throw new S3Error('InvalidRequest', 'x-amz-bucket-object-lock-enabled must be true or false.');
  const ownership = header(request, 'x-amz-object-ownership');
  if (ownership !== undefined && !isObjectOwnership(ownership))
    throw new S3Error('InvalidArgument', `x-amz-object-ownership is not known: ${ownership.slice(0, 40)}`);
  return { objectLock: objectLock === 'true', ownership };
}

/** DeleteBucket. */
export interface DeleteBucketParameters {
  /** Also deletes the bucket's contents. */
  readonly force: boolean;
}

export function deleteBucketParameters(request: RawRequest): DeleteBucketParameters {
  return { force: isForced(request) };
}

/** GetBucketLifecycle. */
export interface GetLifecycleParameters {
  readonly withUpdatedAt: boolean;
}

/** @throws S3Error XMinioInvalidLifecycleParameter */
export function getLifecycleParameters({ target }: RawRequest): GetLifecycleParameters {
  const text = target.query.get('withUpdatedAt')?.toLowerCase() ?? '';
  if (!['', '0', 'f', 'false', '1', 't', 'true'].includes(text)) throw new S3Error('XMinioInvalidLifecycleParameter');
  return { withUpdatedAt: ['1', 't', 'true'].includes(text) };
}

/** For requests whose body is a document. */
export interface DocumentParameters {
  readonly claims: BodyClaims;
}

export function documentParameters(request: RawRequest): DocumentParameters {
  return { claims: bodyClaims(request) };
}

/** PutObjectTagging, PutObjectLegalHold and RestoreObject. */
export interface PutVersionDocumentParameters extends DocumentParameters {
  /** The version ID as sent, which may be empty. The handler interprets it after it has parsed the document. */
  readonly version: string | undefined;
}

export function putVersionDocumentParameters(request: RawRequest): PutVersionDocumentParameters {
  return { claims: bodyClaims(request), version: request.target.query.get('versionId') };
}

/** PutObjectRetention. */
export interface PutRetentionParameters extends PutVersionDocumentParameters {
  readonly bypass: boolean;
}

export function putRetentionParameters(request: RawRequest): PutRetentionParameters {
  return { ...putVersionDocumentParameters(request), bypass: bypassesGovernance(request) };
}

/** PutBucketAcl and PutObjectAcl. */
export interface AclParameters extends DocumentParameters {
  readonly acl: string | undefined;
}

export function aclParameters(request: RawRequest): AclParameters {
  return { acl: header(request, 'x-amz-acl'), claims: bodyClaims(request) };
}

export interface GetVersioningParameters {
  /** A replication source asks for the deployment ID to detect a target that is really the source bucket itself. */
  readonly wantsDeploymentId: boolean;
}

export function getVersioningParameters(request: RawRequest): GetVersioningParameters {
  return { wantsDeploymentId: header(request, 'x-mts-identify') === 'true' };
}
