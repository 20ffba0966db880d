/** ListMultipartUploads, and the expiry of abandoned uploads. */
import { allSets, halfOf, type ErasureSet } from '../../cluster/index.js';
import { errorMessage, compareKeys, mapInOrder, StorageError } from '../../../shared/base/index.js';
import { bucketLifecycle, uploadDueMs, type BucketSettings } from '../../../shared/bucket/index.js';
import type { Drive } from '../../drive/index.js';
import {
  LEGACY_DATA_DIR,
  MULTIPART_FOLDER,
  SYSTEM_VOLUME,
  decodeUploadId,
  encodeObjectPath,
  encodeUploadId,
  isUploadsFolderName,
  nsToMs,
  oldUploadsFolder,
  uploadStartNs,
  uploadUuid,
  uploadsFolder,
  type ObjectVersion,
} from '../../../shared/format/index.js';
import { inUse, movingPools, withLock, type StoreContext } from '../context.js';
import { SHORT_GRACE, decideInTime, outcomeOf } from '../outcomes.js';
import { versionsOfError, type Outcome } from '../quorum.js';
import type { ListOptions, UploadInfo, UploadListing } from '../types.js';
import { findUploadIn, isOfEarlierBucket, isSuccessorName, removeUpload, targetOf, uploadInfoOf } from './upload.js';

/** Uploads looked up at once. */
const LOOKUPS_MAX = 64;
/** Keys whose uploads are listed at once. */
const KEY_CONCURRENCY = 32;

export interface FoundUpload {
  readonly set: ErasureSet;
  readonly directory: string;
  readonly name: string;
  /** undefined if no quorum of drives has it: a leftover of a failed write or removal. */
  readonly version: ObjectVersion | undefined;
  /** True if too few drives responded to decide. */
  readonly isUnreadable: boolean;
}

/**
 * Lists uploads by key, then by start time. Uploads that MinIO began do not record their key, so they are found only if
 * the prefix is the whole key, as in MinIO. Throws read-quorum.
 */
export async function listUploads(
  context: StoreContext,
  bucket: string,
  options: ListOptions & { readonly afterUploadId?: string },
): Promise<UploadListing> {
  const { prefix } = options;
  const all = new Map<string, UploadInfo>();
  for await (const { name, directory, version } of allUploads(context)) {
    const key = version && keyOf(directory, version, bucket, prefix);
    if (version === undefined || key?.startsWith(prefix) !== true) continue;
    if (await isOfEarlierBucket(context, bucket, version)) continue;
    // An ID from before 2022 is returned as its client knows it.
    const isOld = uploadStartNs(name) === undefined;
    const legacyUploadId = isSuccessorName(name) ? uploadUuid(name) : undefined;
    const uploadId = isOld ? name : (legacyUploadId ?? encodeUploadId(context.deployment.id, name));
    const info = uploadInfoOf(key, uploadId, version);
    const known = all.get(`${key} ${uploadId}`);
    if (known === undefined || known.initiatedMs > info.initiatedMs) all.set(`${key} ${uploadId}`, info);
  }
  return pageOfUploads([...all.values()], options);
}

/** Returns the requested page of `found`, which holds all uploads whose key begins with the prefix. */
export function pageOfUploads(
  found: readonly UploadInfo[],
  options: ListOptions & { readonly afterUploadId?: string },
): UploadListing {
  const { prefix, delimiter, limit } = options;
  const all = found.toSorted(compareUploads);
  const uploads: UploadInfo[] = [];
  const prefixes: string[] = [];
  let nextKey: string | undefined;
  let nextUploadId: string | undefined;
  for (const upload of all.slice(firstAfter(all, options))) {
    const end = delimiter === '' ? -1 : upload.key.indexOf(delimiter, prefix.length);
    const rolledUp = end < 0 ? undefined : upload.key.slice(0, end + delimiter.length);
    if (rolledUp !== undefined && (rolledUp === prefixes.at(-1) || rolledUp === options.after)) continue;
    if (uploads.length + prefixes.length === limit) {
      return {
        uploads,
        prefixes,
        isTruncated: true,
        ...(nextKey !== undefined && { nextKey }),
        ...(nextUploadId !== undefined && { nextUploadId }),
      };
    }
    if (rolledUp !== undefined) prefixes.push(rolledUp);
    else uploads.push(upload);
    nextKey = rolledUp ?? upload.key;
    nextUploadId = rolledUp === undefined ? upload.uploadId : undefined;
  }
  return { uploads, prefixes, isTruncated: false };
}

/**
 * Removes uploads older than `olderThanMs` or due by their bucket's lifecycle rules. Returns the count. Throws
 * read-quorum.
 */
export async function expireUploads(
  context: StoreContext,
  olderThanMs: number,
  settingsOf: (bucket: string) => Promise<BucketSettings>,
): Promise<number> {
  const nowMs = context.clock.now();
  const isDueByRule = async (version: ObjectVersion | undefined, startedMs: number): Promise<boolean> => {
    const [, bucket = '', key = ''] = /^([^/]*)\/(.*)$/s.exec(targetOf(version) ?? '') ?? [];
    if (bucket === '') return false;
    const settings = await outcomeOf(settingsOf(bucket).then(bucketLifecycle));
    return (
      context.isIsolated !== true &&
      settings.ok &&
      uploadDueMs(settings.value?.rules ?? [], key, startedMs, context.lifecycleDayMs) <= nowMs
    );
  };
  let count = 0;
  for await (const { set, directory, name, version, isUnreadable } of allUploads(context)) {
    if (isUnreadable) continue;
    // Legacy uploads never expire; their owner must abort them.
    if (version?.dataDir === LEGACY_DATA_DIR || (version !== undefined && isSuccessorName(name))) continue;
    const startedNs = version?.modTimeNs ?? uploadStartNs(name);
    if (startedNs === undefined) continue;
    const startedMs = nsToMs(startedNs);
    const isDue = async (): Promise<boolean> => nowMs - startedMs > olderThanMs || isDueByRule(version, startedMs);
    if (!(await isDue())) continue;
    const ref = { bucket: SYSTEM_VOLUME, key: directory, path: directory };
    const removed = await outcomeOf(
      withLock(context, `${SYSTEM_VOLUME}/${directory}`, async (lock) => {
        // The rule may have been removed while this waited for the lock.
        if (!(await isDue())) return;
        await removeUpload(context, { set, directory, ref }, lock);
        count++;
      }),
    );
    if (!removed.ok)
      context.log.warn('an expired upload could not be removed', {
        upload: directory,
        reason: errorMessage(removed.error),
      });
  }
  return count;
}

/** Every upload of every set. Pools that uploads are moving out of come first, so that none is missed. */
export async function* allUploads(context: StoreContext): AsyncGenerator<FoundUpload> {
  const moving = movingPools(await context.leavingPools());
  const rank = ({ poolIndex }: ErasureSet): number => (moving.includes(poolIndex) ? 0 : 1);
  for (const set of allSets(inUse(context)).sort((a, b) => rank(a) - rank(b))) yield* uploadsOfSet(context, set);
}

/** Throws read-quorum. */
export async function* uploadsOfSet(context: StoreContext, set: ErasureSet): AsyncGenerator<FoundUpload> {
  const keyNames = await directoriesIn(context, set, MULTIPART_FOLDER);
  for (const bucket of keyNames.filter((name) => !isUploadsFolderName(name)))
    yield* oldUploads(context, set, `${MULTIPART_FOLDER}/${bucket}/`);
  const directories = uploadDirectories(context, set, keyNames.filter(isUploadsFolderName));
  yield* mapInOrder(directories, LOOKUPS_MAX, ({ directory, name }) => lookUp(context, set, directory, name));
}

async function* uploadDirectories(
  context: StoreContext,
  set: ErasureSet,
  keyNames: readonly string[],
): AsyncGenerator<Pick<FoundUpload, 'directory' | 'name'>> {
  const list = async (keyName: string): Promise<Pick<FoundUpload, 'directory' | 'name'>[]> => {
    const parent = `${MULTIPART_FOLDER}/${keyName}`;
    return (await directoriesIn(context, set, parent)).map((name) => ({ directory: `${parent}/${name}`, name }));
  };
  for await (const directories of mapInOrder(keyNames, KEY_CONCURRENCY, list)) yield* directories;
}

/** Uploads that releases of 2016 and 2017 began, in `multipart/<bucket>/<key>/<upload id>`. */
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

/** The sorted union of the drives' responses. Enough drives must respond. */
async function onAnyDrive(
  context: StoreContext,
  set: ErasureSet,
  query: (drive: Drive) => Promise<readonly string[]>,
): Promise<string[]> {
  const requests = set.drives.map(async (drive): Promise<Outcome<readonly string[]>> => {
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
    return [...new Set(responses.flat())].sort();
  });
}

/** The upload's key in this bucket; undefined if it is for another bucket or the key cannot be determined. */
function keyOf(directory: string, version: ObjectVersion, bucket: string, prefix: string): string | undefined {
  const target = targetOf(version);
  if (target !== undefined) return target.startsWith(`${bucket}/`) ? target.slice(bucket.length + 1) : undefined;
  const oldDirectory = oldUploadsFolder(bucket, '');
  if (directory.startsWith(oldDirectory)) return directory.slice(oldDirectory.length, directory.lastIndexOf('/'));
  return prefix !== '' && directory.startsWith(`${uploadsFolder(bucket, encodeObjectPath(prefix))}/`)
    ? prefix
    : undefined;
}

function startOf({ uploadId }: Pick<UploadInfo, 'uploadId'>): bigint {
  return uploadStartNs(decodeUploadId(uploadId)?.name ?? '') ?? 0n;
}

function compareUploads(a: Pick<UploadInfo, 'key' | 'uploadId'>, b: Pick<UploadInfo, 'key' | 'uploadId'>): number {
  const byKey = compareKeys(a.key, b.key);
  if (byKey !== 0) return byKey;
  const [startA, startB] = [startOf(a), startOf(b)];
  if (startA !== startB) return startA < startB ? -1 : 1;
  return a.uploadId < b.uploadId ? -1 : a.uploadId > b.uploadId ? 1 : 0;
}

/** Index of the first upload after the markers. */
function firstAfter(
  sorted: readonly UploadInfo[],
  { after, afterUploadId }: ListOptions & { readonly afterUploadId?: string },
): number {
  if (after === '') return 0;
  const isAfter = (upload: UploadInfo): boolean =>
    afterUploadId === undefined || afterUploadId === ''
      ? compareKeys(upload.key, after) > 0
      : compareUploads(upload, { key: after, uploadId: afterUploadId }) > 0;
  const index = sorted.findIndex(isAfter);
  return index < 0 ? sorted.length : index;
}
