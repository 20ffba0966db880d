/** Requests that find out whether a remote bucket can take replicas. None of them changes anything there. */
import { randomUUID } from 'node:crypto';
import { errorMessage, UsageError } from '../../shared/base/index.js';
import { childrenOf, isS3Error, parseResponse, readText, textOf, type S3 } from '../../shared/client/index.js';
import { ReplicationError } from './errors.js';
import { targetName, type RemoteTarget } from './targets.js';

const CHECK_MS = 10_000;

export interface SourceBucket {
  readonly deploymentId: string;
  readonly objectLockEnabled: boolean;
}

/**
 * Throws ReplicationError unless the target bucket is reachable, has versioning enabled, is not the source bucket
 * itself, and has object lock if the source bucket has it.
 */
export async function checkTarget(s3: S3, target: RemoteTarget, source: SourceBucket): Promise<void> {
  const signal = AbortSignal.timeout(CHECK_MS);
  const deploymentId = await checkVersioning(s3, target, signal);
  if (deploymentId === source.deploymentId && target.targetbucket === target.sourcebucket)
    throw new ReplicationError(
      'XMinioAdminRemoteIdenticalToSource',
      `The remote target ${targetName(target)} is the source bucket itself. Choose another bucket or server.`,
    );
  if (source.objectLockEnabled && !(await hasObjectLock(s3, target, signal)))
    throw new ReplicationError(
      'ReplicationDestinationMissingLockError',
      `The bucket ${target.sourcebucket} has object lock, but the remote target ${targetName(target)} does not. ` +
        'Create the target bucket with object lock.',
    );
}

/** The health check of a target. Returns its deployment ID if it runs mts. Throws ReplicationError. */
export async function checkVersioning(s3: S3, target: RemoteTarget, signal: AbortSignal): Promise<string | undefined> {
  try {
    const { headers, body } = await s3.request({
      method: 'GET',
      bucket: target.targetbucket,
      query: { versioning: '' },
      headers: { 'x-mts-identify': 'true' },
      attempts: 1,
      signal,
    });
    const root = parseResponse(await readText(body));
    if (root?.name !== 'VersioningConfiguration') throw new Error('the response is not a valid S3 response');
    if (textOf(root, 'Status') === 'Enabled') return headers['x-mts-deployment-id']?.toString();
  } catch (error) {
    throw unusable(target, error);
  }
  throw new ReplicationError(
    'RemoteTargetNotVersionedError',
    `The remote target ${targetName(target)} does not have versioning enabled. Enable it there.`,
  );
}

/**
 * True if the target answers the liveness probe. mts and MinIO answer the probe at once, even while S3 requests have to
 * wait in a queue. Never rejects.
 */
export async function isLive(s3: S3, target: RemoteTarget, signal: AbortSignal): Promise<boolean> {
  if (target.plainS3 === true) return false;
  try {
    await readText((await s3.request({ method: 'GET', plainPath: '/minio/health/live', attempts: 1, signal })).body);
    return true;
  } catch {
    return false;
  }
}

async function hasObjectLock(s3: S3, target: RemoteTarget, signal: AbortSignal): Promise<boolean> {
  try {
    const query = { 'object-lock': '' };
    const { body } = await s3.request({ method: 'GET', bucket: target.targetbucket, query, signal });
    return childrenOf(parseResponse(await readText(body)), 'ObjectLockEnabled')[0]?.text.trim() === 'Enabled';
  } catch (error) {
    if (isS3Error(error, 'ObjectLockConfigurationNotFoundError', 'NotImplemented')) return false;
    throw unusable(target, error);
  }
}

function unusable(target: RemoteTarget, error: unknown): ReplicationError {
  if (isS3Error(error, 'NoSuchBucket'))
    return new ReplicationError(
      'RemoteDestinationNotFoundError',
      `The remote target ${targetName(target)} does not exist. Create the bucket with versioning enabled.`,
    );
  // Show only the error code, because some services repeat the whole request in their message.
  const problem = isS3Error(error)
    ? `rejected the request (${error.code})${error.status === 403 ? ': check its credentials and permissions' : ''}`
    : error instanceof UsageError
      ? 'cannot be identified: let its proxy pass on the Server header'
      : `is unreachable: ${errorMessage(error)}`;
  return new ReplicationError(
    'XMinioAdminReplicationRemoteConnectionError',
    `The remote target ${targetName(target)} ${problem}.`,
    { cause: error },
  );
}

/** True for a service that does not implement MinIO's replication headers. */
export async function isPlainS3(s3: S3, target: RemoteTarget): Promise<boolean> {
  const signal = AbortSignal.timeout(CHECK_MS);
  const outcome = await permissionCheck(s3, target, 'DELETE', signal);
  if (outcome === 'ReplicationPermissionCheck') return false;
  // The target did not recognize the check. MinIO before 2023-08 takes replicas all the same, and a failed request may
  // not have reached the check on MinIO or mts, so identify the server's software instead.
  return !(await s3.runs(outcome === '' ? ['minio'] : ['minio', 'mts'], signal).catch((error: unknown) => {
    throw unusable(target, error);
  }));
}

/**
 * Throws ReplicationError unless the credentials may write replicas below the prefix and, if `deletes`, delete them.
 */
export async function checkPermissions(
  s3: S3,
  target: RemoteTarget,
  { prefix, deletes }: { readonly prefix: string; readonly deletes: boolean },
): Promise<void> {
  if (target.plainS3 === true) return;
  const signal = AbortSignal.timeout(CHECK_MS);
  const deletion = await permissionCheck(s3, target, 'DELETE', signal, prefix);
  const refuse = (actions: string): never => {
    throw new ReplicationError(
      'XMinioAdminReplicationRemoteConnectionError',
      `The credentials of the remote target ${targetName(target)} need ${actions}.`,
    );
  };
  if (deletes && deletion === 'AccessDenied') refuse('s3:DeleteObject and s3:ReplicateDelete');
  // The DELETE succeeded, so the target executes permission checks like ordinary requests. Skip the test PUT, which
  // would store an object there.
  if (deletion === '') return;
  if ((await permissionCheck(s3, target, 'PUT', signal, prefix)) === 'AccessDenied')
    refuse('s3:PutObject and s3:ReplicateObject');
}

/**
 * Sends a permission check: a write request for which MinIO and mts verify the permissions, but which they do not
 * execute. They answer with the error `ReplicationPermissionCheck` if the write is allowed. Returns the error code, or
 * an empty string if the request succeeded. The request names a random version ID, so that a DELETE removes nothing on
 * a server that does execute it.
 */
async function permissionCheck(
  s3: S3,
  target: RemoteTarget,
  method: 'PUT' | 'DELETE',
  signal: AbortSignal,
  prefix = '',
): Promise<string> {
  const versionId = randomUUID();
  try {
    await s3.request({
      method,
      bucket: target.targetbucket,
      key: `${prefix}minio/${versionId}/deleteme`,
      query: { versionId },
      headers: {
        'x-minio-source-replication-check': 'true',
        'x-minio-source-replication-request': 'true',
        'x-amz-replication-status': 'REPLICA',
      },
      attempts: 1,
      signal,
    });
    return '';
  } catch (error) {
    if (isS3Error(error)) return error.code;
    throw unusable(target, error);
  }
}
