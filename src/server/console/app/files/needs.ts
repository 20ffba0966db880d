/**
 * The S3 requests that the buttons for a folder or a selection would send, so that their permissions can be checked.
 */
import { inFolder, listing, onObject, usePermissions, type Question } from '../base/permissions.js';
import type { Entry } from './listing.js';

/** Entries beyond this number are skipped, because `usePermissions` checks at most 200 requests per button. */
const ENTRIES_MAX = 200;

/**
 * The requests needed to apply `action` to the entries, including the listing of a folder or of an object's versions.
 */
export function needsOf(action: string, bucket: string, entries: readonly Entry[]): readonly Question[] {
  const isOfVersions = action.endsWith('Version');
  return entries
    .slice(0, ENTRIES_MAX)
    .flatMap(({ key, isFolder }) => [
      ...(isFolder || isOfVersions
        ? [listing(isOfVersions ? 's3:ListBucketVersions' : 's3:ListBucket', bucket, key, true)]
        : []),
      (isFolder ? inFolder : onObject)(action, bucket, key),
    ]);
}

type Allowed<Control extends string> = Readonly<Partial<Record<Control, boolean>>>;

export const useFolderPermissions = (
  bucket: string,
  prefix: string,
): Allowed<'upload' | 'uploadFolder' | 'createFolder' | 'showDeleted'> =>
  usePermissions({
    upload: [inFolder('s3:PutObject', bucket, prefix)],
    uploadFolder: [inFolder('s3:PutObject', bucket, `${prefix}new-folder/`)],
    createFolder: [onObject('s3:PutObject', bucket, `${prefix}new-folder/`)],
    showDeleted: [listing('s3:ListBucketVersions', bucket, prefix)],
  });

export const useSelectionPermissions = (bucket: string, entries: readonly Entry[]): Allowed<'download' | 'remove'> =>
  usePermissions({
    download: needsOf('s3:GetObject', bucket, entries),
    remove: needsOf('s3:DeleteObject', bucket, entries),
  });
