/**
 * A mirror run: executes the planned copies concurrently, then the removals.
 */
import { Readable } from 'node:stream';
import { errorCode } from '../../base/index.js';
import { ConnectionError, isS3Error } from '../../client/index.js';
import type { TransferContext } from '../transfer/context.js';
import type { CopyItem } from '../transfer/copy-plan.js';
import type { Location } from '../transfer/location.js';
import {
  emptyTotals,
  runTransfers,
  type RunOptions,
  type TransferListener,
  type TransferTotals,
} from '../transfer/run.js';
import { removeTemporaries } from '../transfer/sink/temporary-files.js';
import type { Evidence } from '../transfer/transfer.js';
import { KnownPairs } from './known-pairs.js';
import { planMirror, type CompleteListing, type MirrorOptions, type PlanScope } from './plan.js';
import { removeExtras, type RemovalScope } from './removals.js';
import { ContentComparison } from './same-content.js';
import { spellingGuard } from './spelling.js';

export interface MirrorRunOptions extends MirrorOptions {
  readonly transfer: RunOptions;
  readonly isDryRun: boolean;
  /** Continue even after a failure that will affect the remaining objects. */
  readonly isSkippingErrors: boolean;
  /** Nothing is removed if more files or objects than this would be. */
  readonly deleteMax?: number | undefined;
  /** Directory for the cache of equal pairs. */
  readonly memoryDir?: string | undefined;
}

export interface MirrorListener extends TransferListener {
  onRemove(target: Location, totals: TransferTotals): void;
  onRemoveFailed(target: Location, error: unknown): void;
  /** The target differs, but overwriting was not requested. */
  onConflict(target: Location, reason: 'size' | 'content'): void;
  /** The entry was skipped because it is unreadable or, if `reason` is a NoFile, not a regular file. */
  onObstacle(location: Location, reason: Error): void;
}

/** The state that `--watch` keeps between runs. */
interface WatchState extends PlanScope, RemovalScope {
  readonly known: KnownPairs;
  /** Earlier removals that count towards `deleteMax`. */
  readonly removedCount: number;
  onRemoved(): void;
  onCopied(name: string, evidence: Evidence): void;
}

/**
 * Makes the target like the source once. Failures of items go to the listener; a listing that fails is thrown.
 */
export async function runMirror(
  source: Location,
  target: Location,
  options: MirrorRunOptions,
  context: TransferContext,
  listener: MirrorListener,
  watch?: WatchState,
): Promise<TransferTotals> {
  const { signal, isDryRun, memoryDir, deleteMax = Infinity } = options;
  const totals = emptyTotals();
  const known = watch?.known ?? (await KnownPairs.open(memoryDir, source, target));
  const comparison = new ContentComparison(source, target, known, context);
  const names = new WeakMap<CopyItem, string>();
  const guardSpelling = spellingGuard(target);
  const blocked: CopyItem[] = [];
  let listing: CompleteListing | Error | undefined;
  let temporaries: readonly string[] = [];
  let isStopped = false;

  /** Yields the planned copies and handles the other actions as a side effect. */
  async function* copies(): AsyncGenerator<CopyItem> {
    for await (const action of planMirror(source, target, options, comparison, watch)) {
      if (isStopped) return;
      if (action.kind === 'copy') {
        names.set(action.item, action.name);
        guardSpelling?.(action.item, action.name);
        if (isDryRun) pretend(action.item, totals, listener);
        else yield action.item;
      } else if (action.kind === 'remove') ({ listing } = action);
      else if (action.kind === 'temporaries') temporaries = action.paths;
      else if (action.kind === 'conflict') listener.onConflict(action.target, action.reason);
      else listener.onObstacle(action.location, action.reason);
    }
  }
  const watched: TransferListener = {
    onStart: (item, all) => listener.onStart(item, all),
    onBytes: (all) => listener.onBytes(all),
    onDone: (item, evidence) => {
      const name = names.get(item);
      if (name === undefined) return;
      comparison.remember(name, evidence.source.state, evidence.targetState);
      watch?.onCopied(name, evidence);
    },
    onFailed: (item, error) => {
      if (options.isRemoving && IN_THE_WAY.has(errorCode(error))) {
        totals.failedCount -= 1;
        blocked.push(item);
        return;
      }
      const isOneBucket = target.kind === 'local' || target.bucket !== '';
      isStopped ||= !options.isSkippingErrors && (isForAll(error) || (isOneBucket && isS3Error(error, 'NoSuchBucket')));
      listener.onFailed(item, error);
    },
  };
  let isWhole = false;
  try {
    await runTransfers(copies(), options.transfer, context, watched, totals);
    isWhole = !isStopped;
  } finally {
    if (!isDryRun && watch?.names === undefined) await known.save(isWhole);
  }
  // After a failure, the next run may resume them.
  if (!isDryRun && totals.failedCount === 0) await removeTemporaries(temporaries);
  const remove = async (complete: CompleteListing | Error): Promise<void> => {
    const failed = (location: Location, error: unknown): void => {
      totals.failedCount += 1;
      listener.onRemoveFailed(location, error);
    };
    try {
      if (complete instanceof Error) throw complete;
      const count = complete.extras.filter((name) => target.kind === 'remote' || !name.endsWith('/')).length;
      const total = count + (watch?.removedCount ?? 0);
      if (total > deleteMax)
        throw new Error(
          `${total} removals exceed --max-delete ${deleteMax}, so ${total === count ? 'nothing' : 'nothing more'} is ` +
            'removed. Check the source, or raise the limit.',
        );
      const onRemove = (location: Location): void => {
        if (location.kind === 'remote' || !location.text.endsWith('/')) watch?.onRemoved();
        listener.onRemove(location, totals);
      };
      await removeExtras(complete, source, target, isDryRun, signal, { onRemove, onRemoveFailed: failed }, watch);
    } catch (error) {
      signal.throwIfAborted();
      failed(target, error);
    }
  };
  if (listing !== undefined && !isStopped) await remove(listing);
  if (blocked.length > 0) {
    const { itemCount, sizeBytes } = totals;
    await runTransfers(Readable.from(blocked), options.transfer, context, listener, totals);
    Object.assign(totals, { itemCount, sizeBytes });
  }
  return totals;
}

/** A file exists where a directory is needed, or vice versa. The removals may resolve the conflict. */
const IN_THE_WAY = new Set(['EISDIR', 'ENOTDIR', 'EEXIST']);
const FOR_ALL = new Set([
  ...['ENOSPC', 'EDQUOT', 'EROFS'],
  ...['InvalidAccessKeyId', 'SignatureDoesNotMatch', 'RequestTimeTooSkewed', 'XMinioStorageFull'],
]);

/** True if the error will affect the other items too. An error specific to one item does not stop the run. */
function isForAll(error: unknown): boolean {
  if (error instanceof ConnectionError) return true;
  return isS3Error(error, ...FOR_ALL) || FOR_ALL.has(errorCode(error));
}

/** The totals of a dry run are those that the real one would have. */
function pretend(item: CopyItem, totals: TransferTotals, listener: TransferListener): void {
  totals.itemCount += 1;
  if (item.refusal !== undefined) {
    totals.failedCount += 1;
    listener.onFailed(item, item.refusal);
    return;
  }
  totals.doneCount += 1;
  totals.sizeBytes += item.sizeBytes ?? 0;
  totals.movedBytes += item.sizeBytes ?? 0;
  listener.onStart(item, totals);
}
