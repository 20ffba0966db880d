/** A delete marker requested by version ID exists, but cannot be read. */
import { isStorageError } from '../../base/index.js';
import { headersOf, S3Error } from '../errors.js';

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
