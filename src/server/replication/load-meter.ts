/**
 * The current, average and highest load of replication on this node, for one target, for one bucket or for all.
 *
 * The backlog is the set of changes that a replication target has not received yet.
 */
import type { Clock } from '../../shared/base/index.js';
import type { Amount, Level, Load } from './status.js';

/** The average is weighted by time. */
class LevelMeter {
  current = 0;
  #max = 0;
  #integral = 0;
  #changedMs: number;
  readonly #startedMs: number;

  constructor(private readonly clock: Clock) {
    this.#startedMs = this.#changedMs = clock.monotonicMs();
  }

  set(value: number): void {
    const nowMs = this.clock.monotonicMs();
    this.#integral += this.current * (nowMs - this.#changedMs);
    this.#changedMs = nowMs;
    this.current = value;
    this.#max = Math.max(this.#max, value);
  }

  report(): Level {
    this.set(this.current);
    const elapsedMs = this.#changedMs - this.#startedMs;
    const average = elapsedMs > 0 ? this.#integral / elapsedMs : this.current;
    return { current: this.current, average, max: this.#max };
  }
}

export interface LoadSample extends Amount {
  readonly smallBytesPerSecond: number;
  readonly largeBytesPerSecond: number;
}

/** Transfers are counted as they start and end. The backlog and the rate are sampled. */
export class LoadMeter {
  readonly #levels: Readonly<Record<keyof Load, LevelMeter>>;

  /** @param total the meter of the wider scope (the bucket or the node), which also counts this meter's transfers */
  constructor(
    clock: Clock,
    private readonly total?: LoadMeter,
  ) {
    const level = (): LevelMeter => new LevelMeter(clock);
    this.#levels = {
      transfers: level(),
      backlogCount: level(),
      backlogBytes: level(),
      bytesPerSecond: level(),
      smallBytesPerSecond: level(),
      largeBytesPerSecond: level(),
    };
  }

  /** The transfers of all buckets on this node. */
  get nodeTransfers(): number {
    return this.total?.nodeTransfers ?? this.#levels.transfers.current;
  }

  countTransfer(change: 1 | -1): void {
    const { transfers } = this.#levels;
    transfers.set(transfers.current + change);
    this.total?.countTransfer(change);
  }

  /** Records the sum of the samples, and returns it. */
  record(samples: readonly LoadSample[]): LoadSample {
    const sum = (name: keyof LoadSample): number => samples.reduce((total, sample) => total + sample[name], 0);
    const sample = {
      count: sum('count'),
      bytes: sum('bytes'),
      smallBytesPerSecond: sum('smallBytesPerSecond'),
      largeBytesPerSecond: sum('largeBytesPerSecond'),
    };
    this.#levels.backlogCount.set(sample.count);
    this.#levels.backlogBytes.set(sample.bytes);
    this.#levels.bytesPerSecond.set(sample.smallBytesPerSecond + sample.largeBytesPerSecond);
    this.#levels.smallBytesPerSecond.set(sample.smallBytesPerSecond);
    this.#levels.largeBytesPerSecond.set(sample.largeBytesPerSecond);
    return sample;
  }

  report(): Load {
    return Object.fromEntries(Object.entries(this.#levels).map(([name, level]) => [name, level.report()])) as Record<
      keyof Load,
      Level
    >;
  }
}
