/**
 * A multipart upload, shared by all code that copies objects: the CLI, replication, batch jobs, conversions and
 * repairs.
 */
import type { ChecksumRecord } from '../../format/index.js';
import { RETRY_DEFAULT, withRetry, type RetryPolicy } from '../retry.js';
import type { S3 } from '../s3.js';
import type { S3Body } from '../s3-request.js';
import type { CompletedPart, PartEntry, WriteOptions, Written } from '../s3-types.js';
import type { VersionLayout } from './description.js';

export interface UploadOptions {
  readonly s3: S3;
  readonly bucket: string;
  readonly key: string;
  readonly signal: AbortSignal;
  /**
   * Retries for creating, listing and completing the upload, on top of the S3 client's own. It does not apply to
   * `send`: the caller retries failed parts itself.
   */
  readonly retry?: RetryPolicy;
  /**
   * The parts and checksum of the source object. The server verifies the upload against that checksum, and stores it.
   */
  readonly layout?: VersionLayout | undefined;
}

type Headers = WriteOptions['headers'];

const ONCE: RetryPolicy = { ...RETRY_DEFAULT, attempts: 1 };

const base64 = (bytes: Uint8Array): string => Buffer.from(bytes).toString('base64');

export const checksumHeader = (record: ChecksumRecord, value = record.checksum): Record<string, string> => ({
  [`x-amz-checksum-${record.algorithm.toLowerCase()}`]: base64(value),
});

const typeHeader = ({ isFullObject, algorithm }: ChecksumRecord): Headers => ({
  'x-amz-checksum-type': isFullObject || algorithm === 'CRC64NVME' ? 'FULL_OBJECT' : 'COMPOSITE',
});

/** The source's checksum, or undefined unless it includes a checksum for each part, which the upload needs. */
const checksumOf = ({ layout }: UploadOptions): ChecksumRecord | undefined =>
  layout?.checksum?.parts?.length === layout?.parts?.length ? layout?.checksum : undefined;

export class MultipartUpload {
  readonly #parts = new Map<number, CompletedPart>();
  readonly #checksum: ChecksumRecord | undefined;
  readonly #partChecksums: ReadonlyMap<number, Uint8Array | undefined>;

  /** Continues an upload that exists. */
  constructor(
    private readonly options: UploadOptions,
    readonly id: string,
  ) {
    this.#checksum = checksumOf(options);
    this.#partChecksums = new Map(
      options.layout?.parts?.map(({ number }, at) => [number, this.#checksum?.parts?.[at]]),
    );
  }

  static async create(options: UploadOptions, own: Headers, versionId?: string): Promise<MultipartUpload> {
    const { s3, bucket, key, signal, retry = ONCE } = options;
    const checksum = checksumOf(options);
    const headers = {
      ...own,
      ...(checksum && { ...typeHeader(checksum), 'x-amz-checksum-algorithm': checksum.algorithm }),
    };
    const id = await withRetry(() => s3.createUpload(bucket, key, { headers, signal, versionId }), signal, retry);
    return new MultipartUpload(options, id);
  }

  /** The parts that were added, in order. */
  get parts(): CompletedPart[] {
    return [...this.#parts.values()].sort((a, b) => a.partNumber - b.partNumber);
  }

  /** Uploads a part. `complete` includes it only if the caller passes it to `add`, after verifying the response. */
  send(partNumber: number, body: S3Body, own: Headers): Promise<Written> {
    const { s3, bucket, key, signal } = this.options;
    const value = this.#partChecksums.get(partNumber);
    const headers = { ...own, ...(this.#checksum && value && checksumHeader(this.#checksum, value)) };
    return s3.uploadPart(bucket, key, this.id, partNumber, body, { headers, signal });
  }

  add(part: CompletedPart): void {
    const value = this.#partChecksums.get(part.partNumber);
    const checksum = value ? { [`Checksum${this.#checksum?.algorithm}`]: base64(value) } : part.checksum;
    this.#parts.set(part.partNumber, { ...part, checksum });
  }

  async storedParts(): Promise<ReadonlyMap<number, PartEntry>> {
    const { s3, bucket, key, signal, retry = ONCE } = this.options;
    const parts = await withRetry(() => s3.listParts(bucket, key, this.id, signal), signal, retry);
    return new Map(parts.map((part) => [part.partNumber, part]));
  }

  async complete(sizeBytes: number, own: Headers): Promise<Written> {
    const { s3, bucket, key, signal, retry = ONCE } = this.options;
    // A proxy may have stripped the ETag from an UploadPart response. Fetch missing ETags with ListParts.
    const untagged = this.parts.filter(({ etag }) => etag === '');
    const stored = untagged.length === 0 ? undefined : await this.storedParts();
    for (const part of untagged) this.add({ ...part, etag: stored?.get(part.partNumber)?.etag ?? '' });
    const headers = {
      ...own,
      ...(this.#checksum && { ...typeHeader(this.#checksum), ...checksumHeader(this.#checksum) }),
    };
    const options = { headers, sizeBytes, startedMs: Date.now(), signal };
    return withRetry(() => s3.completeUpload(bucket, key, this.id, this.parts, options), signal, retry);
  }

  /** Never rejects. Resolves to false if the abort failed for a temporary reason and is worth retrying. */
  abort(): Promise<boolean> {
    const { s3, bucket, key } = this.options;
    return s3.dropUpload(bucket, key, this.id);
  }
}
