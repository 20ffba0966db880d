/**
 * Walks the keys of one erasure set for a task, which is that set's part of a background job. The walk continues after
 * the task's checkpoint, the last key that it has finished.
 *
 * A free version is a hidden record of data on a tier that awaits deletion.
 */
import { compareKeys, isStorageError, keyAfter, mapInOrder, StorageError } from '../../../shared/base/index.js';
import { halfOf } from '../../cluster/index.js';
import type { Drive } from '../../drive/index.js';
import type { XlVersionEntry } from '../../../shared/format/index.js';
import type { Task } from '../../jobs/index.js';
import { agreedVersions } from '../read/merge-versions.js';
import { keysOfSet, type SetKey, type SetKeysOptions } from './set-keys.js';

export interface WalkRange {
  readonly bucket: string;
  readonly prefix?: string | undefined;
}

export interface WalkedKey {
  readonly bucket: string;
  readonly key: string;
  /** What a quorum of this set held when it was listed, newest first, including free versions. Never empty. */
  readonly versions: readonly XlVersionEntry[];
}

export interface SetWalk {
  /** The ranges are walked in the order of bucket and prefix. */
  readonly ranges: readonly WalkRange[];
  /**
   * A task that walks more than once numbers its walks from 0. If the checkpoint is in a later walk, this walk is
   * already finished and returns at once.
   */
  readonly pass?: number;
  /** Keys that are visited concurrently; 8 by default. */
  readonly concurrency?: number;
  /**
   * Processes one key. After a crash, the keys after the checkpoint are visited again. Report a key that cannot be
   * processed with `task.fail`. A thrown error ends the walk, and the checkpoint stays before that key.
   */
  readonly visit: (key: WalkedKey) => Promise<void>;
}

/**
 * Visits the keys, with the pauses that the task's throttle requires. A key without a read quorum is reported with
 * `task.fail`. Throws read-quorum if the set cannot be listed, and aborted if the job is stopped.
 */
export async function walkSet(task: Task, { ranges, pass = 0, concurrency = 8, visit }: SetWalk): Promise<void> {
  for (const range of remainingRanges(task, ranges, pass)) {
    const { bucket } = range;
    await walkRange(task, range, {
      concurrency,
      work: async ({ key, versions: listed, isSame }) => {
        const versions = isSame ? listed : await agreedOrFailed(task, bucket, key);
        if (versions.length > 0) await visit({ bucket, key, versions });
      },
    });
  }
}

async function agreedOrFailed(task: Task, bucket: string, key: string): Promise<readonly XlVersionEntry[]> {
  try {
    return await agreedVersions(task.set, bucket, key);
  } catch (error) {
    // If the whole set has lost its quorum, rethrow: the task then waits for the drives instead of failing key after
    // key.
    if (!isStorageError(error) || listableDrives(task).length < halfOf(task.set.size)) throw error;
    task.fail({ bucket, key, reason: error.message });
    return [];
  }
}

export interface RemainingRange {
  readonly pass: number;
  readonly bucket: string;
  readonly prefix: string;
  /** The first key is this or greater. */
  readonly from: string;
}

/** The ranges, in order and without overlaps, that lie after the task's checkpoint. */
export function remainingRanges({ position }: Task, ranges: readonly WalkRange[], pass: number): RemainingRange[] {
  const remaining: RemainingRange[] = [];
  let last: Required<WalkRange> | undefined;
  for (const { bucket, prefix = '' } of [...ranges].sort(compareRanges)) {
    if (last?.bucket === bucket && prefix.startsWith(last.prefix ?? '')) continue;
    last = { bucket, prefix };
    const order = position === undefined ? 1 : pass - position.pass || compareRanges(last, position);
    if (order >= 0) remaining.push({ pass, bucket, prefix, from: order === 0 ? keyAfter(position?.key ?? '') : '' });
  }
  return remaining;
}

function compareRanges(a: WalkRange, b: WalkRange): number {
  return compareKeys(a.bucket, b.bucket) || compareKeys(a.prefix ?? '', b.prefix ?? '');
}

interface RangeWalk<Result> extends Pick<SetKeysOptions, 'measuring'> {
  readonly concurrency: number;
  /** How much of the concurrency a key takes; 1 by default. */
  readonly weightOf?: (key: SetKey) => number;
  /** Called for every key that any drive has. */
  readonly work: (key: SetKey) => Promise<Result>;
  /** Called in key order, in one step with the checkpoint: what it adds to `task.state` is counted exactly once. */
  readonly commit?: (key: SetKey, result: Result) => void;
  /** The default is the online drives that are not being rebuilt. */
  readonly drives?: readonly Drive[];
  /** One of `drives` that must be listed to the end. */
  readonly required?: Drive;
}

/**
 * Throws read-quorum if fewer than half of the set's drives can be listed to the end, and aborted if the job is
 * stopped.
 */
export async function walkRange<Result>(
  task: Task,
  { pass, bucket, prefix, from }: RemainingRange,
  { concurrency, weightOf, work, commit, required, measuring, drives = listableDrives(task) }: RangeWalk<Result>,
): Promise<void> {
  const { set, signal } = task;
  const keys = keysOfSet(set, bucket, { prefix, from, drives, required, measuring, signal });
  const visit = async (key: SetKey) => ({ key, result: await task.paced(() => work(key)) });
  const results = mapInOrder(keys, concurrency, visit, weightOf);
  for await (const { key, result } of results) {
    // Work that was cut short by the signal may have returned normally.
    if (signal.aborted) throw new StorageError('aborted', 'The job was stopped');
    commit?.(key, result);
    task.position = { pass, bucket, prefix, key: key.key };
  }
}

function listableDrives({ set }: Task): Drive[] {
  return set.drives.filter((drive): drive is Drive => drive?.state === 'online' && !set.isHealing(drive));
}
