/** CreateMultipartUpload. */
import { encodeUploadId, uploadName, uploadsFolder } from '../../../shared/format/index.js';
import { isClosedPool, objectRef, type StoreContext } from '../context.js';
import { setForNewVersion } from '../write/full-pool.js';
import { moveUpload } from './move-upload.js';
import type { UploadInfo } from '../types.js';
import { beginUpload, uploadInfoOf, type CreateOptions } from './upload.js';
import { unshared } from '../../cluster/index.js';

/** Throws write-quorum, storage-full, object-name-invalid, object-name-too-long. */
export async function createUpload(
  context: StoreContext,
  bucket: string,
  key: string,
  options: CreateOptions,
): Promise<UploadInfo> {
  const ref = objectRef(bucket, key);
  const set = await setForNewVersion(context, ref, undefined, options.origin);
  // The upload's name and its data directory share one UUID, so that the completed object identifies its upload.
  const dataDir = context.random.uuid();
  const name = uploadName(dataDir, context.clock.nextModTimeNs());
  const directory = `${uploadsFolder(bucket, ref.path)}/${name}`;
  const version = await beginUpload(
    context,
    { ref, set, directory, dataDir },
    options,
    unshared('no other request knows the new upload ID'),
  );
  // If a decommission of the pool began meanwhile, it may have finished moving the pool's uploads before this one
  // existed. Move this upload to another pool now.
  if (isClosedPool(await context.leavingPools(), set.poolIndex)) await moveUpload(context, { set, directory });
  return uploadInfoOf(key, encodeUploadId(context.deployment.id, name), version);
}
