/**
 * Deletes several versions of a key in one transaction. Each deletion is decided from the key's versions as they were
 * before any deletion of the batch.
 *
 * A tombstone is a hidden record that stands for a deleted version until the deletion is replicated.
 */
import { inSlices } from '../../../shared/base/index.js';
import type { Held } from '../../cluster/index.js';
import type { OneChange } from '../../drive/index.js';
import { NULL_VERSION_ID, type XlVersionEntry } from '../../../shared/format/index.js';
import type { Waiting } from '../commit/key-batches.js';
import { KeyHistory } from '../commit/key-history.js';
import { keyVersions } from '../commit/key-versions.js';
import { changeEach, markerSteps, removeFrom } from '../commit/remove-from.js';
import { takesSeveral } from '../commit/several.js';
import { setsOf, type ObjectRef, type StoreContext } from '../context.js';
import { rejectIfLocked } from '../locks.js';
import { versionInfo } from '../object-info.js';
import type { FoundVersion } from '../read/read-version.js';
import type { DeleteResult } from '../types.js';
import { resultOf, type Deletion } from './deletion.js';

type WaitingDeletion = Waiting<Deletion, DeleteResult>;

interface Decided extends WaitingDeletion {
  readonly versionId: string;
  readonly found: FoundVersion | undefined;
  /** `remove`, or the changes that leave a tombstone for replication; none if the version is a tombstone already. */
  readonly steps: 'remove' | readonly OneChange[];
}

/** Returns the deletions that cannot share the transaction. The caller must make them one at a time. */
export async function deleteVersions(
  context: StoreContext,
  ref: ObjectRef,
  batch: readonly WaitingDeletion[],
  lock: Held,
): Promise<readonly WaitingDeletion[]> {
  if (!(await takesSeveral(setsOf(context, ref).flatMap(({ drives }) => drives)))) return batch;
  const history = await KeyHistory.read(context, ref);
  let versions: Promise<readonly XlVersionEntry[]> | undefined;
  const [decided, alone] = [new Map<string, Decided>(), [] as WaitingDeletion[]];
  for await (const waiting of inSlices(batch)) {
    const {
      ref: { versionId = NULL_VERSION_ID },
      options,
    } = waiting.change;
    // Delete a null version alone, because older copies of it in other pools must be removed with it.
    const isPlain = versionId !== NULL_VERSION_ID && options.quarantineReason === undefined && !decided.has(versionId);
    const held = isPlain ? history.find(versionId) : 'unclear';
    if (held === 'unclear' || (held === 'absent' && options.replicatesIfAbsent === true)) {
      alone.push(waiting);
      continue;
    }
    const found = held === 'absent' ? undefined : held;
    try {
      const steps = await decide(context, waiting.change, found, () => (versions ??= keyVersions(context, ref)));
      decided.set(versionId, { ...waiting, versionId, found, steps });
    } catch (error) {
      waiting.reject(error);
    }
  }
  await commit(context, { ref, lock }, history, [...decided.values()]);
  for (const { change, versionId, found, resolve } of decided.values()) {
    if (found === undefined) change.options.onAbsent?.();
    change.options.onRemoved?.(found?.version.kind === 'object' ? found.version.size : 0);
    resolve(resultOf(versionId, found?.version));
  }
  return alone;
}

/** Throws object-locked, and what the precondition throws. */
async function decide(
  context: StoreContext,
  { ref, options }: Deletion,
  found: FoundVersion | undefined,
  versions: () => Promise<readonly XlVersionEntry[]>,
): Promise<Decided['steps']> {
  await options.precondition?.(found && versionInfo(ref, found), versions);
  rejectIfLocked(context, ref, found, options.mayBypass);
  const outcome = (found && (await options.recorder?.deleted(found.version, options))) ?? 'remove';
  return outcome === 'remove' ? outcome : outcome === 'keep' ? [] : markerSteps(found, outcome);
}

async function commit(
  context: StoreContext,
  { ref, lock }: { readonly ref: ObjectRef; readonly lock: Held },
  { sets }: KeyHistory,
  decided: readonly Decided[],
): Promise<void> {
  const removed = decided.flatMap(({ versionId, steps }) => (steps === 'remove' ? versionId : []));
  for (const set of sets) {
    // Remove from every pool: an interrupted move between pools can leave a copy on a few drives. Crash recovery would
    // later complete that copy, and the deleted version would reappear.
    await removeFrom(context, ref, set, removed, lock, { isDeletion: true });
    const marked = decided.flatMap(({ found, steps }) =>
      steps !== 'remove' && found?.set === set ? { found, steps } : [],
    );
    const isInPlace = marked.some(({ found }) => found.version.kind === 'delete-marker');
    for (let index = 0; marked.some(({ steps }) => index < steps.length); index++)
      await changeEach(
        context,
        ref,
        set,
        lock,
        marked.flatMap(({ steps }) => steps[index] ?? []),
        { isInPlace },
      );
  }
}
