/**
 * Reads the buckets and objects of a drive without erasure coding (MinIO's FS mode, 2016 to 2022) in place: data is in
 * plain files, metadata in fs.json files (format/fs-json.ts). There is no versioning or bitrot protection, and nothing
 * is written.
 */
import { isBucketName, settingsOf, type BucketSettings } from '../../../shared/bucket/index.js';
import { open, readdir, readFile, stat, type FileHandle } from 'node:fs/promises';
import { join } from 'node:path';
import { orUndefined, rethrowShortage, StorageError, unlessStorageError } from '../../../shared/base/index.js';
import {
  NULL_VERSION_ID,
  SYSTEM_VOLUME,
  decodeBucketMetadata,
  decodeFsJson,
  type FsJson,
  type ObjectPart,
} from '../../../shared/format/index.js';
import { checkRange } from '../read/block-plan.js';
import { objectRef } from '../context.js';
import { withOldFiles } from '../settings/old-bucket-files.js';
import { notFoundError } from '../quorum.js';
import type {
  BucketInfo,
  ByteRange,
  ListOptions,
  ObjectInfo,
  ObjectListing,
  ObjectStore,
  OpenedObject,
  OpenOptions,
  UploadInfo,
  UploadListing,
  VersionListing,
} from '../types.js';
import { pageOfUploads } from '../multipart/list-uploads.js';
import { fsKeys } from './keys.js';
import { FsUploads } from './uploads.js';

type FsReads = Pick<
  ObjectStore,
  | 'listBuckets'
  | 'bucketSettings'
  | 'stat'
  | 'open'
  | 'list'
  | 'listVersions'
  | 'listUploads'
  | 'uploadInfo'
  | 'listParts'
>;

const CHUNK_BYTES = 1024 * 1024;
/** The ETag that MinIO returned for a file placed on the drive by hand. */
const NO_ETAG = '00000000000000000000000000000000-1';
/** MD5 of no bytes: a key that ends in a slash is an empty directory and has no metadata. */
const EMPTY_ETAG = 'd41d8cd98f00b204e9800998ecf8427e';
const NO_DATA_DIR = '00000000-0000-0000-0000-000000000000';
const PLAIN_LAYOUT = { dataShards: 1, parityShards: 0, blockSizeBytes: CHUNK_BYTES, distribution: [1] };

export class FsStore implements FsReads {
  readonly #uploads: FsUploads;

  /** @param root the drive's directory */
  constructor(private readonly root: string) {
    this.#uploads = new FsUploads(root);
  }

  async listBuckets(): Promise<BucketInfo[]> {
    const entries = await readdir(this.root, { withFileTypes: true });
    const names = entries
      .filter((entry) => entry.isDirectory() && entry.name !== SYSTEM_VOLUME && isBucketName(entry.name))
      .map(({ name }) => name);
    return Promise.all(
      names.sort().map(async (name) => ({ name, createdMs: (await this.bucketSettings(name)).createdMs })),
    );
  }

  async bucketSettings(bucket: string): Promise<BucketSettings> {
    const directory = await this.#directoryOf(bucket);
    const read: Parameters<typeof withOldFiles>[2] = async (path) => {
      const file = join(this.root, SYSTEM_VOLUME, path);
      const found = await stat(file, { bigint: true }).catch(rethrowShortage);
      return found?.isFile() === true ? { bytes: await readFile(file), modTimeNs: found.mtimeNs } : undefined;
    };
    const own = await read(`buckets/${bucket}/.metadata.bin`);
    const settings = settingsOf(
      await withOldFiles(bucket, own === undefined ? undefined : decodeBucketMetadata(own.bytes), read),
    );
    if (settings.createdMs > 0) return settings;
    const { birthtimeMs, ctimeMs } = await stat(directory);
    return { ...settings, createdMs: Math.trunc(birthtimeMs > 0 ? birthtimeMs : ctimeMs) };
  }

  async stat(bucket: string, key: string, options: { readonly versionId?: string }): Promise<ObjectInfo> {
    const file = await this.#fileOf(bucket, key, options.versionId);
    return this.#info(bucket, key, await stat(file, { bigint: true }));
  }

  async open(bucket: string, key: string, options: OpenOptions): Promise<OpenedObject> {
    const handle = await open(await this.#fileOf(bucket, key, options.versionId), 'r');
    const info = await this.#info(bucket, key, await handle.stat({ bigint: true })).catch(async (error: unknown) => {
      await handle.close();
      throw error;
    });
    const close = (): void => void handle.close().catch(() => undefined);
    return {
      info,
      close,
      read: (range) => readRange(handle, info, range ?? { start: 0, length: info.size }, options.signal),
    };
  }

  async list(bucket: string, options: ListOptions): Promise<ObjectListing> {
    const directory = await this.#directoryOf(bucket);
    const { prefix, delimiter, limit } = options;
    const objects: ObjectInfo[] = [];
    const prefixes: string[] = [];
    let next: string | undefined;
    for await (const key of fsKeys(directory, { prefix, after: options.after, rollUp: delimiter === '/' })) {
      const end = delimiter === '' ? -1 : key.indexOf(delimiter, prefix.length);
      const rolledUp = end < 0 ? undefined : key.slice(0, end + delimiter.length);
      if (rolledUp !== undefined && (rolledUp === prefixes.at(-1) || rolledUp === options.after)) continue;
      if (objects.length + prefixes.length === limit)
        return { objects, prefixes, isTruncated: true, ...(next !== undefined && { next }) };
      if (rolledUp !== undefined) prefixes.push(rolledUp);
      else {
        const info = await orUndefined(this.stat(bucket, key, {}), 'object-not-found');
        if (info === undefined) continue;
        objects.push(info);
      }
      next = rolledUp ?? key;
    }
    return { objects, prefixes, isTruncated: false };
  }

  async listVersions(
    bucket: string,
    options: ListOptions & { readonly afterVersionId?: string },
  ): Promise<VersionListing> {
    const { objects, prefixes, isTruncated, next } = await this.list(bucket, options);
    return {
      versions: objects,
      prefixes,
      isTruncated,
      ...(isTruncated && next !== undefined && { nextKey: next, nextVersionId: NULL_VERSION_ID }),
    };
  }

  async listUploads(bucket: string, options: Parameters<ObjectStore['listUploads']>[1]): Promise<UploadListing> {
    await this.#directoryOf(bucket);
    return pageOfUploads(await this.#uploads.all(bucket, options.prefix), options);
  }

  async uploadInfo(bucket: string, key: string, uploadId: string): Promise<UploadInfo> {
    return (await this.#uploads.find(objectRef(bucket, key), uploadId)).info;
  }

  async listParts(bucket: string, key: string, uploadId: string): ReturnType<ObjectStore['listParts']> {
    const upload = await this.#uploads.find(objectRef(bucket, key), uploadId);
    return { upload: upload.info, parts: await this.#uploads.parts(upload) };
  }

  /** Throws bucket-not-found. */
  async #directoryOf(bucket: string): Promise<string> {
    const directory = join(this.root, bucket);
    const found =
      isBucketName(bucket) || bucket === SYSTEM_VOLUME ? await stat(directory).catch(rethrowShortage) : undefined;
    if (found?.isDirectory() !== true)
      throw new StorageError('bucket-not-found', `The bucket ${bucket} does not exist`, { bucket });
    return directory;
  }

  async #fileOf(bucket: string, key: string, versionId: string | undefined): Promise<string> {
    const ref = objectRef(bucket, key, versionId);
    const directory = await this.#directoryOf(bucket);
    if (ref.versionId !== undefined && ref.versionId !== NULL_VERSION_ID) throw notFoundError(ref);
    const file = join(directory, key);
    const found = await stat(file).catch(rethrowShortage);
    const exists = key.endsWith('/')
      ? found?.isDirectory() === true && (await readdir(file)).length === 0
      : found?.isFile() === true;
    if (!exists) throw notFoundError(ref);
    return file;
  }

  async #info(
    bucket: string,
    key: string,
    file: { readonly size: bigint; readonly mtimeNs: bigint },
  ): Promise<ObjectInfo> {
    const json = await this.#metadataOf(bucket, key);
    const isDirectory = key.endsWith('/');
    const size = isDirectory ? 0 : Number(file.size);
    const metaUser = new Map(json?.metaUser);
    if (!metaUser.has('etag')) metaUser.set('etag', isDirectory ? EMPTY_ETAG : NO_ETAG);
    const noted = json?.parts ?? [];
    const isFitting = noted.length > 0 && noted.reduce((sum, part) => sum + part.size, 0) === size;
    const parts: readonly ObjectPart[] = isFitting ? noted : [{ number: 1, size, actualSize: size }];
    const common = {
      kind: 'object',
      versionId: NULL_VERSION_ID,
      dataDir: NO_DATA_DIR,
      erasure: PLAIN_LAYOUT,
      isLatest: true,
    } as const;
    return { ...common, key, modTimeNs: file.mtimeNs, size, parts, metaUser, metaSys: json?.metaSys ?? new Map() };
  }

  /** undefined for a file placed by hand, or if a crash left an empty or truncated fs.json. */
  async #metadataOf(bucket: string, key: string): Promise<FsJson | undefined> {
    const bytes = await readFile(join(this.root, SYSTEM_VOLUME, 'buckets', bucket, key, 'fs.json')).catch(
      rethrowShortage,
    );
    return unlessStorageError(() => (bytes === undefined ? undefined : decodeFsJson(bytes)), 'metadata-corrupt');
  }
}

async function* readRange(
  handle: FileHandle,
  info: ObjectInfo,
  { start, length }: ByteRange,
  signal: AbortSignal | undefined,
): AsyncGenerator<Uint8Array, void> {
  try {
    checkRange(info.size, { start, length });
    const memory = Buffer.allocUnsafe(Math.min(CHUNK_BYTES, Math.max(1, length)));
    for (let at = start; at < start + length;) {
      if (signal?.aborted === true) throw new StorageError('aborted', 'The client disconnected');
      const { bytesRead } = await handle.read(memory, 0, Math.min(memory.length, start + length - at), at);
      if (bytesRead === 0)
        throw new StorageError('read-quorum', `The file of ${info.key} was truncated while it was being read`, {
          key: info.key,
        });
      at += bytesRead;
      yield memory.subarray(0, bytesRead);
    }
  } finally {
    await handle.close().catch(() => undefined);
  }
}
