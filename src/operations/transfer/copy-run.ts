/** One run of `cp`, `mv`, `get` or `put`, and what it leaves to do. */
import type { TransferContext } from './context.js';
import { planCopies, type CopyItem, type CopyPlanOptions } from './copy-plan.js';
import type { Location } from './location.js';
import { runTransfers, type RunOptions, type TransferListener } from './run.js';
import type { TransferTotals } from './totals.js';
import { untilUnreachable } from './unreachable.js';

export class CopyRun {
  /** With several sources: the items that are planned but not done, each with the index of its source. */
  readonly #open = new Map<CopyItem, number>();
  /** The sources before this one are planned completely. */
  #planningIndex = 0;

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
    const open = new Set(this.#open.values());
    return this.sources.filter((_, index) => index >= this.#planningIndex || open.has(index));
  }

  /** Throws ServerUnreachable, and the errors of the plan. */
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
    const isObserved = this.sources.length > 1 && options.dryRun === undefined;
    await runTransfers(
      planCopies(this.sources, this.target, this.plan, isObserved ? observer : undefined),
      { ...options, planAfter: (last, signal) => this.#planAfter(last, signal) },
      context,
      untilUnreachable({
        ...listener,
        onDone: (item) => this.#open.delete(item),
        onSkipped: (item) => this.#open.delete(item),
      }),
      totals,
    );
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
