/**
 * Prepares an upload that a MinIO release before 2021 began for a move to another pool. Its parts are rewritten into
 * its successor, an upload in the current format with the same upload ID (multipart/resume.ts). The old upload is then
 * removed, and only the successor moves.
 */
import { posix } from 'node:path';

import { StorageError, isStorageError } from '../../../shared/base/index.js';
import {
  MULTIPART_FOLDER,
  NULL_VERSION_ID,
  isUploadsFolderName,
  oldUploadsFolder,
  uploadUuid,
  UPLOAD_TARGET_KEY,
  targetOf,
  type ObjectVersion,
} from '../../../shared/format/index.js';
import type { Held, SetChooser } from '../../cluster/index.js';
import { objectRef, withLock, type ObjectRef, type StoreContext } from '../context.js';
import { findSuccessor, healParts, isOldUpload, successorDirectory } from './resume.js';
import {
  findUploadIn,
  isSuccessorName,
  removeUpload,
  uploadInfoOf,
  uploadLock,
  writeUploadRecord,
  type Upload,
} from './upload.js';
import { shapeFor } from '../commit/shape.js';
import { determinesSet } from './move-upload.js';

type Location = Pick<Upload, 'set' | 'directory'>;

/**
 * Returns the directory to move for this upload; an upload from before 2021 is first rewritten into its successor.
 * Undefined if there is nothing to move: the upload has ended, it is a successor that will move when its old upload is
 * processed, or it must stay behind (`unmovableReason`). Throws what reads and writes throw.
 */
export async function movableDirectory(context: StoreContext, location: Location): Promise<string | undefined> {
  const upload = await uploadAt(context, location);
  if (upload === undefined) return undefined;
  if (!isOldUpload(upload)) return (await continuesOldUpload(context, upload)) ? undefined : upload.directory;
  return withLock(context, uploadLock(upload), async (lock) => {
    if ((await findUploadIn(context, upload)) === undefined) return undefined;
    const existing = await findSuccessor(context, upload);
    const leaving = await context.leavingPools();
    const targets = context.deployment.pools.flatMap((pool) => (leaving.has(pool.index) ? [] : pool.setIndexOf));
    const reason = existing === undefined ? unmovableReason(context, upload, targets) : undefined;
    if (reason !== undefined) {
      // Leave the upload behind instead of failing. It never expires and cannot be aborted without its key, so it would
      // block the decommission forever.
      context.log.warn(`a multipart upload from before 2021 stays in the decommissioned pool: ${reason}`, {
        upload: upload.directory,
      });
      return undefined;
    }
    const successor = await rewrite(context, upload, existing, lock).catch((error: unknown) => {
      if (!isStorageError(error, 'storage-full')) throw error;
      // storage-full would end the whole decommission. Use another code, because a later attempt can succeed: the
      // successor is written to the pool being emptied, which gains space as its objects move out.
      throw new StorageError(
        'precondition-failed',
        `The upload ${upload.directory} cannot be converted: ${error.message}`,
      );
    });
    await removeUpload(context, upload, lock);
    return successor.directory;
  });
}

async function uploadAt(context: StoreContext, { set, directory }: Location): Promise<Upload | undefined> {
  const unnamed: ObjectRef = { bucket: '', key: directory, path: directory };
  const version = await findUploadIn(context, { set, directory, ref: unnamed });
  if (version === undefined) return undefined;
  // MinIO releases of 2016 and 2017 named the parent directory `<bucket>/<key>` instead of hashing the two.
  const parent = posix.dirname(directory).slice(MULTIPART_FOLDER.length + 1);
  const [, bucket, key] =
    /^([^/]*)\/(.*)$/s.exec(isUploadsFolderName(parent) ? (targetOf(version) ?? '') : parent) ?? [];
  const ref = bucket === undefined || key === undefined ? unnamed : objectRef(bucket, key);
  return { ref, set, directory, version, info: uploadInfoOf(ref.key, posix.basename(directory), version) };
}

async function continuesOldUpload(context: StoreContext, { ref, set, directory }: Upload): Promise<boolean> {
  const name = posix.basename(directory);
  if (!isSuccessorName(name)) return false;
  const parents = [posix.dirname(directory), ...(ref.bucket === '' ? [] : [oldUploadsFolder(ref.bucket, ref.path)])];
  const found = await Promise.all(
    parents.map((parent) => findUploadIn(context, { ref, set, directory: `${parent}/${uploadUuid(name)}` })),
  );
  return found.some((version) => version !== undefined);
}

function unmovableReason(context: StoreContext, upload: Upload, targets: readonly SetChooser[]): string | undefined {
  if ([...upload.version.metaSys.keys()].some((name) => /encryption|compression/i.test(name)))
    return 'it is encrypted or compressed, so it cannot be continued';
  return isSetKnown(context, upload, targets)
    ? undefined
    : 'its key is not recorded, so its new erasure set is unknown';
}

function isSetKnown(context: StoreContext, { ref, set }: Upload, targets: readonly SetChooser[]): boolean {
  return ref.bucket !== '' || determinesSet(context, set, targets);
}

/**
 * Predicts, without changing anything, what a move to the pools `targets` would do with the upload. `stays`: the upload
 * is left behind. `stops-move`: the upload cannot be moved, and makes the decommission fail. Throws read-quorum.
 */
export async function fateOfUpload(
  context: StoreContext,
  location: Location,
  targets: readonly SetChooser[],
): Promise<'moves' | 'stays' | 'stops-move'> {
  const upload = await uploadAt(context, location);
  if (upload === undefined) return 'moves';
  if (!isOldUpload(upload)) return isSetKnown(context, upload, targets) ? 'moves' : 'stops-move';
  const isContinued = (await findSuccessor(context, upload)) !== undefined;
  return isContinued || unmovableReason(context, upload, targets) === undefined ? 'moves' : 'stays';
}

/** Returns the successor, with every part that can still be read. The client must upload the others again. */
async function rewrite(context: StoreContext, old: Upload, existing: Upload | undefined, lock: Held): Promise<Upload> {
  const successor = existing ?? (await beginSuccessor(context, old, lock));
  for (const { number } of old.version.parts)
    await healParts(context, old, successor, [number]).catch((error: unknown) => {
      if (!isStorageError(error, 'part-invalid')) throw error;
      context.log.warn('a lost part of a multipart upload was not moved', { upload: old.directory, part: number });
    });
  return successor;
}

/**
 * Creates the successor. Unlike a successor that a client's request creates, this one keeps the old upload's start
 * time, and does not record the object's key if that is unknown.
 */
async function beginSuccessor(context: StoreContext, old: Upload, lock: Held): Promise<Upload> {
  const { ref, set, info } = old;
  const { erasure, metaSys } = shapeFor(set, ref, undefined);
  const target = ref.bucket === '' ? [] : [[UPLOAD_TARGET_KEY, Buffer.from(`${ref.bucket}/${ref.key}`)] as const];
  const version: ObjectVersion = {
    kind: 'object',
    versionId: NULL_VERSION_ID,
    modTimeNs: old.version.modTimeNs,
    size: 0,
    dataDir: info.uploadId,
    erasure,
    parts: [],
    metaUser: info.metaUser,
    metaSys: new Map([...metaSys, ...info.metaSys, ...target]),
  };
  const successor = { ref, set, directory: successorDirectory(old), version };
  await writeUploadRecord(context, successor, lock);
  return { ...successor, info: uploadInfoOf(ref.key, info.uploadId, version) };
}
