/**
 * Server-side copies: one request up to 5 GiB, a multipart copy of source ranges above that.
 */
import { forEachParallel, PUT_SIZE_MAX } from '../../base/index.js';
import { isS3Error, withRetry, type CompletedPart, type Written } from '../../client/index.js';
import type { ObjectDetails, ObjectLocation } from './byte-source.js';
import { encodeTags, metadataOf, tagCountOf } from './metadata.js';
import { choosePartSize, planParts } from './parts.js';
import type { TransferContext } from './send.js';

/** Overrides for the copy. By default it inherits the source's metadata and tags. */
export interface CopyChanges {
  /** Metadata headers that override or extend the source's. */
  readonly metadata: Readonly<Record<string, string>>;
  /** Value of the tagging header. */
  readonly tags?: string | undefined;
  readonly storageClass?: string | undefined;
}

/** Large copies go in parts of this size: few requests, yet several at a time. */
const COPY_PART_SIZE = 512 * 1024 * 1024;

/** Resolves to the ETag of the copy. */
export async function copyOnServer(
  source: ObjectLocation,
  info: ObjectDetails,
  target: ObjectLocation,
  changes: CopyChanges,
  context: TransferContext,
): Promise<string> {
  if (info.sizeBytes > PUT_SIZE_MAX) return copyParts(source, info, target, changes, context);
  const headers = await copyHeaders(source, target, changes, context);
  const { etag } = await context.slots.run(() =>
    copyUnchanged(source, info, target, context, (condition) =>
      target.s3.copy(source, target.bucket, target.key, {
        headers: { ...headers, ...condition, ...context.writeCondition },
        signal: context.signal,
      }),
    ),
  );
  context.onBytes(info.sizeBytes);
  return etag;
}

/**
 * Copies only the source that `info` describes. Some servers, such as SeaweedFS, compare the condition with another
 * ETag than they report for a multipart object. There, the source is checked before and after an unconditional copy.
 */
async function copyUnchanged(
  source: ObjectLocation,
  info: ObjectDetails,
  target: ObjectLocation,
  { signal, retry }: TransferContext,
  copy: (condition: Readonly<Record<string, string>>) => Promise<Written>,
): Promise<Written> {
  const isUnchanged = async (): Promise<boolean> =>
    (await source.s3.head(source.bucket, source.key, { versionId: source.versionId, signal })).etag === info.etag;
  try {
    return await withRetry(() => copy({ 'x-amz-copy-source-if-match': `"${info.etag}"` }), signal, retry);
  } catch (error) {
    if (!isS3Error(error, 'PreconditionFailed') || !(await isUnchanged())) throw error;
    const written = await withRetry(() => copy({}), signal, retry);
    // A copy onto itself can change the ETag.
    if (!isSameKey(source, target) && !(await isUnchanged())) throw error;
    return written;
  }
}

const isSameKey = (a: ObjectLocation, b: ObjectLocation): boolean => a.bucket === b.bucket && a.key === b.key;

/** S3 rejects a copy onto itself that changes nothing, so a self-copy always replaces all metadata. */
async function copyHeaders(
  source: ObjectLocation,
  target: ObjectLocation,
  changes: CopyChanges,
  context: TransferContext,
): Promise<Record<string, string>> {
  const headers: Record<string, string> = {};
  if (isSameKey(source, target) || Object.keys(changes.metadata).length > 0) {
    const { versionId } = source;
    const head = await source.s3.head(source.bucket, source.key, { versionId, signal: context.signal });
    Object.assign(headers, metadataOf(head), changes.metadata, { 'x-amz-metadata-directive': 'REPLACE' });
  }
  if (changes.tags !== undefined)
    Object.assign(headers, { 'x-amz-tagging': changes.tags, 'x-amz-tagging-directive': 'REPLACE' });
  if (changes.storageClass !== undefined) headers['x-amz-storage-class'] = changes.storageClass;
  return headers;
}

async function copyParts(
  source: ObjectLocation,
  info: ObjectDetails,
  target: ObjectLocation,
  changes: CopyChanges,
  context: TransferContext,
): Promise<string> {
  const { signal } = context;
  const { versionId } = source;
  const head = await source.s3.head(source.bucket, source.key, { versionId, signal });
  const tags =
    changes.tags ??
    (tagCountOf(head) > 0 ? encodeTags(await source.s3.tagsOf(source.bucket, source.key, versionId)) : undefined);
  const uploadId = await target.s3.createUpload(target.bucket, target.key, {
    headers: {
      ...metadataOf(head),
      ...changes.metadata,
      'x-amz-tagging': tags,
      'x-amz-storage-class': changes.storageClass,
    },
    signal,
  });
  try {
    const parts: CompletedPart[] = [];
    const ranges = planParts(info.sizeBytes, choosePartSize(info.sizeBytes, COPY_PART_SIZE));
    await forEachParallel(ranges, context.partParallel, (range) =>
      context.slots.run(async () => {
        const written = await copyUnchanged(source, info, target, context, (headers) =>
          target.s3.uploadPartCopy(
            { ...source, range },
            { bucket: target.bucket, key: target.key, uploadId, partNumber: range.number },
            { headers, signal },
          ),
        );
        parts.push({ partNumber: range.number, etag: written.etag });
        context.onBytes(range.last - range.first + 1);
      }),
    );
    parts.sort((a, b) => a.partNumber - b.partNumber);
    const options = { sizeBytes: info.sizeBytes, startedMs: Date.now(), headers: context.writeCondition, signal };
    const { etag } = await withRetry(
      () => target.s3.completeUpload(target.bucket, target.key, uploadId, parts, options),
      signal,
      context.retry,
    );
    return etag;
  } catch (error) {
    await target.s3.dropUpload(target.bucket, target.key, uploadId);
    throw error;
  }
}
