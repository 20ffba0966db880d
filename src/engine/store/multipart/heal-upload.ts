/**
 * Heals a multipart upload in progress: its record (its xl.meta) like an object, then each part that a read quorum
 * agrees on. A part is rebuilt without a lock, and added only if the client has not replaced it meanwhile. A slot is a
 * drive's position in its erasure set.
 */
import { isStorageError, StorageError } from '../../../shared/base/index.js';
import { withCurrentDrives, type ErasureSet, type Held } from '../../cluster/index.js';
import type { ChangedName, Drive } from '../../drive/index.js';
import {
  LEGACY_DATA_DIR,
  MULTIPART_FOLDER,
  SYSTEM_VOLUME,
  encodePartMeta,
  type ObjectVersion,
} from '../../../shared/format/index.js';
import { withLock, type StoreContext } from '../context.js';
import { readParts, type AgreedPart } from './part-metas.js';
import { findUploadIn, uploadInfoOf, uploadLock, type Upload } from './upload.js';
import { outcomeOf } from '../outcomes.js';
import { storedPart } from '../read/stored-part.js';
import { failureReason } from '../repair/heal-items.js';
import { healObject } from '../repair/heal-object.js';
import type { ObjectHealOptions } from '../repair/heal-options.js';
import { rebuildParts } from '../repair/rebuild.js';
import type { HealDrive, HealItem, MissedObject } from '../repair/types.js';

type UploadHealOptions = Pick<ObjectHealOptions, 'isDryRun' | 'signal'>;

export function isUploadDirectory({ volume, path }: ChangedName): boolean {
  return volume === SYSTEM_VOLUME && path.startsWith(`${MULTIPART_FOLDER}/`);
}

/**
 * False for an upload that MinIO began before 2023. There, each drive's record lists the parts that this drive has, so
 * the record cannot be healed from the other drives.
 */
export function isHealableUpload({ dataDir, parts }: ObjectVersion): boolean {
  return dataDir !== LEGACY_DATA_DIR && parts.length === 0;
}

/** Returns one item, or none if the upload has ended or cannot be healed. Throws read-quorum, aborted, timed-out. */
export async function healUpload(
  context: StoreContext,
  set: ErasureSet,
  directory: string,
  { isDryRun, signal }: UploadHealOptions,
): Promise<HealItem[]> {
  const upload = await uploadIn(context, set, directory);
  if (upload === undefined || !isHealableUpload(upload.version)) return [];
  const subject = { context, set: upload.set, volume: SYSTEM_VOLUME, path: directory };
  const [record] = await healObject(subject, { isDryRun, scan: 'normal', signal });
  if (record === undefined || record.outcome === 'dangling') return [];
  const lacking = new Set<number>();
  const failures = new Map<number, unknown>();
  for (const part of (await readParts(context, upload)).values()) {
    const targets = new Map<number, Drive>();
    for (const [slot, drive] of upload.set.drives.entries())
      if (drive?.state === 'online' && !part.slots.includes(slot) && !failures.has(slot)) targets.set(slot, drive);
    for (const slot of targets.keys()) lacking.add(slot);
    if (isDryRun || targets.size === 0) continue;
    for (const [slot, error] of await healPart(context, upload, part, targets, signal)) failures.set(slot, error);
  }
  if (failures.size > 0 && (await uploadIn(context, set, directory)) === undefined) return [];
  return [withParts(record, lacking, failures, isDryRun)];
}

/**
 * Heals the changes of an upload that drives have missed: its creation, its parts or its removal. Then calls `confirm`,
 * which removes the upload's entries from the heal journal (the list of missed changes). Its second argument has the
 * slots that are still not healed, whose entries stay. Throws as `healUpload` does.
 */
export async function healMissedUpload(
  context: StoreContext,
  { set, path: directory, slots }: MissedObject,
  confirm: NonNullable<ObjectHealOptions['confirm']>,
): Promise<HealItem[]> {
  const healed = await outcomeOf(healUpload(context, set, directory, { isDryRun: false }));
  if (!healed.ok && !isStorageError(healed.error, 'read-quorum')) throw healed.error;
  await withLock(context, uploadLock({ directory }), async (lock) => {
    const found = await outcomeOf(uploadIn(context, set, directory));
    if (!found.ok) {
      // An interrupted creation or removal can leave an upload that no heal makes readable. With all drives healthy,
      // drop its journal entries and let it expire.
      if (set.drives.every((drive) => drive?.state === 'online' && !set.isHealing(drive))) await confirm([], new Set());
      return;
    }
    const [item] = found.value === undefined ? [] : await healUpload(context, set, directory, { isDryRun: true });
    const behind = new Set<number>();
    for (const slot of slots) {
      const isDone =
        found.value === undefined
          ? await removeDirectory(set.drives[slot], directory, lock)
          : item === undefined || item.drives[slot]?.before === 'ok';
      if (!isDone) behind.add(slot);
    }
    // Check that the lock is still held. If it was lost, a new holder may have recorded another missed change in the
    // journal entry that `confirm` removes.
    await lock.check();
    await confirm([], behind);
  });
  return healed.ok ? healed.value : [];
}

async function removeDirectory(drive: Drive | undefined, directory: string, lock: Held): Promise<boolean> {
  if (drive?.state !== 'online') return false;
  const removed = await outcomeOf(lock.on(drive).remove(SYSTEM_VOLUME, directory));
  return removed.ok || isStorageError(removed.error, 'file-not-found');
}

async function uploadIn(context: StoreContext, set: ErasureSet, directory: string): Promise<Upload | undefined> {
  const location = {
    ref: { bucket: SYSTEM_VOLUME, key: directory, path: directory },
    set: withCurrentDrives(set),
    directory,
  };
  const version = await findUploadIn(context, location);
  return version && { ...location, version, info: uploadInfoOf(directory, '', version) };
}

/** Returns the errors by slot. */
async function healPart(
  context: StoreContext,
  upload: Upload,
  { meta, slots }: AgreedPart,
  targets: ReadonlyMap<number, Drive>,
  signal: AbortSignal | undefined,
): Promise<ReadonlyMap<number, unknown>> {
  const { set, directory, version } = upload;
  const { dataDir } = version;
  const { number } = meta;
  const stored = storedPart({ set, version, slots, volume: SYSTEM_VOLUME, path: directory, dataDir }, meta);
  const sources = stored.shards.map((shard) => ({ ...shard, state: 'ok' as const, goodParts: new Set([number]) }));
  const transaction = context.random.uuid();
  try {
    const job = { ...stored, sources, targets, transaction, latency: context.dataLatency, signal };
    const failures = new Map((await rebuildParts(job)).failures);
    const partLock = `${uploadLock(upload)}/${number}`;
    const commit = async (lock: Held): Promise<void> => {
      const now = (await readParts(context, upload, { first: number, last: number })).get(number);
      if (now?.meta.modTimeNs !== meta.modTimeNs || !slots.every((slot) => now.slots.includes(slot)))
        throw new StorageError('part-invalid', `part ${number} changed while it was healed`);
      for (const [slot, drive] of targets) {
        if (failures.has(slot)) continue;
        const added = await outcomeOf(
          lock.on(drive).commitPart(transaction, directory, dataDir, number, encodePartMeta(meta)),
        );
        if (!added.ok) failures.set(slot, added.error);
      }
    };
    await withLock(context, uploadLock(upload), () => withLock(context, partLock, commit, signal), signal, 'read');
    return failures;
  } catch (error) {
    if (!(error instanceof StorageError) || error.code === 'aborted') throw error;
    return new Map([...targets.keys()].map((slot) => [slot, error]));
  } finally {
    await Promise.all([...targets.values()].map((drive) => outcomeOf(drive.settle(transaction))));
  }
}

/** The heal result of the upload's record, extended with the drives that lacked parts and with the parts' failures. */
function withParts(
  record: HealItem,
  lacking: ReadonlySet<number>,
  failures: ReadonlyMap<number, unknown>,
  isDryRun: boolean,
): HealItem {
  if (lacking.size === 0) return record;
  const drives = record.drives.map((drive): HealDrive => {
    if (!lacking.has(drive.slot)) return drive;
    const failure = failures.get(drive.slot);
    return {
      ...drive,
      before: 'missing',
      after: isDryRun || failure !== undefined ? 'missing' : drive.after,
      ...(failure !== undefined && failureReason(failure)),
    };
  });
  const [failure] = failures.values();
  if (failure !== undefined) return { ...record, drives, outcome: 'failed', reason: failureReason(failure).reason };
  return { ...record, drives, ...(record.outcome === 'ok' && { outcome: isDryRun ? 'healable' : 'healed' }) };
}
