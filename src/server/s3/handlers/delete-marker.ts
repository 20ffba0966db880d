/** The error for a request that names a delete marker by its version ID: the marker exists, but cannot be read. */
import { isStorageError } from '../../../shared/base/index.js';
import type { ObjectInfo } from '../../../engine/store/index.js';
import { headersOf, S3Error } from '../errors.js';
import type { S3Context, S3Request } from '../handler.js';

/** Converts the store's delete-marker error to MethodNotAllowed if a version was named; rethrows anything else. */
export function asMethodNotAllowed(versionId: string | undefined): (error: unknown) => never {
  return (error) => {
    if (versionId === undefined || !isStorageError(error, 'delete-marker')) throw error;
    throw new S3Error('MethodNotAllowed', undefined, {
      cause: error,
      fields: { Method: 'GET', ResourceType: 'DeleteMarker' },
      headers: { ...headersOf(error), 'x-amz-version-id': versionId, Allow: 'DELETE' },
    });
  };
}

export function statVersion(
  { store }: S3Context,
  { bucket, key }: Pick<S3Request, 'bucket' | 'key'>,
  versionId: string | undefined,
): Promise<ObjectInfo> {
  return store.stat(bucket, key, versionId === undefined ? {} : { versionId }).catch(asMethodNotAllowed(versionId));
}
