/**
 * Runs many copies concurrently. Failures are counted and reported while the other copies continue.
 */
import { forEachParallel, monotonicMs, Slots } from '../../../shared/base/index.js';
import { Concurrency } from './concurrency.js';
import { SLOT_COUNT, type TransferContext } from './context.js';
import { copyItem, type CopyOptions } from './copy-item.js';
import type { CopyItem } from './copy-plan.js';
import type { DryRun } from './dry-run.js';
import { exists } from './location.js';
import { isTargetCurrent } from './newer-target.js';
import { SMALL_BYTES_MAX } from './parts.js';
import { readAhead } from './read-ahead.js';
import { TransferTotals } from './totals.js';
import type { Evidence } from './transfer.js';
import { NoFile } from './walk.js';

/** Concurrent objects that are not small, unless `--max-workers` is set. Eight fill the MD5 lanes while others start or end. */
const LARGE_PARALLEL_DEFAULT = 10;
/** Items planned ahead of the work, so that totals are known early. */
const PLAN_AHEAD_MAX = 10_000;

export type Planned = Pick<TransferTotals, 'itemCount' | 'sizeBytes'>;

export interface TransferListener {
  /** Before an item's first byte moves. */
  onStart(item: CopyItem, planned: Planned): void;
  onDone?(item: CopyItem, evidence: Evidence): void;
  onSkipped?(item: CopyItem): void;
  onFailed(item: CopyItem, error: unknown): void;
}

export interface RunOptions extends CopyOptions {
  /** 0 or undefined: the default. */
  readonly itemParallel?: number | undefined;
  /** Skip items whose target is newer. */
  readonly keepsNewer?: boolean | undefined;
  /** If set, items are only checked. */
  readonly dryRun?: DryRun | undefined;
  /** Runs before each copy, which fails if this does. */
  readonly prepare?: ((item: CopyItem) => Promise<unknown>) | undefined;
  /** Plans the items after `last` a second time, to count them. */
  readonly planAfter?: (last: CopyItem, signal: AbortSignal) => AsyncIterable<CopyItem>;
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
  totals = new TransferTotals(),
): Promise<TransferTotals> {
  const { dryRun, planAfter, prepare } = options;
  const onPlanned = (item: CopyItem, isFull: boolean): void => {
    totals.plan(item.sizeBytes);
    if (isFull && planAfter !== undefined && dryRun === undefined)
      totals.countAhead((signal) => planAfter(item, signal));
  };
  totals.isCounted = false;
  const planned = readAhead(items, PLAN_AHEAD_MAX, onPlanned, () => totals.endPlan());
  const skip = (item: CopyItem): void => {
    totals.settle('skipped', item.sizeBytes);
    listener.onSkipped?.(item);
  };
  const run = async (item: CopyItem): Promise<void> => {
    context.signal.throwIfAborted();
    const { sizeBytes = 0 } = item;
    const file = totals.activate(item.source.text, sizeBytes);
    const onBytes = (count: number): void => {
      totals.movedBytes += count;
      if (file !== undefined) file.movedBytes += count;
    };
    try {
      if (options.keepsExisting === true && (await exists(item.target, context.signal))) return skip(item);
      if (item.refusal !== undefined) throw item.refusal;
      if (options.keepsNewer === true && (await isTargetCurrent(item, context.signal))) return skip(item);
      if (item.update !== undefined) {
        await prepare?.(item);
        listener.onStart(item, totals);
        if (dryRun === undefined) await item.update();
        return totals.settle('done');
      }
      if (dryRun !== undefined) await dryRun.checkCopy(item, options.isMove);
      if (prepare !== undefined) await prepare(item);
      listener.onStart(item, totals);
      if (dryRun !== undefined) {
        onBytes(sizeBytes);
        return totals.settle('done');
      }
      const evidence = await copyItem(item, options, context, onBytes);
      if (evidence === undefined) return skip(item);
      totals.sizeBytes += evidence.sizeBytes - sizeBytes;
      totals.settle('done');
      listener.onDone?.(item, evidence);
    } catch (error) {
      context.signal.throwIfAborted();
      totals.settle(error instanceof NoFile ? 'skipped' : 'failed', sizeBytes);
      listener.onFailed(item, error);
    } finally {
      if (file !== undefined) totals.active.delete(file);
    }
  };
  // A dry run reports in order, unless it needs a request for each item.
  const itemParallel =
    dryRun !== undefined && options.keepsExisting !== true && prepare === undefined ? 1 : (options.itemParallel ?? 0);
  // Each holds a response or a file open.
  const large = new Slots(itemParallel === 0 ? LARGE_PARALLEL_DEFAULT : SLOT_COUNT);
  const concurrency = new Concurrency();
  await forEachParallel(planned, itemParallel || (() => concurrency.limit), async (item) => {
    if ((item.sizeBytes ?? Infinity) > SMALL_BYTES_MAX) return large.run(() => run(item));
    const [startMs, throttledCount] = [monotonicMs(), throttledCountOf(item)];
    await run(item);
    // A directory or a refused item needs no request.
    if (item.refusal === undefined && !item.target.text.endsWith('/'))
      concurrency.record(monotonicMs() - startMs, throttledCountOf(item) > throttledCount);
  });
  return totals;
}

const throttledCountOf = ({ source, target }: CopyItem): number =>
  (source.kind === 'remote' ? source.s3.throttledCount : 0) + (target.kind === 'remote' ? target.s3.throttledCount : 0);
