/**
 * Runs many copies concurrently. Failures are counted and reported while the other copies continue.
 */
import { forEachParallel, Slots } from '../../base/index.js';
import { Concurrency } from './concurrency.js';
import { SLOT_COUNT, type TransferContext } from './context.js';
import { copyItem, type CopyOptions } from './copy-item.js';
import type { CopyItem } from './copy-plan.js';
import { exists } from './location.js';
import { SMALL_BYTES_MAX } from './parts.js';
import { readAhead } from './read-ahead.js';
import type { Evidence } from './transfer.js';

/** Concurrent objects that are not small, unless `--max-workers` is set. */
const LARGE_PARALLEL_DEFAULT = 8;
/** Items planned ahead of the work, so that totals are known early. */
const PLAN_AHEAD_MAX = 10_000;

/** The totals of a run, updated as it progresses. */
export interface TransferTotals {
  /** Items and bytes planned so far. */
  itemCount: number;
  sizeBytes: number;
  /** Bytes that have moved. */
  movedBytes: number;
  doneCount: number;
  failedCount: number;
}

export interface TransferListener {
  /** Before an item's first byte moves. */
  onStart(item: CopyItem, totals: TransferTotals): void;
  onBytes(totals: TransferTotals): void;
  onDone?(item: CopyItem, evidence: Evidence): void;
  onFailed(item: CopyItem, error: unknown): void;
}

export interface RunOptions extends CopyOptions {
  /** 0 or undefined: the default. */
  readonly itemParallel?: number | undefined;
}

export function emptyTotals(): TransferTotals {
  return { itemCount: 0, sizeBytes: 0, movedBytes: 0, doneCount: 0, failedCount: 0 };
}

/**
 * Copies all items. A failed item is reported to the listener and the others continue. A planning error is thrown after
 * the running items have finished.
 */
export async function runTransfers(
  items: AsyncIterable<CopyItem>,
  options: RunOptions,
  context: TransferContext,
  listener: TransferListener,
  totals: TransferTotals = emptyTotals(),
): Promise<TransferTotals> {
  const onBytes = (count: number): void => {
    totals.movedBytes += count;
    listener.onBytes(totals);
  };
  const planned = readAhead(items, PLAN_AHEAD_MAX, (item) => {
    totals.itemCount += 1;
    totals.sizeBytes += item.sizeBytes ?? 0;
  });
  const run = async (item: CopyItem): Promise<void> => {
    context.signal.throwIfAborted();
    try {
      const isKept = options.keepsExisting === true && (await exists(item.target, context.signal));
      if (!isKept && item.refusal === undefined) listener.onStart(item, totals);
      const evidence = isKept ? undefined : await copyItem(item, options, context, onBytes);
      totals.sizeBytes += (evidence?.sizeBytes ?? 0) - (item.sizeBytes ?? 0);
      if (evidence === undefined) return void (totals.itemCount -= 1);
      totals.doneCount += 1;
      listener.onDone?.(item, evidence);
    } catch (error) {
      context.signal.throwIfAborted();
      totals.failedCount += 1;
      listener.onFailed(item, error);
    }
  };
  const { itemParallel = 0 } = options;
  // Each holds a response or a file open.
  const large = new Slots(itemParallel === 0 ? LARGE_PARALLEL_DEFAULT : SLOT_COUNT);
  const concurrency = new Concurrency();
  await forEachParallel(planned, itemParallel || (() => concurrency.limit), async (item) => {
    if ((item.sizeBytes ?? Infinity) > SMALL_BYTES_MAX) return large.run(() => run(item));
    const [startMs, throttledCount] = [performance.now(), throttledCountOf(item)];
    await run(item);
    // A directory or a refused item needs no request.
    if (item.refusal === undefined && !item.target.text.endsWith('/'))
      concurrency.record(performance.now() - startMs, throttledCountOf(item) > throttledCount);
  });
  return totals;
}

const throttledCountOf = ({ source, target }: CopyItem): number =>
  (source.kind === 'remote' ? source.s3.throttledCount : 0) + (target.kind === 'remote' ? target.s3.throttledCount : 0);
