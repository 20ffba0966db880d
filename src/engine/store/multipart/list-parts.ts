/** ListParts. */
import { isClosedPool, withLock, type StoreContext } from '../context.js';
import type { ObjectStore } from '../types.js';
import { partsAfter } from './resume.js';
import { findUpload, movedUpload, uploadLock, type Upload } from './upload.js';

/** Throws upload-not-found, read-quorum. */
export async function listParts(
  context: StoreContext,
  ...[bucket, key, uploadId, page = { after: 0, limit: Infinity }]: Parameters<ObjectStore['listParts']>
): ReturnType<ObjectStore['listParts']> {
  const known = await findUpload(context, bucket, key, uploadId);
  const list = async (upload: Upload): ReturnType<ObjectStore['listParts']> => ({
    upload: upload.info,
    parts: await partsAfter(context, upload, page),
  });
  if (!isClosedPool(await context.leavingPools(), known.set.poolIndex)) return list(known);
  // The lock keeps a decommission from removing the parts while they are read.
  const listLocked = async (): ReturnType<typeof list> => list((await movedUpload(context, known)) ?? known);
  return withLock(context, uploadLock(known), listLocked, undefined, 'read');
}
