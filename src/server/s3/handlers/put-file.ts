/** PutObject for an SFTP upload, whose size is unknown until its end. */
import { NewContent } from '../../../engine/content/index.js';
import type { S3Context, S3Request, S3Response } from '../handler.js';
import type { WriteParameters } from '../parameters/write.js';
import type { FileTransfer } from '../request/file-transfer.js';
import { effectiveEncryption } from '../request/new-content.js';
import { putObject } from './put-object.js';

/**
 * SFTP clients ignore an error that is reported only at the end of a file. So the KMS is checked before the first byte,
 * and the permissions and the quota are checked while the file grows.
 */
export async function putFile(
  context: S3Context,
  request: S3Request,
  parameters: WriteParameters,
  transfer: FileTransfer,
): Promise<S3Response> {
  const { bucket, key, body } = request;
  // Test the KMS now, because the object's own key is generated only when its first block has arrived.
  const encryption = effectiveEncryption(context, await context.store.bucketSettings(bucket), undefined);
  await NewContent.ofObject({ encryption }, { bucket, key }, context.kms);
  const reservation = await context.store.admitPut(bucket, key);
  const check = async (size: number): Promise<void> => {
    await body.confirmAuthorized();
    await reservation.grow(size, transfer.receivedBytes);
  };
  const upload = (): Promise<S3Response> => putObject(context, request, parameters, { isAdmitted: true });
  return transfer.checkedBy(check, upload).finally(() => reservation.release());
}
