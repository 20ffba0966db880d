/** Removes versions from drives that missed their removal. */
import { errorMessage } from '../../../shared/base/index.js';
import { outcomeOf } from '../outcomes.js';
import { changeDrive } from './change-drive.js';
import type { VersionResult } from '../repair/heal-items.js';
import type { DanglingVersion } from '../repair/heal-options.js';

/** The caller holds the object's lock, and knows that exactly these drives missed what happened to it. */
export async function removeStale({
  subject,
  lock,
  entry,
  holders,
  result,
}: DanglingVersion): Promise<Pick<VersionResult, 'outcome' | 'reason' | 'failures'>> {
  const { context, set } = subject;
  const transaction = context.random.uuid();
  const { versionId } = entry.header;
  const failures = new Map<number, unknown>();
  await Promise.all(
    holders.map(async (slot) => {
      const drive = set.drives[slot];
      if (drive === undefined) return;
      const removed = await outcomeOf(
        changeDrive(drive, transaction, { subject, lock }, { kind: 'remove', versionId }),
      );
      if (!removed.ok) failures.set(slot, removed.error);
    }),
  );
  const [failed] = failures.values();
  if (failed === undefined) return { outcome: 'healed', reason: 'the missed deletion was applied' };
  return {
    outcome: 'failed',
    reason: `${result.reason}; removing it failed: ${errorMessage(failed)}`,
    failures,
  };
}
