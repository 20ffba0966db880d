/** PutObject of a tar archive whose files become objects, each as if it had been sent in a request of its own. */
import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { OBJECT_SIZE_MAX, shortened, toError } from '../../../shared/base/index.js';
import { InlineDigest } from '../../../shared/hash/index.js';
import { neededFor } from '../access/needed-actions.js';
import { S3Error, toS3Error } from '../errors.js';
import type { S3Context, S3Request, S3Response } from '../handler.js';
import type { BodyClaims } from '../parameters/checksums.js';
import { checkKey } from '../parameters/values.js';
import { writeParameters, type ExtractOptions, type WriteParameters } from '../parameters/write.js';
import { plainBody, type RequestBody, type UploadBody } from '../request/body.js';
import { encodeHeaderText, headerValue } from '../request/headers.js';
import { Query } from '../request/query.js';
import type { RawRequest } from '../request/request.js';
import { tarEntries, verifyCompression, type TarEntry } from '../request/tar.js';
import { receiveUpload, verifiedHeader, type Received } from '../request/upload-body.js';
import { withInterimResponse } from '../response/interim.js';
import { putObject } from './put-object.js';

/** The checksums of the request describe the archive, not its files. */
const NO_CLAIMS: BodyClaims = { md5: undefined, checksums: new Map(), algorithm: undefined };

/** PAX records in which MinIO's SDKs and its batch replication send the headers and the version id of a file. */
const METADATA_PREFIX = 'minio.metadata.';
const VERSION_ID = 'minio.versionId';

/** The headers that describe an object. Batch replication also sends response headers, such as ETag and Date. */
const OBJECT_HEADER =
  /^(?:content-(?:type|disposition|encoding|language)|cache-control|expires|x-(?:amz|minio)-meta-.*|x-amz-(?:tagging|storage-class|acl|object-lock-.*|server-side-encryption(?:-aws-kms-key-id|-context)?))$/s;
const HEADER_NAME = /^[\w!#$%&'*+.^`|~-]+$/;
/** The same limit as for request headers. */
const METADATA_BYTES_MAX = 8 * 1024;

/** Files up to this size are buffered, so that several can be stored concurrently while the client waits. */
const BUFFERED_BYTES_MAX = 128 * 1024;
const CONCURRENT_FILES_MAX = 32;

/**
 * No file is stored before the whole request has arrived, with its declared length and checksums.
 *
 * @throws what the PUT of a file throws, unless errors are to be ignored; the files stored until then stay
 */
export async function extractArchive(
  context: S3Context,
  request: S3Request<RequestBody>,
  { claims }: WriteParameters,
  archive: ExtractOptions,
): Promise<S3Response> {
  const { bucket, key, body, signal } = request;
  await context.store.bucketSettings(bucket);
  let headers: Record<string, string> = {};
  const stream = verified(body, claims, ({ etag, checksum }) => {
    headers = { ETag: `"${etag}"`, ...verifiedHeader(checksum) };
  });
  const spooled = await context.store.spool(bucket, key, { size: body.uploadSize(), stream }, signal);
  try {
    const read = (): AsyncIterable<Uint8Array> => body.whileAuthorized(spooled.read());
    await withInterimResponse(body, async () => {
      await verifyCompression(read);
      // `whileAuthorized` throws once the credentials or permissions of the request are revoked. `read` checks that for
      // each chunk, but one chunk can hold many files, so check for each file too.
      await putFiles(context, request, archive, body.whileAuthorized(tarEntries(read())));
    });
  } finally {
    await spooled.discard();
  }
  return { status: 200, headers };
}

async function putFiles(
  context: S3Context,
  request: S3Request<UploadBody>,
  archive: ExtractOptions,
  entries: AsyncIterable<TarEntry>,
): Promise<void> {
  const writes = new Map<string, Promise<unknown>>();
  let failure: Error | undefined;
  const onError = (error: unknown): void => {
    const { status } = toS3Error(error);
    // `ignoresErrors` skips files that are invalid or not permitted. A server error, such as a full drive or a lost
    // quorum, always fails the request.
    if (!archive.ignoresErrors || (status >= 500 && status !== 501)) failure ??= toError(error);
  };
  const start = async (key: string, entry: TarEntry): Promise<void> => {
    // Entries with the same name are stored in the order of the archive.
    await writes.get(key);
    const put = await authorizeFile(context, request, archive, key, entry);
    const store = (content: AsyncIterable<Uint8Array>): Promise<unknown> => {
      const write = put(content)
        .catch(onError)
        .finally(() => writes.delete(key));
      writes.set(key, write);
      return write;
    };
    if ((entry.header.size ?? 0) <= BUFFERED_BYTES_MAX) return void store(Readable.from(await buffer(entry.content)));
    // Continue with the next entry as soon as a large file has been read, without waiting for its sync and commit.
    await new Promise<void>((moveOn) => void store(followedBy(entry.content, moveOn)).then(() => moveOn()));
  };
  try {
    for await (const entry of entries) {
      const key = keyOf(entry, archive);
      if (key !== undefined) await start(key, entry).catch(onError);
      if (writes.size >= CONCURRENT_FILES_MAX) await Promise.race(writes.values());
      if (failure !== undefined) break;
    }
  } finally {
    await Promise.all(writes.values());
  }
  if (failure !== undefined) throw failure;
}

async function* followedBy<T>(items: AsyncIterable<T>, onEnd: () => void): AsyncGenerator<T, void> {
  yield* items;
  onEnd();
}

/** Validates and authorizes a file. Returns the function that stores its content. */
async function authorizeFile(
  context: S3Context,
  request: S3Request<UploadBody>,
  archive: ExtractOptions,
  key: string,
  entry: TarEntry,
): Promise<(content: AsyncIterable<Uint8Array>) => Promise<void>> {
  const { bucket, permission, signal } = request;
  const size = entry.header.size ?? 0;
  checkKey(key);
  // The tar reader replaces invalid UTF-8 in a name with U+FFFD, so different files could overwrite each other.
  if (entry.header.name.includes('\uFFFD'))
    throw new S3Error(
      'XMinioInvalidObjectName',
      `The name ${key} is not valid UTF-8, or contains U+FFFD. Rename the file.`,
    );
  if (size > OBJECT_SIZE_MAX) throw new S3Error('EntityTooLarge');
  if (isSparse(entry))
    throw new S3Error('NotImplemented', `${key} is a sparse file or of an unknown type. Run tar without --sparse.`);
  const own = fileRequest(archive.request, key, entry);
  for (const action of neededFor(own, 'PutObject')) await permission.require(action, bucket, key, { request: own });
  const publish: S3Request['publish'] = (name, about) => request.publish(name, about);
  const parameters = { ...writeParameters(own), claims: NO_CLAIMS };
  return async (content) => {
    const body = plainBody(size, () => content);
    await putObject(context, { bucket, key, body, permission, signal, publish }, parameters);
  };
}

/** The request that would upload this file alone: the file's own headers override those of the archive. */
function fileRequest(outer: RawRequest, key: string, { header, pax }: TarEntry): RawRequest {
  const headers: Record<string, string> = {};
  for (const name of Object.keys(outer.message.headers)) headers[name] = headerValue(outer, name) ?? '';
  let bytes = 0;
  for (const [record, value] of Object.entries(pax)) {
    const name = record.slice(METADATA_PREFIX.length).toLowerCase();
    if (!record.startsWith(METADATA_PREFIX) || !OBJECT_HEADER.test(name)) continue;
    if (!HEADER_NAME.test(name))
      throw new S3Error('InvalidArgument', `${JSON.stringify(shortened(name))} of ${key} is not a valid header name.`);
    if ((bytes += name.length + value.length) > METADATA_BYTES_MAX) throw new S3Error('MetadataTooLarge');
    headers[name] = encodeHeaderText(value);
  }
  let { query } = outer.target;
  const versionId = pax[VERSION_ID] ?? '';
  if (versionId !== '' && versionId !== 'null') {
    // A version from another server keeps its time, which orders it among the other versions.
    query = new Query([['versionId', versionId]]);
    const modTimeMs = pax['mtime'] === undefined ? header.mtime?.getTime() : Number(pax['mtime']) * 1000;
    const modTime = new Date(modTimeMs ?? NaN);
    if (modTime.getTime() > 0) headers['x-minio-source-mtime'] = modTime.toISOString();
  }
  const message = { headers, rawHeaders: Object.entries(headers).flat(), socket: outer.message.socket };
  return { method: outer.method, target: { ...outer.target, key, query }, message };
}

/** Yields the bytes of the archive. Throws after the last chunk if they do not match the checksums of the request. */
async function* verified(
  body: UploadBody,
  claims: BodyClaims,
  onVerified: (received: Received) => void,
): AsyncGenerator<Uint8Array, void> {
  const upload = receiveUpload(body, claims);
  const digest = new InlineDigest(upload.body.digests ?? []);
  for await (const chunk of upload.body.stream) {
    digest.update(chunk);
    yield chunk;
  }
  onVerified(upload.verify(digest.values()));
}

/**
 * True for a sparse file, whose data in the archive omits its holes. The tar reader does not know GNU tar's type flag
 * for sparse files and reports no type, so every entry of an unknown type counts as sparse.
 */
function isSparse({ header, pax }: TarEntry): boolean {
  return (header.type ?? null) === null || Object.keys(pax).some((record) => record.startsWith('GNU.sparse.'));
}

/** The object key for an entry. Undefined skips the entry: a link, a device, or a directory without `withFolders`. */
function keyOf(entry: TarEntry, { prefix, withFolders }: ExtractOptions): string | undefined {
  const { name, type } = entry.header;
  const parts = name.split('/').filter((part) => part !== '' && part !== '.');
  const isFolder = type === 'directory';
  const isFile = type === 'file' || type === 'contiguous-file' || isSparse(entry);
  if (parts.length === 0 || !(isFolder ? withFolders : isFile)) return undefined;
  return [...(prefix === '' ? [] : [prefix]), ...parts].join('/') + (isFolder ? '/' : '');
}
