/** The actions that a request needs before its handler runs. */
import { actionsOf, type OperationName } from '../operations.js';
import { namesLegalHold, namesRetention } from '../parameters/lock.js';
import { hasOriginHeaders } from '../parameters/origin.js';
import { header, type RawRequest } from '../request/request.js';

const NEW_OBJECTS: ReadonlySet<OperationName> = new Set([
  'PutObject',
  'PostObject',
  'CopyObject',
  'CreateMultipartUpload',
]);

/** Creating a bucket or object with lock settings needs the same permissions as setting them later. */
function locksIn(request: RawRequest, operation: OperationName): readonly string[] {
  if (operation === 'CreateBucket')
    return header(request, 'x-amz-bucket-object-lock-enabled')?.toLowerCase() === 'true'
      ? ['PutBucketObjectLockConfiguration', 'PutBucketVersioning']
      : [];
  if (!NEW_OBJECTS.has(operation)) return [];
  return [
    ...(namesRetention(request) ? ['PutObjectRetention'] : []),
    ...(namesLegalHold(request) ? ['PutObjectLegalHold'] : []),
  ];
}

/** GetObjectAttributes is the only read that needs different actions if it names a version. */
export const attributeActions = (versionId: string | undefined): readonly string[] =>
  versionId ? ['GetObjectVersionAttributes', 'GetObjectVersion'] : actionsOf('GetObjectAttributes');

const actionsFor = ({ target }: RawRequest, operation: OperationName): readonly string[] =>
  operation === 'GetObjectAttributes' ? attributeActions(target.query.get('versionId')) : actionsOf(operation);

/**
 * The actions to authorize before the handler runs. A request also needs a replication permission if it supplies
 * metadata of a source version as a replication source does, for example the version ID for a new object.
 */
export function neededFor(request: RawRequest, operation: OperationName): readonly string[] {
  const named = [...actionsFor(request, operation), ...locksIn(request, operation)];
  const isWrite = operation === 'PutObject' || operation === 'CreateMultipartUpload';
  const claimsOrigin = hasOriginHeaders(request) || (isWrite && request.target.query.has('versionId'));
  if (!claimsOrigin) return named;
  return [...named, operation === 'DeleteObject' ? 'ReplicateDelete' : 'ReplicateObject'];
}
