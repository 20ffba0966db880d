/** Counts the transfers from one bucket to one replication target. */
import type { Clock } from '../../../shared/base/index.js';
import type { LoadSample } from '../load-meter.js';
import type { Amount, TargetStatus } from '../status.js';
import { RecentSum } from './recent-sum.js';

const MINUTE_MS = 60_000;
const RATE_PERIOD_MS = 10_000;
/** mc shows the rates of small and large objects separately. */
const LARGE_BYTES = 128 * 1024 ** 2;
/** MinIO's names for ranges of object sizes, each with its upper bound. */
const SIZE_RANGES = [
  ['LESS_THAN_1_KiB', 1024],
  ['LESS_THAN_1_MiB', 1024 ** 2],
  ['LESS_THAN_10_MiB', 10 * 1024 ** 2],
  ['LESS_THAN_100_MiB', 100 * 1024 ** 2],
  ['LESS_THAN_1_GiB', 1024 ** 3],
  ['GREATER_THAN_1_GiB', Infinity],
] as const;

export class TransferCounts {
  readonly #replicated = { count: 0, bytes: 0 };
  readonly #failed = { count: 0, bytes: 0 };
  #deniedCount = 0;
  readonly #failedLastMinute = new RecentSum(MINUTE_MS);
  readonly #failedLastHour = new RecentSum(60 * MINUTE_MS);
  readonly #sentSmall = new RecentSum(RATE_PERIOD_MS);
  readonly #sentLarge = new RecentSum(RATE_PERIOD_MS);
  /** For each name in `SIZE_RANGES`: the durations of recent uploads, and when the last upload ended. */
  readonly #uploads = new Map<string, { readonly durations: RecentSum; lastMs: number }>();

  constructor(private readonly clock: Clock) {}

  rates(): Pick<LoadSample, 'smallBytesPerSecond' | 'largeBytesPerSecond'> {
    const rate = (sent: RecentSum): number => (sent.sum(this.clock.monotonicMs()).total * 1000) / RATE_PERIOD_MS;
    return { smallBytesPerSecond: rate(this.#sentSmall), largeBytesPerSecond: rate(this.#sentLarge) };
  }

  /** @param totalBytes the size of the whole transfer, which decides whether these bytes count as small or large */
  sent(bytes: number, totalBytes: number): void {
    (totalBytes < LARGE_BYTES ? this.#sentSmall : this.#sentLarge).add(bytes, this.clock.monotonicMs());
  }

  uploaded(bytes: number, durationMs: number): void {
    const [range] = SIZE_RANGES.find(([, bound]) => bytes < bound) ?? SIZE_RANGES[0];
    const uploads = this.#uploads.get(range) ?? { durations: new RecentSum(MINUTE_MS), lastMs: 0 };
    this.#uploads.set(range, uploads);
    uploads.lastMs = this.clock.monotonicMs();
    uploads.durations.add(durationMs, uploads.lastMs);
  }

  replicated({ count, bytes }: Amount): void {
    this.#replicated.count += count;
    this.#replicated.bytes += bytes;
  }

  failed(bytes: number, isDenied: boolean): void {
    const nowMs = this.clock.monotonicMs();
    this.#failed.count++;
    this.#failed.bytes += bytes;
    if (isDenied) this.#deniedCount++;
    this.#failedLastMinute.add(bytes, nowMs);
    this.#failedLastHour.add(bytes, nowMs);
  }

  report(): Pick<TargetStatus, 'replicated' | 'failed' | 'uploadMs'> {
    const amount = (sizes: RecentSum): Amount => {
      const { count, total } = sizes.sum(this.clock.monotonicMs());
      return { count, bytes: total };
    };
    const uploadMs = [...this.#uploads].map(([range, { durations, lastMs }]) => {
      const { count, total } = durations.sum(lastMs);
      return [range, total / count] as const;
    });
    return {
      replicated: { ...this.#replicated },
      failed: {
        lastMinute: amount(this.#failedLastMinute),
        lastHour: amount(this.#failedLastHour),
        totals: { ...this.#failed },
        deniedCount: this.#deniedCount,
      },
      uploadMs: Object.fromEntries(uploadMs),
    };
  }
}
