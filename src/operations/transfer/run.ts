/**
 * Runs many copies concurrently. Failures are counted and reported while the other copies continue.
 */
import { join } from 'node:path';
import { isS3Error, RETRY_DEFAULT } from '../../client/index.js';
import { Concurrency } from './concurrency.js';
import type { CopyItem } from './copy-plan.js';
import { moveItem } from './move.js';
import { forEachParallel, Slots } from '../../base/index.js';
import { readAhead } from './read-ahead.js';
import { PART_PARALLEL_DEFAULT, PART_SIZE_DEFAULT, parseSize, SMALL_BYTES_MAX } from './parts.js';
import { exists } from './location.js';
import type { TransferContext } from './send.js';
import { SessionStore } from './sessions.js';
import { transferItem, type TransferOptions } from './transfer.js';

/** Concurrent objects that are not small, unless `--max-workers` is set. */
const LARGE_PARALLEL_DEFAULT = 8;
/** Concurrent requests with large bodies, across all objects. Bounds memory and sockets. */
const SLOT_COUNT = 16;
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
  /** `state` is the result of `transferItem`. */
  onDone?(item: CopyItem, state: string): void;
  onFailed(item: CopyItem, error: unknown): void;
}

export interface RunOptions extends TransferOptions {
  /** 0 or undefined: the default. */
  readonly itemParallel?: number | undefined;
  /** Remove each source after its copy. */
  readonly isMove: boolean;
  /** Skip items whose target exists; a move keeps their sources. */
  readonly keepsExisting?: boolean;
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
  context: Omit<TransferContext, 'onBytes'>,
  listener: TransferListener,
  totals: TransferTotals = emptyTotals(),
): Promise<TransferTotals> {
  const shared: TransferContext = {
    ...context,
    writeCondition: options.keepsExisting === true ? { 'if-none-match': '*' } : undefined,
    onBytes: (count) => {
      totals.movedBytes += count;
      listener.onBytes(totals);
    },
  };
  const planned = readAhead(items, PLAN_AHEAD_MAX, (item) => {
    totals.itemCount += 1;
    totals.sizeBytes += item.sizeBytes;
  });
  const skip = (item: CopyItem): void => {
    totals.itemCount -= 1;
    totals.sizeBytes -= item.sizeBytes;
  };
  const transfer = async (item: CopyItem): Promise<void> => {
    context.signal.throwIfAborted();
    try {
      if (options.keepsExisting === true && (await exists(item.target, context.signal))) return skip(item);
      if (item.refusal === undefined) listener.onStart(item, totals);
      const copy = (): Promise<string> => transferItem(item, options, shared);
      const state = await (options.isMove ? moveItem(item, context.signal, copy) : copy());
      totals.doneCount += 1;
      listener.onDone?.(item, state);
    } catch (error) {
      context.signal.throwIfAborted();
      const isCreatedMeanwhile =
        options.keepsExisting === true &&
        isS3Error(error, 'PreconditionFailed') &&
        (await exists(item.target, context.signal).catch(() => false));
      if (isCreatedMeanwhile) return skip(item);
      totals.failedCount += 1;
      listener.onFailed(item, error);
    }
  };
  await (options.itemParallel
    ? forEachParallel(planned, options.itemParallel, transfer)
    : adaptively(planned, transfer));
  return totals;
}

const throttledCountOf = ({ source, target }: CopyItem): number =>
  (source.kind === 'remote' ? source.s3.throttledCount : 0) + (target.kind === 'remote' ? target.s3.throttledCount : 0);

async function adaptively(items: AsyncIterable<CopyItem>, transfer: (item: CopyItem) => Promise<void>): Promise<void> {
  const concurrency = new Concurrency();
  const large = new Slots(LARGE_PARALLEL_DEFAULT);
  await forEachParallel(
    items,
    () => concurrency.limit,
    async (item) => {
      if (item.sizeBytes > SMALL_BYTES_MAX) return large.run(() => transfer(item));
      const [startMs, throttledCount] = [performance.now(), throttledCountOf(item)];
      await transfer(item);
      // A directory or a refused item needs no request.
      if (item.refusal === undefined && !item.target.text.endsWith('/'))
        concurrency.record(performance.now() - startMs, throttledCountOf(item) > throttledCount);
    },
  );
}

/** The context of a command's transfers: part size and count from the environment as mc reads them. */
export function transferContext(
  configDir: string,
  signal: AbortSignal,
  own: Partial<
    Pick<
      TransferContext,
      'partSizeBytes' | 'partParallel' | 'isMultipartDisabled' | 'uploadLimit' | 'downloadLimit' | 'checksum'
    >
  > = {},
): Omit<TransferContext, 'onBytes'> {
  const size = process.env['MC_UPLOAD_MULTIPART_SIZE'];
  const threads = Number(process.env['MC_UPLOAD_MULTIPART_THREADS']);
  return {
    signal,
    sessions: new SessionStore(join(configDir, 'transfers')),
    slots: new Slots(SLOT_COUNT),
    partSizeBytes: size === undefined || size === '' ? PART_SIZE_DEFAULT : parseSize(size, 'MC_UPLOAD_MULTIPART_SIZE'),
    partParallel: Number.isInteger(threads) && threads > 0 ? threads : PART_PARALLEL_DEFAULT,
    isMultipartDisabled: false,
    retry: RETRY_DEFAULT,
    ...own,
  };
}
