/**
 * Runs many copies concurrently. Failures are counted and reported while the other copies continue.
 */
import { forEachParallel, monotonicMs, readAhead, Slots } from '../../../shared/base/index.js';
import { BackupTimes } from '../objects/backup-times.js';
import { Concurrency } from './concurrency.js';
import { SLOT_COUNT, type TransferContext } from './context.js';
import { copyItem, type CopyOptions } from './copy-item.js';
import type { CopyItem } from './copy-plan.js';
import type { DryRun } from './dry-run.js';
import { HiddenKeys } from './hidden-keys.js';
import { exists } from './location.js';
import { ageOfTarget } from './newer-target.js';
import { SMALL_BYTES_MAX } from './parts.js';
import { TransferTotals } from './totals.js';
import type { Evidence } from './transfer.js';
import { NoFile } from './walk.js';

/**
 * The number of objects above `SMALL_BYTES_MAX` that are copied at once, unless `--max-workers` is set. The MD5 code
 * hashes eight streams at once, and two more objects keep it busy while others start or end.
 */
const LARGE_PARALLEL_DEFAULT = 10;
/** Items planned ahead of the work, so that totals are known early. */
const PLAN_AHEAD_MAX = 10_000;

export type Planned = Pick<TransferTotals, 'itemCount' | 'sizeBytes'>;

export interface TransferListener {
  /** Called before the first byte of an item is transferred. */
  onStart(item: CopyItem, planned: Planned): void;
  onDone?(item: CopyItem, evidence: Evidence): void;
  onSkipped?(item: CopyItem): void;
  onFailed(item: CopyItem, error: unknown): void;
}

/** The result of one item. A dry run or a change of properties has no `Evidence`, because no bytes were copied. */
export type CopyResult =
  | { readonly kind: 'done'; readonly evidence?: Evidence }
  | { readonly kind: 'skipped' }
  | { readonly kind: 'failed'; readonly error: unknown };

export interface RunOptions<Item = CopyItem> extends CopyOptions {
  /** The number of items that are copied at once. If it is 0 or undefined, the number is chosen automatically. */
  readonly itemParallel?: number | undefined;
  /** If set, items are only checked. */
  readonly dryRun?: DryRun | undefined;
  /** Runs before each copy, which fails if this does. */
  readonly prepare?: ((item: Item) => Promise<unknown>) | undefined;
  /** Counts and reports each result. By default, it goes to the totals and the listener. */
  readonly settle?: (item: Item, result: CopyResult) => Promise<void> | void;
  /**
   * Lists the items after `last` in a separate pass, only to complete the totals for the progress display. Used when
   * planning has paused because it is `PLAN_AHEAD_MAX` items ahead.
   */
  readonly planAfter?: (last: Item, signal: AbortSignal) => AsyncIterable<Pick<CopyItem, 'sizeBytes'>>;
}

/**
 * Copies all items. A failed item is reported to the listener and the others continue. A planning error is thrown after
 * the running items have finished.
 */
export async function runTransfers<Item extends CopyItem>(
  items: AsyncIterable<Item>,
  options: RunOptions<Item>,
  context: TransferContext,
  listener: TransferListener,
  totals = new TransferTotals(),
): Promise<TransferTotals> {
  const { dryRun, planAfter, prepare } = options;
  const onPlanned = (item: Item, isFull: boolean): void => {
    totals.plan(item.sizeBytes);
    if (isFull && planAfter !== undefined && dryRun === undefined)
      totals.countAhead((signal) => planAfter(item, signal));
  };
  totals.isCounted = false;
  const planned = readAhead(items, PLAN_AHEAD_MAX, onPlanned, () => totals.endPlan());
  const report = (item: Item, result: CopyResult): void => {
    const isSpecial = result.kind === 'failed' && result.error instanceof NoFile;
    totals.settle(isSpecial ? 'skipped' : result.kind, item.sizeBytes);
    if (result.kind === 'failed') listener.onFailed(item, result.error);
    else if (result.kind === 'skipped') listener.onSkipped?.(item);
    else if (result.evidence !== undefined) listener.onDone?.(item, result.evidence);
  };
  const backups = options.isPreserving && dryRun === undefined ? new BackupTimes() : undefined;
  const hidden = new HiddenKeys(context.signal);
  const copy = async (item: Item, onBytes: (count: number) => void): Promise<CopyResult> => {
    const { sizeBytes = 0, update } = item;
    if (options.keepsExisting === true && (await exists(item.target, context.signal))) return { kind: 'skipped' };
    if (item.refusal !== undefined) throw item.refusal;
    const needsAge = options.keepsNewer === true && item.finding === undefined;
    if (needsAge && (await ageOfTarget(item, context.signal)) !== 'outdated') return { kind: 'skipped' };
    // MinIO does not list `a/b` while the object `a` exists. Refuse a move that would hide an object in this way,
    // because the hidden object may be the only copy.
    if (options.isMove) await hidden.refuse(item.target);
    if (dryRun !== undefined && update === undefined) await dryRun.checkCopy(item, options.isMove);
    if (prepare !== undefined) await prepare(item);
    if (backups !== undefined) await backups.carry(item, options.isMove);
    listener.onStart(item, totals);
    if (dryRun !== undefined) onBytes(sizeBytes);
    else if (update !== undefined) await update();
    else {
      const evidence = await copyItem(item, options, context, onBytes);
      if (evidence !== undefined) totals.sizeBytes += evidence.sizeBytes - sizeBytes;
      return evidence === undefined ? { kind: 'skipped' } : { kind: 'done', evidence };
    }
    return { kind: 'done' };
  };
  const run = async (item: Item): Promise<void> => {
    context.signal.throwIfAborted();
    const file = totals.activate(item.source.text, item.sizeBytes);
    const onBytes = (count: number): void => {
      totals.movedBytes += count;
      if (file !== undefined) file.movedBytes += count;
    };
    const result = await copy(item, onBytes).catch((error: unknown): CopyResult => ({ kind: 'failed', error }));
    if (file !== undefined) totals.active.delete(file);
    if (result.kind === 'failed') context.signal.throwIfAborted();
    await (options.settle ?? report)(item, result);
  };
  // A dry run handles one item at a time, so that its output is in order, unless it needs a request for each item.
  const itemParallel =
    dryRun !== undefined && options.keepsExisting !== true && prepare === undefined ? 1 : (options.itemParallel ?? 0);
  // Limit the large items, because each holds a response or a file open.
  const large = new Slots(itemParallel === 0 ? LARGE_PARALLEL_DEFAULT : SLOT_COUNT);
  const concurrency = new Concurrency();
  await forEachParallel(planned, itemParallel || (() => concurrency.limit), async (item) => {
    if ((item.sizeBytes ?? Infinity) > SMALL_BYTES_MAX) return large.run(() => run(item));
    const [startMs, throttledCount] = [monotonicMs(), throttledCountOf(item)];
    await run(item);
    // Do not time a directory or a refused item. It sends no request, and would make the server look faster than it is.
    if (item.refusal === undefined && !item.target.text.endsWith('/'))
      concurrency.record(monotonicMs() - startMs, throttledCountOf(item) > throttledCount);
  });
  return totals;
}

const throttledCountOf = ({ source, target }: CopyItem): number =>
  (source.kind === 'remote' ? source.s3.throttledCount : 0) + (target.kind === 'remote' ? target.s3.throttledCount : 0);
