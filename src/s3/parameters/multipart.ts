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
  type ChecksumName,
  type ChecksumScope,
} from './checksums.js';
import { writeConditions } from './conditions.js';
import { requestedEncryption, customerKey } from './encryption.js';
import { refuseLock } from './lock.js';
import { requestMetadata } from './metadata.js';
import { hasOriginHeaders, isReplicationRequest, originClaim } from './origin.js';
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
export type CreateParameters = Readonly<ReturnType<typeof createParameters>>;

/** @throws S3Error of the metadata, InvalidArgument, InvalidRequest */
export function createParameters(request: RawRequest) {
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

/** A replication source sends the object's checksum. Older ones do not name its algorithm separately. */
function replicatedAlgorithm(request: RawRequest): ChecksumName | undefined {
  if (!isReplicationRequest(request)) return undefined;
  return CHECKSUM_NAMES.find((name) => header(request, ALGORITHMS[name].header) !== undefined);
}

/** Newer sources do not name its type: a composite checksum ends in a part count. */
function replicatedScope(request: RawRequest, name: ChecksumName): ChecksumScope | undefined {
  const value = isReplicationRequest(request) ? header(request, ALGORITHMS[name].header) : undefined;
  return value === undefined || value.includes('-') || !name.startsWith('CRC') ? undefined : 'FULL_OBJECT';
}

/** AbortMultipartUpload, and the parameters common to all requests for an upload. */
export type UploadParameters = Readonly<ReturnType<typeof uploadParameters>>;

/** @throws S3Error NoSuchUpload */
export function uploadParameters(request: RawRequest) {
  return { uploadId: uploadIdParameter(request.target.query) };
}

/** UploadPart. */
export type PartParameters = Readonly<ReturnType<typeof partParameters>>;

/** @throws S3Error NoSuchUpload, InvalidArgument, InvalidRequest */
export function partParameters(request: RawRequest) {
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
export type CompleteParameters = Readonly<ReturnType<typeof completeParameters>>;

/** @throws S3Error NoSuchUpload, InvalidArgument, InvalidRequest */
export function completeParameters(request: RawRequest) {
  refuseLock(request);
  return {
    uploadId: uploadIdParameter(request.target.query),
    conditions: writeConditions(request),
    // The version ID is set when the upload is created; here it claims no origin.
    origin: hasOriginHeaders(request) ? originClaim(request) : undefined,
    /** Checksums of the object, not of the request body. */
    claims: bodyClaims(request),
    customer: customerKey(request),
    /** Bytes of the object, as sent. */
    objectSize: header(request, 'x-amz-mp-object-size'),
    /** Plaintext bytes of the object on its replication source, as sent. */
    sourceSize: header(request, 'x-minio-replication-actual-object-size'),
    /** The URL of the new object. */
    location: objectLocation(request),
  };
}

/** ListParts. */
export type PartsParameters = Readonly<ReturnType<typeof partsParameters>>;

/** @throws S3Error NoSuchUpload, InvalidArgument */
export function partsParameters(request: RawRequest) {
  const { query } = request.target;
  return {
    uploadId: uploadIdParameter(query),
    limit: listLimit(query, 'max-parts', LONG_PAGE_MAX),
    marker: integerParameter(query, 'part-number-marker', 0),
    isUrlEncoded: wantsUrlEncoding(query),
  };
}
