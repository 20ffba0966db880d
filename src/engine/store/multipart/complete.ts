/**
 * CompleteMultipartUpload: the upload's record (its xl.meta) gets the list of parts and becomes the object's version,
 * and its data directory becomes the object's. A slot is a drive's position in its erasure set.
 */
import { PART_SIZE_MIN, isStorageError, StorageError } from '../../../shared/base/index.js';
import { isReplica } from '../../../shared/bucket/index.js';
import { writeQuorum, type Held } from '../../cluster/index.js';
import {
  encodeVersion,
  NULL_VERSION_ID,
  withShardIndex,
  UPLOAD_TARGET_KEY,
  type ObjectVersion,
} from '../../../shared/format/index.js';
import {
  checkPrecondition,
  lockName,
  modTimeAfter,
  nextModTime,
  underLock,
  withLock,
  type StoreContext,
} from '../context.js';
import { hasRebuildingDrive } from '../repair/rebuilding-drives.js';
import { healUpload } from './heal-upload.js';
import { rejectIfReplacingLocked } from '../locks.js';
import { LONG_GRACE, gather, outcomeOf } from '../outcomes.js';
import { markedIfOlder, supersedeOtherPools } from '../write/superseded.js';
import { writeOnlyCopy } from '../write/only-copy.js';
import type { ChangeRecorder } from '../write/change-recorder.js';
import { isHealable, restoreRedundancy } from '../write/redundancy.js';
import { reportingRemoval, type RemovalObserver } from '../write/removed-bytes.js';
import { DataQuorumError, runTransaction, type DriveChange, type TransactionResult } from '../commit/transaction.js';
import type { BodyMetadata, CompletePart, ObjectInfo, ObjectStore } from '../types.js';
import { removeWithSuccessor } from './abort.js';
import {
  healParts,
  resumedUpload,
  findSuccessor,
  isCompleted,
  isOldUpload,
  partsOf,
  type ReadVersioning,
} from './resume.js';
import { removeOutdatedParts, removeUnlistedFiles } from './outdated-parts.js';
import { readParts, type AgreedPart } from './part-metas.js';
import { findUpload, notFound, removeUpload, removeUploadAndCopies, uploadLock, type Upload } from './upload.js';

/** Metadata that only unfinished uploads have (which checksums the parts carry). */
const UPLOAD_ONLY_META = new Set(['x-minio-multipart-checksum', 'x-minio-multipart-checksum-type']);
const ACTUAL_SIZE_KEY = 'X-Minio-Internal-actual-size';

type CompleteOptions = Parameters<ObjectStore['completeUpload']>[4] &
  RemovalObserver & { readonly versioning: ReadVersioning; readonly recorder?: ChangeRecorder };

/**
 * Throws upload-not-found, part-order-invalid, part-invalid, part-too-small, object-locked, write-quorum, and what
 * `finalize` and the precondition throw.
 */
export async function completeUpload(
  context: StoreContext,
  bucket: string,
  key: string,
  uploadId: string,
  parts: readonly CompletePart[],
  options: CompleteOptions,
): Promise<ObjectInfo> {
  const known = await findUpload(context, bucket, key, uploadId);
  if (!isOldUpload(known)) {
    const attempt = (): Promise<ObjectInfo> =>
      withLock(context, uploadLock(known), async (lock) =>
        complete(context, await findUpload(context, bucket, key, uploadId), parts, options, lock),
      );
    return attempt().catch(async (error: unknown) => {
      const lacksRecord = isStorageError(error, 'write-quorum') && hasRebuildingDrive(known.set);
      if (!lacksRecord && !(error instanceof DataQuorumError)) throw error;
      // Heal the upload and try again. A drive that missed parts or is being rebuilt can then complete the write
      // quorum.
      const again = await outcomeOf(healUpload(context, known.set, known.directory, { isDryRun: false }).then(attempt));
      if (!again.ok) throw error;
      return again.value;
    });
  }
  const { directory } = await successorWith(context, known, parts, options);
  const info = await withLock(context, uploadLock({ directory }), async (lock) => {
    const successor = await findSuccessor(context, known);
    return successor === undefined || (await isCompleted(context, successor))
      ? undefined
      : complete(context, successor, parts, options, lock);
  });
  await removeOrphanedUpload(context, known);
  if (info === undefined) throw notFound(known.ref, uploadId);
  return info;
}

/** @param lock the upload's lock; without it, an abort or UploadPart could change the files being committed */
async function complete(
  context: StoreContext,
  upload: Upload,
  parts: readonly CompletePart[],
  options: CompleteOptions,
  lock: Held,
): Promise<ObjectInfo> {
  const there = await readParts(context, upload);
  if (there.size === 0) await rejectIfCompleted(context, upload, lock);
  const chosen = selectParts(upload, parts, await withClientEtags(upload, there, options));
  const bodyMetadata = await options.finalize(
    chosen.map(({ info }) => info),
    upload.info,
  );
  const { info, lacking } = await withLock(underLock(context, lock), lockName(upload.ref), (both) =>
    commit(context, upload, chosen, bodyMetadata, options, both),
  );
  const isReplaced = await cleanUp(context, upload, chosen, lock);
  // Heal the object before responding if a drive had the wrong copy of a part that was uploaded twice, or if an online
  // drive lacks parts, for example because it was replaced or unreachable during the upload.
  const { set, ref, version } = upload;
  if (isReplaced || lacking.some((slot) => isHealable(context, set, slot)))
    await restoreRedundancy(context, { set, ref, erasure: version.erasure, lacking });
  return info;
}

/**
 * Rewrites the requested parts of a pre-2021 upload into its successor, an upload in the current format (resume.ts).
 * Returns that successor.
 */
async function successorWith(
  context: StoreContext,
  old: Upload,
  parts: readonly CompletePart[],
  options: CompleteOptions,
): Promise<Upload> {
  const chosen = selectParts(old, parts, await withClientEtags(old, await partsOf(context, old), options));
  // Call `finalize` only to validate the request, so that a rejected completion rewrites no part.
  await options.finalize(
    chosen.map(({ info }) => info),
    old.info,
  );
  const successor = await resumedUpload(context, old, options.versioning);
  await healParts(
    context,
    old,
    successor,
    chosen.map(({ info }) => info.number),
  );
  return successor;
}

async function removeOrphanedUpload(context: StoreContext, old: Upload): Promise<void> {
  const removed = await outcomeOf(
    withLock(context, uploadLock(old), (lock) => removeWithSuccessor(context, old, lock)),
  );
  if (!removed.ok)
    context.log.warn('a completed legacy upload could not be removed', {
      bucket: old.ref.bucket,
      key: old.ref.key,
    });
}

/**
 * Detects an upload whose completion was interrupted after the object was committed. Removes what is left of it, and
 * throws upload-not-found, as for any completed upload.
 */
async function rejectIfCompleted(context: StoreContext, upload: Upload, lock: Held): Promise<void> {
  if (!(await isCompleted(context, upload))) return;
  await removeUpload(context, upload, lock);
  throw notFound(upload.ref, upload.info.uploadId);
}

/**
 * The parts with `info.etag` set to the ETag that the client received, which can differ from the stored one in `meta`.
 */
async function withClientEtags(
  upload: Upload,
  parts: ReadonlyMap<number, AgreedPart>,
  { etags }: Pick<CompleteOptions, 'etags'>,
): Promise<ReadonlyMap<number, AgreedPart>> {
  if (etags === undefined) return parts;
  const etagOf = await etags(upload.info);
  return new Map(
    [...parts].map(([number, part]) => [number, { ...part, info: { ...part.info, etag: etagOf(part.info.etag) } }]),
  );
}

/** The parts that the client lists, validated against the stored parts. */
export function selectParts(
  { ref, info }: Pick<Upload, 'ref' | 'info'>,
  wanted: readonly CompletePart[],
  parts: ReadonlyMap<number, AgreedPart>,
): AgreedPart[] {
  const { bucket, key } = ref;
  const fail = (
    code: 'part-order-invalid' | 'part-invalid' | 'part-too-small',
    message: string,
    partNumber?: number,
  ): never => {
    throw new StorageError(code, message, { bucket, key, uploadId: info.uploadId, partNumber });
  };
  if (wanted.length === 0) fail('part-invalid', 'A multipart upload requires at least one part');
  let before = 0;
  const chosen = wanted.map(({ number, etag, checksums }): AgreedPart => {
    if (number <= before)
      fail(
        'part-order-invalid',
        `Part ${number} is listed after part ${before}: parts must be in ascending order`,
        number,
      );
    before = number;
    const part = parts.get(number);
    if (part === undefined || part.info.etag !== etag.replaceAll('"', '').toLowerCase()) {
      return fail(
        'part-invalid',
        part === undefined
          ? `Part ${number} was never uploaded`
          : `Part ${number} has the ETag ${part.info.etag}, not ${etag}`,
        number,
      );
    }
    for (const [name, value] of checksums ?? []) {
      const stored = part.info.checksums.get(name) ?? part.info.checksums.get(name.toUpperCase());
      if (stored !== value) fail('part-invalid', `Part ${number} does not have the ${name} checksum ${value}`, number);
    }
    return part;
  });
  for (const { info: part } of chosen.slice(0, -1)) {
    if (part.actualSize < PART_SIZE_MIN) {
      fail(
        'part-too-small',
        `Part ${part.number} has ${part.actualSize} bytes; every part except the last must have at least ` +
          `${PART_SIZE_MIN}`,
        part.number,
      );
    }
  }
  return chosen;
}

/** The caller holds the locks of upload and object. `lacking`: the slots without all parts of the object. */
async function commit(
  context: StoreContext,
  upload: Upload,
  chosen: readonly AgreedPart[],
  bodyMetadata: BodyMetadata,
  options: CompleteOptions,
  lock: Held,
): Promise<{ readonly info: ObjectInfo; readonly lacking: readonly number[] }> {
  const { ref, set, directory } = upload;
  const { bucket, key, path } = ref;
  if (options.precondition !== undefined) await checkPrecondition(context, ref, options.precondition);
  const versionId = await versionIdOf(context, upload, options);
  await rejectIfReplacingLocked(context, ref, versionId);
  const others = await supersedeOtherPools(context, { ref, set, lock, versionId }, options.origin?.modTimeNs);
  const modTimeNs = options.origin?.modTimeNs ?? nextModTime(context, key, versionId, others.newestNs);
  let version = markedIfOlder({ ...finalVersion(upload, chosen, bodyMetadata, modTimeNs), versionId }, others);
  if (options.recorder !== undefined) version = await options.recorder.created(version);
  const { dataShards, parityShards, distribution } = version.erasure;
  const quorum = writeQuorum(dataShards, parityShards);
  const hasAllParts = set.drives.map((_, slot) => chosen.every(({ slots }) => slots.includes(slot)));
  const contributions = await contributionsOf(context, upload, chosen, hasAllParts, lock);
  const changes = (newestModTimeNs: bigint | undefined): DriveChange[] => {
    if (newestModTimeNs !== undefined && options.origin?.modTimeNs === undefined)
      version = { ...version, modTimeNs: modTimeAfter(ref.key, versionId, newestModTimeNs) };
    const entry = encodeVersion(version, { shardIndex: 1 });
    return set.drives.map((drive, slot): DriveChange => {
      if (contributions[slot] === 'nothing')
        return new StorageError('file-not-found', `The drive is missing parts of ${key}`, { drive: drive?.endpoint });
      return {
        kind: 'put',
        entry: withShardIndex(entry, distribution[slot] ?? 0),
        isLimited: true,
        ...(contributions[slot] === 'parts' && { dataFrom: `${directory}/${version.dataDir}` }),
      };
    });
  };
  const incomplete = hasAllParts.flatMap((isWhole, slot) => (isWhole ? [] : [slot]));
  const request = {
    bucket,
    key,
    id: context.random.uuid(),
    drives: set.drives,
    volume: bucket,
    path,
    quorum,
    lock,
    incomplete,
    // A drive that lacks a part still commits the metadata, so check separately that each part has a write quorum.
    hasDataQuorum: (taking: readonly number[]): boolean =>
      chosen.every(({ slots }) => slots.filter((slot) => taking.includes(slot)).length >= quorum),
  };
  const write = (): Promise<TransactionResult> =>
    runTransaction(
      context.driveQueues,
      {
        ...request,
        changes,
        ...(options.origin?.modTimeNs === undefined && { modTimeNs: () => version.modTimeNs }),
        what: `Completing the upload of ${key}`,
      },
      context.log,
    );
  const copy = { ref, set, lock, versionId, staysInPool: true, isAlone: others.areEmpty, record: version };
  const { missed } = await reportingRemoval(context, copy, options, () => writeOnlyCopy(context, copy, write));
  return { info: { ...version, key, isLatest: true }, lacking: [...new Set([...incomplete, ...missed])] };
}

/**
 * What each drive commits: `parts` (the record and its part files), only the `record`, or `nothing`. A drive that
 * missed a part would hold an incomplete copy, so it commits nothing if the complete drives make up a write quorum.
 * Otherwise it commits the record and whichever of the listed parts it has, and is healed afterwards.
 *
 * @param hasAllParts by slot: true if the drive has all parts that the client has listed
 */
async function contributionsOf(
  context: StoreContext,
  upload: Upload,
  chosen: readonly AgreedPart[],
  hasAllParts: readonly boolean[],
  lock: Held,
): Promise<('parts' | 'record' | 'nothing')[]> {
  const quorum = writeQuorum(upload.version.erasure.dataShards, upload.version.erasure.parityShards);
  if (hasAllParts.filter(Boolean).length >= quorum)
    return hasAllParts.map((isWhole) => (isWhole ? 'parts' : 'nothing'));
  const removals = hasAllParts.map((_, slot) => outcomeOf(removeOutdatedParts(context, upload, chosen, slot, lock)));
  const outcomes = await context.driveQueues.outcomes(upload.set.drives, removals, quorum);
  return outcomes.map((outcome) => (outcome?.ok !== true ? 'nothing' : outcome.value ? 'parts' : 'record'));
}

/** An upload that began before versioning was enabled becomes a new version; it must not overwrite the null version. */
async function versionIdOf(context: StoreContext, { version }: Upload, options: CompleteOptions): Promise<string> {
  if (version.versionId !== NULL_VERSION_ID || options.origin !== undefined || isReplica(version))
    return version.versionId;
  return (await options.versioning()) === 'enabled' ? context.random.uuid() : NULL_VERSION_ID;
}

function finalVersion(
  { version, info }: Upload,
  chosen: readonly AgreedPart[],
  bodyMetadata: BodyMetadata,
  modTimeNs: bigint,
): ObjectVersion {
  const actualSize = chosen.reduce((sum, { info: part }) => sum + part.actualSize, 0);
  const metaUser = new Map([...info.metaUser].filter(([name]) => !UPLOAD_ONLY_META.has(name.toLowerCase())));
  const metaSys = new Map([...info.metaSys].filter(([name]) => name.toLowerCase() !== UPLOAD_TARGET_KEY));
  return {
    ...version,
    modTimeNs,
    size: chosen.reduce((sum, { info: part }) => sum + part.size, 0),
    parts: chosen.map(({ meta }) => ({
      number: meta.number,
      size: meta.size,
      actualSize: meta.actualSize,
      ...(meta.index !== undefined && { index: meta.index }),
    })),
    metaUser: new Map([...metaUser, ...(bodyMetadata.metaUser ?? []), ['etag', bodyMetadata.etag]]),
    metaSys: new Map([...metaSys, ...(bodyMetadata.metaSys ?? []), [ACTUAL_SIZE_KEY, Buffer.from(String(actualSize))]]),
  };
}

/**
 * Removes the part metadata, the unused parts and the upload. A failure here only leaves orphaned data. Returns true if
 * some drive held the wrong copy of a part that was uploaded twice.
 */
async function cleanUp(
  context: StoreContext,
  upload: Upload,
  chosen: readonly AgreedPart[],
  lock: Held,
): Promise<boolean> {
  const { set, ref, version } = upload;
  const votes = set.drives.map((drive) =>
    outcomeOf(
      drive === undefined || context.driveQueues.refuse(drive) !== undefined
        ? Promise.resolve(false)
        : removeUnlistedFiles(drive, upload, chosen),
    ),
  );
  const outcomes = await gather(votes, writeQuorum(version.erasure.dataShards, version.erasure.parityShards), {
    ...LONG_GRACE,
    isWaitedFor: (slot) => set.drives[slot]?.state === 'online',
  });
  const removed = await outcomeOf(removeUploadAndCopies(context, upload, lock));
  if (!removed.ok)
    context.log.warn('a completed upload could not be removed; it will be removed when it expires', {
      bucket: ref.bucket,
      key: ref.key,
    });
  return outcomes.some((outcome) => outcome?.ok === true && outcome.value);
}
