/**
 * The scanner's part in replication. It finds changes that no sender was notified of, and removes the records of
 * deleted versions (tombstones) once every target has received the deletion.
 *
 * A sender is the background task that replicates one bucket to one target.
 */
import { awaitsDeletion, replicationRules } from '../../shared/bucket/index.js';
import { decodeVersion, isHidden, isPurged } from '../../shared/format/index.js';
import type { ScanHook, Store } from '../../engine/store/index.js';
import { pendingVersions, totalOf } from './pending.js';
import type { Senders } from './senders.js';

/** The scanner leaves younger changes alone, because they are most likely being sent. */
const AGE_MIN_MS = 60_000;

export function replicationScanHook(store: Pick<Store, 'records' | 'bucketSettings'>, senders: Senders): ScanHook {
  async function removeTombstone(bucket: string, key: string, versionId: string): Promise<void> {
    const settings = await store.bucketSettings(bucket);
    await store.records.update(bucket, key, versionId, (current) =>
      current !== undefined && isPurged(current.metaSys) && !awaitsDeletion(settings, current) ? 'remove' : undefined,
    );
  }

  return ({ bucket, settings, nowMs }) => {
    if (settings.versioning === 'unversioned') return undefined;
    const enabled = replicationRules(settings).filter(({ isEnabled }) => isEnabled);
    const arns = [...new Set(enabled.map(({ arn }) => arn))];
    return {
      visit(listed) {
        const { key } = listed;
        const work: Promise<unknown>[] = listed.versions
          .filter(
            (entry) =>
              !entry.header.isFreeVersion && isHidden(entry) && !awaitsDeletion(settings, decodeVersion(entry)),
          )
          .map(({ header }) => removeTombstone(bucket, key, header.versionId));
        for (const arn of arns) {
          const pending = totalOf(pendingVersions(settings, listed, arn));
          if (nowMs - pending.sinceMs >= AGE_MIN_MS)
            work.push(senders.deliver({ kind: 'found', bucket, key, arn, owed: pending }));
        }
        return work.length === 0 ? undefined : Promise.all(work).then(() => undefined);
      },
    };
  };
}
