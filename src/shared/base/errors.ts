/**
 * The errors of the storage layers. Each interface (S3, admin, command line) has one table that maps a code to its own
 * status and error.
 */

/** The errors of a single drive. Only the modules `drive`, `cluster` and `store` see them. */
const DRIVE_ERROR_CODES = [
  'drive-not-found',
  'drive-unformatted',
  'drive-foreign',
  'drive-full',
  'drive-read-only',
  'drive-faulty',
  'drive-timeout',
  'volume-not-found',
  'volume-exists',
  'volume-not-empty',
  'file-not-found',
  'file-exists',
  'file-access-denied',
  'file-name-invalid',
  'file-cross-device',
  'frame-corrupt',
  'metadata-corrupt',
  'metadata-full',
  'out-of-files',
  'out-of-memory',
  'message-too-large',
] as const;
export type DriveErrorCode = (typeof DRIVE_ERROR_CODES)[number];

/** Errors about buckets and objects. The `store` module throws only these to its callers, never a drive error. */
const OBJECT_ERROR_CODES = [
  'bucket-not-found',
  'bucket-exists',
  'bucket-not-empty',
  'bucket-cross-device',
  'bucket-name-invalid',
  'object-name-invalid',
  'object-name-too-long',
  'object-not-found',
  'version-not-found',
  'version-id-invalid',
  'delete-marker',
  'object-on-tier',
  'tier-away',
  'tier-data-lost',
  'upload-not-found',
  'part-invalid',
  'part-order-invalid',
  'part-too-small',
  'part-number-invalid',
  'precondition-failed',
  'range-invalid',
  'size-mismatch',
  'checksum-mismatch',
  'read-quorum',
  'kms-key-missing',
  'kms-key-unknown',
  'kms-key-exists',
  'kms-denied',
  'kms-away',
  'kms-unsupported',
  'customer-key-missing',
  'customer-key-needless',
  'key-wrong',
  'content-unknown',
  'content-corrupt',
  'write-quorum',
  'storage-full',
  'store-read-only',
  'server-isolated',
  'primary-unavailable',
  'primary-refused',
  'quota-exceeded',
  'versions-too-many',
  'object-locked',
  'bucket-locked',
  'lock-unavailable',
  'retention-past',
  'retention-period-invalid',
  'document-malformed',
  'document-contradictory',
  'document-unserved',
  'tag-invalid',
  'tags-too-many',
  'state-unreadable',
  'not-initialized',
  'timed-out',
  'aborted',
] as const;
export type ObjectErrorCode = (typeof OBJECT_ERROR_CODES)[number];

/** Errors about users, groups, policies and credentials. */
const IDENTITY_ERROR_CODES = [
  'user-not-found',
  'group-not-found',
  'group-not-empty',
  'group-disabled',
  'policy-not-found',
  'policy-invalid',
  'policy-too-costly',
  'policy-name-invalid',
  'policy-too-large',
  'policy-in-use',
  'policy-unchanged',
  'access-key-not-found',
  'access-key-taken',
  'access-key-invalid',
  'secret-key-invalid',
  'name-invalid',
  'identity-refused',
  'account-disabled',
  'root-local-only',
  'token-invalid',
  'duration-invalid',
  'outsider-refused',
  'outsider-denied',
  'certificate-refused',
  'escalation-refused',
  'login-throttled',
] as const;
type IdentityErrorCode = (typeof IDENTITY_ERROR_CODES)[number];

export type StorageErrorCode = DriveErrorCode | ObjectErrorCode | IdentityErrorCode;
/** Every code, for validating one received from elsewhere. */
export const STORAGE_ERROR_CODES: readonly StorageErrorCode[] = [
  ...DRIVE_ERROR_CODES,
  ...OBJECT_ERROR_CODES,
  ...IDENTITY_ERROR_CODES,
];

export interface StorageErrorDetails {
  readonly bucket?: string | undefined;
  readonly key?: string | undefined;
  readonly versionId?: string | undefined;
  readonly uploadId?: string | undefined;
  readonly partNumber?: number | undefined;
  /** The mod time of the delete marker that was found instead of the requested object. */
  readonly modTimeNs?: bigint | undefined;
  /**
   * Replication statuses: `ofMarker` is that of the delete marker that was found, and `ofDeletion` that of a version's
   * deletion that is still being replicated.
   */
  readonly replication?: { readonly ofMarker: string | undefined; readonly ofDeletion: string | undefined } | undefined;
  /** The drive's path or URL. */
  readonly drive?: string | undefined;
  /** The underlying error, or each drive's error if a quorum failed. */
  readonly cause?: unknown;
}

/** An expected failure. `message` is a human-readable sentence; `code` decides how each interface reports it. */
export class StorageError extends Error {
  override readonly name = 'StorageError';
  readonly bucket?: string | undefined;
  readonly key?: string | undefined;
  readonly versionId?: string | undefined;
  readonly uploadId?: string | undefined;
  readonly partNumber?: number | undefined;
  readonly modTimeNs?: bigint | undefined;
  readonly replication?: StorageErrorDetails['replication'];
  readonly drive?: string | undefined;

  constructor(
    readonly code: StorageErrorCode,
    message: string,
    details: StorageErrorDetails = {},
  ) {
    super(message, details.cause === undefined ? undefined : { cause: details.cause });
    const { bucket, key, versionId, uploadId, partNumber, modTimeNs, replication, drive } = details;
    Object.assign(this, { bucket, key, versionId, uploadId, partNumber, modTimeNs, replication, drive });
  }
}

/** True for a StorageError, and if codes are given, for one with one of them. */
export function isStorageError(error: unknown, ...codes: readonly StorageErrorCode[]): error is StorageError {
  return error instanceof StorageError && (codes.length === 0 || codes.includes(error.code));
}

/** Returns undefined if `read` throws a StorageError with one of the codes; with any code if none is given. */
export function unlessStorageError<T>(read: () => T, ...codes: readonly StorageErrorCode[]): T | undefined {
  try {
    return read();
  } catch (error) {
    if (isStorageError(error, ...codes)) return undefined;
    throw error;
  }
}

/** Like `unlessStorageError`, for a promise. */
export function orUndefined<T>(reading: Promise<T>, ...codes: readonly StorageErrorCode[]): Promise<T | undefined> {
  return reading.catch((error: unknown) => {
    if (isStorageError(error, ...codes)) return undefined;
    throw error;
  });
}

/** A command-line mistake, or a startup that cannot work. The message gives the problem, the hint the remedy. */
export class UsageError extends Error {
  override readonly name = 'UsageError';
  constructor(
    message: string,
    readonly hint?: string,
  ) {
    super(message);
  }
}

/** States what must be true; a failure is a bug of ours, never of the input. */
export function assert(claim: unknown, sentence: string): asserts claim {
  if (!claim) throw new Error(`assertion failed: ${sentence}`);
}

/**
 * The error of a server that was started with `--isolated`, and so changes nothing outside its own drives.
 *
 * @param action the refused action, such as `write to tiers`
 */
export function isolatedError(action: string): StorageError {
  return new StorageError(
    'server-isolated',
    `The server is isolated and does not ${action}; to allow that, start it with --end-isolation`,
  );
}

export const ISOLATED_NOTICE =
  'the server is isolated until a start with --end-isolation: replication, notifications, log targets, lifecycle rules, and changes in tiers and the KMS are off';
