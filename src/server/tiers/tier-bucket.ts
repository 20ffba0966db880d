/** The remote bucket of one S3-compatible tier. Loaded on first use. Methods throw what the S3 client throws. */
import { createHash, randomBytes } from 'node:crypto';
import { Readable } from 'node:stream';
import { isolatedError } from '../../shared/base/index.js';
import {
  entriesOf,
  isS3Error,
  knownSize,
  readText,
  S3,
  type CompletedPart,
  type S3Body,
} from '../../shared/client/index.js';
import type { Tier } from '../../shared/format/index.js';
import type { ByteRange, TierObject, TierUpload } from '../../engine/store/index.js';
import { prefixOf } from './location.js';

/** A part is held in memory, so that it can be sent with its MD5 and sent again. */
const PART_BYTES_MIN = 16 * 1024 * 1024;
const PARTS_MAX = 10_000;
/** The most versions of one remote object that `remove` deletes. A retried upload can leave more than one. */
const VERSIONS_MAX = 32;
const PROBE_OBJECT = 'probeobject';
/**
 * The key of the local object is stored in the remote object's metadata, cut to this length to fit S3's 2 KiB limit.
 */
const NAME_LENGTH_MAX = 1900;

interface Part {
  readonly body: S3Body;
  readonly headers: { readonly 'content-md5': string };
}

export class TierBucket {
  readonly #s3: S3;
  readonly #bucket: string;
  readonly #prefix: string;
  readonly #storageClass: string | undefined;
  readonly #isIsolated: boolean;
  #probing: Promise<void> | undefined;

  constructor(
    name: string,
    { remote }: Tier,
    {
      authorities,
      isIsolated = false,
    }: { readonly authorities: readonly string[]; readonly isIsolated?: boolean | undefined },
  ) {
    const alias = {
      name,
      url: new URL(remote.Endpoint).origin,
      accessKey: remote.AccessKey,
      secretKey: remote.SecretKey,
      api: 's3v4',
      path: 'auto',
      source: 'tier-config.bin',
    } as const;
    this.#s3 = new S3(alias, { authorities });
    if (remote.Region !== '') this.#s3.setRegion(remote.Bucket, remote.Region);
    this.#isIsolated = isIsolated;
    this.#bucket = remote.Bucket;
    this.#prefix = prefixOf(remote);
    this.#storageClass = remote.StorageClass || undefined;
  }

  async read(
    { object, versionId }: TierObject,
    { start, length }: ByteRange,
    signal: AbortSignal | undefined,
  ): Promise<AsyncIterable<Uint8Array>> {
    const range = { first: start, last: start + length - 1 };
    const options = { range, versionId: versionId || undefined, signal };
    return (await this.#s3.get(this.#bucket, this.#prefix + object, options)).body;
  }

  /** Returns the remote version ID, which is empty in an unversioned bucket. The tier verifies the MD5 of each part. */
  async write({ object, key: name, metadata, size, stream }: TierUpload, signal: AbortSignal): Promise<string> {
    if (this.#isIsolated) throw isolatedError('write to tiers');
    const key = this.#prefix + object;
    const headers = {
      ...metadata,
      'content-type': 'application/octet-stream',
      'x-amz-storage-class': this.#storageClass,
      'x-amz-meta-name': name.replace(/[^\x21-\x7e]/gu, encodeURIComponent).slice(0, NAME_LENGTH_MAX),
    };
    const parts = partsOf(stream, Math.max(PART_BYTES_MIN, Math.ceil(size / PARTS_MAX)));
    let versionId: string | undefined;
    if (size > PART_BYTES_MIN) versionId = await this.#writeParts(key, parts, { headers, signal, size });
    else
      for await (const part of parts) {
        const options = { headers: { ...headers, ...part.headers }, signal };
        ({ versionId } = await this.#s3.put(this.#bucket, key, part.body, options));
      }
    const sizeBytes = knownSize(await this.#s3.head(this.#bucket, key, { versionId, signal }));
    if (sizeBytes !== size) throw new Error(`the tier stored ${sizeBytes} of ${size} bytes`);
    return versionId ?? '';
  }

  async #writeParts(
    key: string,
    parts: AsyncIterable<Part>,
    { headers, signal, size }: { headers: Record<string, string | undefined>; signal: AbortSignal; size: number },
  ): Promise<string | undefined> {
    const uploadId = await this.#s3.createUpload(this.#bucket, key, { headers, signal });
    const completed: CompletedPart[] = [];
    for await (const part of parts) {
      const partNumber = completed.length + 1;
      const options = { headers: part.headers, signal };
      const { etag } = await this.#s3.uploadPart(this.#bucket, key, uploadId, partNumber, part.body, options);
      completed.push({ partNumber, etag });
    }
    const options = { signal, sizeBytes: size };
    return (await this.#s3.completeUpload(this.#bucket, key, uploadId, completed, options)).versionId;
  }

  /**
   * Deletes every version of a remote object. That is safe because the name of a remote object is never reused for
   * another object. An object that does not exist counts as deleted.
   */
  async remove({ object, versionId, uploadSize = 0 }: TierObject, signal: AbortSignal): Promise<void> {
    if (this.#isIsolated) throw isolatedError('delete from tiers');
    const key = this.#prefix + object;
    if (uploadSize > PART_BYTES_MIN) await this.#abortUploads(key, signal);
    if (versionId !== '') await this.#deleting(this.#s3.delete(this.#bucket, key, { versionId, signal }));
    for (let count = 0; count < VERSIONS_MAX; count++) {
      const head = await this.#s3.head(this.#bucket, key, { signal }).catch((error: unknown) => {
        if (isS3Error(error) && error.status === 404 && error.code !== 'NoSuchBucket') return undefined;
        throw error;
      });
      if (head === undefined) return;
      await this.#deleting(this.#s3.delete(this.#bucket, key, { versionId: head.versionId, signal }));
    }
    throw new Error(`${key} still exists after ${VERSIONS_MAX} deletions`);
  }

  async #abortUploads(key: string, signal: AbortSignal): Promise<void> {
    for await (const upload of entriesOf((marker) =>
      this.#s3.listUploads(this.#bucket, { prefix: key, marker, signal }),
    ))
      if (upload.key === key) await this.#deleting(this.#s3.abortUpload(this.#bucket, key, upload.uploadId, signal));
  }

  async #deleting(request: Promise<unknown>): Promise<void> {
    await request.catch((error: unknown) => {
      if (!isS3Error(error, 'NoSuchKey', 'NoSuchVersion', 'NoSuchUpload')) throw error;
    });
  }

  /** Writes, reads and deletes a small object. It has a fixed name, so concurrent callers share one probe. */
  probe(signal: AbortSignal): Promise<void> {
    return (this.#probing ??= this.#probe(signal).finally(() => (this.#probing = undefined)));
  }

  async #probe(signal: AbortSignal): Promise<void> {
    const text = randomBytes(16).toString('hex');
    const upload = { object: PROBE_OBJECT, key: PROBE_OBJECT, size: text.length };
    const versionId = await this.write({ ...upload, stream: Readable.from([Buffer.from(text)]) }, signal);
    try {
      const options = { versionId: versionId || undefined, signal };
      const { body } = await this.#s3.get(this.#bucket, this.#prefix + PROBE_OBJECT, options);
      if ((await readText(body)) !== text) throw new Error('the tier returned other data than was written');
    } finally {
      await this.remove({ object: PROBE_OBJECT, versionId }, signal);
    }
  }

  /** @param others the prefixes of other tiers in this bucket, whose objects do not count even if below this prefix */
  async isEmpty(signal: AbortSignal, others: readonly string[] = []): Promise<boolean> {
    const prefix = this.#prefix;
    const nested = others.filter((other) => other.length > prefix.length && other.startsWith(prefix));
    let from: { readonly startAfter?: string } = {};
    for (let skipped = 0; skipped <= nested.length; skipped++) {
      const page = await this.#s3.listObjects(this.#bucket, { prefix, maxKeys: 2, signal, ...from });
      const first = page.entries.find(({ key }) => key !== prefix + PROBE_OBJECT);
      if (first === undefined) return page.next === undefined;
      const owner = nested.find((other) => first.key.startsWith(other));
      if (owner === undefined) break;
      from = { startAfter: `${owner}\u{10fffd}` };
    }
    return false;
  }

  close(): void {
    this.#s3.transport.close();
  }
}

/** An empty stream gives one empty part. */
async function* partsOf(stream: AsyncIterable<Uint8Array>, partBytes: number): AsyncGenerator<Part, void> {
  let chunks: Buffer[] = [];
  let sizeBytes = 0;
  let md5 = createHash('md5');
  let count = 0;
  const take = (): Part => {
    const held = chunks;
    const body = sizeBytes === 0 ? new Uint8Array() : { sizeBytes, open: () => Readable.from(held) };
    const part = { body, headers: { 'content-md5': md5.digest('base64') } };
    [chunks, sizeBytes, md5] = [[], 0, createHash('md5')];
    count++;
    return part;
  };
  for await (const chunk of stream)
    for (let at = 0; at < chunk.length;) {
      // Copy the bytes, because the stream reuses its buffers.
      const piece = Buffer.from(chunk.subarray(at, at + partBytes - sizeBytes));
      chunks.push(piece);
      md5.update(piece);
      at += piece.length;
      sizeBytes += piece.length;
      if (sizeBytes === partBytes) yield take();
    }
  if (sizeBytes > 0 || count === 0) yield take();
}
