/**
 * All tier work for one key: transitions, restores, the expiry of restored copies, and remote deletions.
 *
 * A free version is a hidden record of data on a tier that awaits deletion.
 */
import { isStorageError, StorageError } from '../../../shared/base/index.js';
import type { Held } from '../../cluster/index.js';
import { decodeVersion, isHidden, tierLocation, SYSTEM_VOLUME, tierOf } from '../../../shared/format/index.js';
import { objectRef, type ObjectRef, type StoreContext } from '../context.js';
import { statObject } from '../get.js';
import type { ObjectInfo, TierTarget } from '../types.js';
import { keyVersions } from '../commit/key-versions.js';
import { dueActions, NO_TIER_RULES, tierRules, type TierAction } from './due.js';
import type { RetryReason } from './key-queue.js';
import { RemoteReferences, removeFreeVersion } from './remote-deletion.js';
import { copyFromTier, dropRestore } from './restore.js';
import { TierPaused, type TierHealth, type TierOperation } from './tier-health.js';
import { transition } from './transition.js';
import type { RecallRequest, TierContext, TierEvent, TierTotals } from './types.js';

const BUSY_WAIT_MS = 250;
/** How long a recall (a permanent move back from a tier) waits for a running transition or restore of the same key. */
const RECALL_WAIT_MS = 3_600_000;
const RECALL_PASSES_MAX = 3;
const BUSY: RetryReason = { name: 'the key is busy', isResolved: () => true };

export interface KeyWorkContext extends TierContext {
  readonly health: TierHealth;
  readonly totals: TierTotals;
  readonly onEvent: (event: TierEvent) => Promise<void>;
  /** For failures that no retry in the next seconds would fix. */
  readonly onFailure: (ref: Pick<ObjectRef, 'bucket' | 'key'>, error: unknown) => void;
}

/** Runs `work` while no other node does tier work for the key. Clients do not take this lock. Throws timed-out. */
export async function withWorkLock<T>(
  { locker }: StoreContext,
  { bucket, path }: ObjectRef,
  { signal, timeoutMs = BUSY_WAIT_MS }: { readonly signal: AbortSignal; readonly timeoutMs?: number },
  work: (lock: Held, signal: AbortSignal) => Promise<T>,
): Promise<T> {
  const lock = await locker.acquire([`${SYSTEM_VOLUME}/mts/tier-work/${bucket}/${path}`], 'write', {
    timeoutMs,
    signal,
  });
  // Do not use AbortSignal.any: on Node 20 it retains memory until the longest-lived of its source signals is gone.
  const stopped = new AbortController();
  const stop = (): void => stopped.abort();
  for (const source of [signal, lock.signal]) source.addEventListener('abort', stop);
  try {
    if (signal.aborted) stop();
    return await work(lock, stopped.signal);
  } finally {
    for (const source of [signal, lock.signal]) source.removeEventListener('abort', stop);
    lock.release();
  }
}

/**
 * Decides whether a due operation on a tier runs now. A skipped operation is not retried, unless the code that supplies
 * the filter queues the key again.
 */
export type TierFilter = (operation: TierOperation, tier: string) => boolean;

export const outage = (health: TierHealth, operation: TierOperation, tier: string): RetryReason => ({
  name: `a ${operation} waits for tier ${tier}`,
  isResolved: () => !health.isFailing(operation, tier),
});

/** Does what is due and passes the filter. Returns why the key must be processed again, if it must. Never rejects. */
export async function processKey(
  tools: KeyWorkContext,
  { bucket, key }: Pick<ObjectRef, 'bucket' | 'key'>,
  filter: TierFilter,
  signal: AbortSignal,
): Promise<RetryReason | undefined> {
  try {
    const ref = objectRef(bucket, key);
    return await withWorkLock(tools.context, ref, { signal }, (lock, held) =>
      new KeyWork(tools, ref, lock, held).run(filter),
    );
  } catch (error) {
    if (isStorageError(error, 'timed-out')) return BUSY;
    if (!signal.aborted && !isStorageError(error, 'bucket-not-found')) tools.onFailure({ bucket, key }, error);
    return undefined;
  }
}

/** See `Tiering.recall`. */
export function recallKey(tools: KeyWorkContext, request: RecallRequest): Promise<void> {
  const ref = objectRef(request.bucket, request.key);
  return withWorkLock(tools.context, ref, { signal: request.signal, timeoutMs: RECALL_WAIT_MS }, (lock, held) =>
    new KeyWork(tools, ref, lock, held).recall(request),
  );
}

class KeyWork {
  #retryReason: RetryReason | undefined;

  constructor(
    private readonly tools: KeyWorkContext,
    private readonly ref: ObjectRef,
    private readonly lock: Held,
    private readonly signal: AbortSignal,
  ) {}

  async run(filter: TierFilter): Promise<RetryReason | undefined> {
    const { context, settings } = this.tools;
    const { ref } = this;
    const rules = await settings
      .read(ref.bucket)
      .then(tierRules)
      // The scanner reports rules that cannot be read. Restores and deletions do not depend on them.
      .catch(() => NO_TIER_RULES);
    for (const action of dueActions(context, rules, ref.key, await keyVersions(context, ref)))
      if (filter(action.kind === 'transition' ? 'transition' : 'restore', action.tier)) await this.#act(action);
    await this.#free(async (tier, remove) => {
      if (filter('deletion', tier)) await this.#attempt('deletion', tier, remove);
    });
    return this.#retryReason;
  }

  async recall({ tier, onMoved }: RecallRequest): Promise<void> {
    const { context, health } = this.tools;
    const { ref, signal } = this;
    const failures = new Map<string, StorageError>();
    // If a client changes a version while it is being copied, the next pass copies the version again.
    for (let pass = 0; ; pass++) {
      const remaining = (await keyVersions(context, ref)).filter(
        (entry) =>
          entry.header.type === 'object' &&
          tierOf(decodeVersion(entry)) === tier &&
          !failures.has(entry.header.versionId),
      );
      if (remaining.length === 0) break;
      if (pass === RECALL_PASSES_MAX)
        throw new StorageError('object-on-tier', 'The object was changed each time that it was being copied');
      for (const entry of remaining) {
        const { versionId } = entry.header;
        try {
          if (isHidden(entry))
            throw new StorageError('object-on-tier', `The deletion of version ${versionId} is waiting for replication`);
          const info = await health.using('restore', tier, signal, () =>
            copyFromTier(context, { ...ref, versionId }, { isPermanent: true, signal }),
          );
          if (info !== undefined) onMoved(info.size);
        } catch (error) {
          if (!isStorageError(error) || error.code === 'aborted' || error.code === 'tier-away') throw error;
          if (!isGone(error)) failures.set(versionId, error);
        }
      }
    }
    const isFreed = await this.#free(async (other, remove) => {
      if (other === tier) await health.using('deletion', tier, signal, remove);
    });
    const [failure] = failures.values();
    if (failure !== undefined) throw failure;
    if (!isFreed) throw new StorageError('read-quorum', 'The remote copy is kept until all drives agree on the object');
  }

  async #act({ kind, versionId, tier }: TierAction): Promise<void> {
    const { tools, signal, lock } = this;
    const { context } = tools;
    const ref = { ...this.ref, versionId };
    if (kind === 'transition') {
      const move = async (target: TierTarget): Promise<void> => {
        tools.totals.transitioning++;
        const moved = await transition(tools, { ref, tier, target, workLock: lock, signal }).finally(
          () => tools.totals.transitioning--,
        );
        await this.#publish('s3:ObjectTransition:Complete', moved);
      };
      await this.#attempt('transition', tier, move, async () =>
        this.#publish('s3:ObjectTransition:Failed', await statObject(context, ref.bucket, ref.key, { versionId })),
      );
    } else if (kind === 'restore') {
      const restore = async (): Promise<void> =>
        this.#publish('s3:ObjectRestore:Completed', await copyFromTier(context, ref, { isPermanent: false, signal }));
      await this.#attempt('restore', tier, restore, async (error) => {
        // Unless the restore will be retried, clear its `ongoing` state. Clients would otherwise keep waiting for it.
        if (!isStorageError(error, 'tier-away', 'timed-out')) await dropRestore(context, ref, 'ongoing');
      });
    } else await this.#attempt('restore', tier, () => this.#expireCopy(ref));
  }

  /**
   * Removes an expired restored copy, but only after a test read from the tier has succeeded. If the tier has lost the
   * data, the restored copy is the only one left.
   */
  async #expireCopy(ref: ObjectRef & { readonly versionId: string }): Promise<void> {
    const { context, totals } = this.tools;
    const info = await statObject(context, ref.bucket, ref.key, { versionId: ref.versionId });
    const lastByte = { start: Math.max(info.size - 1, 0), length: Math.min(info.size, 1) };
    for await (const _ of context.tiers?.read(tierLocation(info), lastByte, this.signal) ?? []);
    await dropRestore(context, ref, 'restored');
    totals[info.isLatest ? 'expiredCopiesCurrent' : 'expiredCopiesNoncurrent']++;
  }

  /**
   * Deletes the remote data of the key's free versions, then the free versions. Data that another version still uses is
   * kept. Returns false if, for some free version, the drives cannot tell whether its data is still used.
   */
  async #free(
    onTier: (tier: string, remove: (target: TierTarget) => Promise<void>) => Promise<void>,
  ): Promise<boolean> {
    const { context } = this.tools;
    const { ref, signal } = this;
    const references = await RemoteReferences.read(context, ref, signal);
    let isDecided = true;
    for (const free of references.freeVersions) {
      const usage = references.usage(free.place, 'quorum');
      if (usage === 'used') await removeFreeVersion(context, ref, free);
      else if (usage === 'unused')
        await onTier(free.place.tier, async (target) => {
          await target.remove(free.place, signal);
          await removeFreeVersion(context, ref, free);
        });
      else {
        isDecided = false;
        context.notices.damaged(free.set, ref.bucket, ref.path, 'normal');
      }
    }
    return isDecided;
  }

  async #attempt(
    operation: TierOperation,
    tier: string,
    work: (target: TierTarget) => Promise<void>,
    onError?: (error: unknown) => Promise<void>,
  ): Promise<void> {
    const { health } = this.tools;
    try {
      await health.using(operation, tier, this.signal, work);
    } catch (error) {
      if (isStorageError(error, 'tier-away')) this.#retryReason = outage(health, operation, tier);
      else this.#failed(error);
      if (!(error instanceof TierPaused) && !isGone(error)) await onError?.(error).catch(() => undefined);
    }
  }

  #failed(error: unknown): void {
    if (this.signal.aborted) throw error;
    if (isStorageError(error, 'timed-out')) this.#retryReason ??= BUSY;
    else if (!isGone(error)) this.tools.onFailure(this.ref, error);
  }

  async #publish(name: TierEvent['name'], info: ObjectInfo | undefined): Promise<void> {
    if (info !== undefined) await this.tools.onEvent({ name, bucket: this.ref.bucket, info });
  }
}

function isGone(error: unknown): boolean {
  return isStorageError(error, 'object-not-found', 'version-not-found', 'delete-marker', 'bucket-not-found');
}
