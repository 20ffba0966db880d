/**
 * One run of `cp`, `mv`, `get` or `put`. It tracks what is not copied yet, so that a retry command can be suggested.
 */
import { join } from '../../../shared/platform/index.js';
import type { TransferContext } from './context.js';
import { planCopies, type CopyItem, type CopyPlanOptions } from './copy-plan.js';
import { relativeName, sourceName, type Location } from './location.js';
import { runTransfers, type RunOptions, type TransferListener } from './run.js';
import type { TransferTotals } from './totals.js';
import { TreeCopy } from './tree-copy.js';
import { untilUnreachable } from './unreachable.js';
import { NoFile } from './walk.js';

/** The maximum number of failed items that are remembered individually, to bound memory use. */
const FAILURES_MAX = 10_000;

export class CopyRun {
  /** The items that are planned but not done, each with the index of its source. */
  readonly #open = new Map<CopyItem, number>();
  /** The index of the source that is being planned. All earlier sources are planned completely. */
  #planningIndex = 0;
  /**
   * The indexes of the sources with a failure that is not recorded in `#open`, so that the whole source must be
   * retried.
   */
  readonly #overflowed = new Set<number | undefined>();
  #hasOpenDirectories = false;

  constructor(
    private readonly sources: readonly Location[],
    readonly target: Location,
    private readonly plan: CopyPlanOptions,
  ) {}

  get isBulk(): boolean {
    return this.plan.isRecursive || this.sources.length > 1;
  }

  /** The sources that are not copied completely. */
  get remainingSources(): readonly Location[] {
    const open = new Set([...this.#open.values(), ...this.#overflowed]);
    return this.sources.filter(
      (_, index) => this.#hasOpenDirectories || index >= this.#planningIndex || open.has(index),
    );
  }

  /**
   * The names of the files that are not copied yet, relative to their source. The retry command reads them with
   * `--files-from0`. Undefined unless they are all known and below one source.
   */
  get remainingNames(): readonly string[] | undefined {
    const [root, ...others] = this.remainingSources;
    if (root === undefined || others.length > 0 || !this.plan.isRecursive) return undefined;
    if (this.#planningIndex < this.sources.length || this.#overflowed.size > 0) return undefined;
    const names = [...this.#open.keys()].map(({ source }) =>
      root.kind === 'remote' && source.kind === 'remote'
        ? relativeName(root, source.bucket, source.key)
        : sourceName(source) === sourceName(root)
          ? ''
          : source.text.slice(join(sourceName(root), '/').length),
    );
    // With --preserve, directories get their attributes at the end of the run. If it was interrupted before that, a
    // retry of only the remaining files would miss the directories whose files are all copied.
    if (this.#hasOpenDirectories) return undefined;
    // The list cannot express an empty name or a directory (such as an unreadable one, whose files are unknown), a name
    // that starts with `/` or `./`, or a name with a backslash.
    return names.some((name) => /^\.?(?:\/|$)|\/$|\\/.test(name)) ? undefined : names;
  }

  /** Runs the copies. Failed items go to `listener`. Throws ServerUnreachable, or any error from `planCopies`. */
  async run(
    options: RunOptions,
    context: TransferContext,
    listener: TransferListener,
    totals: TransferTotals,
  ): Promise<void> {
    const observer = {
      onItem: (item: CopyItem) => void this.#open.set(item, this.#planningIndex),
      onSourceEnd: () => void (this.#planningIndex += 1),
    };
    const isObserved = options.dryRun === undefined;
    const { target } = this;
    const overwrites = options.keepsExisting === true || options.keepsNewer === true ? 'none' : 'below-root';
    const settings = { isPreserving: options.isPreserving, isDryRun: !isObserved, overwrites } as const;
    const forFiles = new TreeCopy(target, target, { ...settings, isPreserving: false }, context);
    const trees: (readonly [TreeCopy, sourceIndex: number])[] = [];
    const openTree = (source?: Location, omitsRoot = false): TreeCopy => {
      if (source === undefined) return forFiles;
      const tree = new TreeCopy(
        source,
        target,
        { ...settings, omitsRoot, isRewound: this.plan.rewindMs !== undefined },
        context,
      );
      trees.push([tree, this.#planningIndex]);
      return tree;
    };
    const finish = async (): Promise<void> => {
      for (const [tree, index] of trees)
        await tree.finish((source, error) => {
          totals.failedCount += 1;
          this.#overflowed.add(index);
          listener.onFailed({ source, target, etag: '', sizeBytes: 0, modifiedMs: undefined }, error);
        });
      this.#hasOpenDirectories &&= context.signal.aborted;
    };
    this.#hasOpenDirectories = options.isPreserving && this.plan.isRecursive;
    await runTransfers(
      planCopies(this.sources, target, { ...this.plan, openTree }, isObserved ? observer : undefined),
      { ...options, planAfter: (last, signal) => this.#planAfter(last, signal) },
      context,
      untilUnreachable({
        ...listener,
        onDone: (item) => this.#open.delete(item),
        onSkipped: (item) => this.#open.delete(item),
        onFailed: (item, error) => {
          const isOverflow = totals.failedCount > FAILURES_MAX;
          if (isOverflow) this.#overflowed.add(this.#open.get(item));
          if (isOverflow || error instanceof NoFile) this.#open.delete(item);
          listener.onFailed(item, error);
        },
      }),
      totals,
    ).finally(finish);
  }

  async *#planAfter(last: CopyItem, signal: AbortSignal): AsyncGenerator<CopyItem> {
    let isAfter = false;
    for (const source of this.sources.slice(this.#open.get(last))) {
      for await (const item of planCopies([source], this.target, { ...this.plan, signal })) {
        if (isAfter) yield item;
        else isAfter = item.source.text === last.source.text;
      }
    }
    if (!isAfter) throw new Error('The source has changed.');
  }
}
