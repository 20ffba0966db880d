/** Server-side copies: one request up to 5 GiB, a multipart copy of source ranges above that. */
import { assert, forEachParallel, PUT_SIZE_MAX } from '../../../../shared/base/index.js';
import { descriptionHeaders, isS3Error, withRetry, type Written } from '../../../../shared/client/index.js';
import type { TransferContext } from '../context.js';
import { SourceChanged, TargetExists } from '../errors.js';
import { changedHeaders, describeSource, type PropertyOptions } from '../metadata.js';
import { choosePartSize, partSize, planParts } from '../parts.js';
import type { ObjectSource } from '../source/object-source.js';
import { currentState, isSameEtag, type ObjectLocation } from '../source/object-state.js';
import { clearUploads, ResumableUpload } from './resumable-upload.js';
import { writeCondition } from './object-sink.js';
import type { CopyingSink } from './sink.js';

/** Large copies go in parts of this size: few requests, yet several at a time. */
const COPY_PART_SIZE = 512 * 1024 * 1024;

type Headers = Readonly<Record<string, string>>;

interface ServerCopyOptions extends PropertyOptions {
  readonly keepsExisting?: boolean | undefined;
  /** The algorithm of the checksum that the server computes. */
  readonly checksum?: string | undefined;
}

export class ServerCopy implements CopyingSink {
  constructor(
    private readonly source: ObjectSource,
    private readonly target: ObjectLocation,
    private readonly options: ServerCopyOptions,
    private readonly context: TransferContext,
  ) {}

  async copy(onBytes: (count: number) => void): Promise<string> {
    const { source, target, options } = this;
    const { sizeBytes } = source;
    assert(sizeBytes !== undefined, 'a server copies only objects of known size');
    try {
      if (sizeBytes > PUT_SIZE_MAX) return await this.#copyParts(sizeBytes, onBytes);
      const etag = await this.#copyWhole();
      onBytes(sizeBytes);
      return etag;
    } catch (error) {
      const isThere = options.keepsExisting === true && isS3Error(error, 'PreconditionFailed');
      throw isThere ? new TargetExists(target.s3.plainUrl(target.bucket, target.key)) : error;
    }
  }

  get #isSameKey(): boolean {
    return this.source.location.bucket === this.target.bucket && this.source.location.key === this.target.key;
  }

  async #copyWhole(): Promise<string> {
    const { source, target, context } = this;
    await clearUploads(target, '', context);
    const headers = { ...(await this.#directives()), ...writeCondition(this.options.keepsExisting) };
    const copy = (condition: Headers): Promise<Written> =>
      target.s3.copy(source.location, target.bucket, target.key, {
        headers: { ...headers, ...condition },
        signal: context.signal,
      });
    return (await context.slots.run(() => this.#copySnapshot(copy))).etag;
  }

  /**
   * The CopyObject headers for metadata, tags and other properties. S3 rejects a copy onto itself that changes nothing,
   * so a self-copy always replaces all metadata. `x-amz-tagging-directive` is sent only if new tags are given, because
   * services without tagging refuse that header.
   */
  async #directives(): Promise<Headers> {
    const { source, options } = this;
    const { metadata, description, tags, checksum } = options;
    const replaces = this.#isSameKey || Object.keys(metadata).length > 0 || description !== undefined;
    return {
      ...(replaces && {
        ...descriptionHeaders({ ...(await describeSource(source, { ...options, tags: '' })), tags: '' }),
        'x-amz-metadata-directive': 'REPLACE',
      }),
      ...changedHeaders(options),
      ...(tags !== undefined && { 'x-amz-tagging-directive': 'REPLACE' }),
      ...(checksum !== undefined && { 'x-amz-checksum-algorithm': checksum }),
    };
  }

  async #copyParts(sizeBytes: number, onBytes: (count: number) => void): Promise<string> {
    const { source, target, options, context } = this;
    const { signal } = context;
    const headers = { ...descriptionHeaders(await describeSource(source, options)), ...changedHeaders(options) };
    if (options.checksum !== undefined)
      context.onLoss('checksum', target.s3.plainUrl(target.bucket, target.key), 'the server copies it in other parts');
    const upload = await ResumableUpload.open(target, headers, '', context);
    try {
      const ranges = planParts(sizeBytes, choosePartSize(sizeBytes, COPY_PART_SIZE));
      await forEachParallel(ranges, context.partParallel, async (range) => {
        const part = { bucket: target.bucket, key: target.key, uploadId: upload.id, partNumber: range.number };
        const copy = (condition: Headers): Promise<Written> =>
          target.s3.uploadPartCopy({ ...source.location, range }, part, { headers: condition, signal });
        const { etag } = await context.slots.run(() => this.#copySnapshot(copy));
        upload.add(range.number, { etag, checksum: undefined });
        onBytes(partSize(range));
      });
      return await upload.complete(sizeBytes, writeCondition(options.keepsExisting));
    } catch (error) {
      await upload.abort(false);
      throw error;
    }
  }

  /**
   * Runs `copy` on the condition that the source still has its ETag. For a multipart object, some servers, such as
   * SeaweedFS, fail that condition although they report the same ETag. So after a 412, the copy is sent without the
   * condition, and the source's ETag is checked before and after it.
   */
  async #copySnapshot(copy: (condition: Headers) => Promise<Written>): Promise<Written> {
    const { source } = this;
    const { signal, retry } = this.context;
    const confirm = async (): Promise<void> => {
      if (!isSameEtag((await currentState(source.location, signal)).etag, source.state))
        throw new SourceChanged(source.name);
    };
    try {
      return await withRetry(() => copy({ 'x-amz-copy-source-if-match': `"${source.state}"` }), signal, retry);
    } catch (error) {
      if (!isS3Error(error, 'PreconditionFailed')) throw error;
      await confirm();
      const written = await withRetry(() => copy({}), signal, retry);
      // Skip the second check for a copy onto itself, which can change the source's ETag.
      if (!this.#isSameKey) await confirm();
      return written;
    }
  }
}
