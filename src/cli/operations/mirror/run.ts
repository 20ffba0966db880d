/**
 * A mirror run: executes the planned copies concurrently, then the removals.
 */
import { Readable } from 'node:stream';
import { errorCode } from '../../../shared/base/index.js';
import { ConnectionError, isS3Error } from '../../../shared/client/index.js';
import type { TransferContext } from '../transfer/context.js';
import type { CopyItem } from '../transfer/copy-plan.js';
import type { Location } from '../transfer/location.js';
import { runTransfers, type Planned, type RunOptions, type TransferListener } from '../transfer/run.js';
import { removeTemporaries } from '../transfer/sink/temporary-files.js';
import { TransferTotals } from '../transfer/totals.js';
import type { Evidence } from '../transfer/transfer.js';
import { ServerUnreachable, untilUnreachable } from '../transfer/unreachable.js';
import { NoFile } from '../transfer/walk.js';
import { Backup } from './backup.js';
import { KnownPairs } from './known-pairs.js';
import { estimateCopies, planMirror, type CompleteListing, type MirrorOptions, type PlanScope } from './plan.js';
import { removeExtras, type RemovalScope } from './removals.js';
import { ContentComparison } from './same-content.js';
import { spellingGuard } from './spelling.js';

export interface MirrorRunOptions extends MirrorOptions {
  readonly transfer: RunOptions;
  /** Continue even after a failure that will affect the remaining objects. */
  readonly isSkippingErrors: boolean;
  /** Nothing is removed if more files or objects than this would be. */
  readonly deleteMax?: number | undefined;
  /** Directory for the cache of equal pairs. */
  readonly memoryDir?: string | undefined;
}

export interface MirrorListener extends TransferListener {
  onRemove(target: Location, planned: Planned): void;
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
  totals = new TransferTotals(),
  watch?: WatchState,
): Promise<void> {
  const { signal, memoryDir, backupDir, deleteMax = Infinity } = options;
  const { dryRun } = options.transfer;
  const failedBefore = totals.failedCount;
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
    const onSkip = (): void => void (totals.skippedCount += 1);
    for await (const action of planMirror(source, target, options, comparison, watch, onSkip)) {
      if (isStopped) return;
      if (action.kind === 'copy') {
        names.set(action.item, action.name);
        guardSpelling?.(action.item, action.name);
        yield action.item;
      } else if (action.kind === 'remove') ({ listing } = action);
      else if (action.kind === 'temporaries') temporaries = action.paths;
      else if (action.kind === 'conflict') {
        totals.skippedCount += 1;
        totals.conflictCount += 1;
        listener.onConflict(action.target, action.reason);
      } else {
        totals[action.reason instanceof NoFile ? 'skippedCount' : 'failedCount'] += 1;
        listener.onObstacle(action.location, action.reason);
      }
    }
  }
  const watched: TransferListener = {
    onStart: (item, all) => listener.onStart(item, all),
    onDone: (item, evidence) => {
      const name = names.get(item);
      if (name === undefined) return;
      comparison.remember(name, evidence.source.state, evidence.targetState);
      watch?.onCopied(name, evidence);
    },
    onFailed: (item, error) => {
      if (options.isRemoving && IN_THE_WAY.has(errorCode(error))) {
        totals.failedCount -= 1;
        totals.failedBytes -= item.sizeBytes ?? 0;
        blocked.push(item);
        return;
      }
      const isOneBucket = target.kind === 'local' || target.bucket !== '';
      isStopped ||= !options.isSkippingErrors && (isForAll(error) || (isOneBucket && isS3Error(error, 'NoSuchBucket')));
      listener.onFailed(item, error);
    },
  };
  const backup = backupDir && new Backup(target, backupDir, context, dryRun, () => (totals.backedUpCount += 1));
  const transfer: RunOptions = {
    ...options.transfer,
    prepare: backup && ((item) => backup.keep(names.get(item) ?? '', 'copy')),
    planAfter: (last, stop) => estimateCopies(source, target, { ...options, signal: stop }, names.get(last) ?? ''),
  };
  let isWhole = false;
  try {
    await runTransfers(
      copies(),
      transfer,
      context,
      options.isSkippingErrors ? watched : untilUnreachable(watched),
      totals,
    );
    isWhole = !isStopped;
  } catch (error) {
    if (!(error instanceof ServerUnreachable)) throw error;
    return listener.onObstacle(source, error);
  } finally {
    if (dryRun === undefined && watch?.names === undefined) await known.save(isWhole);
  }
  // After a failure, the next run may resume them.
  if (dryRun === undefined && totals.failedCount === failedBefore) await removeTemporaries(temporaries);
  const remove = async (complete: CompleteListing | Error): Promise<void> => {
    const failed = (location: Location, error: unknown): void => {
      totals.failedCount += 1;
      listener.onRemoveFailed(location, error);
    };
    try {
      if (complete instanceof Error) throw complete;
      const count = complete.extras.filter((name) => target.kind === 'remote' || !name.endsWith('/')).length;
      requireWithinLimit(count, watch?.removedCount ?? 0, deleteMax);
      totals.extraCount = totals.removedCount + count;
      const onRemove = (location: Location): void => {
        if (location.kind === 'remote' || !location.text.endsWith('/')) {
          totals.removedCount += 1;
          watch?.onRemoved();
        }
        listener.onRemove(location, totals);
      };
      await removeExtras(
        complete,
        source,
        target,
        { dryRun, backup, signal },
        { onRemove, onRemoveFailed: failed },
        watch,
      );
    } catch (error) {
      signal.throwIfAborted();
      failed(target, error);
    }
  };
  if (listing !== undefined && !isStopped) await remove(listing);
  if (blocked.length > 0) {
    for (const { sizeBytes } of blocked) totals.unplan(sizeBytes);
    await runTransfers(Readable.from(blocked), transfer, context, listener, totals);
  }
}

function requireWithinLimit(count: number, earlierCount: number, deleteMax: number): void {
  if (count + earlierCount <= deleteMax) return;
  throw new Error(
    `${count + earlierCount} removals exceed --max-delete ${deleteMax}, so ` +
      `${earlierCount === 0 ? 'nothing' : 'nothing more'} is removed. Check the source, or raise the limit.`,
  );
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
