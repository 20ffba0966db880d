/**
 * After this site's clock for changes was set back, its stored times are too late against MinIO's. A comparison would then
 * undo what MinIO could not deliver, so it keeps the former conversion until those times have passed.
 */
import { getOrInsert, type Clock } from '../../shared/base/index.js';
import type { Epochs } from './epochs.js';
import { CONVERSION_ERROR_MS, type PeerClock } from './peer-clock.js';
import type { Site } from './state.js';

/** Each of two conversions has its own error. */
const TOLERANCE_MS = 2 * CONVERSION_ERROR_MS;

interface ConvertedPeer {
  readonly site: Site;
  readonly isMts: boolean;
  readonly clock: PeerClock;
}

export class SetBacks {
  /** By deployment ID: when this process has noticed one. */
  readonly #noticedMs = new Map<string, number>();

  constructor(
    private readonly clock: Pick<Clock, 'monotonicMs'>,
    private readonly epochs: Epochs,
  ) {}

  /** Stores the conversion for a peer unless the stored one gives later times. */
  async observe({ site, clock: { shiftMs } }: ConvertedPeer): Promise<void> {
    const { shiftMs: storedMs = -Infinity } = await this.epochs.of(site);
    if (shiftMs > storedMs + CONVERSION_ERROR_MS) await this.epochs.update(site, () => ({ shiftMs }));
  }

  /** @param compare returns false if the comparison is incomplete */
  async comparing(
    { site, isMts, clock }: ConvertedPeer,
    compare: (clock: PeerClock) => Promise<boolean>,
  ): Promise<void> {
    const [{ shiftMs }, id] = [clock, site.deploymentID];
    const setBackMs = ((await this.epochs.of(site)).shiftMs ?? shiftMs) - shiftMs;
    // A peer keeps its epoch when mts replaces MinIO there.
    if (isMts || setBackMs <= TOLERANCE_MS) {
      this.#noticedMs.delete(id);
      return void (await compare(clock));
    }
    const nowMs = this.clock.monotonicMs();
    const hasPassed = nowMs - getOrInsert(this.#noticedMs, id, () => nowMs) > setBackMs;
    const isComplete = await compare(clock.aheadBy(setBackMs));
    if (isComplete && hasPassed) await this.epochs.update(site, () => ({ shiftMs }));
  }
}
