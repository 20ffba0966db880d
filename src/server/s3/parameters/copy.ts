/** Request parameters for CopyObject and UploadPartCopy. */
import { S3Error } from '../errors.js';
import { header, type RawRequest } from '../request/request.js';
import { refuseUnstoredChecksums } from './checksums.js';
import { readConditions, writeConditions, type ReadConditions, type WriteConditions } from './conditions.js';
import { parseCopySource, type SourceVersion } from './copy-source.js';
import { requestedEncryption, customerKey, type RequestedEncryption, type CustomerKey } from './encryption.js';
import { refuseLock } from './lock.js';
import { refuseUnsupported, requestMetadata, type RequestMetadata } from './metadata.js';
import { partParameter, uploadIdParameter } from './values.js';

interface CopySource extends SourceVersion {
  readonly customer: CustomerKey | undefined;
}

interface SourceParameters {
  /** Parsed only after the destination is known to exist. @throws S3Error InvalidArgument, InvalidRequest */
  readonly source: () => CopySource;
  readonly sourceConditions: ReadConditions | undefined;
}

/** CopyObject. */
export interface CopyParameters extends RequestMetadata, SourceParameters {
  readonly replacesMetadata: boolean;
  /** The value of x-amz-tagging-directive, not yet validated. */
  readonly taggingDirective: string | undefined;
  readonly checksumAlgorithm: string | undefined;
  /** True if x-amz-storage-class was sent. `storageClass` cannot tell, because it is undefined for STANDARD too. */
  readonly namesStorageClass: boolean;
  readonly conditions: WriteConditions | undefined;
}

/** @throws S3Error InvalidArgument, and the errors of `requestMetadata` */
export function copyParameters(request: RawRequest): CopyParameters {
  refuseUnstoredChecksums(request);
  return {
    replacesMetadata: replaces('x-amz-metadata-directive', header(request, 'x-amz-metadata-directive')),
    ...requestMetadata(request),
    ...sourceParameters(request),
    taggingDirective: header(request, 'x-amz-tagging-directive'),
    checksumAlgorithm: header(request, 'x-amz-checksum-algorithm'),
    namesStorageClass: header(request, 'x-amz-storage-class') !== undefined,
    conditions: writeConditions(request),
  };
}

/** Whether a directive says REPLACE, not COPY. @throws S3Error InvalidArgument */
export function replaces(name: string, directive = 'COPY'): boolean {
  const value = directive.toUpperCase();
  if (value !== 'COPY' && value !== 'REPLACE') throw new S3Error('InvalidArgument', `Unknown value of ${name}.`);
  return value === 'REPLACE';
}

/** UploadPartCopy. */
export interface PartCopyParameters extends SourceParameters {
  readonly uploadId: string;
  readonly number: number;
  readonly encryption: RequestedEncryption | undefined;
  /** The value of x-amz-copy-source-range. It is parsed later, when the size of the source object is known. */
  readonly range: string | undefined;
}

/** @throws S3Error NotImplemented, NoSuchUpload, InvalidArgument, InvalidRequest */
export function partCopyParameters(request: RawRequest): PartCopyParameters {
  const { query } = request.target;
  refuseUnsupported(request);
  refuseLock(request);
  refuseUnstoredChecksums(request);
  return {
    uploadId: uploadIdParameter(query),
    number: partParameter(query),
    encryption: requestedEncryption(request),
    range: header(request, 'x-amz-copy-source-range'),
    ...sourceParameters(request),
  };
}

function sourceParameters(request: RawRequest): SourceParameters {
  return {
    source: () => ({
      ...parseCopySource(header(request, 'x-amz-copy-source') ?? ''),
      customer: customerKey(request, 'source'),
    }),
    sourceConditions: readConditions(request, 'source'),
  };
}
