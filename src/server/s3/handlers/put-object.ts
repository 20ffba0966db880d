/** PutObject. */
import { orUndefined } from '../../../shared/base/index.js';
import type { EventName } from '../../../shared/bucket/index.js';
import { NewContent } from '../../../engine/content/index.js';
import { NULL_VERSION_ID } from '../../../shared/format/index.js';
import { authorizeOrigin } from '../access/replica.js';
import { expirationHeader } from '../response/expiration.js';
import { checksumMetadata, fullChecksum } from '../response/object-checksum.js';
import { presented } from '../response/presented.js';
import type { S3Context, S3Request, S3Response } from '../handler.js';
import { writePrecondition } from '../parameters/conditions.js';
import { encryptionHeaders } from '../parameters/encryption.js';
import { etagOf } from '../parameters/metadata.js';
import { originOf } from '../parameters/origin.js';
import type { WriteParameters } from '../parameters/write.js';
import { RequestBody, withSizeIfSmall, type UploadBody } from '../request/body.js';
import type { FileTransfer } from '../request/file-transfer.js';
import { effectiveEncryption, contentEncodingFor } from '../request/new-content.js';
import { isStoredChecksum } from '../parameters/checksums.js';
import { receiveUpload, verifiedHeader, type Received } from '../request/upload-body.js';
import { refuseForbiddenAcl } from './public-access.js';
import { ignoresQuota, keptEtag, refuseExisting, sealedContent, withRefusal, withReplicaState } from './replica.js';
import { awaitConditionSubject } from './unarrived.js';

export function putObject(
  context: S3Context,
  request: S3Request<UploadBody>,
  parameters: WriteParameters,
  event: EventName = 's3:ObjectCreated:Put',
): Promise<S3Response> {
  const { body } = request;
  if (!(body instanceof RequestBody) || body.fileTransfer === undefined || body.size !== undefined)
    return storeObject(context, request, parameters, event);
  return admitting(context, request, body, body.fileTransfer, () =>
    storeObject(context, request, parameters, event, true),
  );
}

/**
 * Runs an upload from SFTP, and checks it as it grows. SFTP clients ignore a failure at the end of a transfer, so each
 * refusal must come as soon as it is known.
 */
async function admitting(
  context: S3Context,
  { bucket, key }: S3Request<UploadBody>,
  body: RequestBody,
  transfer: FileTransfer,
  upload: () => Promise<S3Response>,
): Promise<S3Response> {
  // Test the KMS now, because the object's own key is generated only when its first block has arrived.
  const encryption = effectiveEncryption(context, await context.store.bucketSettings(bucket), undefined);
  await NewContent.ofObject({ encryption }, { bucket, key }, context.kms);
  const reservation = await context.store.admitPut(bucket, key);
  const check = async (size: number): Promise<void> => {
    await body.confirmAuthorized();
    await reservation.grow(size, transfer.receivedBytes);
  };
  return transfer.checkedBy(check, upload).finally(() => reservation.release());
}

async function storeObject(
  context: S3Context,
  request: S3Request<UploadBody>,
  { metaUser, storageClass, lock, encryption, acl, conditions, origin: claim, claims }: WriteParameters,
  event: EventName,
  isAdmitted = false,
): Promise<S3Response> {
  const { bucket, key } = request;
  const precondition = writePrecondition(context, bucket, conditions);
  const settings = await context.store.bucketSettings(bucket);
  refuseForbiddenAcl(settings, acl);
  const origin = originOf(claim, settings, key);
  const etag = keptEtag(claim, encryption);
  const refuse = (): Promise<void> => refuseExisting(context, request, claim, origin);
  await refuse();
  await authorizeOrigin(context, request, origin, metaUser);
  if (conditions !== undefined) await awaitConditionSubject(context, request, conditions);
  // The store checks again under its lock; checking now avoids uploading a body that would be rejected.
  await precondition?.(await orUndefined(context.store.stat(bucket, key, {}), 'object-not-found', 'delete-marker'));
  const source = request.body.uploadSize() === undefined ? await withSizeIfSmall(request.body) : request.body;
  const size = source.uploadSize();
  const keeping = contentEncodingFor(context, effectiveEncryption(context, settings, encryption), {
    settings,
    key,
    metaUser,
    size,
  });
  const content =
    sealedContent(claim, encryption) ?? (await NewContent.ofObject(keeping, { bucket, key }, context.kms));
  const upload = receiveUpload(source, claims);
  let checksum: Received['checksum'];
  const { body, finalize } = content.keep(upload.body, (digests) => {
    const received = upload.verify(digests);
    checksum = received.checksum;
    const stored =
      checksum && isStoredChecksum(checksum.name)
        ? fullChecksum(checksum.name, Buffer.from(checksum.base64, 'base64'))
        : undefined;
    return { etag: etag ?? received.etag, isEtagForeign: etag !== undefined, metaSys: checksumMetadata(stored) };
  });
  const info = await context.store.put(bucket, key, body, {
    signal: request.signal,
    ...withReplicaState(context, claim, { metaUser, metaSys: new Map() }),
    ...(storageClass === undefined ? {} : { storageClass }),
    ...(lock === undefined ? {} : { lock }),
    ...(precondition === undefined ? {} : { precondition }),
    ...(origin?.versionId === undefined ? {} : { precondition: withRefusal(precondition, refuse) }),
    ...(origin === undefined ? {} : { origin, ignoresQuota: await ignoresQuota(context, request, claim) }),
    ...(isAdmitted && { ignoresQuota: true }),
    finalize,
  });
  // As with MinIO, only the source of a replicated change sends notifications.
  if (claim?.isReplication !== true) await request.publish(event, info);
  return {
    status: 200,
    headers: {
      ETag: `"${etagOf(await presented(context, bucket, info))}"`,
      ...versionHeader(info.versionId),
      ...encryptionHeaders(info, encryption),
      ...verifiedHeader(checksum),
      ...(checksum && { 'x-amz-checksum-type': 'FULL_OBJECT' }),
      ...(await expirationHeader(context, bucket, info)),
    },
  };
}

/** x-amz-version-id; the null version shows none, as with MinIO. */
export function versionHeader(versionId: string): Record<string, string> {
  return versionId === NULL_VERSION_ID ? {} : { 'x-amz-version-id': versionId };
}
