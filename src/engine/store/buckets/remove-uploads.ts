/**
 * Removes the multipart uploads of a bucket that no longer exists, so that they do not appear in a new bucket of the
 * same name. An upload's record is its xl.meta. mts stores the upload's bucket and key in the record; MinIO does not.
 */
import { mapInOrder } from '../../../shared/base/index.js';
import type { ErasureSet } from '../../cluster/index.js';
import {
  SYSTEM_VOLUME,
  decodeVersion,
  nsToMs,
  oldUploadsFolder,
  parseXlMeta,
  targetOf,
  type ObjectVersion,
} from '../../../shared/format/index.js';
import { withLock, type StoreContext } from '../context.js';
import { findFolders, setsWithUploads, uploadsIn, type FoundUpload } from '../multipart/find-uploads.js';
import { removeUpload, uploadLock } from '../multipart/upload.js';
import { onEachDrive } from '../outcomes.js';

const UPLOAD_CONCURRENCY = 16;

/**
 * Removes the uploads that record this bucket. Uploads that MinIO began record no bucket and stay; the start time of
 * the newest of those is returned. The caller holds the bucket's lock. Throws read-quorum, write-quorum.
 */
export async function removeUploads(context: StoreContext, bucket: string): Promise<number | undefined> {
  let newestMs: number | undefined;
  const noteUnnamed = (startMs: number | undefined): void => {
    if (startMs !== undefined) newestMs = Math.max(newestMs ?? 0, startMs);
  };
  for (const set of await setsWithUploads(context)) {
    const { folders, newestUnnamedMs } = await findFolders(context, set, bucket, '');
    noteUnnamed(newestUnnamedMs);
    const uploads = uploadsIn(
      context,
      set,
      folders.map(({ name }) => name),
    );
    for await (const startMs of mapInOrder(uploads, UPLOAD_CONCURRENCY, (upload) =>
      removeIfOwn(context, bucket, upload),
    ))
      noteUnnamed(startMs);
  }
  return newestMs;
}

/** Removes the upload if it records this bucket. Returns its start time if it records no bucket. */
async function removeIfOwn(
  context: StoreContext,
  bucket: string,
  { set, directory, version, isUnreadable }: FoundUpload,
): Promise<number | undefined> {
  const record = isUnreadable ? await recordOnAnyDrive(set, directory) : version;
  const target = targetOf(record);
  if (target?.startsWith(`${bucket}/`) !== true && !directory.startsWith(oldUploadsFolder(bucket, '')))
    return record !== undefined && target === undefined ? nsToMs(record.modTimeNs) : undefined;
  const ref = { bucket, key: directory, path: directory };
  await withLock(context, uploadLock({ directory }), (lock) => removeUpload(context, { set, directory, ref }, lock));
  return undefined;
}

/**
 * Reads the upload's record from any drive that has it. An upload without a read quorum must be removed too, because it
 * would reappear when offline drives return.
 */
async function recordOnAnyDrive(set: ErasureSet, directory: string): Promise<ObjectVersion | undefined> {
  const reads = await onEachDrive(set, async (drive) =>
    parseXlMeta(await drive.readXlMeta(SYSTEM_VOLUME, directory, { inline: false })).versions.map(decodeVersion),
  );
  return reads.flatMap(({ value = [] }) => value).find((version) => version.kind === 'object');
}
