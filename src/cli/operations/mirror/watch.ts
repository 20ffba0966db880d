/**
 * `mirror --watch`: compares source and target completely at the start, periodically, and after every failure or gap in
 * the events. An event only causes the same comparison to run sooner, for the names that it concerns.
 *
 * A gap is a period whose changes may not have been reported or applied, so that only a complete comparison finds them.
 */
import { backoffMs, monotonicMs } from '../../../shared/base/index.js';
import { locationName, type Location } from '../transfer/location.js';
import type { Planned } from '../transfer/run.js';
import { inodeOf } from '../transfer/source/file-source.js';
import { TransferTotals } from '../transfer/totals.js';
import { InvalidName } from '../transfer/walk.js';
import { Changes } from '../events/changes.js';
import { KnownPairs } from './known-pairs.js';
import { MirrorFilter, type Mirror } from './options.js';
import type { MirrorListener, Outcome } from './outcomes.js';
import { runMirror } from './run.js';
import { SourceReplaced, WatchedDirectory, WatchedServer, type WatchedSource } from '../events/watch-source.js';

/** The time between complete comparisons: the minimum, or a multiple of their duration for a large source. */
const INTERVAL = { minMs: 30_000, factor: 20 };
const POLLING_INTERVAL = { minMs: 5_000, factor: 2 };
/** The delay after consecutive comparisons that could not list a side. */
const OUTAGE_BACKOFF = { firstMs: 1_000, maxMs: 10_000 };

interface WatchListener extends MirrorListener {
  /** Called before each complete comparison but the first, to create missing buckets. */
  prepare?(): Promise<void>;
  /** A comparison failed and will be retried. */
  onInterrupted(error: unknown): void;
  onCompared?(): void;
}

/** Runs until the signal fires. Rejects if the first comparison does, or if the source directory is replaced. */
export async function watchMirror(
  mirror: Mirror,
  listener: WatchListener,
  totals = new TransferTotals(),
): Promise<void> {
  const known = await KnownPairs.open(mirror.options.memoryDir, mirror.source, mirror.target);
  await new Watch(mirror, listener, totals, known).run();
}

class Watch {
  readonly #changes = new Changes(() => this.#wake());
  readonly #events: WatchedSource;
  /** What was reported about entries that stay as they are, so that it is not repeated by every comparison. */
  readonly #reported = new KnownPairs();
  /** Buckets for which a complete comparison has been started, if a side is an entire server. */
  readonly #buckets = new Set<string>();
  #wake = (): void => {};
  /** When the next complete comparison is due, and the earliest time for one that follows a gap. */
  #dueMs = 0;
  #earliestMs = 0;
  /** The duration of the last complete comparison that copied nothing. */
  #durationMs = 0;
  /** These two counts restart at each complete comparison without a failure. */
  #failureCount = 0;
  #removedCount = 0;
  /** A name has failed since the last complete comparison began. */
  #hasFailedName = false;
  #isFirstComparison = true;

  constructor(
    private readonly mirror: Mirror,
    private readonly listener: WatchListener,
    private readonly totals: TransferTotals,
    private readonly known: KnownPairs,
  ) {
    const { source, options } = mirror;
    this.#events =
      source.kind === 'remote'
        ? new WatchedServer(source, this.#changes, options.signal)
        : new WatchedDirectory(source, new MirrorFilter(mirror), this.#changes, (reason) =>
            listener.onObstacle(source, reason),
          );
  }

  async run(): Promise<void> {
    const { signal } = this.mirror.options;
    const wake = (): void => this.#wake();
    signal.addEventListener('abort', wake);
    try {
      await this.#compareAll();
      this.#isFirstComparison = false;
      while (!signal.aborted) {
        await this.#wait();
        await this.#step().catch((error: unknown) => {
          signal.throwIfAborted();
          if (error instanceof SourceReplaced) throw error;
          this.listener.onInterrupted(error);
          this.#failureCount += 1;
          this.#dueMs = this.#earliestMs = monotonicMs() + backoffMs(this.#failureCount, OUTAGE_BACKOFF);
        });
      }
    } finally {
      signal.removeEventListener('abort', wake);
      this.#events.close();
    }
  }

  async #wait(): Promise<void> {
    const waitMs = Math.min(this.#changes.waitMs, this.#dueMs - monotonicMs());
    let timer: NodeJS.Timeout | undefined;
    await new Promise<void>((resume) => {
      this.#wake = resume;
      timer = setTimeout(resume, Math.max(0, waitMs));
    });
    clearTimeout(timer);
  }

  async #step(): Promise<void> {
    this.mirror.options.signal.throwIfAborted();
    const changed = this.#changes.take(monotonicMs());
    const names = changed.filter((name) => name !== '' && !this.#mayNeedBucket(name));
    if (this.#changes.takeGap() || names.length < changed.length) this.#dueMs = Math.min(this.#dueMs, this.#earliestMs);
    if (monotonicMs() >= this.#dueMs) {
      await this.listener.prepare?.();
      await this.#compareAll();
    } else if (names.length > 0) {
      await this.#events.confirm();
      const { hasFailed } = await this.#compare(names);
      if (hasFailed) this.#changes.addGap();
    }
  }

  #mayNeedBucket(name: string): boolean {
    if (![this.mirror.source, this.mirror.target].some((side) => side.kind === 'remote' && side.bucket === ''))
      return false;
    const [bucket = ''] = name.split('/');
    const isNew = bucket === name || !this.#buckets.has(bucket);
    this.#buckets.add(bucket);
    return isNew;
  }

  async #compareAll(): Promise<void> {
    // Subscribe first, so that no change is missed.
    await this.#events.subscribe();
    const startMs = monotonicMs();
    const { hasFailed, doneCount } = await this.#compare(undefined);
    this.#reported.save(true);
    const endMs = monotonicMs();
    if (doneCount === 0) this.#durationMs = endMs - startMs;
    // Directories behind links are not watched.
    const isPolling =
      this.#events.needsPolling || (this.mirror.options.followsLinks === true && this.mirror.source.kind === 'local');
    const { minMs, factor } = isPolling ? POLLING_INTERVAL : INTERVAL;
    const maxMs = Math.max(minMs, this.#durationMs * factor);
    const { firstMs } = OUTAGE_BACKOFF;
    this.#failureCount = hasFailed ? this.#failureCount + 1 : 0;
    this.#dueMs = endMs + (hasFailed ? backoffMs(this.#failureCount, { firstMs, maxMs }) : maxMs);
    this.#earliestMs = endMs + Math.max(firstMs, this.#durationMs * POLLING_INTERVAL.factor);
    if (!hasFailed) this.#removedCount = 0;
  }

  /** Mirrors `names` and everything below them, or everything if undefined. */
  async #compare(names: readonly string[] | undefined): Promise<{ hasFailed: boolean; doneCount: number }> {
    const { listener, totals, known } = this;
    const { source, options } = this.mirror;
    const isDryRun = options.transfer.dryRun !== undefined;
    const { itemCount, sizeBytes, doneCount } = totals;
    // `totals` covers the whole watch. Subtract its starting values to report only this comparison.
    const planned = (): Planned => ({
      itemCount: totals.itemCount - itemCount,
      sizeBytes: totals.sizeBytes - sizeBytes,
    });
    const { removedCount } = totals;
    let hasFailed = false;
    const isNews = (location: Location, message: string): boolean => {
      const isKnown = this.#reported.has(locationName(location), 'reported', message);
      this.#reported.add(locationName(location), 'reported', message);
      return !isKnown || names !== undefined;
    };
    const isNew = (outcome: Outcome): boolean => {
      const { kind } = outcome;
      // These failures may be temporary, so the comparison is repeated soon.
      hasFailed ||= kind === 'not-copied' || kind === 'not-removed';
      hasFailed ||= kind === 'unreadable' && !(outcome.reason instanceof InvalidName);
      if (kind === 'equal' || kind === 'kept') return this.#isFirstComparison;
      if (kind === 'not-copied' || !('reason' in outcome)) return true;
      return isNews('item' in outcome ? outcome.item.target : outcome.location, String(outcome.reason));
    };
    const filtered: MirrorListener = {
      ...listener,
      // A file that changed during its copy needs no report: its change causes another event.
      onChanged: () => {},
      onStart: (item) => {
        if (!isDryRun || isNews(item.target, `${item.sizeBytes} ${item.modifiedMs}`)) listener.onStart(item, planned());
      },
      onDone: ({ place }, { source: { state }, targetState }) => {
        const name = place?.name ?? '';
        // A writer's pause looks like its end, so any file that was written during the watch may still grow.
        const origin = this.#isFirstComparison && !this.#changes.isBusy(name) ? 'initial' : 'growing';
        if (source.kind === 'local') known.add(name, ownCopy(origin, state), targetState);
      },
      onRemove: (location) => {
        if (!isDryRun || isNews(location, 'removal')) listener.onRemove(location, planned());
      },
    };
    const hadFailedName = names !== undefined && this.#hasFailedName;
    this.#hasFailedName = true;
    const { firstFailure } = await runMirror(this.mirror, filtered, totals, {
      names,
      known,
      isNew,
      removedCount: this.#removedCount,
      postpones: () => {
        // Postpone removals while other changes are pending or have failed. A file that is gone may have been renamed,
        // and its old copy must stay until the new name has been copied.
        const isComplete = names === undefined || (!hadFailedName && this.#changes.waitMs === Infinity);
        if (!isComplete) this.#changes.addGap();
        return !isComplete;
      },
      confirmSource: () => this.#events.confirm(),
      originOf: (from, to) =>
        (source.kind === 'local' &&
          ORIGINS.find((origin) => known.has(from.name, ownCopy(origin, from.state), to.state))) ||
        'other',
    });
    this.#hasFailedName = hadFailedName || firstFailure !== undefined;
    listener.onCompared?.();
    if (!isDryRun) this.#removedCount += totals.removedCount - removedCount;
    return { hasFailed, doneCount: totals.doneCount - doneCount };
  }
}

const ORIGINS = ['growing', 'initial'] as const;

/**
 * A cache entry that marks a target as this watch's copy of a source file. It names only the file's inode, so that it
 * still matches after the file has been written to.
 */
const ownCopy = (origin: (typeof ORIGINS)[number], state: string): string =>
  `${origin === 'growing' ? 'copy' : 'first copy'} of inode ${inodeOf(state)}`;
