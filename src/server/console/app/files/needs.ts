/** The requests behind the controls of a folder and of a selection. */
import { inFolder, listing, onObject, usePermissions, type Question } from '../base/permissions.js';
import type { Entry } from './listing.js';

/** More than a control is judged by. */
const ENTRIES_MAX = 200;

/** The objects of a folder are listed first, and so are the versions of an object. */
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
