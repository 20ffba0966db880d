/**
 * One task of a running batch job, for one erasure set or the whole bucket. It iterates over the keys, retries the work
 * for each version, and counts the outcomes.
 */
import { errorMessage, isRejectionStatus, isStorageError, pause } from '../../shared/base/index.js';
import { clientSize } from '../../engine/content/index.js';
import { encodeObjectPath } from '../../shared/format/index.js';
import type { Task } from '../../engine/jobs/index.js';
import { walkSet, type VersionInfo } from '../../engine/store/index.js';
import type { Definition } from './definition/definition.js';
import { KEYS_AT_ONCE, localLister, visibleVersions, walkListing, type KeyVersions } from './keys.js';
import { ItemDenied, type Starter } from './permissions.js';
import { BatchError, type BatchRunTools } from './types.js';

export interface Item {
  readonly key: string;
  readonly versionId: string | undefined;
  readonly isDeleteMarker: boolean;
  readonly bytes: number;
}

export const itemOf = (version: VersionInfo): Item => ({
  key: version.key,
  versionId: version.versionId,
  isDeleteMarker: version.kind === 'delete-marker',
  bytes: version.kind === 'object' ? clientSize(version) : 0,
});

interface RunOptions<D> {
  readonly tools: BatchRunTools;
  readonly task: Task;
  readonly definition: D;
  readonly starter: Starter;
  /** Ages are measured from this time. */
  readonly startedMs: number;
  /** True if each set has its own task; otherwise one task lists the whole bucket. */
  readonly isBySet: boolean;
}

export class Run<D extends Definition> {
  constructor(readonly options: RunOptions<D>) {}

  walkLocal(visit: (key: KeyVersions<VersionInfo>) => Promise<void>): Promise<void> {
    const { tools, task, definition, isBySet } = this.options;
    const { bucket, prefixes } = definition;
    const listing = { bucket, prefixes, list: localLister(tools.store, bucket) };
    if (!isBySet) return walkListing(task, listing, visit);
    const { pools } = tools.deployment;
    // A pool was added since the job started, and keys may have moved there. Each task therefore lists the whole
    // bucket, and visits only the keys that hash to its own erasure set.
    if (pools.length > 1)
      return walkListing(task, listing, async (listed) => {
        const { poolIndex, setIndex } = task.set;
        if (pools[poolIndex]?.setIndexOf(encodeObjectPath(listed.key)) === setIndex) await visit(listed);
      });
    return walkSet(task, {
      ranges: prefixes.map((prefix) => ({ bucket, prefix })),
      concurrency: KEYS_AT_ONCE,
      visit: ({ key, versions }) => visit({ key, versions: visibleVersions(key, versions) }),
    });
  }

  /**
   * Does the work for one version, with retries, and counts the outcome.
   * @param work returns `skipped` if the version no longer exists or is no longer selected
   * @param checkPeer called before a failure is recorded. It throws to end the job if the remote bucket cannot be used,
   * because every other version would fail too.
   */
  async attempt(item: Item, work: () => Promise<'done' | 'skipped'>, checkPeer?: () => Promise<void>): Promise<void> {
    const { task, definition } = this.options;
    for (let attempt = 1; ; attempt++) {
      try {
        const outcome = await work();
        if (outcome === 'done') task.done({ objects: 1, bytes: item.bytes });
        if (outcome === 'done' && item.isDeleteMarker) task.count('deleteMarkers');
        return;
      } catch (error) {
        // These errors are not about this version, so they end the task instead of counting as a failed item. After a
        // lost write quorum, the job waits and later continues at this key.
        if (
          task.signal.aborted ||
          error instanceof BatchError ||
          isStorageError(error, 'write-quorum', 'bucket-not-found')
        )
          throw error;
        if (isStorageError(error, 'object-not-found', 'version-not-found', 'delete-marker')) return;
        if (attempt >= definition.retry.attempts || isPermanent(error)) {
          await checkPeer?.();
          return this.#fail(item, errorMessage(error));
        }
        task.count('retries');
        await pause(definition.retry.delayMs, task.signal);
      }
    }
  }

  #fail({ key, versionId, isDeleteMarker, bytes }: Item, reason: string): void {
    const { task, definition } = this.options;
    const isCounted = task.fail({ bucket: definition.bucket, key, versionId, reason }, bytes);
    if (isCounted && isDeleteMarker) task.count('deleteMarkersFailed');
  }
}

function isPermanent(error: unknown): boolean {
  const { name, status = 500, code } = error as Error & { status?: number; code?: unknown };
  return (
    error instanceof ItemDenied ||
    name === 'TransferRefusal' ||
    isStorageError(error, 'object-locked', 'key-wrong', 'kms-key-missing', 'kms-key-unknown', 'object-on-tier') ||
    isRejectionStatus(status, code)
  );
}
