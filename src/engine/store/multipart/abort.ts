/** AbortMultipartUpload. */
import type { Held } from '../../cluster/index.js';
import { underLock, withLock, type StoreContext } from '../context.js';
import { findSuccessor, isOldUpload } from './resume.js';
import { findUpload, removeUpload, removeUploadAndCopies, uploadLock, type Upload } from './upload.js';

/** Throws upload-not-found, write-quorum. */
export async function abortUpload(context: StoreContext, bucket: string, key: string, uploadId: string): Promise<void> {
  const known = await findUpload(context, bucket, key, uploadId);
  await withLock(context, uploadLock(known), async (lock) =>
    removeWithSuccessor(context, await findUpload(context, bucket, key, uploadId), lock),
  );
}

/**
 * Removes an upload. An upload from before 2021 may have a successor, an upload in the current format that receives its
 * new parts (resume.ts), which is removed first. Throws read-quorum, write-quorum.
 */
export async function removeWithSuccessor(context: StoreContext, upload: Upload, lock: Held): Promise<void> {
  const successor = isOldUpload(upload) ? await findSuccessor(context, upload) : undefined;
  if (successor !== undefined)
    await withLock(underLock(context, lock), uploadLock(successor), (both) => removeUpload(context, successor, both));
  await removeUploadAndCopies(context, upload, lock);
}
