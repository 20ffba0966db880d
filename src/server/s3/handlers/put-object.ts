/** PutObject. */
import { orUndefined } from '../../../shared/base/index.js';
import type { EventName } from '../../../shared/bucket/index.js';
import { NewContent } from '../../../engine/content/index.js';
import { NULL_VERSION_ID } from '../../../shared/format/index.js';
import { expirationHeader } from '../response/expiration.js';
import { checksumMetadata, fullChecksum } from '../response/object-checksum.js';
import { presented } from '../response/presented.js';
import type { S3Context, S3Request, S3Response } from '../handler.js';
import { writePrecondition } from '../parameters/conditions.js';
import { encryptionHeaders } from '../parameters/encryption.js';
import { etagOf } from '../parameters/metadata.js';
import type { WriteParameters } from '../parameters/write.js';
import { withSizeIfSmall, type UploadBody } from '../request/body.js';
import { effectiveEncryption, contentEncodingFor } from '../request/new-content.js';
import { isStoredChecksum } from '../parameters/checksums.js';
import { receiveUpload, verifiedHeader, type Received } from '../request/upload-body.js';
import { refuseForbiddenAcl } from './public-access.js';
import { admitImport } from './replica.js';
import { awaitConditionSubject } from './unarrived.js';

interface UploadOptions {
  readonly event?: EventName;
  /** True if the caller has already reserved the bytes against the bucket's quota. */
  readonly isAdmitted?: boolean;
}

export async function putObject(
  context: S3Context,
  request: S3Request<UploadBody>,
  parameters: WriteParameters,
  { event = 's3:ObjectCreated:Put', isAdmitted = false }: UploadOptions = {},
): Promise<S3Response> {
  const { metaUser, storageClass, lock, encryption, acl, conditions, origin: claim, claims } = parameters;
  const { bucket, key } = request;
  const precondition = writePrecondition(context, bucket, conditions);
  const settings = await context.store.bucketSettings(bucket);
  refuseForbiddenAcl(settings, acl);
  const imported = claim && (await admitImport(context, request, settings, claim, parameters));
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
  const content = imported?.sealedContent() ?? (await NewContent.ofObject(keeping, { bucket, key }, context.kms));
  const upload = receiveUpload(source, claims);
  let checksum: Received['checksum'];
  const { body, finalize } = content.keep(upload.body, (digests) => {
    const received = upload.verify(digests);
    checksum = received.checksum;
    const stored =
      checksum && isStoredChecksum(checksum.name)
        ? fullChecksum(checksum.name, Buffer.from(checksum.base64, 'base64'))
        : undefined;
    const etag = imported?.etag;
    return { etag: etag ?? received.etag, isEtagForeign: etag !== undefined, metaSys: checksumMetadata(stored) };
  });

  const info = await context.store.put(bucket, key, body, {
    signal: request.signal,
    metaUser,
    metaSys: new Map(),
    ...(storageClass === undefined ? {} : { storageClass }),
    ...(lock === undefined ? {} : { lock }),
    ...(precondition === undefined ? {} : { precondition }),
    ...(imported && (await imported.putOptions(precondition))),
    ...(isAdmitted && { ignoresQuota: true }),
    finalize,
  });
  // A write that arrives by replication sends no bucket notification, as in MinIO: the source server sends it.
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

/** The x-amz-version-id header. It is omitted for the null version, as in MinIO. */
export function versionHeader(versionId: string): Record<string, string> {
  return versionId === NULL_VERSION_ID ? {} : { 'x-amz-version-id': versionId };
}
