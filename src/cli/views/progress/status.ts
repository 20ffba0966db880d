/**
 * The state of a run (one command that copies, moves or removes items) at one moment, with its rates and the time left.
 */
import { getOrInsert } from '../../../shared/base/index.js';
import type { ActiveFile, TransferTotals } from '../../operations/index.js';

/** The rate uses a short window, to be current. The time left uses a long one, to be steady. */
const RATE_WINDOW_MS = 5_000;
const ESTIMATE_WINDOW_MS = 30_000;
/**
 * Each file counts as this many extra bytes of work. Otherwise the time left would ignore the cost of many small files.
 */
const FILE_COST_BYTES = 64 * 1024;
/** Retries are reported as a stall (`Status.stall`) only after this long without progress. */
const STALL_MS = 1_000;

export interface Run {
  readonly action: 'copy' | 'move' | 'remove';
  readonly noun: 'file' | 'object' | 'version';
  readonly isDryRun: boolean;
  readonly totals: TransferTotals;
  readonly startMs: number;
  retryCount: number;
  lastRetry?: { readonly atMs: number; readonly error: Error };
}

export interface Pace {
  /** Undefined while the total is unknown. */
  readonly fraction: number | undefined;
  readonly bytesPerSecond: number;
  readonly leftMs: number | undefined;
}

export interface Status extends Pace {
  readonly run: Run;
  readonly elapsedMs: number;
  readonly itemsPerSecond: number;
  /** Set while requests are retried and nothing is completed. */
  readonly stall: { readonly durationMs: number; readonly error: Error } | undefined;
  readonly files: readonly (ActiveFile & Pace)[];
}

/** Measures the recent growth of a count per second. A drop, as when bytes must be sent again, counts as no growth. */
class RateMeter {
  readonly #samples: { readonly atMs: number; readonly sum: number }[];
  #sum = 0;

  constructor(
    private readonly windowMs: number,
    startMs: number,
    private count = 0,
  ) {
    this.#samples = [{ atMs: startMs, sum: 0 }];
  }

  measure(atMs: number, count: number): number {
    this.#sum += Math.max(0, count - this.count);
    this.count = count;
    this.#samples.push({ atMs, sum: this.#sum });
    while (atMs - (this.#samples[1]?.atMs ?? atMs) >= this.windowMs) this.#samples.shift();
    const [first] = this.#samples;
    return first === undefined || atMs === first.atMs ? 0 : ((this.#sum - first.sum) * 1000) / (atMs - first.atMs);
  }
}

const timeFor = (amount: number, perSecond: number): number | undefined =>
  perSecond > 0 ? (Math.max(0, amount) * 1000) / perSecond : undefined;

export class StatusMeter {
  readonly #bytes: RateMeter;
  readonly #items: RateMeter;
  readonly #work: RateMeter;
  readonly #files = new Map<ActiveFile, RateMeter>();
  #last: { readonly work: number; readonly advancedMs: number };

  constructor(private readonly run: Run) {
    this.#bytes = new RateMeter(RATE_WINDOW_MS, run.startMs);
    this.#items = new RateMeter(RATE_WINDOW_MS, run.startMs);
    this.#work = new RateMeter(ESTIMATE_WINDOW_MS, run.startMs);
    this.#last = { work: 0, advancedMs: run.startMs };
  }

  measure(nowMs: number): Status {
    const { run } = this;
    const { totals, lastRetry } = run;
    const { expected, isCounted } = totals;
    const workOf = (count: number, bytes: number): number =>
      count * FILE_COST_BYTES + (run.action === 'remove' ? 0 : bytes);
    const work = workOf(totals.doneCount + totals.removedCount, totals.movedBytes);
    const all = workOf(
      expected.itemCount + totals.extraCount - totals.failedCount,
      expected.sizeBytes - totals.failedBytes,
    );
    const advancedMs = work > this.#last.work ? nowMs : this.#last.advancedMs;
    this.#last = { work, advancedMs };
    const isStalled = lastRetry !== undefined && lastRetry.atMs > advancedMs && nowMs - advancedMs >= STALL_MS;
    const leftMs = timeFor(all - work, this.#work.measure(nowMs, work));
    for (const file of this.#files.keys()) if (!totals.active.has(file)) this.#files.delete(file);
    return {
      run,
      elapsedMs: nowMs - run.startMs,
      fraction: isCounted ? (all > work ? work / all : 1) : undefined,
      bytesPerSecond: this.#bytes.measure(nowMs, totals.movedBytes),
      itemsPerSecond: this.#items.measure(nowMs, totals.doneCount + totals.removedCount),
      leftMs: isCounted && !isStalled ? leftMs : undefined,
      stall: isStalled ? { durationMs: nowMs - advancedMs, error: lastRetry.error } : undefined,
      files: [...totals.active].map((file) => ({ ...file, ...this.#paceOf(file, nowMs) })),
    };
  }

  #paceOf(file: ActiveFile, nowMs: number): Pace {
    const { movedBytes, sizeBytes } = file;
    const meter = getOrInsert(this.#files, file, () => new RateMeter(RATE_WINDOW_MS, nowMs, movedBytes));
    const bytesPerSecond = meter.measure(nowMs, movedBytes);
    const fraction = Math.min(1, movedBytes / sizeBytes);
    return { fraction, bytesPerSecond, leftMs: timeFor(sizeBytes - movedBytes, bytesPerSecond) };
  }
}
