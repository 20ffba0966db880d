/**
 * One pass (a sweep) over the tier journal, which resolves its entries, whichever node wrote them. The journal lists
 * the tier work that must survive a crash: uploads to a tier, the remote objects of deleted buckets, and restores.
 */
import { isStorageError, mapInOrder } from '../../../shared/base/index.js';
import { SYSTEM_VOLUME } from '../../../shared/format/index.js';
import { unshared, type Guard } from '../../cluster/index.js';
import { bucketLock, objectRef, withLock } from '../context.js';
import { keyVersions } from '../commit/key-versions.js';
import { dueActions, NO_TIER_RULES } from './due.js';
import type { JournalEntry, RemoteObject } from './journal.js';
import { KEY_CONCURRENCY } from './key-queue.js';
import { withWorkLock, type KeyWorkContext } from './key-work.js';
import { RemoteReferences } from './remote-deletion.js';

/**
 * A tier can still complete a request after its sender died, so the remote object of an interrupted upload is deleted
 * twice. This is the delay before the second deletion.
 */
const LATE_UPLOAD_MS = 60_000;

export class JournalSweep {
  /** By the path of a journal entry: when the entry's remote object was first deleted. */
  #deletedMs = new Map<string, number>();
  /**
   * The tiers that failed in this sweep. Their other entries are left to the next sweep, because each attempt could
   * last until a timeout.
   */
  readonly #failedTiers = new Set<string>();

  constructor(
    private readonly tools: KeyWorkContext,
    private readonly enqueue: (bucket: string, key: string) => void,
  ) {}

  /** Returns the number of entries that remain. Throws read-quorum, aborted. */
  async run(signal: AbortSignal): Promise<number> {
    const { journal, onFailure } = this.tools;
    const remaining = new Set<string>();
    this.#failedTiers.clear();
    const resolve = async (path: string): Promise<void> => {
      try {
        const entry = await journal.read(path);
        if (entry === undefined) return;
        if (await this.#resolve(path, entry, signal)) return await journal.remove(path);
      } catch (error) {
        if (signal.aborted) throw error;
        if (!isStorageError(error, 'timed-out')) onFailure({ bucket: SYSTEM_VOLUME, key: path }, error);
      }
      remaining.add(path);
    };
    for await (const _ of mapInOrder(journal.paths(), KEY_CONCURRENCY, resolve)) signal.throwIfAborted();
    this.#deletedMs = new Map([...this.#deletedMs].filter(([path]) => remaining.has(path)));
    return remaining.size;
  }

  /** True if the entry is no longer needed. */
  async #resolve(path: string, entry: JournalEntry, signal: AbortSignal): Promise<boolean> {
    const { context } = this.tools;
    const { bucket } = entry;
    if (entry.kind === 'restore') {
      const versions = await keyVersions(context, objectRef(bucket, entry.key));
      const isOngoing = dueActions(context, NO_TIER_RULES, entry.key, versions).some(({ kind }) => kind === 'restore');
      if (isOngoing) this.enqueue(bucket, entry.key);
      return !isOngoing;
    }
    if (entry.kind === 'bucket') {
      // Waits for the deletion of the bucket to end.
      await withLock(context, bucketLock(bucket), () => Promise.resolve(), signal, 'read');
      const guard = unshared('no transition can give a version one of these remote objects again');
      let isDone = true;
      for (const object of entry.objects)
        if ((await this.#delete(bucket, object, signal, guard)) === 'undecided') isDone = false;
      return isDone;
    }
    const nowMs = context.clock.monotonicMs();
    const deletedMs = this.#deletedMs.get(path);
    if (deletedMs !== undefined && nowMs - deletedMs < LATE_UPLOAD_MS) return false;
    const outcome = await withWorkLock(context, objectRef(bucket, entry.key), { signal }, (lock, held) =>
      this.#delete(bucket, entry, held, lock),
    );
    if (outcome !== 'deleted') return outcome === 'kept';
    this.#deletedMs.set(path, deletedMs ?? nowMs);
    return deletedMs !== undefined;
  }

  async #delete(
    bucket: string,
    { key, place: location, size }: RemoteObject & { readonly size?: number },
    signal: AbortSignal,
    lock: Guard,
  ): Promise<'deleted' | 'kept' | 'undecided'> {
    const { context, health, onFailure } = this.tools;
    if (this.#failedTiers.has(location.tier)) return 'undecided';
    const references = await RemoteReferences.read(context, objectRef(bucket, key), signal);
    const usage = references.usage(location, size === undefined ? 'quorum' : 'all');
    if (usage !== 'unused') return usage === 'used' ? 'kept' : 'undecided';
    await lock.check();
    try {
      await health.using('deletion', location.tier, signal, (target) =>
        target.remove({ ...location, uploadSize: size }, signal),
      );
      return 'deleted';
    } catch (error) {
      if (isStorageError(error, 'tier-away')) {
        this.#failedTiers.add(location.tier);
        return 'undecided';
      }
      if (isStorageError(error, 'object-locked')) {
        onFailure({ bucket, key }, error);
        return 'undecided';
      }
      if (!isStorageError(error, 'object-on-tier')) throw error;
      context.log.warn('the data of a deleted object remains on a tier', { ...location, reason: error.message });
      return 'kept';
    }
  }
}
