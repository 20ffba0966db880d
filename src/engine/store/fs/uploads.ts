/**
 * Incomplete multipart uploads on a drive without erasure coding. MinIO releases until early 2018 stored them in
 * `multipart/<bucket>/<key>/<id>`, listed in an uploads.json and with their parts in fs.json. Later releases use
 * `multipart/<SHA-256 of bucket/key>/<id>`, with one file per part named `<number>.<etag>.<client's size>`. Uploads in
 * that later layout do not record their key, so they are found only by the exact key.
 */
import { readdir, readFile, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { rethrowShortage, StorageError, unlessStorageError } from '../../../shared/base/index.js';
import {
  SYSTEM_VOLUME,
  decodeFsJson,
  decodeUploadsJson,
  isUuid,
  oldUploadsFolder,
  uploadsFolder,
  type FsJson,
} from '../../../shared/format/index.js';
import type { ObjectRef } from '../context.js';
import type { PartInfo, UploadInfo } from '../types.js';

interface FsUpload {
  readonly info: UploadInfo;
  readonly directory: string;
  readonly json: FsJson;
}

const UPLOADS_FILE = 'uploads.json';
const NO_CHECKSUMS: ReadonlyMap<string, string> = new Map();

export class FsUploads {
  /** @param root the drive's directory */
  constructor(private readonly root: string) {}

  /** The uploads whose key begins with the prefix; for newer releases, only those whose key equals it. */
  async all(bucket: string, prefix: string): Promise<UploadInfo[]> {
    const found: (FsUpload | undefined)[] = [];
    const oldDirectory = this.#path(oldUploadsFolder(bucket, ''));
    for await (const key of keysWithUploads(oldDirectory, '')) {
      if (!key.startsWith(prefix)) continue;
      for (const { uploadId, initiatedNs } of await listed(join(oldDirectory, key, UPLOADS_FILE))) {
        found.push(await upload(key, uploadId, join(oldDirectory, key, uploadId), Number(initiatedNs / 1_000_000n)));
      }
    }
    if (prefix !== '') {
      const directory = this.#path(uploadsFolder(bucket, prefix));
      const names = (await readdir(directory).catch(rethrowShortage)) ?? [];
      for (const name of names.filter(isUuid)) found.push(await upload(prefix, name, join(directory, name)));
    }
    return found.flatMap((one) => one?.info ?? []);
  }

  /** Throws upload-not-found. */
  async find({ bucket, key, path }: ObjectRef, uploadId: string): Promise<FsUpload> {
    const directories = isUuid(uploadId) ? [uploadsFolder(bucket, key), oldUploadsFolder(bucket, path)] : [];
    for (const directory of directories) {
      const found = await upload(key, uploadId, join(this.#path(directory), uploadId));
      if (found !== undefined) return found;
    }
    throw new StorageError('upload-not-found', `The upload ${uploadId} of ${bucket}/${key} does not exist`, {
      bucket,
      key,
      uploadId,
    });
  }

  /** In order of their numbers. */
  async parts({ directory, json }: FsUpload): Promise<PartInfo[]> {
    const parts = new Map<number, PartInfo>();
    for (const name of await readdir(directory)) {
      const file = await stat(join(directory, name), { bigint: true }).catch(rethrowShortage);
      if (file?.isFile() !== true) continue;
      const part = partOf(name, json, { size: Number(file.size), modTimeNs: file.mtimeNs });
      // A part that was uploaded again has a second file; the newer one wins.
      if (part !== undefined && (parts.get(part.number)?.modTimeNs ?? 0n) <= part.modTimeNs)
        parts.set(part.number, part);
    }
    return [...parts.values()].sort((a, b) => a.number - b.number);
  }

  #path(path: string): string {
    return join(this.root, SYSTEM_VOLUME, path);
  }
}

function partOf(
  name: string,
  json: FsJson,
  file: { readonly size: number; readonly modTimeNs: bigint },
): PartInfo | undefined {
  const oldNumber = /^object(\d+)$/.exec(name)?.[1];
  if (oldNumber !== undefined) {
    const noted = json.parts.find(({ number }) => number === Number(oldNumber));
    return noted?.etag === undefined
      ? undefined
      : { ...file, number: noted.number, etag: noted.etag, actualSize: file.size, checksums: NO_CHECKSUMS };
  }
  const [, number, etag, actualSize] = /^(\d{5})\.([^.]+)\.(\d+)$/.exec(name) ?? [];
  return etag === undefined
    ? undefined
    : { ...file, number: Number(number), etag, actualSize: Number(actualSize), checksums: NO_CHECKSUMS };
}

/** undefined if the upload does not exist or a crash left no metadata. */
async function upload(
  key: string,
  uploadId: string,
  directory: string,
  initiatedMs?: number,
): Promise<FsUpload | undefined> {
  const file = join(directory, 'fs.json');
  const bytes = await readFile(file).catch(rethrowShortage);
  const json = bytes === undefined ? undefined : unlessStorageError(() => decodeFsJson(bytes), 'metadata-corrupt');
  if (json === undefined) return undefined;
  const { metaUser, metaSys } = json;
  return {
    directory,
    json,
    info: { key, uploadId, initiatedMs: initiatedMs ?? Math.trunc((await stat(file)).mtimeMs), metaUser, metaSys },
  };
}

async function listed(file: string): Promise<ReturnType<typeof decodeUploadsJson>> {
  const bytes = await readFile(file);
  return unlessStorageError(() => decodeUploadsJson(bytes), 'metadata-corrupt') ?? [];
}

/** The keys below the directory that have an uploads.json. */
async function* keysWithUploads(directory: string, key: string): AsyncGenerator<string, void> {
  const entries = (await readdir(join(directory, key), { withFileTypes: true }).catch(rethrowShortage)) ?? [];
  if (entries.some((entry) => entry.isFile() && entry.name === UPLOADS_FILE)) yield key;
  for (const entry of entries)
    if (entry.isDirectory()) yield* keysWithUploads(directory, key === '' ? entry.name : `${key}/${entry.name}`);
}
