/**
 * The changes that a heal makes on single drives. Many versions of an object share one transaction, because each
 * transaction rewrites the whole xl.meta.
 *
 * A slot is a drive's position in its erasure set.
 */
import { errorMessage, getOrInsert, isStorageError } from '../../../shared/base/index.js';
import type { Held } from '../../cluster/index.js';
import { together, type Drive, type OneChange, type StageResult } from '../../drive/index.js';
import { SYSTEM_VOLUME } from '../../../shared/format/index.js';
import { outcomeOf } from '../outcomes.js';
import type { Outcome } from '../quorum.js';
import { SEVERAL_MAX, takesSeveral } from '../commit/several.js';
import { stageOver } from '../commit/stage-over.js';
import type { VersionResult } from './heal-items.js';
import { createMissingDirectory } from './lost-buckets.js';
import type { HealSubject } from './survey.js';

/** The most versions to put into one transaction on these drives, when `count` versions are to be changed. */
export async function batchSize(drives: Iterable<Drive | undefined>, count: number): Promise<number> {
  return count > 1 && (await takesSeveral([...drives])) ? SEVERAL_MAX : 1;
}

/**
 * Applies the changes to the drive's xl.meta. The caller then calls `drive.settle`, which removes the transaction's
 * temporary files. Throws what the drive throws.
 */
export async function changeVersions(
  { set, volume, path, onLostBucket }: HealSubject,
  drive: Drive,
  transaction: string,
  changes: readonly OneChange[],
  lock: Held,
): Promise<void> {
  const stage = (): Promise<Outcome<StageResult>> =>
    outcomeOf(stageOver(drive, transaction, volume, path, together(changes), () => lock.signal.aborted));
  let staged = await stage();
  const lacksBucket = !staged.ok && isStorageError(staged.error, 'volume-not-found') && volume !== SYSTEM_VOLUME;
  if (lacksBucket && changes.some(({ kind }) => kind === 'put')) {
    // Create the bucket's directory on this drive. The bucket must exist, because a quorum of drives has the object.
    await outcomeOf(createMissingDirectory(set, set.drives.indexOf(drive), volume, onLostBucket, lock));
    staged = await stage();
  }
  if (!staged.ok) throw staged.error;
  await lock.on(drive).commit(transaction);
}

export interface StaleVersion {
  readonly versionId: string;
  /** Slots that missed its removal. */
  readonly holders: readonly number[];
  /** Why the version cannot be read, for the message if its removal fails. */
  readonly reason: string;
}

/** Removes versions from the drives that missed their removal. Returns the results by version ID. */
export async function removeVersions(
  subject: HealSubject,
  versions: readonly StaleVersion[],
  lock: Held,
): Promise<Map<string, VersionResult>> {
  const failures = new Map<string, Map<number, unknown>>();
  const removeOn = async (drive: Drive | undefined, slot: number): Promise<void> => {
    if (drive === undefined) return;
    const ids = versions.filter(({ holders }) => holders.includes(slot)).map(({ versionId }) => versionId);
    const size = await batchSize([drive], ids.length);
    while (ids.length > 0) {
      const changes = ids.splice(0, size).map((versionId) => ({ kind: 'remove', versionId }) as const);
      const transaction = subject.context.random.uuid();
      const removed = await outcomeOf(changeVersions(subject, drive, transaction, changes, lock));
      await outcomeOf(drive.settle(transaction));
      if (removed.ok) continue;
      for (const { versionId } of changes) getOrInsert(failures, versionId, () => new Map()).set(slot, removed.error);
    }
  };
  await Promise.all(subject.set.drives.map(removeOn));
  return new Map(
    versions.map(({ versionId, reason }): [string, VersionResult] => {
      const failed = failures.get(versionId);
      if (failed === undefined) return [versionId, { outcome: 'healed', reason: 'the missed deletion was applied' }];
      const [error] = failed.values();
      return [
        versionId,
        { outcome: 'failed', reason: `${reason}; removing it failed: ${errorMessage(error)}`, failures: failed },
      ];
    }),
  );
}
