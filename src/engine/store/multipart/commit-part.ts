/** Moves the staged files of a part into its upload's directory. */
import { isStorageError, StorageError } from '../../../shared/base/index.js';
import { writeQuorum, type Held } from '../../cluster/index.js';
import { encodePartMeta, type PartMeta } from '../../../shared/format/index.js';
import type { StoreContext } from '../context.js';
import { outcomeOf } from '../outcomes.js';
import { requireWriteQuorum, type Outcome } from '../quorum.js';
import { journalMissedUpload, type Upload } from './upload.js';

/**
 * Throws upload-not-found, write-quorum, storage-full.
 *
 * @param failures for each drive of the erasure set: the error that kept it from staging the part, if any
 */
export async function commitPart(
  context: StoreContext,
  upload: Upload,
  transaction: string,
  failures: readonly (StorageError | undefined)[],
  meta: PartMeta,
  lock: Held,
): Promise<void> {
  const checked = await outcomeOf(Promise.resolve().then(() => lock.check()));
  const { set, directory, version, ref, info } = upload;
  const bytes = encodePartMeta(meta);
  const { dataShards, parityShards } = version.erasure;
  const quorum = writeQuorum(dataShards, parityShards);
  const votes = set.drives.map((drive, slot): Promise<Outcome<void>> => {
    const failure = checked.ok ? failures[slot] : checked.error;
    if (failure !== undefined || drive === undefined) {
      if (drive !== undefined) void outcomeOf(drive.settle(transaction));
      return Promise.resolve({ ok: false, error: failure });
    }
    return new Promise((resolve) => {
      context.driveQueues.run(drive, `${directory}/${meta.number}`, async () => {
        resolve(await outcomeOf(drive.commitPart(transaction, directory, version.dataDir, meta.number, bytes)));
        await outcomeOf(drive.settle(transaction));
      });
    });
  });
  if (!checked.ok) throw checked.error;
  const late = new StorageError('drive-timeout', 'The drive was slower than the others');
  const outcomes = (await context.driveQueues.outcomes(set.drives, votes, quorum)).map(
    (outcome): Outcome<void> => outcome ?? { ok: false, error: late },
  );
  const gone = outcomes.filter((outcome) => !outcome.ok && isStorageError(outcome.error, 'file-not-found')).length;
  if (set.size - gone < quorum) {
    throw new StorageError(
      'upload-not-found',
      `The upload of ${ref.key} was completed or aborted while a part was being uploaded`,
      { ...ref, uploadId: info.uploadId },
    );
  }
  requireWriteQuorum(outcomes, quorum, `Writing part ${meta.number} of ${ref.key}`, ref);
  await journalMissedUpload(upload, outcomes);
}
