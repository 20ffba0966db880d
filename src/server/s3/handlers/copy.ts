/** CopyObject and UploadPartCopy. */
import { OBJECT_SIZE_MAX, PUT_SIZE_MAX } from '../../../shared/base/index.js';
import type { BucketSettings, VersionLock } from '../../../shared/bucket/index.js';
import { clientSize, etagOpener, NewContent, type Content, type Encryption } from '../../../engine/content/index.js';
import { NULL_VERSION_ID } from '../../../shared/format/index.js';
import { createCrc, type DigestName } from '../../../shared/hash/index.js';
import { type BodyMetadata, type ByteRange, type ObjectInfo, type OpenedObject } from '../../../engine/store/index.js';
import { element, etagElement, xmlDocument } from '../../../shared/encoding/index.js';
import type { SourceVersion } from '../parameters/copy-source.js';
import { expirationHeader } from '../response/expiration.js';
import {
  checksumMetadata,
  checksumText,
  fullChecksum,
  storedChecksum,
  type ObjectChecksum,
} from '../response/object-checksum.js';
import { readable, readBytes, visible } from '../response/presented.js';
import { S3Error } from '../errors.js';
import { xmlResponse, type Handler, type S3Context, type S3Request } from '../handler.js';
import { ALGORITHMS, digestBase64, digestHex, parseChecksumName, type ChecksumName } from '../parameters/checksums.js';
import { failed, evaluateReadConditions, writePrecondition } from '../parameters/conditions.js';
import { replaces, type CopyParameters, type PartCopyParameters } from '../parameters/copy.js';
import { encryptionHeaders } from '../parameters/encryption.js';
import {
  copiedMetadata,
  etagOf,
  metaValue,
  modTimeMs,
  REDIRECT_KEY,
  storageClassOf,
  TAGGING_KEY,
} from '../parameters/metadata.js';
import { parseCopyRange } from '../parameters/ranges.js';
import { uploadContent, storedEncryption, effectiveEncryption, contentEncodingFor } from '../request/new-content.js';
import { isoTime } from './listing-entries.js';
import { uploadChecksum } from './multipart.js';
import { refuseForbiddenAcl } from './public-access.js';
import { versionHeader } from './put-object.js';
import { authorizeUpload } from './replica.js';
import { awaitConditionSubject, awaitCopySource } from './unarrived.js';

/** In S3, a copy uses the checksum algorithm of its source, or this one if the source has none. */
const DEFAULT_CHECKSUM = 'CRC64NVME';

interface OpenedSource extends SourceVersion {
  readonly object: OpenedObject;
  /** The source's metadata as clients see it, whereas `object.info` is the metadata as stored. */
  readonly info: ObjectInfo;
  /** Decrypts or decompresses the stored bytes; undefined if the object is stored as the client sent it. */
  readonly content: Content | undefined;
}

/** Opens the source and checks the request's conditions. A delete marker named by its ID is not a valid source. */
async function openSource(
  context: S3Context,
  { signal, permission }: S3Request,
  parameters: Pick<CopyParameters, 'source' | 'sourceConditions'>,
): Promise<OpenedSource> {
  const { bucket, key, versionId, customer } = parameters.source();
  await permission.require('GetObject', bucket, key, { versionId });
  await awaitCopySource(context, { bucket, key, versionId }, signal);
  const object = await context.store.open(bucket, key, { ...(versionId === undefined ? {} : { versionId }), signal });
  try {
    await permission.confirm(bucket, object.info, { versionId });
    const { info, content } = await readable(context, bucket, object.info, customer?.key);
    if (evaluateReadConditions(parameters.sourceConditions, info) !== 'proceed') throw failed('x-amz-copy-source-if');
    return { bucket, key, versionId, object, info, content };
  } catch (error) {
    object.close();
    throw error;
  }
}

export const copyObject: Handler<CopyParameters> = async (context, request, parameters) => {
  const { bucket, key } = request;
  const { metaUser: requested, lock, replacesMetadata, checksumAlgorithm } = parameters;
  const settings = await context.store.bucketSettings(bucket);
  refuseForbiddenAcl(settings, parameters.acl);
  await awaitConditionSubject(context, request, parameters.conditions);
  const source = await openSource(context, request, parameters);
  const { object, info: sourceInfo } = source;
  try {
    const storageClass = wantedClass(parameters, sourceInfo);
    const isOntoItself = source.bucket === bucket && source.key === key && source.versionId === undefined;
    const encryption =
      effectiveEncryption(context, settings, parameters.encryption) ??
      (isOntoItself ? storedEncryption(object.info) : undefined);
    const changesClass = parameters.namesStorageClass && (storageClass ?? 'STANDARD') !== storageClassOf(sourceInfo);
    const sourceChecksum = storedChecksum(sourceInfo)?.name;
    const checksumName =
      checksumAlgorithm === undefined ? (sourceChecksum ?? DEFAULT_CHECKSUM) : parseChecksumName(checksumAlgorithm);
    const changesChecksum = checksumAlgorithm !== undefined && sourceChecksum !== checksumName;
    // If the source or the destination is encrypted, the data is always rewritten, because a copy never shares the
    // encryption key of its source.
    const changesContent =
      changesClass || changesChecksum || encryption !== undefined || source.content?.encryption !== undefined;
    const replacesTags = replaces('x-amz-tagging-directive', parameters.taggingDirective);
    const redirect = requested.get(REDIRECT_KEY);
    if (isOntoItself && !replacesMetadata && !replacesTags && !changesContent && redirect === undefined) {
      throw new S3Error(
        'InvalidRequest',
        "This copy request is illegal because it is trying to copy an object to itself without changing the object's metadata, tags, storage class, encryption or checksum.",
      );
    }
    const metaUser = replacesMetadata ? requested : withClass(copiedMetadata(sourceInfo), storageClass);
    applyTags(parameters, sourceInfo, metaUser);
    if (redirect !== undefined) metaUser.set(REDIRECT_KEY, redirect);
    const isMetadataOnly = isOntoItself && settings.versioning === 'unversioned' && !changesContent && !lock;
    const precondition = writePrecondition(context, bucket, parameters.conditions);
    const stored =
      isMetadataOnly && !precondition
        ? await replaceMetadata(context, request, source, metaUser)
        : await copyBytes(
            context,
            request,
            source,
            { settings, metaUser, storageClass, lock, checksumName, encryption },
            precondition,
          );
    await request.publish('s3:ObjectCreated:Copy', stored);
    const info = await visible(context, bucket, stored, encryption?.kind === 'SSE-C' ? encryption.key : undefined);
    return xmlResponse(
      xmlDocument(
        'CopyObjectResult',
        result(info.metaUser.get('etag') ?? '', modTimeMs(info)) + checksumElement(storedChecksum(info)),
      ),
      {
        ETag: `"${etagOf(info)}"`,
        ...versionHeader(info.versionId),
        ...sourceVersion(sourceInfo),
        ...encryptionHeaders(info, parameters.encryption),
        ...(await expirationHeader(context, bucket, info)),
      },
    );
  } finally {
    object.close();
  }
};

interface CopyPlan {
  readonly settings: BucketSettings;
  readonly metaUser: ReadonlyMap<string, string>;
  readonly storageClass: string | undefined;
  readonly lock: VersionLock | undefined;
  readonly checksumName: ChecksumName;
  readonly encryption: Encryption | undefined;
}

async function copyBytes(
  context: S3Context,
  request: S3Request,
  { object, info, content }: OpenedSource,
  plan: CopyPlan,
  precondition: ReturnType<typeof writePrecondition>,
): Promise<ObjectInfo> {
  const size = clientSize(info);
  if (size > OBJECT_SIZE_MAX) throw new S3Error('EntityTooLarge');
  const digests: DigestName[] = ['md5', ALGORITHMS[plan.checksumName].digest];
  const { settings, metaUser } = plan;
  const keeping = contentEncodingFor(context, plan.encryption, { settings, key: request.key, metaUser, size });
  const newContent = await NewContent.ofObject(keeping, request, context.kms);
  const { body, finalize } = newContent.keep(
    { size, stream: readBytes(object, content), digests },
    (computed): BodyMetadata => ({
      etag: digestHex(computed, 'md5'),
      metaSys: checksumMetadata(computedChecksum(plan.checksumName, computed)),
    }),
  );
  return context.store.put(request.bucket, request.key, body, {
    metaUser: plan.metaUser,
    ...(plan.storageClass === undefined ? {} : { storageClass: plan.storageClass }),
    ...(plan.lock === undefined ? {} : { lock: plan.lock }),
    ...(precondition === undefined ? {} : { precondition }),
    signal: request.signal,
    finalize,
  });
}

function computedChecksum(name: ChecksumName, digests: ReadonlyMap<DigestName, Uint8Array>): ObjectChecksum {
  return fullChecksum(name, Buffer.from(digestBase64(digests, ALGORITHMS[name].digest), 'base64'));
}

/** A copy onto itself without versioning changes the metadata and the time; the bytes stay where they are. */
async function replaceMetadata(
  context: S3Context,
  request: S3Request,
  { object, content }: OpenedSource,
  metaUser: ReadonlyMap<string, string>,
): Promise<ObjectInfo> {
  const lacksChecksum = content === undefined && storedChecksum(object.info) === undefined;
  const added = lacksChecksum && clientSize(object.info) <= PUT_SIZE_MAX ? await readChecksum(object) : undefined;
  return context.store.updateMetadata(request.bucket, request.key, {}, (current) => {
    if (etagOf(current) !== etagOf(object.info)) throw failed('the object was replaced while it was copied');
    // Keep the `x-amz-restore` entries. They record when the local copy of an object in a remote tier expires.
    const restored = [...current.metaUser].filter(([name]) => name.toLowerCase().startsWith('x-amz-restore'));
    const kept = new Map([...metaUser, ...restored]);
    kept.set('etag', etagOf(current));
    const metaSys = new Map([...current.metaSys, ...checksumMetadata(added)]);
    return { metaUser: kept, metaSys, modTimeNs: context.clock.nextModTimeNs() };
  });
}

async function readChecksum(object: OpenedObject): Promise<ObjectChecksum> {
  const crc = createCrc('crc64nvme');
  for await (const piece of object.read()) crc.update(piece);
  return fullChecksum(DEFAULT_CHECKSUM, crc.finish());
}

/**
 * The storage class of the copy. Unless the request names one or replaces the metadata, the source's class is kept, as
 * in MinIO. Otherwise renaming a REDUCED_REDUNDANCY object (a copy and a delete) would make it use more disk space.
 */
function wantedClass(parameters: CopyParameters, source: ObjectInfo): string | undefined {
  const isNew = parameters.namesStorageClass || parameters.replacesMetadata;
  return isNew ? parameters.storageClass : metaValue(source, 'x-amz-storage-class');
}

function withClass(metaUser: Map<string, string>, storageClass: string | undefined): Map<string, string> {
  if (storageClass !== undefined) metaUser.set('x-amz-storage-class', storageClass);
  return metaUser;
}

function applyTags(
  { taggingDirective, metaUser: requested }: CopyParameters,
  source: ObjectInfo,
  metaUser: Map<string, string>,
): void {
  const tags = replaces('x-amz-tagging-directive', taggingDirective)
    ? requested.get(TAGGING_KEY)
    : metaValue(source, TAGGING_KEY);
  if (tags === undefined || tags === '') metaUser.delete(TAGGING_KEY);
  else metaUser.set(TAGGING_KEY, tags);
}

export const uploadPartCopy: Handler<PartCopyParameters> = async (context, request, parameters) => {
  const { uploadId, number } = parameters;
  const { bucket, key } = request;
  const begun = await context.store.uploadInfo(bucket, key, uploadId);
  await authorizeUpload(request, begun, undefined);
  const newContent = await uploadContent(context, bucket, begun, parameters.encryption);
  const wanted = uploadChecksum(begun);
  const { object, info, content } = await openSource(context, request, parameters);
  try {
    const range = copyRange(parameters.range, clientSize(info));
    const digests: DigestName[] = wanted ? ['md5', ALGORITHMS[wanted.name].digest] : ['md5'];
    const { body, finalize } = newContent.keep(
      { size: range.length, stream: readBytes(object, content, range), digests },
      (computed): BodyMetadata => {
        const etag = digestHex(computed, 'md5');
        if (!wanted) return { etag };
        return {
          etag,
          partChecksums: new Map([[wanted.name, digestBase64(computed, ALGORITHMS[wanted.name].digest)]]),
        };
      },
      number,
    );
    const part = await context.store.putPart(bucket, key, uploadId, number, body, { signal: request.signal, finalize });
    const etag = (await etagOpener(begun.metaSys, request, context))(part.etag);
    const checksum = wanted ? element(ALGORITHMS[wanted.name].element, part.checksums.get(wanted.name)) : '';
    return xmlResponse(xmlDocument('CopyPartResult', result(etag, Number(part.modTimeNs / 1_000_000n)) + checksum), {
      ...sourceVersion(info),
      ...encryptionHeaders(begun, parameters.encryption),
    });
  } finally {
    object.close();
  }
};

function copyRange(text: string | undefined, size: number): ByteRange {
  const range = text === undefined ? { start: 0, length: size } : parseCopyRange(text, size);
  if (range.length > OBJECT_SIZE_MAX) throw new S3Error('EntityTooLarge');
  return range;
}

function result(etag: string, modifiedMs: number): string {
  return element('LastModified', isoTime(modifiedMs)) + etagElement(etag);
}

export function checksumElement(checksum: ObjectChecksum | undefined): string {
  return checksum
    ? element(ALGORITHMS[checksum.name].element, checksumText(checksum)) + element('ChecksumType', checksum.scope)
    : '';
}

function sourceVersion(source: ObjectInfo): Record<string, string> {
  return source.versionId === NULL_VERSION_ID ? {} : { 'x-amz-copy-source-version-id': source.versionId };
}
