/** Errors of the admin API, with the codes that mc knows. All others are in the S3 error table. */
import { isStorageError, type StorageErrorCode } from '../../shared/base/index.js';
import { JobError } from '../../engine/jobs/index.js';
import { toS3Error } from '../s3/index.js';
import { SiteError } from '../sites/index.js';
import { PoolError } from '../../engine/store/index.js';

export const ADMIN_ERRORS = {
  XMinioAdminVersionMismatch: { status: 426, message: 'This admin call is not supported by the server.' },
  XMinioHealInvalidClientToken: { status: 400, message: 'The client token does not belong to a heal of this path.' },
  XMinioHealOverlappingPaths: { status: 400, message: 'A heal is already running on an overlapping path.' },
  XMinioHealNoSuchProcess: { status: 400, message: 'No heal is running on this path.' },
  XMinioAdminConfigBadJSON: { status: 400, message: 'The request body is not valid JSON for this operation.' },
  XMinioAdminInvalidArgument: { status: 400, message: 'An argument of the request is invalid.' },
  XMinioConfigError: { status: 400, message: 'Unknown setting.' },
  XMinioAdminConfigInvalidIDPType: { status: 400, message: 'Unknown identity provider type.' },
  XMinioAdminConfigLDAPNonDefaultConfigName: { status: 400, message: 'Only one LDAP configuration is allowed.' },
  XMinioAdminConfigIDPCfgNameAlreadyExists: {
    status: 400,
    message: 'An identity provider with this name already exists.',
  },
  XMinioAdminConfigIDPCfgNameDoesNotExist: { status: 400, message: 'No identity provider with this name exists.' },
  XMinioAdminConfigEnvOverridden: { status: 400, message: "This setting is overridden by the server's environment." },
  XMinioAdminNoSuchConfigTarget: { status: 400, message: 'No identity provider with this name exists.' },
  XMinioLDAPNotEnabled: { status: 501, message: 'LDAP is not configured on the server.' },
  XMinioAdminEntityExists: { status: 412, message: 'A user, group or policy with this name already exists.' },
  XMinioAdminTierAlreadyExists: { status: 409, message: 'A tier with this name already exists.' },
  XMinioAdminTierNotFound: { status: 404, message: 'The tier does not exist.' },
  XMinioAdminTierNameNotUpperCase: { status: 400, message: 'A tier name must be in uppercase.' },
  XMinioAdminTierReserved: { status: 400, message: 'The tier name is reserved.' },
  XMinioAdminTierTypeUnsupported: { status: 400, message: 'Only S3-compatible tiers with access keys are supported.' },
  XMinioAdminTierInvalidConfig: { status: 400, message: 'The tier is unreachable, or its settings are invalid.' },
  XMinioAdminTierMissingCredentials: { status: 403, message: 'A tier requires an access key and a secret key.' },
  XMinioAdminTierInvalidCredentials: { status: 400, message: 'The tier rejected the credentials.' },
  XMinioAdminTierBucketNotFound: { status: 400, message: 'The bucket of the tier does not exist.' },
  XMinioAdminTierBackendInUse: { status: 409, message: 'The prefix of the new tier already contains objects.' },
  XMinioAdminTierBackendNotEmpty: { status: 400, message: 'The tier still contains objects.' },
  XMinioNoSuchMetrics: { status: 404, message: 'No metrics exist at this path; /minio/metrics/v3?list lists them.' },
  XMinioAdminNoSuchAccessKey: { status: 404, message: 'The specified access key does not exist.' },
  XMinioAdminNoSuchQuarantineItem: { status: 404, message: 'No quarantine entry with this ID exists.' },
  XMinioDecommissionNotAllowed: { status: 400, message: 'The state of the pools prevents the operation.' },
  XMinioAdminRebalanceAlreadyStarted: { status: 409, message: 'A rebalance is already running.' },
  XMinioAdminRebalanceNotStarted: { status: 404, message: 'No rebalance has been started.' },
  XMinioAdminNodeNotStoppable: { status: 412, message: 'The cluster cannot serve without this node at present.' },
  XMinioAdminMaintenanceRefused: { status: 412, message: 'The drive or node cannot be taken out of service now.' },
  XMinioAdminExportIncomplete: { status: 409, message: 'A part of the data to export cannot be read.' },
  XMinioAdminNoSuchJob: { status: 404, message: 'No job with this ID exists.' },
  XMinioAdminJobConflict: { status: 409, message: 'The state of this job, or another job, prevents the operation.' },
} as const;

export type AdminErrorCode = keyof typeof ADMIN_ERRORS;

export class AdminError extends Error {
  override readonly name = 'AdminError';
  readonly status: number;

  /** @param message defaults to the table's message for the code */
  constructor(
    readonly code: AdminErrorCode,
    message?: string,
  ) {
    super(message ?? ADMIN_ERRORS[code].message);
    this.status = ADMIN_ERRORS[code].status;
  }
}

export const invalidArgument = (message: string): AdminError => new AdminError('XMinioAdminInvalidArgument', message);

const JOB_ERRORS = {
  'job-not-found': 'XMinioAdminNoSuchJob',
  'job-conflict': 'XMinioAdminJobConflict',
  'job-invalid': 'XMinioAdminInvalidArgument',
} as const satisfies Record<JobError['code'], AdminErrorCode>;

const POOL_ERRORS = {
  'not-allowed': 'XMinioDecommissionNotAllowed',
  'rebalance-running': 'XMinioAdminRebalanceAlreadyStarted',
  'rebalance-not-started': 'XMinioAdminRebalanceNotStarted',
} as const satisfies Partial<Record<PoolError['code'], AdminErrorCode>>;

/** Provisioning tools, such as the Terraform provider for MinIO, compare these messages in full. */
const NOT_FOUND: Readonly<Partial<Record<StorageErrorCode, string>>> = {
  'access-key-not-found': 'The specified service account is not found (Specified service account does not exist)',
  'user-not-found': 'The specified user does not exist. (Specified user does not exist)',
  'group-not-found': 'The specified group does not exist. (Specified group does not exist)',
  'policy-not-found': 'The canned policy does not exist. (Specified canned policy does not exist)',
};

/**
 * The error response for any failure.
 *
 * @param method the HTTP method of the admin call. GET and DELETE name one user, group or policy, and get MinIO's fixed
 * message if that entity does not exist. Other calls may name several, so they keep the message that says which one is
 * missing. A missing access key gets the fixed message with any method.
 */
export function describeError(
  error: unknown,
  method?: string,
): {
  readonly code: string;
  readonly status: number;
  readonly text: string;
} {
  if (error instanceof AdminError || error instanceof SiteError)
    return { code: error.code, status: error.status, text: error.message };
  if (error instanceof JobError) return describeError(new AdminError(JOB_ERRORS[error.code], error.message));
  if (error instanceof PoolError) {
    if (error.code === 'single-pool') return { code: 'NotImplemented', status: 501, text: error.message };
    return describeError(new AdminError(POOL_ERRORS[error.code], error.message));
  }
  const s3 = toS3Error(error);
  const namesOne = method === 'GET' || method === 'DELETE' || isStorageError(error, 'access-key-not-found');
  const compared = namesOne && isStorageError(error) ? NOT_FOUND[error.code] : undefined;
  if (compared !== undefined) return { code: s3.code, status: s3.status, text: compared };
  // A storage error's own message is more useful to an operator than S3's.
  return { code: s3.code, status: s3.status, text: isStorageError(error) ? error.message : s3.message };
}
