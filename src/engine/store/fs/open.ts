/** A read-only store on a drive without erasure coding. */
import { readFile, statfs } from 'node:fs/promises';
import { join } from 'node:path';
import { pause, rethrowShortage, StorageError } from '../../../shared/base/index.js';
import { LocalLocker, type ClusterLayout } from '../../cluster/index.js';
import { SYSTEM_VOLUME, decodeFormatJson, type FormatJson } from '../../../shared/format/index.js';
import { PoolError } from '../pools/types.js';
import { rejectedChanges } from '../read-only.js';
import type { Store } from '../store.js';
import { FsStore } from './fs-store.js';
import { NO_HEALING } from './no-healing.js';
import { bytesOfFileSystem } from '../../../shared/platform/index.js';

/** The format of a drive without erasure coding; undefined if the directory is not one. */
export async function fsFormatOf(root: string): Promise<FormatJson | undefined> {
  try {
    const format = decodeFormatJson(await readFile(join(root, SYSTEM_VOLUME, 'format.json')));
    return format.generation.startsWith('fs') ? format : undefined;
  } catch (error) {
    return rethrowShortage(error);
  }
}

export interface FsDrive {
  readonly path: string;
  readonly format: FormatJson;
}

/** The same timeout as for any other drive. */
const RESPONSE_TIMEOUT_MS = 30_000;

/** The server's only drive, if it has no erasure coding. Combined with other drives, such a drive is rejected later. */
export async function findFsDrive({ pools }: ClusterLayout): Promise<FsDrive | undefined> {
  const [only, ...others] = pools.flatMap((pool) => pool.drives);
  if (only === undefined || others.length > 0) return undefined;
  const format = await Promise.race([
    fsFormatOf(only.path),
    pause(RESPONSE_TIMEOUT_MS, undefined).then(() => undefined),
  ]);
  return format && { path: only.path, format };
}

/** @param reason why the store is read-only, for the message of the error that rejects changes */
export function openFsStore(root: string, reason: string): Store {
  const fs = new FsStore(root);
  return {
    ...rejectedChanges(reason),
    locker: new LocalLocker(),
    keyVersions: () => Promise.reject(new StorageError('store-read-only', `The server is read-only: ${reason}`)),
    readHistory: () => Promise.resolve(fs),
    configuredTiers: () => Promise.resolve(new Map()),
    listBuckets: () => fs.listBuckets(),
    bucketNames: async () => (await fs.listBuckets()).map(({ name }) => name),
    // No space is available, because the store is read-only. The used bytes are those of the whole file system, because
    // no scanner counts the objects.
    async capacity() {
      const { totalBytes, usedBytes } = bytesOfFileSystem(await statfs(root));
      return { totalBytes, usedBytes, availableBytes: 0 };
    },
    bucketSettings: (bucket) => fs.bucketSettings(bucket),
    stat: (bucket, key, options) => fs.stat(bucket, key, options),
    open: (bucket, key, options) => fs.open(bucket, key, options),
    list: (bucket, options) => fs.list(bucket, options),
    listVersions: (bucket, options) => fs.listVersions(bucket, options),
    lostKeys: () => Promise.resolve({ keys: [] }),
    mayBeLost: () => Promise.resolve(false),
    uploadInfo: (bucket, key, uploadId) => fs.uploadInfo(bucket, key, uploadId),
    listParts: (bucket, key, uploadId) => fs.listParts(bucket, key, uploadId),
    listUploads: (bucket, options) => fs.listUploads(bucket, options),
    completedUpload: (bucket, key, uploadId) =>
      Promise.reject(
        new StorageError(
          'upload-not-found',
          `No record shows that the upload ${uploadId} of ${bucket}/${key} was completed`,
          { bucket, key, uploadId },
        ),
      ),
    healing: NO_HEALING,
    pools: {
      leaving: () => Promise.resolve(new Map()),
      refresh: () => Promise.resolve(),
      moves: () =>
        Promise.reject(
          new PoolError(
            'single-pool',
            'A drive without erasure coding has no pools; stop the server and migrate it to new drives with `mts convert`',
          ),
        ),
    },
    forgetBucket: () => undefined,
    reported: { changed: () => undefined, damaged: () => undefined, healNow: () => Promise.resolve() },
    runningUploads: { skippedDrives: () => [], noteOffline: () => undefined },
    idle: () => Promise.resolve(),
  };
}
