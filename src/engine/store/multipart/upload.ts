/**
 * An upload in progress: a directory in the object's set, `.minio.sys/multipart/<SHA-256 of bucket/key>/<name>`, whose
 * xl.meta is the future object (without parts) and whose data dir holds the parts. MinIO uses the same layout.
 *
 * That xl.meta is called the upload's record. An upload that MinIO began before 2021 has an older format, and is
 * continued in a second upload with the same ID, its successor. A decommission moves uploads to another pool.
 */
import { isStorageError, StorageError } from '../../../shared/base/index.js';
import { isReplica, type Versioning } from '../../../shared/bucket/index.js';
import { deleteQuorum, writeQuorum, type ErasureSet, type Held, type Guard } from '../../cluster/index.js';
import type { Drive } from '../../drive/index.js';
import {
  LEGACY_DATA_DIR,
  NULL_VERSION_ID,
  SYSTEM_VOLUME,
  decodeUploadId,
  encodeVersion,
  isUuid,
  oldUploadsFolder,
  uploadName,
  uploadUuid,
  uploadsFolder,
  withShardIndex,
  UPLOAD_TARGET_KEY,
  targetOf,
  type ObjectVersion,
} from '../../../shared/format/index.js';
import { predatesBucket } from './earlier-uploads.js';
import { locate, movingPools, objectRef, setsOf, type ObjectRef, type StoreContext } from '../context.js';
import { SHORT_GRACE, gather, outcomeOf } from '../outcomes.js';
import { objectInfo } from '../object-info.js';
import { requireWriteQuorum, type Outcome } from '../quorum.js';
import { findVersion } from '../read/read-version.js';
import { shapeFor, storageClassMeta } from '../commit/shape.js';
import { runTransaction, type DriveChange } from '../commit/transaction.js';
import type { ObjectInfo, ObjectStore, UploadInfo } from '../types.js';

export type CreateOptions = Parameters<ObjectStore['createUpload']>[2] & { readonly versioning: Versioning };

export interface Upload {
  readonly ref: ObjectRef;
  readonly set: ErasureSet;
  /** In `.minio.sys`. */
  readonly directory: string;
  /** The object as the upload's xl.meta has it: size 0, no parts. */
  readonly version: ObjectVersion;
  readonly info: UploadInfo;
}

export function uploadLock(upload: Pick<Upload, 'directory'>): string {
  return `${SYSTEM_VOLUME}/${upload.directory}`;
}

export function uploadInfoOf(key: string, uploadId: string, version: ObjectVersion): UploadInfo {
  const { metaUser, metaSys } = version;
  const isOld = version.dataDir === LEGACY_DATA_DIR;
  return {
    key,
    uploadId,
    initiatedMs: Number(version.modTimeNs / 1_000_000n),
    ...(isReplica(version) && { versionId: version.versionId }),
    metaUser,
    metaSys,
    ...(isOld && { isOld }),
  };
}

/** Writes and returns the record of an upload. Throws write-quorum, storage-full. */
export async function beginUpload(
  context: StoreContext,
  { ref, set, directory, dataDir }: Pick<Upload, 'ref' | 'set' | 'directory'> & Pick<ObjectVersion, 'dataDir'>,
  options: CreateOptions,
  lock: Guard,
): Promise<ObjectVersion> {
  const { bucket, key } = ref;
  const { erasure, metaSys } = shapeFor(set, ref, options.storageClass);
  const version: ObjectVersion = {
    kind: 'object',
    versionId:
      options.origin?.versionId ?? (options.versioning === 'enabled' ? context.random.uuid() : NULL_VERSION_ID),
    modTimeNs: context.clock.nextModTimeNs(),
    size: 0,
    dataDir,
    erasure,
    parts: [],
    metaUser: new Map([...options.metaUser, ...storageClassMeta(options.storageClass)]),
    metaSys: new Map([...metaSys, ...(options.metaSys ?? []), [UPLOAD_TARGET_KEY, Buffer.from(`${bucket}/${key}`)]]),
  };
  await writeUploadRecord(context, { ref, set, directory, version }, lock);
  return version;
}

/** Throws write-quorum, storage-full. */
export async function writeUploadRecord(
  context: StoreContext,
  { ref: { bucket, key }, set, directory, version }: Omit<Upload, 'info'>,
  lock: Guard,
): Promise<void> {
  const { erasure } = version;
  const entry = encodeVersion(version, { shardIndex: 1 });
  // MinIO stores empty inline data in an upload's xl.meta, so do the same.
  const changes = erasure.distribution.map((index): DriveChange => ({
    kind: 'put',
    entry: withShardIndex(entry, index),
    inline: new Uint8Array(),
  }));
  const quorum = writeQuorum(erasure.dataShards, erasure.parityShards);
  const request = {
    bucket,
    key,
    id: context.random.uuid(),
    drives: set.drives,
    volume: SYSTEM_VOLUME,
    path: directory,
    lock,
  };
  await runTransaction(
    context.driveQueues,
    { ...request, changes: () => changes, quorum, what: `Starting an upload of ${key}` },
    context.log,
  );
}

/**
 * The directory name for the successor of a pre-2021 upload. Its start time is 0, because the old upload's name has
 * none.
 */
export function successorName(oldUploadId: string): string {
  return uploadName(oldUploadId, 0n);
}

export function isSuccessorName(name: string): boolean {
  return successorName(uploadUuid(name)) === name;
}

/** True for an upload of a deleted bucket that had the same name. Throws read-quorum. */
export async function isOfEarlierBucket(
  context: StoreContext,
  bucket: string,
  version: ObjectVersion,
): Promise<boolean> {
  return targetOf(version) === undefined && predatesBucket(context, bucket, version);
}

/** The upload, from whichever pool has it. Throws upload-not-found, read-quorum. */
export async function findUpload(
  context: StoreContext,
  bucket: string,
  key: string,
  uploadId: string,
): Promise<Upload> {
  const ref = objectRef(bucket, key);
  const name = decodeUploadId(uploadId)?.name;
  const directories = name === undefined ? [] : directoriesOf(ref, name);
  const upload = await findInPools(context, ref, directories, uploadId);
  if (upload === undefined || (await isOfEarlierBucket(context, bucket, upload.version))) throw notFound(ref, uploadId);
  return upload;
}

/** If a move was interrupted, two pools can have the upload; the one with the lower index wins. Throws read-quorum. */
async function findInPools(
  context: StoreContext,
  ref: ObjectRef,
  directories: readonly string[],
  uploadId: string,
): Promise<Upload | undefined> {
  const leaving = await context.leavingPools();
  // Skip decommissioned pools: an object that is completed there would be lost when their drives are removed.
  const sets = setsOf(context, ref).filter(({ poolIndex }) => leaving.get(poolIndex) !== 'emptied');
  for (let isRepeated = false; ; isRepeated = true) {
    const failures: unknown[] = [];
    for (const directory of directories) {
      for (const set of sets) {
        const found = await outcomeOf(findUploadIn(context, { ref, set, directory }));
        if (!found.ok) failures.push(found.error);
        else if (found.value !== undefined)
          return { ref, set, directory, version: found.value, info: uploadInfoOf(ref.key, uploadId, found.value) };
      }
    }
    // During a move, search again: the upload may have moved into a pool that had already been searched.
    if (!isRepeated && movingPools(await context.leavingPools()).length > 0) continue;
    if (failures.length > 0) throw failures[0];
    return undefined;
  }
}

/** The record of an upload in one set. Throws read-quorum. */
export async function findUploadIn(
  context: StoreContext,
  { ref: { bucket, key }, set, directory }: Pick<Upload, 'ref' | 'set' | 'directory'>,
): Promise<ObjectVersion | undefined> {
  const query = { set, bucket, key, versionId: undefined, volume: SYSTEM_VOLUME, path: directory, inline: false };
  const version = (await findVersion(query, context.metaLatency))?.version;
  return version?.kind === 'object' ? version : undefined;
}

/** The upload in its new pool, if it has moved since it was looked up. The caller holds its lock. */
export async function movedUpload(context: StoreContext, upload: Upload): Promise<Upload | undefined> {
  if (context.deployment.pools.length === 1) return undefined;
  const { ref, directory, info, set, version } = upload;
  const current = await findInPools(context, ref, [directory], info.uploadId);
  const isSame =
    current?.set.poolIndex === set.poolIndex && current.version.erasure.dataShards === version.erasure.dataShards;
  return isSame ? undefined : current;
}

/** Removes an upload and the copy that an interrupted move left. Throws write-quorum. */
export async function removeUploadAndCopies(context: StoreContext, upload: Upload, lock: Held): Promise<void> {
  const others = setsOf(context, upload.ref).filter(({ poolIndex }) => poolIndex !== upload.set.poolIndex);
  await Promise.all(others.map((set) => outcomeOf(removeUpload(context, { ...upload, set }, lock))));
  await removeUpload(context, upload, lock);
}

/**
 * The key's current version, if this upload created it. It lets a client repeat a completion whose response it did not
 * get. Uploads that MinIO began are not recognized.
 *
 * Throws upload-not-found, read-quorum.
 */
export async function completedUpload(
  context: StoreContext,
  bucket: string,
  key: string,
  uploadId: string,
): Promise<ObjectInfo> {
  const ref = objectRef(bucket, key);
  const name = decodeUploadId(uploadId)?.name;
  const current = name === undefined ? undefined : await locate(context, ref, { inline: false });
  if (name !== undefined && current?.version.kind === 'object' && current.version.dataDir === uploadUuid(name))
    return objectInfo(ref, current);
  throw notFound(ref, uploadId);
}

export function notFound({ bucket, key }: Pick<ObjectRef, 'bucket' | 'key'>, uploadId: string): StorageError {
  return new StorageError(
    'upload-not-found',
    `The upload ${uploadId} of ${bucket}/${key} does not exist; it may have been completed or aborted`,
    { bucket, key, uploadId },
  );
}

/**
 * The possible directories of an upload. Old MinIO releases used a plain UUID as the upload ID, which adds two
 * candidates: the unhashed path that releases of 2016 and 2017 used, and the directory of the successor, which is all
 * that a decommission leaves of a pre-2021 upload.
 */
function directoriesOf({ bucket, path }: ObjectRef, name: string): string[] {
  const directory = `${uploadsFolder(bucket, path)}/${name}`;
  if (!isUuid(name)) return [directory];
  return [
    directory,
    `${oldUploadsFolder(bucket, path)}/${name}`,
    `${uploadsFolder(bucket, path)}/${successorName(name)}`,
  ];
}

/** Removes an upload's directory with all its parts. Throws write-quorum. */
export async function removeUpload(
  context: StoreContext,
  { set, directory, ref }: Pick<Upload, 'set' | 'directory' | 'ref'>,
  lock: Held,
): Promise<void> {
  await lock.check();
  const votes = set.drives.map(async (drive): Promise<Outcome<void>> => {
    const refusal = context.driveQueues.refuse(drive);
    if (refusal !== undefined || drive === undefined) return { ok: false, error: refusal };
    const removed = await outcomeOf(lock.on(drive).remove(SYSTEM_VOLUME, directory));
    if (directory.startsWith(oldUploadsFolder(ref.bucket, '')))
      await removeOldList(drive, directory.slice(0, directory.lastIndexOf('/')), lock);
    return removed.ok || isStorageError(removed.error, 'file-not-found') ? { ok: true, value: undefined } : removed;
  });
  const quorum = deleteQuorum(set.size);
  const outcomes = await gather(votes, quorum, { ...SHORT_GRACE, isWaitedFor: () => true });
  const late = new StorageError('drive-timeout', 'The drive was slower than the others');
  requireWriteQuorum(
    outcomes.map((outcome) => outcome ?? { ok: false, error: late }),
    quorum,
    `Removing an upload of ${ref.key}`,
    ref,
  );
  await journalMissedUpload({ set, directory }, outcomes);
}

/**
 * Records in the heal journal (the list of missed writes) on which drives a change of an upload did not succeed. The
 * caller holds the upload's lock.
 */
export async function journalMissedUpload(
  { set, directory }: Pick<Upload, 'set' | 'directory'>,
  outcomes: readonly (Outcome<unknown> | undefined)[],
): Promise<void> {
  const missed = outcomes.flatMap((outcome, slot) => (outcome?.ok === true ? [] : [slot]));
  if (missed.length === 0) return;
  const notes = set.drives.flatMap((drive, slot) =>
    drive === undefined || missed.includes(slot)
      ? []
      : [outcomeOf(drive.noteMissed(missed, { volume: SYSTEM_VOLUME, path: directory }))],
  );
  await gather(notes, 1, { ...SHORT_GRACE, isWaitedFor: () => true });
}

/**
 * MinIO releases of 2016 and 2017 listed a key's uploads in the file `uploads.json` beside them. Removes that file once
 * the last upload is gone.
 */
async function removeOldList(drive: Drive, directory: string, lock: Held): Promise<void> {
  const names = await outcomeOf(drive.listDir(SYSTEM_VOLUME, directory));
  // If the removal fails, the orphaned file is harmless.
  if (names.ok && names.value.join() === 'uploads.json')
    await outcomeOf(lock.on(drive).remove(SYSTEM_VOLUME, `${directory}/uploads.json`));
}
