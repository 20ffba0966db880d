/** Healing over a test set's drives, with timers that run faster. */
import { Activity } from '../../../src/engine/store/activity.js';
import { DamageNotices } from '../../../src/engine/store/heal/damage-notices.js';
import { StoreHealing } from '../../../src/engine/store/heal/healing.js';
import type { Schedule } from '../../../src/shared/base/index.js';
import { isBucketName } from '../../../src/shared/bucket/bucket-name.js';
import type { HealItem } from '../../../src/engine/store/repair/types.js';
import type { TestSet } from './test-set.js';
import { memoryDocuments } from '../doubles/memory-documents.js';

const FASTER = 50;

/** Every pause takes a fiftieth of its time. */
export const fastPause: Schedule = (callback, delayMs) => {
  const timer = setTimeout(callback, delayMs / FASTER);
  return () => clearTimeout(timer);
};

/** A healing service that gets the damage reports of the test set's operations. */
export function healingOf(testSet: TestSet): StoreHealing {
  const listBuckets = async (): Promise<{ name: string; createdMs: number }[]> => {
    const volumes = await testSet.drives.find((_, slot) => testSet.faulty[slot]!.state === 'online')!.listVolumes();
    return volumes.flatMap(({ name, createdMs = 0 }) => (isBucketName(name) ? { name, createdMs } : []));
  };
  // Discard every document that the healing service stores.
  const files = new Map<string, Uint8Array>();
  const objects = memoryDocuments(files, { onAccess: () => files.clear() });
  const notices = new DamageNotices();
  testSet.context = { ...testSet.context, notices };
  return new StoreHealing({
    context: testSet.context,
    notices,
    listBuckets,
    schedule: fastPause,
    objects,
    activity: new Activity(testSet.context.clock),
  });
}

/** The damage that a deep heal of all objects would repair. */
export async function wanting(healing: StoreHealing): Promise<HealItem[]> {
  const items: HealItem[] = [];
  for await (const item of healing.heal({}, { recursive: true, isDryRun: true, scan: 'deep', remove: false }))
    if (item.outcome !== 'ok') items.push(item);
  return items;
}

/**
 * Counts the heal journal entries for all drives, or only for the drive in `slot`. Pass `slot` for an exact count,
 * because on a busy machine other drives may have missed writes too.
 */
export async function journalEntries(testSet: TestSet, slot?: number): Promise<number> {
  const lists = await Promise.all(testSet.drives.map((drive) => drive.listMissed(1000)));
  return lists.flat().reduce((sum, missed) => sum + (slot === undefined || missed.slot === slot ? missed.count : 0), 0);
}
