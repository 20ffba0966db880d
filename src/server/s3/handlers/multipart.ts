/** CreateMultipartUpload, UploadPart, AbortMultipartUpload, ListParts, ListMultipartUploads. */
import { isStorageError } from '../../../shared/base/index.js';
import { isReplica } from '../../../shared/bucket/index.js';
import { encryptionKind, etagOpener, NewContent } from '../../../engine/content/index.js';
import type { BodyMetadata, UploadInfo } from '../../../engine/store/index.js';
import { element, etagElement, wrap, xmlDocument } from '../../../shared/encoding/index.js';
import { authorizeOrigin } from '../access/replica.js';
import { S3Error } from '../errors.js';
import { xmlResponse, type Handler } from '../handler.js';
import { ALGORITHMS, checksumScope, digestBase64, parseChecksumName } from '../parameters/checksums.js';
import { encryptionHeaders } from '../parameters/encryption.js';
import type { UploadsParameters } from '../parameters/list.js';
import type {
  CreateParameters,
  PartParameters,
  PartsParameters,
  UploadChecksum,
  UploadParameters,
} from '../parameters/multipart.js';
import { originOf } from '../parameters/origin.js';
import { uploadContent, effectiveEncryption, contentEncodingFor } from '../request/new-content.js';
import { receiveUpload, verifiedHeader } from '../request/upload-body.js';
import { INITIATOR, isoTime, OWNER, prefixEntries, shownKey } from './listing-entries.js';
import { refuseForbiddenAcl } from './public-access.js';
import { authorizeUpload, ignoresQuota, refuseExisting, sealedContent, withReplicaState } from './replica.js';

/** MinIO's metadata keys for the checksum requested for a multipart upload. */
const CHECKSUM_KEY = 'x-minio-multipart-checksum';
const CHECKSUM_TYPE_KEY = 'x-minio-multipart-checksum-type';

export const createMultipartUpload: Handler<CreateParameters> = async (
  context,
  request,
  { metaUser, storageClass, lock, encryption, acl, checksum, origin: claim },
) => {
  const { bucket, key } = request;
  if (checksum) {
    metaUser.set(CHECKSUM_KEY, checksum.name);
    metaUser.set(CHECKSUM_TYPE_KEY, checksum.scope);
  }
  const settings = await context.store.bucketSettings(bucket);
  refuseForbiddenAcl(settings, acl);
  const origin = originOf(claim, settings, key);
  await refuseExisting(context, request, claim, origin);
  await authorizeOrigin(context, request, origin, metaUser);
  // Store the replica's ETag now, because older replication sources do not send it again when they complete the upload.
  if (claim?.isReplica === true && claim.etag !== undefined) metaUser.set('etag', claim.etag);
  const wanted = effectiveEncryption(context, settings, encryption);
  const keeping = contentEncodingFor(context, wanted, { settings, key, metaUser, size: undefined });
  const { metaSys } =
    sealedContent(claim, encryption) ?? (await NewContent.ofUpload(keeping, { bucket, key }, context.kms));
  const upload = await context.store.createUpload(bucket, key, {
    ...withReplicaState(context, claim, { metaUser, metaSys }),
    ...(storageClass === undefined ? {} : { storageClass }),
    ...(lock === undefined ? {} : { lock }),
    ...(origin === undefined ? {} : { origin, ignoresQuota: await ignoresQuota(context, request, claim) }),
  });
  const body = element('Bucket', bucket) + element('Key', key) + element('UploadId', upload.uploadId);
  return xmlResponse(xmlDocument('InitiateMultipartUploadResult', body), {
    ...encryptionHeaders({ metaSys }, encryption),
    ...(checksum && { 'x-amz-checksum-algorithm': checksum.name, 'x-amz-checksum-type': checksum.scope }),
  });
};

/** The checksum requested when the upload was created. */
export function uploadChecksum(upload: UploadInfo): UploadChecksum | undefined {
  const algorithm = upload.metaUser.get(CHECKSUM_KEY);
  if (algorithm === undefined || algorithm === '') return undefined;
  const name = parseChecksumName(algorithm);
  return { name, scope: checksumScope(name, upload.metaUser.get(CHECKSUM_TYPE_KEY) || undefined) };
}

export const uploadPart: Handler<PartParameters> = async (
  context,
  request,
  { uploadId, number, encryption, claims, origin },
) => {
  const { bucket, key } = request;
  const begun = await context.store.uploadInfo(bucket, key, uploadId);
  await authorizeUpload(request, begun, origin);
  const isOfReplica = isReplica(begun);
  const content =
    isOfReplica && encryption === undefined && encryptionKind(begun.metaSys) === 'SSE-C'
      ? NewContent.ofCiphertext(begun.metaSys)
      : await uploadContent(context, bucket, begun, encryption);
  const wanted = uploadChecksum(begun);
  const upload = receiveUpload(request.body, claims);
  // A replica's parts may come without checksums, so compute them here. Completing the upload verifies the checksum of
  // the whole object.
  const computed = isOfReplica && upload.checksumName === undefined ? wanted?.name : undefined;
  if (wanted && (upload.checksumName ?? computed) !== wanted.name) {
    const given = upload.checksumName?.toLowerCase() ?? 'null';
    throw new S3Error(
      'InvalidRequest',
      `Checksum Type mismatch occurred, expected checksum Type: ${wanted.name.toLowerCase()}, actual checksum Type: ${given}.`,
    );
  }
  let answer: Record<string, string> = {};
  const { body, finalize } = content.keep(
    computed === undefined
      ? upload.body
      : { ...upload.body, digests: [...new Set([...upload.body.digests, ALGORITHMS[computed].digest])] },
    (digests): BodyMetadata => {
      const { etag, checksum: sent } = upload.verify(digests);
      const checksum =
        computed === undefined ? sent : { name: computed, base64: digestBase64(digests, ALGORITHMS[computed].digest) };
      if (!checksum) return { etag };
      answer = verifiedHeader(checksum);
      return { etag, partChecksums: new Map([[checksum.name, checksum.base64]]) };
    },
    number,
  );
  const part = await context.store.putPart(bucket, key, uploadId, number, body, {
    signal: request.signal,
    finalize,
    ignoresQuota: isOfReplica && (await ignoresQuota(context, request, origin)),
  });
  const etag = (await etagOpener(begun.metaSys, { bucket, key }, context))(part.etag);
  return { status: 200, headers: { ETag: `"${etag}"`, ...encryptionHeaders(begun, encryption), ...answer } };
};

/** Upload IDs are base64url. */
const isUploadId = (text: string): boolean => /^[\w-]+$/.test(text) && text.length % 4 !== 1;

/** Aborting a missing upload succeeds, as in MinIO: clients abort during cleanup whatever the upload's outcome. */
export const abortMultipartUpload: Handler<UploadParameters> = async (context, { bucket, key }, { uploadId }) => {
  try {
    await context.store.abortUpload(bucket, key, uploadId);
  } catch (error) {
    if (!isStorageError(error, 'upload-not-found') || !isUploadId(uploadId)) throw error;
    await context.store.bucketSettings(bucket);
  }
  return { status: 204 };
};

export const listParts: Handler<PartsParameters> = async (
  context,
  request,
  { uploadId, limit, marker, isUrlEncoded },
) => {
  const { upload, parts } = await context.store.listParts(request.bucket, request.key, uploadId, {
    after: marker,
    limit,
  });
  const rest = parts.filter((part) => part.number > marker).sort((a, b) => a.number - b.number);
  const page = rest.slice(0, limit);
  const checksum = uploadChecksum(upload);
  const openEtag = await etagOpener(upload.metaSys, request, context);
  const entries = page.map((part) => {
    const value = checksum ? part.checksums.get(checksum.name) : undefined;
    return wrap(
      'Part',
      element('PartNumber', part.number) +
        element('LastModified', isoTime(Number(part.modTimeNs / 1_000_000n))) +
        etagElement(openEtag(part.etag)) +
        element('Size', part.actualSize) +
        (checksum ? element(ALGORITHMS[checksum.name].element, value) : ''),
    );
  });
  const body =
    element('Bucket', request.bucket) +
    element('Key', shownKey(request.key, { isUrlEncoded })) +
    element('UploadId', uploadId) +
    INITIATOR +
    OWNER +
    element('StorageClass', upload.metaUser.get('x-amz-storage-class') ?? 'STANDARD') +
    element('PartNumberMarker', marker) +
    element('NextPartNumberMarker', page.at(-1)?.number ?? marker) +
    element('MaxParts', limit) +
    element('IsTruncated', rest.length > page.length) +
    (checksum ? element('ChecksumAlgorithm', checksum.name) + element('ChecksumType', checksum.scope) : '') +
    (isUrlEncoded ? element('EncodingType', 'url') : '') +
    entries.join('');
  return xmlResponse(xmlDocument('ListPartsResult', body));
};

/** In ListMultipartUploads, MinIO leaves the initiator and owner of each upload empty, and its clients expect that. */
const NOBODY = ['Initiator', 'Owner']
  .map((role) => wrap(role, element('ID', '') + element('DisplayName', '')))
  .join('');

export const listMultipartUploads: Handler<UploadsParameters> = async (context, request, shown) => {
  const { prefix, delimiter, limit, keyMarker, uploadIdMarker } = shown;
  await context.store.bucketSettings(request.bucket);
  const listing =
    limit === 0
      ? { uploads: [], prefixes: [], isTruncated: false, nextKey: undefined, nextUploadId: undefined }
      : await context.store.listUploads(request.bucket, {
          prefix,
          delimiter,
          // If the key marker equals the prefix, the uploads of that very key are listed too, as in MinIO.
          after: keyMarker === prefix && uploadIdMarker === '' ? '' : keyMarker,
          limit,
          ...(keyMarker === '' || uploadIdMarker === '' ? {} : { afterUploadId: uploadIdMarker }),
        });
  const entries = listing.uploads.map((upload) => {
    const checksum = uploadChecksum(upload);
    return wrap(
      'Upload',
      element('Key', shownKey(upload.key, shown)) +
        element('UploadId', upload.uploadId) +
        NOBODY +
        element('StorageClass', upload.metaUser.get('x-amz-storage-class') ?? '') +
        element('Initiated', isoTime(upload.initiatedMs)) +
        (checksum ? element('ChecksumAlgorithm', checksum.name) + element('ChecksumType', checksum.scope) : ''),
    );
  });
  const body =
    element('Bucket', request.bucket) +
    element('KeyMarker', shownKey(keyMarker, shown)) +
    element('UploadIdMarker', uploadIdMarker) +
    element('NextKeyMarker', shownKey(listing.nextKey ?? '', shown)) +
    element('NextUploadIdMarker', listing.nextUploadId ?? '') +
    element('Delimiter', delimiter === '' ? undefined : shownKey(delimiter, shown)) +
    (shown.isUrlEncoded ? element('EncodingType', 'url') : '') +
    element('MaxUploads', limit) +
    element('IsTruncated', listing.isTruncated) +
    element('Prefix', shownKey(prefix, shown)) +
    entries.join('') +
    prefixEntries(listing.prefixes, shown);
  return xmlResponse(xmlDocument('ListMultipartUploadsResult', body));
};
