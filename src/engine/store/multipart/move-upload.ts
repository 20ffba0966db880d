/**
 * Moves an open multipart upload to another pool; its ID stays valid. The parts are copied first, into a directory that
 * has no record (xl.meta) and is therefore invisible. The record follows under the upload's lock, and then the source
 * is removed.
 */
import { StorageError } from '../../../shared/base/index.js';
import { withCurrentDrives, type ErasureSet, type Held, type SetChooser } from '../../cluster/index.js';
import { SYSTEM_VOLUME, findName, targetOf, type ObjectVersion } from '../../../shared/format/index.js';
import { inUse, objectRef, setWithSpace, underLock, withLock, type ObjectRef, type StoreContext } from '../context.js';
import { readParts, type AgreedPart } from './part-metas.js';
import { findUploadIn, removeUpload, uploadInfoOf, uploadLock, writeUploadRecord, type Upload } from './upload.js';
import { onEachDrive, outcomeOf } from '../outcomes.js';
import { shapeFor } from '../commit/shape.js';
import { copyPart } from './copy-part.js';

/** The name of a file that keeps the copy's directory from being pruned as empty until the copy has a record. */
const PLACEHOLDER = 'moving';
/**
 * The number of made-up keys that are hashed to see whether all keys of one set belong to a single set of another pool.
 */
const SAMPLE_KEYS = 64;

/**
 * Returns the bytes that were moved, or undefined if the upload no longer exists. Throws what reads and writes throw,
 * and precondition-failed for an upload that cannot be moved. An upload from before 2021 must first be converted to the
 * current format (old-upload.ts).
 */
export function moveUpload(
  context: StoreContext,
  { set, directory }: Pick<Upload, 'set' | 'directory'>,
  signal?: AbortSignal,
): Promise<number | undefined> {
  const lockName = uploadLock({ directory });
  const move = async (moveLock: Held): Promise<number | undefined> => {
    const locked = <T>(work: (lock: Held) => Promise<T>): Promise<T> =>
      withLock(underLock(context, moveLock), lockName, work);
    const source = await findSource(context, withCurrentDrives(set), directory);
    if (source === undefined) return undefined;
    const target = await chooseTarget(context, source);
    const copied = new Map<number, AgreedPart>();
    const isOpen = async (): Promise<boolean> => (await findUploadIn(context, source)) !== undefined;
    try {
      if (!(await locked(async (lock) => (await isOpen()) && prepare(context, source, target, lock)))) return undefined;
      // Copy the parts without the upload's lock first, and ignore errors. The second round, under the lock, copies
      // what failed or arrived meanwhile, and throws the errors that persist.
      await outcomeOf(copyParts(context, { source, target, copied }, moveLock, signal));
      return await locked(async (lock) => {
        if (!(await isOpen())) return undefined;
        await copyParts(context, { source, target, copied }, lock, signal);
        await verifyParts(context, target, copied);
        await writeUploadRecord(context, target, lock);
        await onEachDrive(target.set, (drive) => lock.on(drive).remove(SYSTEM_VOLUME, `${directory}/${PLACEHOLDER}`));
        await removeUpload(context, source, lock);
        return [...copied.values()].reduce((sum, { meta }) => sum + meta.size, 0);
      });
    } finally {
      await outcomeOf(locked((lock) => removeIfUnrecorded(context, target, lock)));
    }
  };
  return withLock(context, `${lockName}/move`, move, signal);
}

async function findSource(context: StoreContext, set: ErasureSet, directory: string): Promise<Upload | undefined> {
  const unnamed: ObjectRef = { bucket: '', key: directory, path: directory };
  const version = await findUploadIn(context, { set, directory, ref: unnamed });
  if (version === undefined) return undefined;
  const name = directory.slice(directory.lastIndexOf('/') + 1);
  const [, bucket, key] = /^([^/]*)\/(.*)$/s.exec(targetOf(version) ?? '') ?? [];
  const ref = bucket === undefined || key === undefined ? unnamed : objectRef(bucket, key);
  return { ref, set, directory, version, info: uploadInfoOf(ref.key, name, version) };
}

async function chooseTarget(context: StoreContext, source: Upload): Promise<Upload> {
  const { version } = source;
  // The key determines the target set, but MinIO does not record the key of an upload. Use a made-up key of the same
  // source set then; `determinesSet` below checks that the real key must lead to the same target set.
  const ref = source.ref.bucket === '' ? { ...source.ref, path: equivalentKey(context, source) } : source.ref;
  const size = [...(await readParts(context, source)).values()].reduce((sum, { meta }) => sum + meta.size, 0);
  const set = await setWithSpace(context, ref, size, { preferred: [], except: source.set.poolIndex });
  const choosers = context.deployment.pools.flatMap((pool) => (pool.index === set.poolIndex ? pool.setIndexOf : []));
  if (source.ref.bucket === '' && !determinesSet(context, source.set, choosers))
    throw unmovable(source.directory, 'was begun by MinIO, which does not record its key, so its new set is unknown');
  const { erasure, metaSys } = shapeFor(set, ref, findName(version.metaUser, 'x-amz-storage-class'));
  const kept = [...version.metaSys].filter(([name]) => name.toLowerCase() !== 'x-minio-internal-erasure-upgraded');
  const record: ObjectVersion = { ...version, erasure, size: 0, parts: [], metaSys: new Map([...kept, ...metaSys]) };
  return { ...source, set, version: record };
}

/** Made-up sample keys that hash to this set. */
function* keysOf({ deployment }: StoreContext, { poolIndex, setIndex }: ErasureSet): Generator<string, void> {
  const pool = deployment.pools[poolIndex];
  for (let i = 0, found = 0; pool !== undefined && found < SAMPLE_KEYS; i++) {
    if (pool.setIndexOf(`key-${i}`) !== setIndex) continue;
    found++;
    yield `key-${i}`;
  }
}

function equivalentKey(context: StoreContext, { set, directory }: Upload): string {
  return keysOf(context, set).next().value ?? directory;
}

/**
 * True if each pool in `to` hashes all keys of the set `from` to a single one of its own sets, judged by sample keys.
 * That is the case, for example, if the target pool has 2 sets and the source pool has 4.
 */
export function determinesSet(context: StoreContext, from: ErasureSet, to: readonly SetChooser[]): boolean {
  const keys = [...keysOf(context, from)];
  return to.every((setIndexOf) => new Set(keys.map((key) => setIndexOf(key))).size === 1);
}

function unmovable(directory: string, reason: string): StorageError {
  return new StorageError(
    'precondition-failed',
    `The multipart upload ${directory} ${reason}. Complete or abort it, then start the decommission again`,
  );
}

/**
 * Removes the copies that an interrupted move left, creates the target's directory, and returns true.
 *
 * If the interrupted move had finished its copy in a pool with a lower index than the source, clients already use that
 * copy, because lookups take the pool with the lowest index. The source is then removed instead, and the result is
 * false.
 */
async function prepare(context: StoreContext, source: Upload, target: Upload, lock: Held): Promise<boolean> {
  for (const set of candidateSets(context, source)) {
    if ((await findUploadIn(context, { ...source, set })) !== undefined && set.poolIndex < source.set.poolIndex) {
      await removeUpload(context, source, lock);
      return false;
    }
    await removeUpload(context, { ...source, set }, lock);
  }
  const placeholder = `${target.directory}/${PLACEHOLDER}`;
  await onEachDrive(target.set, (drive) => lock.on(drive).writeFile(SYSTEM_VOLUME, placeholder, new Uint8Array()));
  return true;
}

/** The sets of other pools to which an earlier move could have copied the upload. */
function candidateSets(context: StoreContext, source: Upload): ErasureSet[] {
  const key = source.ref.bucket === '' ? equivalentKey(context, source) : source.ref.path;
  return inUse(context).pools.flatMap((pool) =>
    pool.index === source.set.poolIndex ? [] : (pool.sets[pool.setIndexOf(key)] ?? []),
  );
}

async function copyParts(
  context: StoreContext,
  { source, target, copied }: { source: Upload; target: Upload; copied: Map<number, AgreedPart> },
  lock: Held,
  signal: AbortSignal | undefined,
): Promise<void> {
  const { set, version, directory } = source;
  for (const [number, part] of await readParts(context, source)) {
    const before = copied.get(number)?.meta;
    if (before?.etag === part.meta.etag && before.modTimeNs === part.meta.modTimeNs) continue;
    const files = { set, version, slots: part.slots, volume: SYSTEM_VOLUME, path: directory, dataDir: version.dataDir };
    copied.delete(number);
    await copyPart(context, files, part.meta, target, lock, signal);
    copied.set(number, part);
  }
}

async function verifyParts(
  context: StoreContext,
  target: Upload,
  copied: ReadonlyMap<number, AgreedPart>,
): Promise<void> {
  const present = await readParts(context, target);
  for (const [number, { meta }] of copied)
    if (present.get(number)?.meta.etag !== meta.etag)
      throw new StorageError(
        'checksum-mismatch',
        `Part ${number} is missing from the copy of upload ${target.directory}`,
      );
}

async function removeIfUnrecorded(context: StoreContext, target: Upload, lock: Held): Promise<void> {
  if ((await findUploadIn(context, target)) === undefined) await removeUpload(context, target, lock);
}
