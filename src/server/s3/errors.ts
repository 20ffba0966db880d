/** S3Error, and the conversion of every other failure to one. */
import { shortageOf, StorageError, type StorageErrorCode } from '../../shared/base/index.js';
import { isNewBucketName } from '../../shared/bucket/index.js';
import { ReplicationError } from '../replication/index.js';
import { S3_ERRORS, type S3ErrorCode } from './error-table.js';

/**
 * The S3 code for each storage error. The store handles errors of a single drive (`drive-*`, `volume-*`, `file-*`)
 * itself, so one that gets here is an internal error, except for `drive-full`.
 */
const storageRows: Record<StorageErrorCode, S3ErrorCode> = {
  'drive-not-found': 'InternalError',
  'drive-unformatted': 'InternalError',
  'drive-foreign': 'InternalError',
  'drive-full': 'XMinioStorageFull',
  'drive-read-only': 'InternalError',
  'drive-faulty': 'InternalError',
  'drive-timeout': 'InternalError',
  'volume-not-found': 'InternalError',
  'volume-exists': 'InternalError',
  'volume-not-empty': 'InternalError',
  'file-not-found': 'InternalError',
  'file-exists': 'InternalError',
  'file-access-denied': 'InternalError',
  'file-name-invalid': 'InternalError',
  'file-cross-device': 'InternalError',
  'frame-corrupt': 'InternalError',
  'metadata-corrupt': 'InternalError',
  'metadata-full': 'InternalError',
  'out-of-files': 'SlowDown',
  'out-of-memory': 'SlowDown',
  'message-too-large': 'InternalError',
  'bucket-not-found': 'NoSuchBucket',
  'bucket-exists': 'BucketAlreadyOwnedByYou',
  'bucket-not-empty': 'BucketNotEmpty',
  'bucket-cross-device': 'InternalError',
  'bucket-name-invalid': 'InvalidBucketName',
  'object-name-invalid': 'XMinioInvalidObjectName',
  'object-name-too-long': 'KeyTooLongError',
  'object-not-found': 'NoSuchKey',
  'version-not-found': 'NoSuchVersion',
  'version-id-invalid': 'InvalidArgument',
  'delete-marker': 'NoSuchKey',
  'object-on-tier': 'InvalidObjectState',
  'tier-away': 'ServiceUnavailable',
  'tier-data-lost': 'ServiceUnavailable',
  'upload-not-found': 'NoSuchUpload',
  'part-invalid': 'InvalidPart',
  'part-order-invalid': 'InvalidPartOrder',
  'part-too-small': 'EntityTooSmall',
  'part-number-invalid': 'InvalidArgument',
  'precondition-failed': 'PreconditionFailed',
  'range-invalid': 'InvalidRange',
  'size-mismatch': 'IncompleteBody',
  'checksum-mismatch': 'BadDigest',
  'read-quorum': 'SlowDownRead',
  'kms-key-missing': 'NotImplemented',
  'kms-key-unknown': 'kms:KeyNotFound',
  'kms-key-exists': 'kms:KeyAlreadyExists',
  'kms-denied': 'kms:NotAuthorized',
  'kms-away': 'ServiceUnavailable',
  'kms-unsupported': 'kms:NotSupported',
  'customer-key-missing': 'InvalidRequest',
  'customer-key-needless': 'InvalidRequest',
  'key-wrong': 'AccessDenied',
  'content-unknown': 'NotImplemented',
  'content-corrupt': 'InternalError',
  'write-quorum': 'SlowDownWrite',
  'storage-full': 'XMinioStorageFull',
  'store-read-only': 'MethodNotAllowed',
  'server-isolated': 'MethodNotAllowed',
  'primary-unavailable': 'XMinioSiteReplicationNoPrimary',
  'primary-refused': 'XMinioSiteReplicationRefused',
  'versions-too-many': 'MaxVersionsExceeded',
  'quota-exceeded': 'XMinioAdminBucketQuotaExceeded',
  'object-locked': 'AccessDenied',
  'bucket-locked': 'InvalidBucketState',
  'lock-unavailable': 'InvalidRequest',
  'retention-past': 'InvalidArgument',
  'retention-period-invalid': 'InvalidRetentionPeriod',
  'document-malformed': 'MalformedXML',
  'document-contradictory': 'InvalidArgument',
  'document-unserved': 'NotImplemented',
  'tag-invalid': 'InvalidTag',
  'tags-too-many': 'BadRequest',
  'user-not-found': 'XMinioAdminNoSuchUser',
  'group-not-found': 'XMinioAdminNoSuchGroup',
  'group-not-empty': 'XMinioAdminGroupNotEmpty',
  'group-disabled': 'XMinioAdminGroupDisabled',
  'policy-not-found': 'XMinioAdminNoSuchPolicy',
  'policy-invalid': 'MalformedPolicy',
  'policy-too-costly': 'PolicyEvaluationLimitExceeded',
  'policy-name-invalid': 'PolicyInvalidName',
  'policy-too-large': 'XMinioIAMServiceAccountSessionPolicyTooLarge',
  'policy-in-use': 'XMinioIAMPolicyInUse',
  'policy-unchanged': 'XMinioAdminPolicyChangeAlreadyApplied',
  'access-key-not-found': 'XMinioInvalidIAMCredentials',
  'access-key-taken': 'XMinioIAMServiceAccountNotAllowed',
  'access-key-invalid': 'XMinioAdminInvalidAccessKey',
  'secret-key-invalid': 'XMinioAdminInvalidSecretKey',
  'name-invalid': 'XMinioInvalidResource',
  'identity-refused': 'XMinioIAMActionNotAllowed',
  'account-disabled': 'InvalidAccessKeyId',
  'root-local-only': 'AccessDenied',
  'token-invalid': 'InvalidTokenId',
  'duration-invalid': 'InvalidArgument',
  'outsider-refused': 'InvalidParameterValue',
  'outsider-denied': 'AccessDenied',
  'escalation-refused': 'AccessDenied',
  'login-throttled': 'SlowDown',
  'certificate-refused': 'InvalidClientCertificate',
  'state-unreadable': 'InternalError',
  'not-initialized': 'XMinioServerNotInitialized',
  'timed-out': 'ServiceUnavailable',
  aborted: 'RequestTimeout',
};

interface S3ErrorDetails {
  /** Further elements of the error document, in order. */
  readonly fields?: Readonly<Record<string, string>>;
  readonly headers?: Readonly<Record<string, string>>;
  readonly cause?: unknown;
  /** Why access was denied. It names policies, so only traces and the audit log show it. */
  readonly reason?: string;
}

/** An S3 API error. Thrown by the protocol's own checks; `toS3Error` converts storage errors to it. */
export class S3Error extends Error {
  override readonly name = 'S3Error';
  readonly status: number;
  readonly fields: Readonly<Record<string, string>>;
  readonly headers: Readonly<Record<string, string>>;
  readonly reason: string | undefined;

  /** @param message sent to the client; defaults to the message in the error table */
  constructor(
    readonly code: S3ErrorCode,
    message?: string,
    details: S3ErrorDetails = {},
  ) {
    super(message ?? S3_ERRORS[code].message, details.cause === undefined ? undefined : { cause: details.cause });
    this.status = S3_ERRORS[code].status;
    this.fields = details.fields ?? {};
    this.headers = details.headers ?? {};
    this.reason = details.reason;
  }
}

/** The resources that an overloaded server can run out of, each with the problem and remedy for the server log. */
export const OVERLOADS = {
  requests_max: 'the limit `api requests_max` is reached; raise it, or set it to 0 to derive it from the machine',
  memory: 'too little memory for more requests; add memory, or raise MTS_MEMORY_BUDGET if the machine has enough',
  files: 'too many open files; raise the open file limit (ulimit -n, LimitNOFILE)',
} as const;
export type Resource = keyof typeof OVERLOADS;

export class OverloadError extends S3Error {
  constructor(
    readonly resource: Resource,
    cause?: unknown,
  ) {
    // If the server lacks file descriptors, close the connection, which would otherwise keep one while it is idle.
    const headers = { 'Retry-After': '1', ...(resource === 'files' && { Connection: 'close' }) };
    super('SlowDown', undefined, { cause, headers, reason: `The server is overloaded: ${OVERLOADS[resource]}.` });
  }
}

/** @param reason one sentence for traces and the audit log */
export const accessDenied = (reason: string, message?: string): S3Error =>
  new S3Error('AccessDenied', message, { reason });

/** A failure as traces and the audit log show it. */
export function recordedText(error: unknown): string | undefined {
  if (!(error instanceof Error)) return undefined;
  return error instanceof S3Error && error.reason !== undefined ? `${error.message} ${error.reason}` : error.message;
}

/** How many causes are searched for an S3 error that a lower layer wrapped. */
const CAUSE_DEPTH_MAX = 8;

/**
 * Converts any failure to an S3 error. An S3Error is returned as is, even if the store wrapped it because it was thrown
 * in a body stream or a callback. A shortage of memory or file descriptors becomes an OverloadError. Any other error
 * that is not a StorageError or ReplicationError is a bug and becomes a generic InternalError.
 */
export function toS3Error(error: unknown): S3Error {
  let cause = error;
  for (let depth = 0; depth < CAUSE_DEPTH_MAX && cause instanceof Error; depth++) {
    if (cause instanceof S3Error) return cause;
    cause = cause.cause;
  }
  if (error instanceof ReplicationError) return new S3Error(error.code, error.message);
  const isServerError = !(error instanceof StorageError) || [500, 503].includes(S3_ERRORS[codeOf(error)].status);
  const shortage = isServerError ? shortageOf(error) : undefined;
  if (shortage !== undefined) return new OverloadError(shortage, error);
  if (!(error instanceof StorageError)) return new S3Error('InternalError', undefined, { cause: error });
  return new S3Error(codeOf(error), messageOf(error), {
    cause: error,
    fields: fieldsOf(error),
    headers: headersOf(error),
  });
}

/**
 * The S3 code for a storage error. Some bucket names, which old servers accepted, are not allowed for new buckets. If a
 * bucket with such a name does not exist, the code is InvalidBucketName instead of NoSuchBucket, as in MinIO.
 */
function codeOf({ code, bucket }: StorageError): S3ErrorCode {
  const isNameWrong = code === 'bucket-not-found' && bucket !== undefined && !isNewBucketName(bucket);
  return isNameWrong ? 'InvalidBucketName' : storageRows[code];
}

function messageOf(error: StorageError): string | undefined {
  switch (error.code) {
    case 'version-id-invalid':
      return 'Invalid version id specified.';
    case 'part-number-invalid':
      return 'Part number must be an integer between 1 and 10000, inclusive.';
    case 'customer-key-missing':
      return 'The object was stored using a form of Server Side Encryption. The correct parameters must be provided to retrieve the object.';
    case 'customer-key-needless':
      return 'The encryption parameters are not applicable to this object.';
    case 'object-name-invalid':
    case 'bucket-cross-device':
    case 'store-read-only':
    case 'server-isolated':
    case 'root-local-only':
    case 'primary-unavailable':
    case 'primary-refused':
    case 'object-on-tier':
    case 'tier-away':
    case 'object-locked':
    case 'bucket-locked':
    case 'lock-unavailable':
    case 'retention-past':
    case 'retention-period-invalid':
    case 'document-malformed':
    case 'document-contradictory':
    case 'document-unserved':
    case 'tag-invalid':
    case 'tags-too-many':
    case 'versions-too-many':
    case 'policy-invalid':
    case 'policy-too-costly':
    case 'kms-key-missing':
    case 'kms-key-unknown':
    case 'kms-key-exists':
    case 'kms-denied':
    case 'kms-away':
    case 'kms-unsupported':
    case 'content-unknown':
      return error.message;
    default:
      return undefined;
  }
}

function fieldsOf(error: StorageError): Record<string, string> {
  if (error.code === 'upload-not-found' && error.uploadId !== undefined) return { UploadId: error.uploadId };
  if ((error.code === 'part-too-small' || error.code === 'part-invalid') && error.partNumber !== undefined) {
    return { PartNumber: String(error.partNumber) };
  }
  if (error.code === 'version-not-found' && error.versionId !== undefined) return { VersionId: error.versionId };
  return {};
}

/** Headers that distinguish a delete marker from a key that never existed. */
export function headersOf(error: StorageError): Record<string, string> {
  if (error.code !== 'delete-marker') return {};
  const { ofMarker, ofDeletion } = error.replication ?? {};
  return {
    'x-amz-delete-marker': 'true',
    ...(ofDeletion === undefined
      ? ofMarker !== undefined && { 'x-minio-replication-deletemarker-status': ofMarker }
      : { 'x-minio-replication-delete-status': ofDeletion }),
    ...(error.versionId === undefined ? {} : { 'x-amz-version-id': error.versionId }),
    ...(error.modTimeNs === undefined
      ? {}
      : { 'Last-Modified': new Date(Number(error.modTimeNs / 1_000_000n)).toUTCString() }),
  };
}

/** The error's message followed by those of its causes. Identical messages from several drives appear once. */
export function reasonsOf(error: Error, depth = 0): string {
  const { message, cause } = error;
  const causes: readonly unknown[] = error instanceof AggregateError ? error.errors : [cause];
  const reasons = new Set(
    causes.flatMap((each) => (each instanceof Error && depth < CAUSE_DEPTH_MAX ? [reasonsOf(each, depth + 1)] : [])),
  );
  return [message, [...reasons].join('; ')].filter((text) => text !== '').join(': ');
}
