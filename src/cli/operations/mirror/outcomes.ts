/** Every name of a mirror ends in one outcome. The totals, the report and the permission to remove follow from them. */
import { Spool } from '../../../shared/platform/index.js';
import type { CopyItem } from '../transfer/copy-plan.js';
import { withoutLinkSuffix, type Location } from '../transfer/location.js';
import type { Planned, TransferListener } from '../transfer/run.js';
import type { TransferTotals } from '../transfer/totals.js';
import { hidesEntries, type MirrorEntry } from './listing.js';
import type { Pair } from './side-by-side.js';

export interface MirrorListener extends TransferListener {
  onRemove(target: Location, planned: Planned): void;
  onRemoveFailed(target: Location, error: unknown): void;
  /** The target differs, but overwriting was not requested. */
  onConflict(target: Location, reason: 'size' | 'content'): void;
  /** The entry was skipped because it is unreadable or, if `reason` is a NoFile, not a regular file. */
  onObstacle(location: Location, reason: Error): void;
  onVanished?(source: Location): void;
}

/** An entry of the source whose content the target may lack. */
export interface Uncopied extends Pair {
  readonly source: MirrorEntry;
  readonly hasVanished: boolean;
}

export type Outcome =
  | { readonly kind: 'equal' }
  // Made equal.
  | { readonly kind: 'copied' }
  | { readonly kind: 'removed'; readonly location: Location; readonly isCounted: boolean }
  // Excluded on request, or without data. Names that a filter excludes have no effect, and are not recorded.
  | { readonly kind: 'postponed' | 'kept'; readonly pair: Pair }
  | { readonly kind: 'special'; readonly location: Location; readonly reason: Error }
  | { readonly kind: 'vanished'; readonly location: Location; readonly pair: Pair }
  // Not made equal. A conflict is a target that differs, in a run that was told neither to overwrite nor to keep it.
  | { readonly kind: 'conflict'; readonly location: Location; readonly pair?: Pair }
  | { readonly kind: 'unreadable'; readonly location: Location; readonly reason: Error; readonly name?: string }
  | { readonly kind: 'not-copied'; readonly item: CopyItem; readonly reason: unknown; readonly name: string }
  | { readonly kind: 'not-removed'; readonly location: Location; readonly reason: unknown };

export class Outcomes {
  /** Filled only for a run that removes. Its owner closes it. */
  readonly uncopied = new Spool<Uncopied>();
  /** Why nothing may be removed without `--ignore-errors`. */
  #refusal: string | undefined;
  /** Filled only with `--ignore-errors`. */
  readonly #failed = new Set<string>();

  constructor(
    readonly totals: TransferTotals,
    private readonly listener: MirrorListener,
    private readonly removal?: { readonly isIgnoringErrors?: boolean | undefined },
  ) {}

  /** True if an entry that a later run finds only in the target may be the only copy of a name of this run. */
  get hasLeftovers(): boolean {
    return this.#refusal !== undefined || !this.uncopied.isEmpty;
  }

  record(outcome: Outcome): void {
    const { totals, listener } = this;
    const { source, target } = ('pair' in outcome && outcome.pair) || {};
    if (this.removal !== undefined && source !== undefined && source.sizeBytes > 0)
      this.uncopied.push({
        source,
        target: target?.obstacle === undefined ? target : undefined,
        hasVanished: outcome.kind === 'vanished',
      });
    switch (outcome.kind) {
      case 'postponed':
        return;
      case 'copied':
        return totals.settle('done');
      case 'removed':
        if (outcome.isCounted) totals.removedCount += 1;
        return listener.onRemove(outcome.location, totals);
      case 'unreadable':
        totals.settle('failed');
        if (outcome.name !== undefined && hidesEntries(outcome.reason)) this.recordGap(outcome.name, outcome.reason);
        return listener.onObstacle(outcome.location, outcome.reason);
      case 'not-copied':
        totals.settle('failed', outcome.item.sizeBytes);
        this.#withhold(outcome.name, COPY_FAILED);
        return listener.onFailed(outcome.item, outcome.reason);
      case 'conflict':
        totals.settle('failed');
        totals.conflictCount += 1;
        return listener.onConflict(
          outcome.location,
          target && target.sizeBytes !== source?.sizeBytes ? 'size' : 'content',
        );
      case 'not-removed':
        totals.settle('failed');
        return listener.onRemoveFailed(outcome.location, outcome.reason);
      default:
        totals.skippedCount += 1;
    }
    if (outcome.kind === 'special') listener.onObstacle(outcome.location, outcome.reason);
    else if (outcome.kind === 'vanished') listener.onVanished?.(outcome.location);
  }

  /** Records that it is unknown what the source has at and below a name. */
  recordGap(name: string, reason: Error): void {
    this.#withhold(name, `The listing is incomplete, so nothing is removed: ${reason.message}`);
  }

  /** Throws if a failure forbids all removals. Otherwise returns the test for the names that may be removed. */
  permitRemovals(): (name: string) => boolean {
    if (this.#refusal !== undefined && this.removal?.isIgnoringErrors !== true) throw new Error(this.#refusal);
    return (name) => !pathsTo(name).some((path) => this.#failed.has(path));
  }

  #withhold(name: string, refusal: string): void {
    this.#refusal ??= refusal;
    if (this.removal?.isIgnoringErrors === true) this.#failed.add(pathsTo(name).at(-1) ?? '');
  }
}

const COPY_FAILED =
  'A copy has failed, so the entries that the source lacks are kept: they may be the only copies of renamed files. ' +
  'Correct the failure, or add --ignore-errors to remove them anyway.';

/** `a`, `a/b` and `a/b/c` for `a/b/c`, whether it names a file, a link or a directory. */
export function pathsTo(name: string): string[] {
  const path = withoutLinkSuffix(name).replace(/\/?$/, '/');
  return [...path.matchAll(/\//g)].map(({ index }) => path.slice(0, index));
}
