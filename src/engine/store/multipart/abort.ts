/** AbortMultipartUpload. */
import { withLock, type StoreContext } from '../context.js';
import { findSuccessor, isOldUpload } from './resume.js';
import { findUpload, removeUpload, removeUploadAndCopies, uploadLock, type Upload } from './upload.js';

/** Throws upload-not-found, write-quorum. */
export async function abortUpload(context: StoreContext, bucket: string, key: string, uploadId: string): Promise<void> {
  const known = await findUpload(context, bucket, key, uploadId);
  await withLock(context, uploadLock(known), async () =>
    removeWithSuccessor(context, await findUpload(context, bucket, key, uploadId)),
  );
}

/** Removes an upload, its successor first. The caller holds its lock. Throws read-quorum, write-quorum. */
export async function removeWithSuccessor(context: StoreContext, upload: Upload): Promise<void> {
  const successor = isOldUpload(upload) ? await findSuccessor(context, upload) : undefined;
  if (successor !== undefined) await withLock(context, uploadLock(successor), () => removeUpload(context, successor));
  await removeUploadAndCopies(context, upload);
}
