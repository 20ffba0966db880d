/** ListMultipartUploads, and the expiry of abandoned uploads. */
import type { ErasureSet } from '../../cluster/index.js';
import { errorMessage, compareKeys } from '../../../shared/base/index.js';
import { bucketLifecycle, uploadDueMs, type BucketSettings } from '../../../shared/bucket/index.js';
import {
  LEGACY_DATA_DIR,
  SYSTEM_VOLUME,
  decodeUploadId,
  encodeObjectPath,
  encodeUploadId,
  nsToMs,
  oldUploadsFolder,
  uploadStartNs,
  uploadUuid,
  uploadsFolder,
  targetOf,
  type ObjectVersion,
} from '../../../shared/format/index.js';
import { withLock, type StoreContext } from '../context.js';
import { outcomeOf } from '../outcomes.js';
import type { ListOptions, UploadInfo, UploadListing } from '../types.js';
import {
  allUploads,
  findFolders,
  setsWithUploads,
  uploadsIn,
  uploadsInHashed,
  type FoundUpload,
} from './find-uploads.js';
import { isOfEarlierBucket, isSuccessorName, removeUpload, uploadInfoOf } from './upload.js';

/**
 * Lists uploads by key, then by start time. Uploads that MinIO began do not record their key, so they are found only if
 * the prefix is the whole key, as in MinIO. Throws read-quorum.
 */
export async function listUploads(
  context: StoreContext,
  bucket: string,
  options: ListOptions & { readonly afterUploadId?: string },
): Promise<UploadListing> {
  const all = new Map<string, UploadInfo>();
  for (const set of await setsWithUploads(context)) {
    for (const info of await firstUploads(context, set, bucket, options)) {
      const id = `${info.key} ${info.uploadId}`;
      if (info.initiatedMs < (all.get(id)?.initiatedMs ?? Infinity)) all.set(id, info);
    }
  }
  return pageOfUploads([...all.values()], options);
}

/**
 * The uploads of one erasure set that the page may need. Keys are looked up in order, until they fill more than a page.
 */
async function firstUploads(
  context: StoreContext,
  set: ErasureSet,
  bucket: string,
  options: ListOptions,
): Promise<UploadInfo[]> {
  const { prefix, after, limit } = options;
  const { folders } = await findFolders(context, set, bucket, prefix);
  const found: UploadInfo[] = [];
  const unknown = folders.flatMap(({ name, key }) => (key === undefined ? [name] : []));
  for await (const upload of uploadsIn(context, set, unknown)) {
    const info = await listedInfo(context, upload, bucket, prefix);
    if (info !== undefined) found.push(info);
  }
  const known = folders
    .flatMap(({ name, key }) => (key !== undefined && compareKeys(key, after) >= 0 ? [{ name, key }] : []))
    .sort((a, b) => compareKeys(a.key, b.key));
  /** The last key or common prefix that has an upload. */
  let last = after;
  let count = 0;
  function* wanted(): Generator<string> {
    for (const { name, key } of known) if (commonPrefixOf(key, options) !== last) yield name;
  }
  for await (const upload of uploadsInHashed(context, set, wanted())) {
    const info = await listedInfo(context, upload, bucket, prefix);
    if (info === undefined) continue;
    found.push(info);
    // Do not count the marker's own key toward the page, because the previous page may have had all of its uploads.
    if (info.key === after) continue;
    const entry = commonPrefixOf(info.key, options) ?? info.key;
    if (entry !== last && count++ > limit) break;
    last = entry;
  }
  return found;
}

/** Undefined unless the upload exists, and is for a key of this bucket that has the prefix. */
async function listedInfo(
  context: StoreContext,
  { name, directory, version }: FoundUpload,
  bucket: string,
  prefix: string,
): Promise<UploadInfo | undefined> {
  const key = version && keyOf(directory, version, bucket, prefix);
  if (version === undefined || key?.startsWith(prefix) !== true) return undefined;
  if (await isOfEarlierBucket(context, bucket, version)) return undefined;
  // Uploads from before 2022 have no start time in their name. List them under the plain ID that the client was given.
  const isOld = uploadStartNs(name) === undefined;
  const legacyUploadId = isSuccessorName(name) ? uploadUuid(name) : undefined;
  return uploadInfoOf(key, isOld ? name : (legacyUploadId ?? encodeUploadId(context.deployment.id, name)), version);
}

function commonPrefixOf(key: string, { prefix, delimiter }: ListOptions): string | undefined {
  const end = delimiter === '' ? -1 : key.indexOf(delimiter, prefix.length);
  return end < 0 ? undefined : key.slice(0, end + delimiter.length);
}

/**
 * Returns the requested page of `found`. `found` must hold only uploads whose key has the prefix. It need not be
 * complete, but must include the first upload after the page, if there is one, so that truncation is detected.
 */
export function pageOfUploads(
  found: readonly UploadInfo[],
  options: ListOptions & { readonly afterUploadId?: string },
): UploadListing {
  const { limit } = options;
  const all = found.toSorted(compareUploads);
  const uploads: UploadInfo[] = [];
  const prefixes: string[] = [];
  let nextKey: string | undefined;
  let nextUploadId: string | undefined;
  for (const upload of all.slice(firstAfter(all, options))) {
    const rolledUp = commonPrefixOf(upload.key, options);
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
    // Uploads that MinIO began before 2021, and the uploads that continue them in the current format, never expire. A
    // client must abort them.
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
