/** Finds the multipart uploads on the drives: all of them, or those that may belong to a bucket and prefix. */
import { mapInOrder, StorageError } from '../../../shared/base/index.js';
import {
  isUploadsFolderName,
  MULTIPART_FOLDER,
  SYSTEM_VOLUME,
  type ObjectVersion,
} from '../../../shared/format/index.js';
import { allSets, halfOf, type ErasureSet } from '../../cluster/index.js';
import type { Drive, UploadFolder, UploadFolders } from '../../drive/index.js';
import { inUse, movingPools, type StoreContext } from '../context.js';
import { SHORT_GRACE, decideInTime, outcomeOf } from '../outcomes.js';
import { versionsOfError, type Outcome } from '../quorum.js';
import { findUploadIn } from './upload.js';

/** Uploads looked up at once. */
const LOOKUPS_MAX = 64;
/** Keys whose uploads are listed at once. */
const KEY_CONCURRENCY = 32;

export interface FoundUpload {
  readonly set: ErasureSet;
  readonly directory: string;
  readonly name: string;
  /**
   * The upload's xl.meta. Undefined if no quorum of drives has it, as after a failed write or removal, or if
   * `isUnreadable` is true.
   */
  readonly version: ObjectVersion | undefined;
  /** True if too few drives responded to decide whether the upload exists. */
  readonly isUnreadable: boolean;
}

/** Pools that uploads are moving out of come first, so that a search of one set after the other misses no upload. */
export async function setsWithUploads(context: StoreContext): Promise<ErasureSet[]> {
  const moving = movingPools(await context.leavingPools());
  const rank = ({ poolIndex }: ErasureSet): number => (moving.includes(poolIndex) ? 0 : 1);
  return allSets(inUse(context)).sort((a, b) => rank(a) - rank(b));
}

/** Throws read-quorum. */
export async function* allUploads(context: StoreContext): AsyncGenerator<FoundUpload> {
  for (const set of await setsWithUploads(context)) yield* uploadsOfSet(context, set);
}

/** Throws read-quorum. */
export async function* uploadsOfSet(context: StoreContext, set: ErasureSet): AsyncGenerator<FoundUpload> {
  yield* uploadsIn(context, set, await directoriesIn(context, set, MULTIPART_FOLDER));
}

/**
 * The directories in `.minio.sys/multipart` that may hold uploads of this bucket and prefix, merged from at least half
 * of the drives. Throws read-quorum.
 */
export async function findFolders(
  context: StoreContext,
  set: ErasureSet,
  bucket: string,
  prefix: string,
): Promise<UploadFolders> {
  const responses = await onEnoughDrives(context, set, async (drive) => {
    for (;;) {
      const found = await drive.findUploads(bucket, prefix);
      if (found !== undefined) return [found];
    }
  });
  const folders = new Map<string, UploadFolder>();
  for (const folder of responses.flatMap((response) => response.folders))
    if (folders.get(folder.name)?.key === undefined) folders.set(folder.name, folder);
  const times = responses.flatMap(({ newestUnnamedMs }) => newestUnnamedMs ?? []);
  return { folders: [...folders.values()], ...(times.length > 0 && { newestUnnamedMs: Math.max(...times) }) };
}

/** The uploads in these directories of `.minio.sys/multipart`. Throws read-quorum. */
export async function* uploadsIn(
  context: StoreContext,
  set: ErasureSet,
  names: readonly string[],
): AsyncGenerator<FoundUpload> {
  for (const bucket of names.filter((name) => !isUploadsFolderName(name)))
    yield* oldUploads(context, set, `${MULTIPART_FOLDER}/${bucket}/`);
  yield* uploadsInHashed(context, set, names.filter(isUploadsFolderName));
}

/**
 * Like `uploadsIn`, for directories that are named by the hash of a key. Iterates over `names` lazily, and yields the
 * uploads in that order.
 */
export function uploadsInHashed(
  context: StoreContext,
  set: ErasureSet,
  names: Iterable<string>,
): AsyncGenerator<FoundUpload> {
  const directories = uploadDirectories(context, set, names);
  return mapInOrder(directories, LOOKUPS_MAX, ({ directory, name }) => lookUp(context, set, directory, name));
}

async function* uploadDirectories(
  context: StoreContext,
  set: ErasureSet,
  keyNames: Iterable<string>,
): AsyncGenerator<Pick<FoundUpload, 'directory' | 'name'>> {
  const list = async (keyName: string): Promise<Pick<FoundUpload, 'directory' | 'name'>[]> => {
    const parent = `${MULTIPART_FOLDER}/${keyName}`;
    return (await directoriesIn(context, set, parent)).map((name) => ({ directory: `${parent}/${name}`, name }));
  };
  for await (const directories of mapInOrder(keyNames, KEY_CONCURRENCY, list)) yield* directories;
}

/** Uploads that MinIO releases of 2016 and 2017 began, in `multipart/<bucket>/<key>/<upload id>`. */
async function* oldUploads(context: StoreContext, set: ErasureSet, prefix: string): AsyncGenerator<FoundUpload> {
  const directories = await onAnyDrive(context, set, async (drive) => {
    const keys: string[] = [];
    for await (const batch of drive.walk(SYSTEM_VOLUME, { prefix, from: '', recursive: true, detail: 'headers' }))
      keys.push(...batch.map(({ key }) => key));
    return keys;
  });
  for (const directory of directories)
    yield await lookUp(context, set, directory, directory.slice(directory.lastIndexOf('/') + 1));
}

async function lookUp(context: StoreContext, set: ErasureSet, directory: string, name: string): Promise<FoundUpload> {
  const ref = { bucket: SYSTEM_VOLUME, key: directory, path: directory };
  const found = await outcomeOf(findUploadIn(context, { ref, set, directory }));
  return { set, directory, name, version: found.ok ? found.value : undefined, isUnreadable: !found.ok };
}

/** Names of the subdirectories of a directory in `.minio.sys`. */
export function directoriesIn(context: StoreContext, set: ErasureSet, directory: string): Promise<string[]> {
  return onAnyDrive(context, set, async (drive) =>
    (await drive.listDir(SYSTEM_VOLUME, directory)).flatMap((name) => (name.endsWith('/') ? [name.slice(0, -1)] : [])),
  );
}

/** The sorted union of the drives' responses. Throws read-quorum. */
async function onAnyDrive(
  context: StoreContext,
  set: ErasureSet,
  query: (drive: Drive) => Promise<readonly string[]>,
): Promise<string[]> {
  return [...new Set(await onEnoughDrives(context, set, query))].sort();
}

/** The concatenated responses of at least half of the drives. Throws read-quorum. */
async function onEnoughDrives<T>(
  context: StoreContext,
  set: ErasureSet,
  query: (drive: Drive) => Promise<readonly T[]>,
): Promise<T[]> {
  const requests = set.drives.map(async (drive): Promise<Outcome<readonly T[]>> => {
    const refusal = context.driveQueues.refuse(drive);
    if (drive === undefined || refusal !== undefined) return { ok: false, error: refusal };
    const response = await outcomeOf(query(drive));
    return !response.ok && versionsOfError(response.error) === 'absent' ? { ok: true, value: [] } : response;
  });
  const enough = halfOf(set.size);
  return decideInTime(requests, enough, SHORT_GRACE, (replies) => {
    const responses = replies.flatMap((response) => (response?.ok === true ? [response.value] : []));
    if (responses.length < enough)
      throw new StorageError(
        'read-quorum',
        `Too few drives of set ${set.setIndex + 1} responded to list the multipart uploads`,
      );
    return responses.flat();
  });
}
