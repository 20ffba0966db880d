/** Every name of a mirror ends in one outcome. The totals, the report and the permission to remove follow from them. */
import { UsageError } from '../../../shared/base/index.js';
import type { CopyItem } from '../transfer/copy-plan.js';
import { withoutLinkSuffix, type Location } from '../transfer/location.js';
import type { Planned, TransferListener } from '../transfer/run.js';
import type { TransferTotals } from '../transfer/totals.js';

export interface MirrorListener extends TransferListener {
  onRemove(target: Location, planned: Planned): void;
  onRemoveFailed(target: Location, error: unknown): void;
  /** The target differs, but overwriting was not requested. */
  onConflict(target: Location, reason: 'size' | 'content'): void;
  /** The entry was skipped because it is unreadable or, if `reason` is a NoFile, not a regular file. */
  onObstacle(location: Location, reason: Error): void;
  /** The source or the target of a copy has changed during the run, so the copy is left to the next run. */
  onChanged?(source: Location): void;
}

type Failure<Kind, Reason> = { readonly kind: Kind; readonly reason: Reason; readonly name: string };

export type Outcome =
  | { readonly kind: 'equal' | 'kept' | 'copied' }
  | { readonly kind: 'removed'; readonly location: Location; readonly isCounted: boolean }
  | { readonly kind: 'special'; readonly location: Location; readonly reason: Error }
  // If a copy was planned, there is an `item`. Otherwise the name was to be removed, but is back in the source.
  | { readonly kind: 'changed'; readonly location: Location; readonly item?: CopyItem }
  // The rest are failures. A conflict is a target that differs, in a run that was told neither to overwrite nor to keep it.
  | (Failure<'conflict', 'size' | 'content'> & { readonly location: Location })
  | { readonly kind: 'unreadable'; readonly location: Location; readonly reason: Error; readonly name?: string }
  | (Failure<'refused' | 'not-copied', unknown> & { readonly item: CopyItem })
  | { readonly kind: 'not-removed'; readonly location: Location; readonly reason: unknown };

export class Outcomes {
  /** The first name that could not be listed or made equal. */
  firstFailure: string | undefined;
  /** A download may have been interrupted, and the next run can resume it. */
  hasFailedCopy = false;
  /** Filled only with `--ignore-errors`. */
  readonly #failed = new Set<string>();

  constructor(
    readonly totals: TransferTotals,
    private readonly listener: MirrorListener,
    private readonly isIgnoringErrors = false,
    /** Only the outcomes for which this returns true are counted and reported. */
    private readonly isNew: (outcome: Outcome) => boolean = () => true,
  ) {}

  record(outcome: Outcome): void {
    const { totals, listener } = this;
    if ('name' in outcome) this.holdBack(outcome.name);
    if (!this.isNew(outcome)) return;
    switch (outcome.kind) {
      case 'copied':
        return totals.settle('done');
      case 'removed':
        if (outcome.isCounted) totals.removedCount += 1;
        return listener.onRemove(outcome.location, totals);
      case 'changed':
        if (outcome.item === undefined) totals.skippedCount += 1;
        else totals.settle('skipped', outcome.item.sizeBytes);
        return listener.onChanged?.(outcome.location);
      case 'unreadable':
        totals.settle('failed');
        return listener.onObstacle(outcome.location, outcome.reason);
      case 'refused':
      case 'not-copied':
        this.hasFailedCopy ||= outcome.kind === 'not-copied';
        totals.settle('failed', outcome.kind === 'refused' ? 0 : outcome.item.sizeBytes);
        return listener.onFailed(outcome.item, outcome.reason);
      case 'conflict':
        totals.settle('failed');
        totals.conflictCount += 1;
        return listener.onConflict(outcome.location, outcome.reason);
      case 'not-removed':
        totals.settle('failed');
        return listener.onRemoveFailed(outcome.location, outcome.reason);
      default:
        totals.skippedCount += 1;
        if (outcome.kind === 'special') listener.onObstacle(outcome.location, outcome.reason);
    }
  }

  readonly recordUnreadable = (location: Location, reason: unknown): void =>
    this.record({ kind: 'unreadable', location, reason: reason as Error });

  /**
   * Records a name that could not be listed or made equal, which holds back removals: after a rename, an entry that
   * only the target has may be the only copy of that name's data.
   */
  holdBack(name: string): void {
    this.firstFailure ??= name;
    if (this.isIgnoringErrors) this.#failed.add(pathsTo(name).at(-1) ?? '');
  }

  /** Throws if a failure holds back all removals. Otherwise returns the test for the names that may be removed. */
  permitRemovals(): (name: string) => boolean {
    if (this.firstFailure !== undefined && !this.isIgnoringErrors)
      throw new UsageError(
        `The entries that the source lacks are kept, because \`${this.firstFailure}\` could not be listed or made ` +
          'equal, and one of them may be its only copy.',
        'Correct that, or add --ignore-errors to remove them anyway.',
      );
    return (name) => this.#failed.size === 0 || !pathsTo(name).some((path) => this.#failed.has(path));
  }
}

/** `a`, `a/b` and `a/b/c` for `a/b/c`, whether it names a file, a link or a directory. */
export function pathsTo(name: string): string[] {
  const path = withoutLinkSuffix(name).replace(/\/?$/, '/');
  return [...path.matchAll(/\//g)].map(({ index }) => path.slice(0, index));
}
