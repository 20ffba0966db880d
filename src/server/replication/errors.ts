/**
 * Errors for rejected replication settings, with MinIO's codes. The S3 and admin APIs map each code to an HTTP status.
 */

export type ReplicationErrorCode =
  | 'InvalidArgument'
  | 'InvalidRequest'
  | 'RemoteDestinationNotFoundError'
  | 'RemoteTargetNotVersionedError'
  | 'ReplicationConfigurationNotFoundError'
  | 'ReplicationDestinationMissingLockError'
  | 'ReplicationSourceNotVersionedError'
  | 'XMinioAdminRemoteIdenticalToSource'
  | 'XMinioAdminRemoteRemoveDisallowed'
  | 'XMinioAdminRemoteTargetNotFoundError'
  | 'XMinioAdminReplicationRemoteConnectionError'
  | 'XMinioReplicationNoExistingObjects';

export class ReplicationError extends Error {
  override readonly name = 'ReplicationError';

  constructor(
    readonly code: ReplicationErrorCode,
    message: string,
    options?: ErrorOptions,
  ) {
    super(message, options);
  }
}
