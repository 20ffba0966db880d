/**
 * A mirror run: executes the planned copies concurrently, then the removals.
 */
import { Readable } from 'node:stream';
import { errorCode } from '../../../shared/base/index.js';
import { ConnectionError, isS3Error } from '../../../shared/client/index.js';
import { NameFilter } from '../filter/name-filter.js';
import type { TransferContext } from '../transfer/context.js';
import type { CopyItem } from '../transfer/copy-plan.js';
import type { Location } from '../transfer/location.js';
import { runTransfers, type Planned, type RunOptions, type TransferListener } from '../transfer/run.js';
import { removeTemporaries } from '../transfer/sink/temporary-files.js';
import { TransferTotals } from '../transfer/totals.js';
import type { Evidence } from '../transfer/transfer.js';
import { TreeCopy } from '../transfer/tree-copy.js';
import { ServerUnreachable, untilUnreachable } from '../transfer/unreachable.js';
import { NoFile } from '../transfer/walk.js';
import { Backup } from './backup.js';
import { KnownPairs } from './known-pairs.js';
import { estimateCopies, planMirror, type CompleteListing, type MirrorOptions, type PlanScope } from './plan.js';
import { blocking, refuseEmpty, removeExtras, type RemovalScope } from './removals.js';
import { ContentComparison } from './same-content.js';
import { PropertyComparison } from './same-properties.js';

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
  const known = watch?.known ?? (await KnownPairs.open(options.memoryDir, source, target));
  await new MirrorRun(source, target, options, context, listener, totals, known, watch).run();
}

class MirrorRun {
  readonly #content: ContentComparison;
  readonly #tree: TreeCopy;
  readonly #backup: Backup | undefined;
  /** The copies that found an entry in their way, which may be an extra. */
  readonly #blocked: CopyItem[] = [];
  #listing: CompleteListing | Error | undefined;
  #temporaries: readonly string[] = [];
  #hasFailedCopies: boolean;
  #isStopped = false;

  constructor(
    private readonly source: Location,
    private readonly target: Location,
    private readonly options: MirrorRunOptions,
    private readonly context: TransferContext,
    private readonly listener: MirrorListener,
    private readonly totals: TransferTotals,
    private readonly known: KnownPairs,
    private readonly watch: WatchState | undefined,
  ) {
    const { backupDir, isOverwriting, isRemoving, isRollback } = options;
    const { dryRun, isPreserving, keepsNewer } = options.transfer;
    const overwrites = !isOverwriting || keepsNewer ? 'none' : isRemoving ? 'all' : 'below-root';
    const settings = { isPreserving: isPreserving && !isRollback, isDryRun: dryRun !== undefined, isExact: true };
    this.#tree = new TreeCopy(
      source,
      target,
      { ...settings, overwrites, isRewound: options.rewindMs !== undefined },
      context,
    );
    this.#content = new ContentComparison(source, target, known, context);
    this.#backup =
      backupDir && new Backup(target, backupDir, context, dryRun, () => (totals.backedUpCount += 1), isPreserving);
    this.#hasFailedCopies = watch?.hasFailedCopies ?? false;
  }

  async run(): Promise<void> {
    const { options, totals, listener } = this;
    const isReal = options.transfer.dryRun === undefined;
    const failedBefore = totals.failedCount;
    let isWhole = false;
    try {
      await this.#copy(this.#plan(), options.isRemoving);
      isWhole = !this.#isStopped;
      // After a failure, the next run may resume them.
      if (isReal && totals.failedCount === failedBefore) await removeTemporaries(this.#temporaries);
      await this.#removeExtras();
    } catch (error) {
      if (!(error instanceof ServerUnreachable)) throw error;
      listener.onObstacle(this.source, error);
    } finally {
      for (const tree of [this.#backup?.tree, this.#tree])
        await tree?.finish((location, error) => {
          totals.failedCount += 1;
          listener.onObstacle(location, error as Error);
        });
      if (isReal && this.watch?.names === undefined) await this.known.save(isWhole);
    }
  }

  /** Yields the planned copies and handles the other actions as a side effect. */
  async *#plan(): AsyncGenerator<CopyItem> {
    const { source, target, options, totals, listener } = this;
    const own = { ...options.transfer, isOverwriting: options.isOverwriting };
    const properties = new PropertyComparison(source, target, own, this.known, this.context);
    const comparison = { content: this.#content, properties, tree: this.#tree };
    const onSkip = (): void => void (totals.skippedCount += 1);
    for await (const action of planMirror(source, target, options, comparison, this.watch, onSkip)) {
      if (this.#isStopped) return;
      if (action.kind === 'copy') yield action.item;
      else if (action.kind === 'remove') this.#listing = action.listing;
      else if (action.kind === 'temporaries') this.#temporaries = action.paths;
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

  async #copy(items: AsyncIterable<CopyItem>, defersBlocked: boolean): Promise<void> {
    const { source, target, options, totals, listener } = this;
    const watched: TransferListener = {
      onStart: (item, all) => listener.onStart(item, all),
      onDone: (item, evidence) => {
        this.#content.remember(nameOf(item), evidence.source.state, evidence.targetState);
        this.watch?.onCopied(nameOf(item), evidence);
      },
      onFailed: (item, error) => {
        if (defersBlocked && IN_THE_WAY.has(errorCode(error))) {
          totals.failedCount -= 1;
          totals.failedBytes -= item.sizeBytes ?? 0;
          totals.unplan(item.sizeBytes);
          this.#blocked.push(item);
          return;
        }
        const isOneBucket = target.kind === 'local' || target.bucket !== '';
        this.#hasFailedCopies = true;
        this.#isStopped ||=
          !options.isSkippingErrors && (isForAll(error) || (isOneBucket && isS3Error(error, 'NoSuchBucket')));
        listener.onFailed(item, error);
      },
    };
    const backup = this.#backup;
    const transfer: RunOptions = {
      ...options.transfer,
      prepare:
        backup &&
        (async (item) => {
          // A new mode or time of a file is no reason to keep its content twice.
          if (item.update !== undefined && source.kind === 'local') return;
          // A link in the path must be found before the backup reads through it.
          if (options.transfer.dryRun === undefined) await this.#tree.prepare(nameOf(item));
          await backup.keep(nameOf(item), 'copy');
        }),
      planAfter: (last, signal) => estimateCopies(source, target, { ...options, signal }, nameOf(last)),
    };
    await runTransfers(
      items,
      transfer,
      this.context,
      options.isSkippingErrors ? watched : untilUnreachable(watched),
      totals,
    );
  }

  /** Only the extras that are in the way of a copy are removed before all copies have succeeded. */
  async #removeExtras(): Promise<void> {
    const listing = this.#isStopped ? undefined : await this.#attempt(() => this.#approved());
    const isBlocking = blocking(this.#blocked.map(nameOf));
    if (this.#blocked.length > 0) {
      const isCleared = listing && (await this.#attempt(() => this.#remove(listing.only(isBlocking))));
      await this.#copy(Readable.from(this.#blocked), false);
      if (!isCleared) return;
    }
    if (listing !== undefined) await this.#attempt(() => this.#remove(listing.only((name) => !isBlocking(name))));
  }

  /** Throws the reason if the extras must stay. */
  async #approved(): Promise<CompleteListing | undefined> {
    const { options, totals, watch } = this;
    const listing = this.#listing;
    if (listing === undefined) return undefined;
    if (listing instanceof Error) throw listing;
    const filter = new NameFilter(options);
    for (const name of listing.extras) filter.requireRemovable(name);
    const count = listing.extras.filter((name) => this.#isCounted(name)).length;
    requireWithinLimit(count, watch?.removedCount ?? 0, options.deleteMax ?? Infinity);
    if (watch?.mayBeEmpty() !== true) await refuseEmpty(this.source, this.target, options);
    totals.extraCount = totals.removedCount + count;
    return listing;
  }

  /** A directory does not count as a file, and neither does the folder object that holds its attributes. */
  #isCounted(name: string): boolean {
    return !name.endsWith('/') || (this.target.kind === 'remote' && !this.options.transfer.isPreserving);
  }

  async #remove(listing: CompleteListing): Promise<true> {
    const { source, target, options, totals, listener, watch } = this;
    if (this.#hasFailedCopies && listing.extras.length > 0)
      throw new Error(
        'A copy has failed, so the entries that the source lacks are kept: they may be the only copies of renamed ' +
          'files. Correct the failure, or free space with `mts rm`.',
      );
    const onRemove = (location: Location): void => {
      if (this.#isCounted(location.text)) {
        totals.removedCount += 1;
        watch?.onRemoved();
      }
      listener.onRemove(location, totals);
    };
    const own = { ...options, dryRun: options.transfer.dryRun, backup: this.#backup };
    await this.#tree.removing(listing.extras, () =>
      removeExtras(listing, source, target, own, { onRemove, onRemoveFailed: this.#onRemoveFailed }, watch),
    );
    return true;
  }

  readonly #onRemoveFailed = (location: Location, error: unknown): undefined => {
    this.totals.failedCount += 1;
    this.listener.onRemoveFailed(location, error);
  };

  /** Reports the failure of a step of the removal, and then resolves to undefined. */
  #attempt<T>(step: () => Promise<T>): Promise<T | undefined> {
    return step().catch((error: unknown) => {
      this.options.signal.throwIfAborted();
      return this.#onRemoveFailed(this.target, error);
    });
  }
}

const nameOf = ({ place }: CopyItem): string => place?.name ?? '';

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
export function isForAll(error: unknown): boolean {
  if (error instanceof ConnectionError) return true;
  return isS3Error(error, ...FOR_ALL) || FOR_ALL.has(errorCode(error));
}
