/**
 * Fallbacks for the drive calls that nodes of release 0.6 do not support, built from calls that those nodes support.
 */
import { isStorageError } from '../../../shared/base/index.js';
import { MULTIPART_FOLDER, SYSTEM_VOLUME } from '../../../shared/format/index.js';
import type { Drive, FileContent, UploadFolders } from '../drive.js';

export function readFilesOneByOne(
  drive: Drive,
  ...[volume, directory, names]: Parameters<Drive['readFiles']>
): Promise<FileContent[]> {
  const reasonOf = (error: unknown): FileContent => (isStorageError(error, 'file-not-found') ? 'absent' : 'unreadable');
  return Promise.all(names.map((name) => drive.readFile(volume, `${directory}/${name}`).catch(reasonOf)));
}

export async function removeFilesOneByOne(
  drive: Drive,
  ...[volume, directory, names]: Parameters<Drive['removeFiles']>
): Promise<void> {
  await Promise.all(names.map((name) => drive.remove(volume, `${directory}/${name}`).catch(ignoreMissing)));
}

/** Returns every upload folder, because a listing does not show which keys a folder belongs to. */
export async function findUploadsByListing(drive: Drive): Promise<UploadFolders> {
  const names = (await drive.listDir(SYSTEM_VOLUME, MULTIPART_FOLDER).catch(ignoreMissing)) ?? [];
  return { folders: names.flatMap((name) => (name.endsWith('/') ? [{ name: name.slice(0, -1) }] : [])) };
}

function ignoreMissing(error: unknown): undefined {
  if (!isStorageError(error, 'file-not-found')) throw error;
}
