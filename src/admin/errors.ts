/** What admin calls refuse in words of their own; everything else is in the S3 door's table. Codes are those that mc knows. */
import { isStorageError } from '../base/index.js';
import { toS3Error } from '../s3/index.js';

export const ADMIN_ERRORS = {
  XMinioAdminVersionMismatch: { status: 426, message: 'This admin call is not supported by the server.' },
  XMinioHealInvalidClientToken: { status: 400, message: 'The client token does not belong to a heal of this path.' },
  XMinioHealOverlappingPaths: { status: 400, message: 'A heal of a path that overlaps this one is running.' },
  XMinioHealAlreadyRunning: {
    status: 400,
    message: 'A heal of this path is running already; stop it first or start with force.',
  },
  XMinioHealNoSuchProcess: { status: 400, message: 'No heal of this path is running.' },
  XMinioAdminConfigBadJSON: { status: 400, message: 'The body is not the JSON that this call needs.' },
  XMinioAdminInvalidArgument: { status: 400, message: 'An argument of the call is not valid.' },
  XMinioConfigError: { status: 400, message: 'The setting is not known.' },
  XMinioAdminConfigInvalidIDPType: { status: 400, message: 'There are no providers of this type.' },
  XMinioAdminConfigLDAPNonDefaultConfigName: { status: 400, message: 'There can be one LDAP directory.' },
  XMinioAdminConfigIDPCfgNameAlreadyExists: { status: 400, message: 'There is a provider of this name.' },
  XMinioAdminConfigIDPCfgNameDoesNotExist: { status: 400, message: 'There is no provider of this name.' },
  XMinioAdminConfigEnvOverridden: { status: 400, message: 'The environment of the server sets this.' },
  XMinioAdminNoSuchConfigTarget: { status: 400, message: 'There is no provider of this name.' },
  XMinioLDAPNotEnabled: { status: 501, message: 'The server is set up with no LDAP directory.' },
  XMinioAdminEntityExists: { status: 412, message: 'A user, group or policy with this name already exists.' },
  XMinioAdminNoSuchAccessKey: { status: 404, message: 'The access key does not exist.' },
  XMinioAdminNoSuchQuarantineItem: { status: 404, message: 'Nothing with this id is in the quarantine.' },
} as const;

export type AdminErrorCode = keyof typeof ADMIN_ERRORS;

export class AdminError extends Error {
  override readonly name = 'AdminError';
  readonly status: number;

  /** @param message the table's sentence where the code says all. */
  constructor(
    readonly code: AdminErrorCode,
    message?: string,
  ) {
    super(message ?? ADMIN_ERRORS[code].message);
    this.status = ADMIN_ERRORS[code].status;
  }
}

/** What a client is told of any failure. */
export function describeError(error: unknown): {
  readonly code: string;
  readonly status: number;
  readonly text: string;
} {
  if (error instanceof AdminError) return { code: error.code, status: error.status, text: error.message };
  const s3 = toS3Error(error);
  // A storage error's own sentence says more to an operator than S3's.
  return { code: s3.code, status: s3.status, text: isStorageError(error) ? error.message : s3.message };
}
