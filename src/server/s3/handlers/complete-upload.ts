/** CompleteMultipartUpload. */
import { createHash } from 'node:crypto';
import { isStorageError, PART_NUMBER_MAX } from '../../../shared/base/index.js';
import { isReplica } from '../../../shared/bucket/index.js';
import { encryptionKind, etagOpener, NewContent } from '../../../engine/content/index.js';
import type { BodyMetadata, CompletePart, ObjectInfo, PartInfo, UploadInfo } from '../../../engine/store/index.js';
import {
  childText,
  malformed,
  parseRoot,
  type XmlElement,
  element,
  etagElement,
  xmlDocument,
} from '../../../shared/encoding/index.js';
import { expirationHeader } from '../response/expiration.js';
import {
  checksumHeaders,
  checksumMetadata,
  checksumText,
  storedChecksum,
  type ObjectChecksum,
} from '../response/object-checksum.js';
import { S3Error } from '../errors.js';
import { xmlResponse, type Handler, type S3Context, type S3Request } from '../handler.js';
import {
  ALGORITHMS,
  CHECKSUM_NAMES,
  joinChecksums,
  parseVerifiableName,
  type BodyClaims,
} from '../parameters/checksums.js';
import { stripEtag, writePrecondition } from '../parameters/conditions.js';
import { encryptionHeaders } from '../parameters/encryption.js';
import { etagOf } from '../parameters/metadata.js';
import type { CompleteParameters } from '../parameters/multipart.js';
import { originOf } from '../parameters/origin.js';
import { continued, refuseForeignUpload } from '../request/new-content.js';
import { checksumElement } from './copy.js';
import { uploadChecksum } from './multipart.js';
import { versionHeader } from './put-object.js';
import { authorizeUpload, refuseExistingUpload, withRefusal } from './replica.js';
import { awaitConditionSubject } from './unarrived.js';

/** Enough for the XML of 10,000 parts with an ETag and a SHA-256 each, even if it is generously indented. */
const COMPLETE_DOCUMENT_BYTES_MAX = 8 * 1024 * 1024;

export const completeMultipartUpload: Handler<CompleteParameters> = async (context, request, parameters) => {
  const { bucket, key } = request;
  const { uploadId, claims, origin: claim } = parameters;
  // The body is not verified against the checksum headers, because here they describe the object, not the XML body.
  const parts = parseComplete(await request.body.readAll(COMPLETE_DOCUMENT_BYTES_MAX));
  await awaitConditionSubject(context, request, parameters.conditions);
  const precondition = writePrecondition(context, bucket, parameters.conditions);
  const origin = originOf(claim, await context.store.bucketSettings(bucket), key);
  let checksum: ObjectChecksum | undefined;
  let completed: UploadInfo | undefined;
  const refuse = (): Promise<void> => refuseExistingUpload(context, request, claim, completed);
  const finalize = async (chosen: readonly PartInfo[], upload: UploadInfo): Promise<BodyMetadata> => {
    refuseForeignUpload(upload);
    await authorizeUpload(request, upload, claim);
    completed = upload;
    checkSize('x-amz-mp-object-size', parameters.objectSize, chosen);
    // Refuse an SSE-C replica whose size differs from the one that its source states. That happens if the source also
    // compressed the object, which could then not be read here.
    if (isReplica(upload) && encryptionKind(upload.metaSys) === 'SSE-C')
      checkSize('x-minio-replication-actual-object-size', parameters.sourceSize, chosen);
    checksum = objectChecksum(chosen, upload);
    checkChecksum(claims, checksum);
    const metaSys = checksumMetadata(checksum);
    const sourceEtag = claim?.etag ?? (isReplica(upload) ? upload.metaUser.get('etag') : undefined);
    return {
      etag: sourceEtag ?? multipartEtag(chosen),
      metaSys: metaSys.size === 0 ? metaSys : await sealed(upload, metaSys),
    };
  };
  const sealed = async (
    { metaSys }: UploadInfo,
    plain: ReadonlyMap<string, Uint8Array>,
  ): Promise<ReadonlyMap<string, Uint8Array>> => {
    const customer = parameters.customer?.key;
    if (customer === undefined && encryptionKind(metaSys) === 'SSE-C')
      throw new S3Error('InvalidArgument', "The object's checksum is stored encrypted: provide the encryption key.");
    return (await continued(NewContent.resumeUpload(metaSys, request, { kms: context.kms, customer }))).sealed(plain);
  };
  let info: ObjectInfo;
  try {
    info = await context.store.completeUpload(request.bucket, request.key, uploadId, parts, {
      finalize,
      etags: ({ metaSys }) => etagOpener(metaSys, request, context),
      ...(precondition === undefined ? {} : { precondition }),
      ...(claim === undefined ? {} : { precondition: withRefusal(precondition, refuse) }),
      ...(origin === undefined ? {} : { origin }),
    });
    if (claim?.isReplication !== true) await request.publish('s3:ObjectCreated:CompleteMultipartUpload', info);
  } catch (error) {
    if (!isStorageError(error, 'upload-not-found')) throw error;
    info = await completedBefore(context, request, uploadId, claim?.etag ?? multipartEtag(parts), error);
    checksum = storedChecksum(info);
  }
  const body =
    element('Location', parameters.location) +
    element('Bucket', request.bucket) +
    element('Key', request.key) +
    etagElement(etagOf(info)) +
    checksumElement(checksum);
  return xmlResponse(xmlDocument('CompleteMultipartUploadResult', body), {
    ETag: `"${etagOf(info)}"`,
    ...versionHeader(info.versionId),
    ...encryptionHeaders(info, parameters.customer),
    ...checksumHeaders(checksum),
    ...(await expirationHeader(context, bucket, info)),
  });
};

/** Handles a retry after a lost response: succeeds if the object is still the one created from this upload's parts. */
async function completedBefore(
  context: S3Context,
  request: S3Request,
  uploadId: string,
  etag: string,
  notFound: unknown,
): Promise<ObjectInfo> {
  const info = await context.store.completedUpload(request.bucket, request.key, uploadId);
  if (etagOf(info) !== etag) throw notFound;
  return info;
}

/** Hex MD5 of the parts' MD5s, a dash, and how many there are. */
function multipartEtag(parts: readonly { readonly etag: string }[]): string {
  const hash = createHash('md5');
  for (const part of parts) hash.update(Buffer.from(part.etag, 'hex'));
  return `${hash.digest('hex')}-${parts.length}`;
}

function parseComplete(bytes: Buffer): CompletePart[] {
  const root = parseRoot(bytes, 'CompleteMultipartUpload', 'CompleteMultipartUploadRequest');
  const entries = root.children.filter((entry) => entry.name === 'Part');
  if (entries.length === 0) throw malformed('You must specify at least one part.');
  if (entries.length > PART_NUMBER_MAX) throw malformed(`An upload can have at most ${PART_NUMBER_MAX} parts.`);
  const parts = entries.map(parsePart);
  for (let index = 1; index < parts.length; index++) {
    if ((parts[index]?.number ?? 0) <= (parts[index - 1]?.number ?? 0)) throw new S3Error('InvalidPartOrder');
  }
  return parts;
}

function parsePart(entry: XmlElement): CompletePart {
  const number = childText(entry, 'PartNumber')?.trim() ?? '';
  const etag = childText(entry, 'ETag');
  if (etag === undefined || !/^\d{1,19}$/.test(number)) throw malformed('A part is missing its PartNumber or ETag.');
  if (Number(number) < 1 || Number(number) > PART_NUMBER_MAX)
    throw new S3Error('InvalidArgument', `PartNumber must be an integer between 1 and ${PART_NUMBER_MAX}.`);
  const checksums = new Map<string, string>();
  for (const { name, text } of entry.children) {
    const algorithm = /^Checksum(?!Type$|Algorithm$)(.+)/.exec(name)?.[1];
    if (algorithm !== undefined && text !== '') checksums.set(parseVerifiableName(algorithm), text.trim());
  }
  return {
    number: Number(number),
    etag: stripEtag(etag.trim()).toLowerCase(),
    ...(checksums.size === 0 ? {} : { checksums }),
  };
}

function objectChecksum(parts: readonly PartInfo[], upload: UploadInfo): ObjectChecksum | undefined {
  const wanted = uploadChecksum(upload);
  if (!wanted) return undefined;
  const raws = parts.map((part) => {
    const value = part.checksums.get(wanted.name);
    if (value === undefined)
      throw new S3Error(
        'InvalidPart',
        `Part ${part.number} was uploaded without the ${wanted.name} checksum that the upload requires.`,
      );
    return { raw: Buffer.from(value, 'base64'), size: part.actualSize };
  });
  return {
    name: wanted.name,
    scope: wanted.scope,
    raw: joinChecksums(wanted.name, wanted.scope, raws),
    partCount: parts.length,
    parts: raws.map((part) => part.raw),
  };
}

/** Throws unless the checksums that the client sent for the whole object match the one computed from the parts. */
function checkChecksum({ checksums }: BodyClaims, checksum: ObjectChecksum | undefined): void {
  for (const name of CHECKSUM_NAMES) {
    const given = checksums.get(ALGORITHMS[name].header);
    if (given === undefined || given === '') continue;
    if (!checksum || checksum.name !== name)
      throw new S3Error('InvalidRequest', `The upload was not created with the ${name} checksum algorithm.`);
    const have = checksumText(checksum);
    // Clients may omit the `-N` suffix with the part count.
    if (given !== have && given !== Buffer.from(checksum.raw).toString('base64')) {
      throw new S3Error('BadDigest', `The ${name} you specified did not match the calculated checksum.`, {
        fields: { ExpectedDigest: given, CalculatedDigest: have },
      });
    }
  }
}

function checkSize(name: string, given: string | undefined, parts: readonly PartInfo[]): void {
  if (given === undefined) return;
  const size = parts.reduce((sum, part) => sum + part.actualSize, 0);
  if (given !== String(size)) {
    throw new S3Error(
      'InvalidRequest',
      `The provided '${name}' header value ${given.slice(0, 20)} does not match what was computed: ${size}.`,
    );
  }
}
