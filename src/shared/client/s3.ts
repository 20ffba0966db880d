/**
 * The S3 operations of the mts client. It uses no SDK, because importing one takes longer than most commands run. A
 * failed request throws S3Error or ConnectionError. Operation names in comments are those of the S3 API reference.
 */
import { createHash } from 'node:crypto';
import { isXmlText } from '../encoding/index.js';
import { connectionError, isS3Error, isUnsupported, S3Error } from './errors.js';
import { compositeEtag, isEtagMd5 } from './etag.js';
import { isStoredGzip, mayBeDecompressed } from './object-response.js';
import { extentOf, mayBeRecoded, objectHead, rangeHeader, refuseRecoded, single } from './object-response.js';
import { regionOfLocation } from './s3-connection.js';
import { keyDecoder, unquote } from './s3-entries.js';
import { isTransient } from './retry.js';
import { S3Listings } from './s3-listings.js';
import type { S3Body, S3ClientResponse, S3Request } from './s3-request.js';
import { encodeStrict } from './sign.js';
import type {
  BucketEncryption,
  CompletedPart,
  CopySource,
  DeleteItem,
  DeleteOutcome,
  GetOptions,
  ObjectBody,
  ObjectHead,
  VersionChoice,
  VersioningExceptions,
  VersioningState,
  WriteOptions,
  Written,
} from './s3-types.js';
import { child, childrenOf, escapeXml, textOf, type XmlElement } from './xml.js';

const NAMESPACE = 'xmlns="http://s3.amazonaws.com/doc/2006-03-01/"';
/** How long aborting an upload may delay a failed or interrupted operation. */
const CLEANUP_MS = 4000;

export class S3 extends S3Listings {
  /** CreateBucket. */
  async createBucket(bucket: string, options: { region?: string; withLock?: boolean } = {}): Promise<void> {
    // A regional endpoint of Amazon refuses a request that does not name its region.
    const region = options.region || (this.endpointRegion ?? '');
    const body =
      region === '' || region === 'us-east-1'
        ? undefined
        : Buffer.from(
            `<CreateBucketConfiguration ${NAMESPACE}><LocationConstraint>${escapeXml(region)}</LocationConstraint></CreateBucketConfiguration>`,
          );
    if (region !== '') this.setRegion(bucket, region);
    const headers = options.withLock === true ? { 'x-amz-bucket-object-lock-enabled': 'true' } : {};
    await this.finish({ method: 'PUT', bucket, body, headers }, ['BucketAlreadyOwnedByYou']);
  }

  /** DeleteBucket. `force` is a MinIO extension that also deletes the bucket's contents. */
  async deleteBucket(bucket: string, options: { force?: boolean } = {}): Promise<void> {
    const headers = options.force === true ? { 'x-minio-force-delete': 'true' } : {};
    await this.finish({ method: 'DELETE', bucket, headers, isSlow: options.force }, ['NoSuchBucket']);
  }

  /** HeadBucket. */
  async headBucket(bucket: string, signal?: AbortSignal): Promise<void> {
    await this.finish({ method: 'HEAD', bucket, signal });
  }

  /** GetBucketLocation. Caches the region for later signatures. */
  async locationOf(bucket: string): Promise<string> {
    const root = await this.document(
      { method: 'GET', bucket, query: { location: '' } },
      'LocationConstraint',
      'CreateBucketConfiguration',
    );
    const region = regionOfLocation((root.text || textOf(root, 'LocationConstraint')).trim());
    this.setRegion(bucket, region);
    return region;
  }

  /** PutBucketVersioning. */
  async setVersioning(
    bucket: string,
    status: 'Enabled' | 'Suspended',
    { excludedPrefixes = [], excludesFolders = false }: Partial<VersioningExceptions> = {},
  ): Promise<void> {
    const exceptions = [
      ...excludedPrefixes.map((prefix) => `<ExcludedPrefixes><Prefix>${escapeXml(prefix)}</Prefix></ExcludedPrefixes>`),
      excludesFolders ? '<ExcludeFolders>true</ExcludeFolders>' : '',
    ].join('');
    const body = Buffer.from(
      `<VersioningConfiguration ${NAMESPACE}><Status>${status}</Status>${exceptions}</VersioningConfiguration>`,
    );
    await this.finish({ method: 'PUT', bucket, query: { versioning: '' }, body, headers: md5Header(body) });
  }

  /** GetBucketVersioning, only the status: `''` if versioning was never enabled. */
  async versioningOf(bucket: string): Promise<VersioningState['status']> {
    return (await this.versioningState(bucket)).status;
  }

  /** GetBucketVersioning, including MFA delete and MinIO's exclusions. */
  async versioningState(bucket: string): Promise<VersioningState> {
    const root = await this.document({ method: 'GET', bucket, query: { versioning: '' } }, 'VersioningConfiguration');
    const status = textOf(root, 'Status');
    return {
      status: status === 'Enabled' || status === 'Suspended' ? status : '',
      mfaDelete: textOf(root, 'MfaDelete'),
      excludedPrefixes: childrenOf(root, 'ExcludedPrefixes').map((entry) => textOf(entry, 'Prefix')),
      excludesFolders: textOf(root, 'ExcludeFolders') === 'true',
    };
  }

  /** PutBucketEncryption, or DeleteBucketEncryption if `encryption` is undefined. */
  async setEncryption(bucket: string, encryption: BucketEncryption | undefined): Promise<void> {
    const query = { encryption: '' };
    if (encryption === undefined) return void (await this.finish({ method: 'DELETE', bucket, query }));
    const { algorithm, keyId } = encryption;
    const key = keyId === undefined ? '' : `<KMSMasterKeyID>${escapeXml(keyId)}</KMSMasterKeyID>`;
    const body = Buffer.from(
      `<ServerSideEncryptionConfiguration ${NAMESPACE}><Rule><ApplyServerSideEncryptionByDefault><SSEAlgorithm>${algorithm}</SSEAlgorithm>${key}</ApplyServerSideEncryptionByDefault></Rule></ServerSideEncryptionConfiguration>`,
    );
    await this.finish({ method: 'PUT', bucket, query, body, headers: md5Header(body) });
  }

  /** GetBucketEncryption. Throws ServerSideEncryptionConfigurationNotFoundError if the bucket has none. */
  async encryptionOf(bucket: string): Promise<BucketEncryption> {
    const root = await this.document(
      { method: 'GET', bucket, query: { encryption: '' } },
      'ServerSideEncryptionConfiguration',
    );
    const action = child(child(root, 'Rule'), 'ApplyServerSideEncryptionByDefault');
    const keyId = textOf(action, 'KMSMasterKeyID');
    return { algorithm: textOf(action, 'SSEAlgorithm'), ...(keyId !== '' && { keyId }) };
  }

  /** HeadObject. */
  async head(bucket: string, key: string, options: GetOptions = {}): Promise<ObjectHead> {
    const request = objectRequest('HEAD', bucket, key, options);
    const answer = await this.finish(request);
    const stored = mayBeDecompressed(answer.headers) ? await this.finish({ ...request, acceptsGzip: true }) : undefined;
    return objectHead(key, stored !== undefined && isStoredGzip(stored.headers) ? stored : answer);
  }

  /** GetObject. Throws UsageError if the response is not the requested bytes as they are stored. */
  async get(bucket: string, key: string, options: GetOptions = {}): Promise<ObjectBody> {
    const { isLargeDownload } = options;
    const answer = await this.#streamStored({ isLargeDownload, ...objectRequest('GET', bucket, key, options) });
    const { headers, body } = answer;
    try {
      const name = `\`${bucket}/${key}\``;
      if (mayBeRecoded(headers))
        refuseRecoded(name, headers, (await this.head(bucket, key, { ...options, range: undefined })).headers);
      const extent = extentOf(name, answer, options);
      if (body.errored !== null) throw connectionError(body.errored, `The download of ${name} was interrupted`);
      return { ...objectHead(key, answer), ...extent, body };
    } catch (error) {
      body.destroy();
      throw error;
    }
  }

  /** Google Cloud Storage and Cloudflare R2 decompress a gzip object unless the request accepts gzip. */
  async #streamStored(request: S3Request): ReturnType<S3['stream']> {
    const answer = await this.stream(request);
    if (!mayBeDecompressed(answer.headers)) return answer;
    const stored = await this.finish({ ...request, method: 'HEAD', acceptsGzip: true }).catch(() => undefined);
    if (stored === undefined || !isStoredGzip(stored.headers)) return answer;
    answer.body.destroy();
    return this.stream({ ...request, acceptsGzip: true });
  }

  /** PutObject. */
  async put(bucket: string, key: string, body: S3Body, options: WriteOptions = {}): Promise<Written> {
    const { headers, signal, versionId } = options;
    return written(await this.finish({ method: 'PUT', bucket, key, body, query: { versionId }, headers, signal }));
  }

  /** CopyObject; `headers` may hold the directives (`x-amz-metadata-directive`, ...). */
  async copy(source: CopySource, bucket: string, key: string, options: WriteOptions = {}): Promise<Written> {
    const headers = { ...options.headers, 'x-amz-copy-source': copySource(source) };
    return this.#writeSlowly({ method: 'PUT', bucket, key, headers, signal: options.signal }, ...COPY_RESULTS);
  }

  /** DeleteObject. */
  async delete(bucket: string, key: string, options: VersionChoice = {}): Promise<DeleteOutcome> {
    const { versionId, headers, signal } = options;
    const answer = await this.finish({ method: 'DELETE', bucket, key, query: { versionId }, headers, signal }, [
      'NoSuchKey',
      'NoSuchVersion',
    ]);
    const made = single(answer.headers['x-amz-version-id']);
    const isDeleteMarker = answer.headers['x-amz-delete-marker'] === 'true';
    return { key, versionId, isDeleteMarker, deleteMarkerVersionId: isDeleteMarker ? made : undefined };
  }

  /** DeleteObjects: at most 1,000 items. Refused items come back with `error`. */
  async deleteMany(bucket: string, items: readonly DeleteItem[], options: WriteOptions = {}): Promise<DeleteOutcome[]> {
    // One key that XML cannot carry would make the server refuse the whole request.
    const isBatched = ({ key }: DeleteItem): boolean => !this.support.lacks(bucket, 'DeleteObjects') && isXmlText(key);
    const batch = items.filter(isBatched);
    const others = items.filter((item) => !isBatched(item));
    const outcomes = batch.length === 0 ? [] : await this.#deleteBatch(bucket, batch, options);
    return [...outcomes, ...(await this.#deleteEach(bucket, others, options))];
  }

  async #deleteBatch(bucket: string, items: readonly DeleteItem[], options: WriteOptions): Promise<DeleteOutcome[]> {
    const rows = items.map(({ key, versionId, etag }) => {
      const version = versionId === undefined ? '' : `<VersionId>${escapeXml(versionId)}</VersionId>`;
      const condition = etag === undefined ? '' : `<ETag>${escapeXml(`"${etag}"`)}</ETag>`;
      return `<Object><Key>${escapeXml(key)}</Key>${version}${condition}</Object>`;
    });
    const body = Buffer.from(`<Delete ${NAMESPACE}>${rows.join('')}</Delete>`);
    const headers = { ...options.headers, ...md5Header(body), 'content-type': 'application/xml' };
    const { signal } = options;
    let root: XmlElement;
    try {
      root = await this.document(
        { method: 'POST', bucket, query: { delete: '' }, body, headers, signal },
        'DeleteResult',
        'DeleteObjectsResult',
      );
    } catch (error) {
      const isUnknownCondition = isS3Error(error, 'MalformedXML') && items.some(({ etag }) => etag !== undefined);
      if (!isUnknownCondition && !isUnsupported(error)) throw error;
      if (items.every(({ etag }) => etag === undefined)) this.support.learn(bucket, 'DeleteObjects');
      return this.#deleteEach(bucket, items, options);
    }
    const decode = keyDecoder(root);
    const reported = root.children
      .filter(({ name }) => name === 'Deleted' || name === 'Error')
      .map((row) => deleteOutcome(row, decode));
    if (reported.some(({ error }) => error === undefined)) return reported;
    // Some servers report only the failures.
    const refused = new Set(reported.map(({ key, versionId = '' }) => `${versionId}/${key}`));
    const done = items.filter(({ key, versionId = '' }) => !refused.has(`${versionId}/${key}`));
    return [...done.map(({ key, versionId }) => removed(key, versionId)), ...reported];
  }

  /**
   * Sends one DeleteObject per item. Used if the server does not support DeleteObjects or its ETag condition, and for
   * keys that XML cannot represent.
   */
  async #deleteEach(bucket: string, items: readonly DeleteItem[], options: WriteOptions): Promise<DeleteOutcome[]> {
    return Promise.all(
      items.map(async ({ key, versionId, etag }) => {
        const headers = etag === undefined ? options.headers : { ...options.headers, 'if-match': `"${etag}"` };
        try {
          return await this.delete(bucket, key, { versionId, headers, signal: options.signal });
        } catch (error) {
          if (!isS3Error(error)) throw error;
          return { ...removed(key, versionId), error: { code: error.code, message: error.message } };
        }
      }),
    );
  }

  /**
   * CreateMultipartUpload; returns the upload ID. If the signal fires during the request, waits briefly for the
   * response and aborts the upload, whose ID would otherwise be lost.
   */
  async createUpload(bucket: string, key: string, options: WriteOptions = {}): Promise<string> {
    const { headers, signal, versionId } = options;
    signal?.throwIfAborted();
    const patience = new AbortController();
    const onAbort = (): void => void setTimeout(() => patience.abort(signal?.reason), CLEANUP_MS).unref();
    signal?.addEventListener('abort', onAbort, { once: true });
    try {
      const root = await this.document(
        { method: 'POST', bucket, key, query: { uploads: '', versionId }, headers, signal: patience.signal },
        'InitiateMultipartUploadResult',
      );
      const uploadId = textOf(root, 'UploadId');
      if (signal?.aborted === true) await this.dropUpload(bucket, key, uploadId);
      signal?.throwIfAborted();
      return uploadId;
    } finally {
      signal?.removeEventListener('abort', onAbort);
    }
  }

  /** UploadPart. */
  async uploadPart(
    bucket: string,
    key: string,
    uploadId: string,
    partNumber: number,
    body: S3Body,
    options: WriteOptions = {},
  ): Promise<Written> {
    return written(
      await this.finish({
        method: 'PUT',
        bucket,
        key,
        query: { uploadId, partNumber: String(partNumber) },
        body,
        ...options,
      }),
    );
  }

  /** UploadPartCopy; `range` is first and last byte, both included. */
  async uploadPartCopy(
    source: CopySource & { readonly range?: { readonly first: number; readonly last: number } },
    target: { readonly bucket: string; readonly key: string; readonly uploadId: string; readonly partNumber: number },
    options: WriteOptions = {},
  ): Promise<Written> {
    const { bucket, key, uploadId, partNumber } = target;
    const range = source.range === undefined ? undefined : `bytes=${source.range.first}-${source.range.last}`;
    const headers = { ...options.headers, 'x-amz-copy-source': copySource(source), 'x-amz-copy-source-range': range };
    const query = { uploadId, partNumber: String(partNumber) };
    return this.#writeSlowly({ method: 'PUT', bucket, key, query, headers, signal: options.signal }, ...COPY_RESULTS);
  }

  /**
   * CompleteMultipartUpload; `parts` must be in ascending order. If an earlier attempt succeeded but its response was
   * lost, the retry fails with NoSuchUpload. This method then sends HeadObject, and succeeds if the object matches the
   * upload. `startedMs` is the time of the caller's first attempt.
   */
  async completeUpload(
    bucket: string,
    key: string,
    uploadId: string,
    parts: readonly CompletedPart[],
    options: WriteOptions & { readonly sizeBytes?: number; readonly startedMs?: number } = {},
  ): Promise<Written> {
    const { headers, signal, sizeBytes, startedMs = Date.now() } = options;
    const rows = parts.map(({ partNumber, etag, checksum }) => {
      const sums = Object.entries(checksum ?? {})
        .map(([name, value]) => `<${name}>${escapeXml(value)}</${name}>`)
        .join('');
      return `<Part><PartNumber>${partNumber}</PartNumber><ETag>"${escapeXml(etag)}"</ETag>${sums}</Part>`;
    });
    const body = Buffer.from(`<CompleteMultipartUpload ${NAMESPACE}>${rows.join('')}</CompleteMultipartUpload>`);
    try {
      return await this.#writeSlowly(
        { method: 'POST', bucket, key, query: { uploadId }, body, headers, signal },
        'CompleteMultipartUploadResult',
      );
    } catch (error) {
      if (!isS3Error(error, 'NoSuchUpload')) throw error;
      const there = await this.head(bucket, key, { signal }).catch((trouble: unknown) => {
        if (!isS3Error(trouble) || (trouble.status !== 404 && trouble.status !== 403)) throw trouble;
        const reason =
          trouble.status === 404
            ? 'and neither does the object: the upload was aborted or has expired'
            : 'and these credentials cannot read the object to check whether it was completed';
        const Message = `The upload of ${bucket}/${key} no longer exists, ${reason}.`;
        throw new S3Error(error.status, { ...error.fields, Message });
      });
      if (there.etag === compositeEtag(parts.map(({ etag }) => etag))) return there;
      // The ETag is not the expected one. If it looks like an MD5, another client wrote the object, unless encryption
      // explains the difference (SSE-C or SSE-KMS) and the number of parts matches.
      const [digest, count] = /^[0-9a-f]{32}(?:-(\d+))?$/i.exec(there.etag) ?? [];
      if (digest !== undefined && (isEtagMd5(there.headers) || Number(count) !== parts.length)) throw error;
      // The ETag proves nothing either way. Accept the object if it has the expected size and, by the server's clock,
      // was written after the first attempt began.
      const ageMs = Date.parse(there.headers.date ?? '') - (there.modifiedAt?.getTime() ?? Number.NaN);
      if (sizeBytes !== undefined && there.sizeBytes === sizeBytes && ageMs <= Date.now() - startedMs + CLOCK_GRAIN_MS)
        return there;
      throw error;
    }
  }

  /** AbortMultipartUpload. */
  async abortUpload(bucket: string, key: string, uploadId: string, signal?: AbortSignal): Promise<void> {
    await this.finish({ method: 'DELETE', bucket, key, query: { uploadId }, signal }, ['NoSuchUpload']);
  }

  /**
   * Aborts an upload after a failure. Never rejects, so that the original error is not masked. Resolves to false if the
   * abort failed for a temporary reason and is worth retrying.
   */
  dropUpload(bucket: string, key: string, uploadId: string): Promise<boolean> {
    return this.abortUpload(bucket, key, uploadId, AbortSignal.timeout(CLEANUP_MS)).then(
      () => true,
      (error: unknown) => isS3Error(error) && !isTransient(error),
    );
  }

  /** GetObjectTagging. */
  async tagsOf(bucket: string, key: string, versionId?: string): Promise<Record<string, string>> {
    const root = await this.document({ method: 'GET', bucket, key, query: { tagging: '', versionId } }, 'Tagging');
    return Object.fromEntries(
      childrenOf(child(root, 'TagSet'), 'Tag').map((tag) => [textOf(tag, 'Key'), textOf(tag, 'Value')]),
    );
  }

  /** Sends a server-side copy or completion, whose response may take a long time. */
  async #writeSlowly(request: S3Request, ...names: readonly string[]): Promise<Written> {
    const { root, headers } = await this.answered({ ...request, isSlow: true }, ...names);
    return { ...written({ headers }), etag: unquote(textOf(root, 'ETag')) };
  }
}

/** HTTP dates have one-second resolution. */
const CLOCK_GRAIN_MS = 2_000;
const COPY_RESULTS = ['CopyObjectResult', 'CopyPartResult', 'CopyObjectPartResult'];

export const md5Header = (body: Uint8Array): { 'content-md5': string } => ({
  'content-md5': createHash('md5').update(body).digest('base64'),
});

function copySource({ bucket, key, versionId }: CopySource): string {
  return `/${bucket}/${encodeStrict(key, true)}${versionId === undefined ? '' : `?versionId=${encodeStrict(versionId)}`}`;
}

function objectRequest(method: 'GET' | 'HEAD', bucket: string, key: string, options: GetOptions): S3Request {
  const { versionId, partNumber, range, signal, headers } = options;
  return {
    method,
    bucket,
    key,
    signal,
    query: { versionId, partNumber: partNumber?.toString() },
    headers: { ...headers, range: range === undefined ? undefined : rangeHeader(range) },
  };
}

function written({ headers }: Pick<S3ClientResponse, 'headers'>): Written {
  return { etag: unquote(headers.etag ?? ''), versionId: single(headers['x-amz-version-id']), headers };
}

const removed = (key: string, versionId: string | undefined): DeleteOutcome => ({
  key,
  versionId,
  isDeleteMarker: false,
  deleteMarkerVersionId: undefined,
});

function deleteOutcome(element: XmlElement, decode: (text: string) => string): DeleteOutcome {
  const versionId = textOf(element, 'VersionId') || undefined;
  const facts = {
    key: decode(textOf(element, 'Key')),
    versionId,
    isDeleteMarker: textOf(element, 'DeleteMarker') === 'true',
    deleteMarkerVersionId: textOf(element, 'DeleteMarkerVersionId') || undefined,
  };
  return element.name === 'Error'
    ? { ...facts, error: { code: textOf(element, 'Code'), message: textOf(element, 'Message') } }
    : facts;
}
