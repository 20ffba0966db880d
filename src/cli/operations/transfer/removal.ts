/**
 * Implements `rm` for objects, prefixes, versions, incomplete uploads and local files. Listing and deletion form one
 * stream of results, so a million keys need no more memory than one page.
 */
import { access, constants, lstat, rm, stat } from 'node:fs/promises';
import { dirname, join, resolve } from '../../../shared/platform/index.js';
import { LIST_KEYS_MAX, UsageError } from '../../../shared/base/index.js';
import { isS3Error, knownTime, pages, type VersionEntry } from '../../../shared/client/index.js';
import { BackupTimes } from '../objects/backup-times.js';
import { isFolderObject } from '../objects/list.js';
import { agesOf, passesAge } from './copy-plan.js';
import type { Selection } from '../filter/name-filter.js';
import {
  baseName,
  hasPrefix,
  refuseOtherKey,
  namedKeys,
  PrefixOnlyError,
  locationName,
  relativeName,
  remoteAt,
  type LocalLocation,
  type Location,
  type RemoteLocation,
} from './location.js';
import { setMetadataFile } from './metadata-files.js';
import { refuseDirectoryLink } from './real-path.js';
import { deleteVerified, idOf, type ListedRange, type SeenItem } from './verified-delete.js';
import { walkFiles, walkObjects, walkObjectsAt, walkVersions } from './walk.js';

export interface RemovalOptions {
  readonly isRecursive: boolean;
  /** Remove all versions of the selected keys. */
  readonly isVersions: boolean;
  /** With `isVersions`: keep each key's latest version, unless that is a delete marker. */
  readonly isNonCurrent: boolean;
  readonly isIncomplete: boolean;
  readonly isDryRun: boolean;
  readonly isBypassing: boolean;
  readonly filter?: Selection | undefined;
  readonly versionId?: string | undefined;
  readonly rewindMs?: number | undefined;
  readonly beforeMs?: number | undefined;
  readonly afterMs?: number | undefined;
  readonly signal: AbortSignal;
}

interface RemoteRemoval extends RemovalOptions {
  /** The result of `filter` for an object. */
  readonly selects: (bucket: string, key: string, sizeBytes?: number) => boolean;
  readonly spares: (bucket: string, key: string) => boolean;
}

/** An object, version, upload or file that was removed, would be (`isDryRun`), or could not be (`error`). */
export interface RemovalResult {
  /** alias/bucket/key, or a path. */
  readonly name: string;
  /** Undefined if unknown. */
  readonly sizeBytes?: number | undefined;
  readonly versionId: string;
  /** True if a delete marker was created; `versionId` is then its ID. */
  readonly isDeleteMarker: boolean;
  /** When the object or version was written. Set only in a dry run, for an entry that comes from a listing. */
  readonly modifiedAt?: Date | undefined;
  readonly isDryRun: boolean;
  readonly error?: Error | undefined;
}

/** An object or version to delete. */
interface Victim extends SeenItem {
  readonly sizeBytes: number | undefined;
  readonly modifiedAt?: Date | undefined;
  /** A delete marker, whose removal makes an older version current. */
  readonly isMarker?: boolean;
}

const hasAge = ({ beforeMs, afterMs }: RemovalOptions): boolean => beforeMs !== undefined || afterMs !== undefined;
const isSelective = (options: RemovalOptions): boolean => hasAge(options) || options.filter !== undefined;

/**
 * True if an object must still be in its listed state when it is deleted, because it was selected by that state, as by
 * its age. A version ID other than `null` already identifies one state.
 */
const isVerified = (options: RemovalOptions, versionId: string | undefined): boolean =>
  (versionId === undefined || versionId === 'null') &&
  (options.isNonCurrent ||
    [options.beforeMs, options.afterMs, options.rewindMs, options.filter].some((each) => each !== undefined));

/**
 * Removes what `location` names. A key that the server refuses to delete yields a result with `error`. Other failures,
 * such as that of a listing, are thrown.
 */
export async function* removeLocation(location: Location, options: RemovalOptions): AsyncGenerator<RemovalResult> {
  if (location.kind === 'local') {
    yield* removeLocal(location, options);
    return;
  }
  const selects = (bucket: string, key: string, sizeBytes?: number): boolean =>
    options.filter?.selects(relativeName(location, bucket, key), sizeBytes) ?? true;
  const spares = (bucket: string, key: string): boolean =>
    options.filter?.spares?.(relativeName(location, bucket, key)) ?? false;
  yield* removeRemote(location, { ...options, selects, spares });
}

async function* removeRemote(location: RemoteLocation, options: RemoteRemoval): AsyncGenerator<RemovalResult> {
  if (location.bucket === '') {
    for (const bucket of await location.s3.listBuckets(options.signal))
      yield* (options.isIncomplete ? removeUploads : removeMany)(remoteAt(location, bucket.name, ''), options);
  } else if (location.key === '' && !options.isRecursive) {
    throw new UsageError(
      `\`${locationName(location)}\` is a bucket, not an object.`,
      'Use --recursive --force to remove its contents, or `mts rb` to remove the bucket.',
    );
  } else if (options.isIncomplete) yield* removeUploads(location, options);
  else if (options.isRecursive || options.isVersions || options.rewindMs !== undefined)
    yield* removeMany(location, options);
  else yield* removeOne(location, options);
}

const isPrefixError = (location: RemoteLocation): UsageError =>
  new UsageError(
    `\`${locationName(location)}\` is a prefix with objects under it, not an object.`,
    'Use --recursive --force to remove all objects under the prefix.',
  );

async function* removeOne(location: RemoteLocation, options: RemoteRemoval): AsyncGenerator<RemovalResult> {
  const { s3, bucket, key } = location;
  const { versionId, signal } = options;
  if (!options.selects(bucket, key)) return;
  let seen: Victim['seen'];
  let sizeBytes: number | undefined;
  try {
    await refuseOtherKey(location, signal);
    const head = await s3.head(bucket, key, { versionId, signal });
    if (hasAge(options) && !passesAge(knownTime(head).getTime(), options)) return;
    if (isVerified(options, versionId)) seen = head;
    ({ sizeBytes } = head);
  } catch (error) {
    if (isS3Error(error, 'NoSuchKey') && (await hasPrefix(location, `${key.replace(/\/$/, '')}/`, signal)))
      throw isPrefixError(location);
    // HEAD returns 405 for a delete marker and 400 for an SSE-C object. Both exist and can be removed.
    const isThere = isS3Error(error) && (error.status === 405 || (error.status === 400 && versionId === undefined));
    if (!isThere) throw error;
    if (hasAge(options))
      throw new UsageError(
        `The age of \`${locationName(location)}\` is unknown, because it is a delete marker or encrypted with SSE-C.`,
        'Omit --older-than and --newer-than, or use --recursive --force, which takes the age from a listing.',
      );
  }
  // Refuse to remove a folder object (the empty object `dir/`) by age if there are objects under it, because its age
  // says nothing about theirs.
  if (hasAge(options) && key.endsWith('/'))
    for await (const entry of walkObjects(s3, bucket, key, signal))
      if (entry.key !== key) throw isPrefixError(location);
  if (options.selects(bucket, key, sizeBytes ?? NaN))
    yield* removeBatch(location, [{ key, versionId, sizeBytes, seen }], undefined, options);
}

async function* removeMany(location: RemoteLocation, options: RemoteRemoval): AsyncGenerator<RemovalResult> {
  const { s3, bucket, key } = location;
  const { signal, rewindMs } = options;
  const withVersions = options.isVersions || rewindMs !== undefined;
  const isNamed = namedKeys(location, options.isRecursive);
  let isThere = false;
  let other: string | undefined;
  let batch: Victim[] = [];
  let startAfter: string | undefined;
  let [lastKey, previousKey, listedCount] = [startAfter, startAfter, 0];
  const walk = options.isVersions
    ? walkVersions(s3, bucket, key, signal)
    : rewindMs === undefined
      ? walkObjects(s3, bucket, key, signal)
      : walkObjectsAt(s3, bucket, key, rewindMs, signal);
  /**
   * The names of the keys of which a version remains, because it was not selected or its deletion failed. The delete
   * markers of these keys must stay too, or that version would become current.
   */
  let surviving = new Set<string>();
  /**
   * The selected folder objects (the empty objects `dir/`) above the current key. They hold the attributes of their
   * directories, so each is deleted only if everything under it is selected too.
   */
  let folders: Victim[] = [];
  const leaveFolders = (next = ''): void => {
    batch.push(...folders.filter((each) => !next.startsWith(each.key)));
    folders = folders.filter((each) => next.startsWith(each.key));
  };
  const nameOf = (each: string): string => locationName(remoteAt(location, bucket, each));
  /**
   * Removes a batch, each key's delete markers after its versions. The markers of `openKey`, which is still being
   * listed, wait for the next batch.
   */
  async function* flush(openKey = ''): AsyncGenerator<RemovalResult> {
    const range = { startAfter, hasVersions: withVersions };
    for await (const result of removeBatch(
      location,
      batch.filter(({ isMarker }) => !isMarker),
      range,
      options,
    )) {
      if (result.error !== undefined) surviving.add(result.name);
      yield result;
    }
    const markers = batch.filter((each) => each.isMarker && !surviving.has(nameOf(each.key)));
    const due = markers.filter((each) => each.key !== openKey);
    yield* removeBatch(location, due, range, options);
    surviving = new Set([nameOf(openKey)].filter((name) => surviving.has(name)));
    [batch, startAfter, listedCount] = [markers.filter((each) => each.key === openKey), previousKey, 0];
  }
  for await (const entry of walk) {
    // A batch spans at most one listing page, however few of its keys are selected. `deleteVerified` can then check
    // with a single listing request that the objects have not changed.
    if (listedCount === LIST_KEYS_MAX) yield* flush(entry.key);
    if (entry.key !== lastKey) [previousKey, lastKey] = [lastKey, entry.key];
    if (batch.length === 0) [startAfter, listedCount] = [previousKey, 0];
    listedCount += 1;
    if (folders.length > 0) leaveFolders(entry.key);
    if (!isNamed(entry.key)) {
      other ??= entry.key;
      continue;
    }
    isThere = true;
    const isMarker = (entry as Partial<VersionEntry>).isDeleteMarker === true;
    if (
      !options.selects(bucket, entry.key, isMarker ? NaN : entry.sizeBytes) ||
      !passesAge(entry.modifiedAt.getTime(), options) ||
      options.spares(bucket, entry.key)
    ) {
      folders = [];
      // This version stays. If a delete marker of its key is already in the batch, keep that too, or the deleted object
      // would come back.
      if (options.isNonCurrent && !isMarker && batch.at(-1)?.key === entry.key) surviving.add(nameOf(entry.key));
      continue;
    }
    if (options.isVersions) {
      const version = entry as VersionEntry;
      if (options.isNonCurrent && version.isLatest && !version.isDeleteMarker) continue;
      if (rewindMs !== undefined && version.modifiedAt.getTime() > rewindMs) continue;
    }
    const versionId = 'versionId' in entry ? (entry.versionId as string) : undefined;
    const seen = isVerified(options, versionId) ? entry : undefined;
    const victim = { key: entry.key, versionId, sizeBytes: entry.sizeBytes, modifiedAt: entry.modifiedAt, isMarker };
    if (isSelective(options) && !isMarker && isFolderObject(entry)) folders.push(victim);
    else batch.push({ ...victim, seen });
  }
  leaveFolders();
  yield* flush();
  if (!isThere && key.includes('*')) throw new UsageError('Object does not exist.');
  if (options.isRecursive && !isThere && other !== undefined) throw new PrefixOnlyError(location, other);
}

async function* removeBatch(
  location: RemoteLocation,
  batch: readonly Victim[],
  range: ListedRange | undefined,
  options: RemovalOptions,
): AsyncGenerator<RemovalResult> {
  if (batch.length === 0) return;
  if (batch.length > LIST_KEYS_MAX) {
    for (let at = 0; at < batch.length; at += LIST_KEYS_MAX)
      yield* removeBatch(location, batch.slice(at, at + LIST_KEYS_MAX), range, options);
    return;
  }
  const nameOf = (key: string): string => locationName(remoteAt(location, location.bucket, key));
  if (options.isDryRun) {
    for (const { key, versionId = '', sizeBytes, modifiedAt } of batch) {
      yield { name: nameOf(key), sizeBytes, versionId, isDeleteMarker: false, modifiedAt, isDryRun: true };
    }
    return;
  }
  const headers = options.isBypassing ? { 'x-amz-bypass-governance-retention': 'true' } : {};
  const sizes = new Map(batch.map((victim) => [idOf(victim), victim.sizeBytes]));
  for (const outcome of await deleteVerified(location, batch, range, { headers, signal: options.signal })) {
    const { key, versionId, isDeleteMarker, deleteMarkerVersionId, error } = outcome;
    // Deleting a delete marker by version ID does not create one.
    const isMade = isDeleteMarker && versionId === undefined;
    yield {
      name: nameOf(key),
      sizeBytes: sizes.get(idOf(outcome)),
      versionId: (isMade ? deleteMarkerVersionId : versionId) ?? '',
      isDeleteMarker: isMade,
      isDryRun: false,
      error: error === undefined ? undefined : new Error(error.message || error.code),
    };
  }
}

async function* removeUploads(location: RemoteLocation, options: RemoteRemoval): AsyncGenerator<RemovalResult> {
  const { s3, bucket, key } = location;
  const { signal } = options;
  const isNamed = namedKeys(location, options.isRecursive);
  let [isThere, other] = [false, ''];
  for await (const page of pages((marker) => s3.listUploads(bucket, { prefix: key, marker, signal }))) {
    for (const upload of page.entries) {
      isThere ||= isNamed(upload.key);
      other = upload.key;
      if (!isNamed(upload.key) || !options.selects(bucket, upload.key, NaN)) continue;
      if (upload.startedAt === undefined && agesOf(options) !== undefined)
        throw new UsageError(
          'The server does not state the age of incomplete uploads.',
          'Omit --older-than and --newer-than.',
        );
      if (!passesAge(upload.startedAt?.getTime() ?? 0, options) || options.spares(bucket, upload.key)) continue;
      if (!options.isDryRun) await s3.abortUpload(bucket, upload.key, upload.uploadId, signal);
      yield {
        name: locationName(remoteAt(location, bucket, upload.key)),
        versionId: '',
        isDeleteMarker: false,
        isDryRun: options.isDryRun,
      };
    }
  }
  if (options.isRecursive && !isThere && other !== '') throw new PrefixOnlyError(location, other);
}

async function* removeLocal(location: LocalLocation, options: RemovalOptions): AsyncGenerator<RemovalResult> {
  if (options.isIncomplete || options.isNonCurrent || options.versionId !== undefined || options.rewindMs !== undefined)
    throw new UsageError('--incomplete, --non-current, --version-id and --rewind do not apply to a local path.');
  const path = resolve(location.text);
  if (/\/\.?$/.test(location.text) || (options.isRecursive && isSelective(options))) await refuseDirectoryLink(path);
  const stats = await lstat(path).catch(() => undefined);
  if (!stats) throw new UsageError(`Requested path \`${path}\` not found`);
  const times = new BackupTimes();
  const remove = async (
    file: string,
    name: string,
    sizeBytes: number,
    modifiedMs: number,
  ): Promise<RemovalResult | undefined> => {
    const passes = async (timeMs: number): Promise<boolean> => passesAge(await times.of(file, timeMs), options);
    // Check the age again, because the walk may have seen the file long ago.
    if (
      hasAge(options) &&
      !((await passes(modifiedMs)) && (file === path || (await passes((await stat(file)).mtimeMs))))
    )
      return undefined;
    if (options.filter?.spares?.(file.slice(join(path, '/').length)) === true) return undefined;
    await (options.isDryRun ? access(dirname(file), constants.W_OK) : rm(file));
    if (!options.isDryRun) await setMetadataFile(file, undefined);
    return { name, sizeBytes, versionId: '', isDeleteMarker: false, isDryRun: options.isDryRun };
  };
  if (!stats.isDirectory()) {
    if (options.filter?.selects(baseName(location), stats.size) === false) return;
    const result = await remove(path, locationName(location), stats.size, stats.mtimeMs);
    if (result) yield result;
    return;
  }
  if (!options.isRecursive) {
    throw new UsageError(`\`${location.text}\` is a directory.`, 'Use --recursive --force to remove its contents.');
  }
  for await (const file of walkFiles(path, options.signal, options.filter)) {
    if (options.filter?.selects(file.name, file.sizeBytes) === false) continue;
    const result = await remove(file.path, join(locationName(location), file.name), file.sizeBytes, file.modifiedMs);
    if (result) yield result;
  }
  if (options.isDryRun) return;
  if (isSelective(options)) await times.tidy(options.beforeMs ?? 0, options.signal);
  else await rm(path, { recursive: true, force: true });
}
