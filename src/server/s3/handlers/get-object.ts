/** GetObject and HeadObject: the same response, with and without the body. */
import { clientSize } from '../../../engine/content/index.js';
import type { ByteRange, ObjectInfo } from '../../../engine/store/index.js';
import { isStorageError } from '../../../shared/base/index.js';
import { expirationHeader } from '../response/expiration.js';
import { checksumHeaders, storedChecksum } from '../response/object-checksum.js';
import { hideLock } from '../access/seen-lock.js';
import { readable, readBytes, visible } from '../response/presented.js';
import { tagsHeader, withReadiness } from '../response/replication.js';
import { S3Error } from '../errors.js';
import type { Handler } from '../handler.js';
import { ALGORITHMS } from '../parameters/checksums.js';
import { failed, evaluateReadConditions } from '../parameters/conditions.js';
import { encryptionHeaders } from '../parameters/encryption.js';
import { objectHeaders } from '../parameters/metadata.js';
import { parseRange, partIndex, partRange } from '../parameters/ranges.js';
import type { ReadParameters } from '../parameters/read.js';
import { partNumber } from '../parameters/values.js';
import { getArchived, headArchived } from './archive.js';
import { asMethodNotAllowed, statVersion } from './delete-marker.js';
import { isVeeamObject, readVeeamObject } from './veeam.js';

export const getObject: Handler<ReadParameters> = async (context, request, parameters) => {
  if (parameters.isInArchive) return getArchived(context, request, parameters);
  if (isVeeamObject(request.key)) return readVeeamObject(context, request, parameters);
  const { bucket, key, permission } = request;
  const { customer, versionId } = parameters;
  const object = await context.store
    // No abort signal is passed. Creating one costs as much as the signature check, and a disconnect is noticed
    // between buffers anyway.
    .open(bucket, key, { readsAll: readsAll(parameters), ...(versionId !== undefined && { versionId }) })
    .catch(asMethodNotAllowed(versionId));
  try {
    await permission.confirm(bucket, object.info);
    const { info, content } = await readable(context, bucket, object.info, customer?.key);
    const answer = describe(parameters, info);
    if (answer.status !== 304) Object.assign(answer.headers, await expirationHeader(context, bucket, info));
    if (parameters.wantsTags) Object.assign(answer.headers, await tagsHeader(request, info));
    await hideLock(permission, answer.headers);
    if (answer.status !== 304) await request.publish('s3:ObjectAccessed:Get', object.info);
    if (answer.range.length === 0 || answer.status === 304) {
      object.close();
      return { status: answer.status, headers: answer.headers };
    }
    return {
      status: answer.status,
      headers: answer.headers,
      body: {
        stream: readBytes(object, content, answer.isWhole ? undefined : answer.range),
        length: answer.range.length,
      },
    };
  } catch (error) {
    object.close();
    throw error;
  }
};

export const headObject: Handler<ReadParameters> = async (context, request, parameters) => {
  if (parameters.isInArchive) return headArchived(context, request, parameters);
  if (isVeeamObject(request.key)) {
    const { status, headers } = await readVeeamObject(context, request, parameters);
    return { status, headers };
  }
  const { bucket, permission } = request;
  const { customer, versionId } = parameters;
  const refuseLost = async (found?: ObjectInfo): Promise<void> => {
    if (parameters.checksLoss && (await context.store.mayBeLost(bucket, request.key, found?.versionId)))
      throw new S3Error('XMtsObjectLost');
  };
  const info = await statVersion(context, request, versionId).catch(async (error: unknown) => {
    if (isStorageError(error, 'object-not-found', 'delete-marker', 'bucket-not-found')) await refuseLost();
    if (!parameters.checksReadiness) throw error;
    return withReadiness(context, request, error);
  });
  await permission.confirm(bucket, info);
  await refuseLost(info);
  const { status, headers } = describe(parameters, await visible(context, bucket, info, customer?.key));
  if (status !== 304) Object.assign(headers, await expirationHeader(context, bucket, info));
  if (parameters.wantsTags) Object.assign(headers, await tagsHeader(request, info));
  await hideLock(permission, headers);
  if (status !== 304) await request.publish('s3:ObjectAccessed:Head', info);
  return { status, headers };
};

/** False if the response may be partial or 304 Not Modified. */
function readsAll({ part, range, conditions }: ReadParameters): boolean {
  return (
    part === undefined &&
    range === undefined &&
    conditions?.ifNoneMatch === undefined &&
    conditions?.modifiedSinceMs === undefined
  );
}

interface Answer {
  readonly status: number;
  readonly headers: Record<string, string>;
  readonly range: ByteRange;
  readonly isWhole: boolean;
}

/** @throws S3Error PreconditionFailed, InvalidRange, InvalidPartNumber */
function describe(parameters: ReadParameters, info: ObjectInfo): Answer {
  const size = clientSize(info);
  const conditionResult = evaluateReadConditions(parameters.conditions, info);
  if (conditionResult === 'failed') throw failed('If-Match or If-Unmodified-Since');
  const headers = Object.assign(objectHeaders(info), encryptionHeaders(info, parameters.customer));
  if (conditionResult === 'not-modified')
    return { status: 304, headers, range: { start: 0, length: 0 }, isWhole: false };
  headers['Accept-Ranges'] = 'bytes';
  const range = wantedRange(parameters, info, size, headers);
  if (parameters.wantsChecksum) addChecksum(parameters, headers, info, range);
  if (parameters.overrides !== undefined) Object.assign(headers, parameters.overrides);
  const { start, length } = range ?? { start: 0, length: size };
  headers['Content-Length'] = String(length);
  if (!range) return { status: 200, headers, range: { start, length }, isWhole: true };
  headers['Content-Range'] = `bytes ${start}-${start + length - 1}/${size}`;
  return { status: 206, headers, range, isWhole: false };
}

/** The bytes that Range or partNumber selects; undefined for the whole object. May add the part count to `headers`. */
function wantedRange(
  { range, part }: ReadParameters,
  info: ObjectInfo,
  size: number,
  headers: Record<string, string>,
): ByteRange | undefined {
  if (part === undefined) return parseRange(range, size);
  if (range !== undefined)
    throw new S3Error('InvalidRequest', 'Cannot specify both Range header and partNumber query parameter.');
  const ofPart = partRange(info, partNumber(part));
  if (isMultipart(info)) headers['x-amz-mp-parts-count'] = String(info.parts.length);
  // An empty object has no bytes for a Content-Range to name.
  return size === 0 ? undefined : ofPart;
}

/** The ETag of a multipart object ends in a dash and the part count. */
export function isMultipart(info: ObjectInfo): boolean {
  return info.parts.length > 1 || /-\d+$/.test(info.metaUser.get('etag') ?? '');
}

/**
 * Adds the checksum headers if the response holds the whole object, or one part that has its own checksum. Any other
 * range gets none, because clients would compare the checksum with bytes that it does not cover.
 */
function addChecksum(
  { part }: ReadParameters,
  headers: Record<string, string>,
  info: ObjectInfo,
  range: ByteRange | undefined,
): void {
  const checksum = storedChecksum(info);
  if (!checksum) return;
  const raw = part === undefined ? undefined : checksum.parts[partIndex(info, partNumber(part))];
  if (raw) {
    headers[ALGORITHMS[checksum.name].header] = Buffer.from(raw).toString('base64');
    headers['x-amz-checksum-type'] = checksum.scope;
  } else if (!range || range.length === clientSize(info)) Object.assign(headers, checksumHeaders(checksum));
}
