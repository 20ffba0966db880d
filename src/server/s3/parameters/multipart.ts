/** Request parameters for multipart uploads. */
import { objectLocation } from '../response/location.js';
import { S3Error } from '../errors.js';
import { header, type RawRequest } from '../request/request.js';
import {
  ALGORITHMS,
  bodyClaims,
  CHECKSUM_NAMES,
  checksumScope,
  parseChecksumName,
  refuseUnstoredChecksums,
  type BodyClaims,
  type ChecksumName,
  type ChecksumScope,
} from './checksums.js';
import { writeConditions, type WriteConditions } from './conditions.js';
import { requestedEncryption, customerKey, type RequestedEncryption, type CustomerKey } from './encryption.js';
import { refuseLock } from './lock.js';
import { requestMetadata, type RequestMetadata } from './metadata.js';
import { hasOriginHeaders, isReplicationRequest, originClaim, type OriginClaim } from './origin.js';
import {
  integerParameter,
  listLimit,
  LONG_PAGE_MAX,
  partParameter,
  uploadIdParameter,
  wantsUrlEncoding,
} from './values.js';

/** Which checksum the parts of an upload carry. */
export interface UploadChecksum {
  readonly name: ChecksumName;
  readonly scope: ChecksumScope;
}

/** CreateMultipartUpload. */
export interface CreateParameters extends RequestMetadata {
  readonly checksum: UploadChecksum | undefined;
  readonly origin: OriginClaim | undefined;
}

/** @throws S3Error InvalidArgument, InvalidRequest, and the errors of `requestMetadata` */
export function createParameters(request: RawRequest): CreateParameters {
  refuseUnstoredChecksums(request);
  return { ...requestMetadata(request), checksum: requestedChecksum(request), origin: originClaim(request) };
}

function requestedChecksum(request: RawRequest): UploadChecksum | undefined {
  const algorithm = header(request, 'x-amz-checksum-algorithm') ?? replicatedAlgorithm(request);
  const type = header(request, 'x-amz-checksum-type')?.toUpperCase();
  if (algorithm === undefined) {
    if (type !== undefined)
      throw new S3Error(
        'InvalidRequest',
        'The x-amz-checksum-type header can only be used with the x-amz-checksum-algorithm header.',
      );
    return undefined;
  }
  const name = parseChecksumName(algorithm);
  return { name, scope: checksumScope(name, type ?? replicatedScope(request, name)) };
}

/**
 * Older replication sources send the object's checksum, such as x-amz-checksum-crc32, without x-amz-checksum-algorithm.
 * This infers the algorithm from the name of the checksum header.
 */
function replicatedAlgorithm(request: RawRequest): ChecksumName | undefined {
  if (!isReplicationRequest(request)) return undefined;
  return CHECKSUM_NAMES.find((name) => header(request, ALGORITHMS[name].header) !== undefined);
}

/**
 * Newer replication sources send the object's checksum without x-amz-checksum-type, so this infers the type. A CRC
 * without a `-N` suffix for the part count covers the full object. For any other checksum this returns undefined, and
 * the algorithm's default type applies.
 */
function replicatedScope(request: RawRequest, name: ChecksumName): ChecksumScope | undefined {
  const value = isReplicationRequest(request) ? header(request, ALGORITHMS[name].header) : undefined;
  return value === undefined || value.includes('-') || !name.startsWith('CRC') ? undefined : 'FULL_OBJECT';
}

/** AbortMultipartUpload, and the parameters common to all requests for an upload. */
export interface UploadParameters {
  readonly uploadId: string;
}

/** @throws S3Error NoSuchUpload */
export function uploadParameters(request: RawRequest): UploadParameters {
  return { uploadId: uploadIdParameter(request.target.query) };
}

/** UploadPart. */
export interface PartParameters extends UploadParameters {
  readonly number: number;
  readonly encryption: RequestedEncryption | undefined;
  readonly claims: BodyClaims;
  readonly origin: OriginClaim | undefined;
}

/** @throws S3Error NoSuchUpload, InvalidArgument, InvalidRequest */
export function partParameters(request: RawRequest): PartParameters {
  const { query } = request.target;
  return {
    uploadId: uploadIdParameter(query),
    number: partParameter(query),
    encryption: requestedEncryption(request),
    claims: bodyClaims(request),
    origin: hasOriginHeaders(request) ? originClaim(request) : undefined,
  };
}

/** CompleteMultipartUpload. */
export interface CompleteParameters extends UploadParameters {
  readonly conditions: WriteConditions | undefined;
  readonly origin: OriginClaim | undefined;
  /** Checksums of the object, not of the request body. */
  readonly claims: BodyClaims;
  readonly customer: CustomerKey | undefined;
  /** The size of the object in bytes: the unparsed x-amz-mp-object-size. */
  readonly objectSize: string | undefined;
  /** The plaintext size in bytes that a replication source states for the object, unparsed. */
  readonly sourceSize: string | undefined;
  /** The URL of the new object. */
  readonly location: string;
}

/** @throws S3Error NoSuchUpload, InvalidArgument, InvalidRequest */
export function completeParameters(request: RawRequest): CompleteParameters {
  refuseLock(request);
  refuseUnstoredChecksums(request);
  return {
    uploadId: uploadIdParameter(request.target.query),
    conditions: writeConditions(request),
    // Only headers mark this request as one from another server. A `versionId` parameter does not, because the
    // version's ID was set when the upload was created.
    origin: hasOriginHeaders(request) ? originClaim(request) : undefined,
    claims: bodyClaims(request),
    customer: customerKey(request),
    objectSize: header(request, 'x-amz-mp-object-size'),
    sourceSize: header(request, 'x-minio-replication-actual-object-size'),
    location: objectLocation(request),
  };
}

/** ListParts. */
export interface PartsParameters extends UploadParameters {
  readonly limit: number;
  readonly marker: number;
  readonly isUrlEncoded: boolean;
}

/** @throws S3Error NoSuchUpload, InvalidArgument */
export function partsParameters(request: RawRequest): PartsParameters {
  const { query } = request.target;
  return {
    uploadId: uploadIdParameter(query),
    limit: listLimit(query, 'max-parts', LONG_PAGE_MAX),
    marker: integerParameter(query, 'part-number-marker', 0),
    isUrlEncoded: wantsUrlEncoding(query),
  };
}
