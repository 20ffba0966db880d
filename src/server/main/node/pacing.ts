/** Tells background work how fast it may run: provides the speed settings, and whether clients are active. */
import type { Clock } from '../../../shared/base/index.js';
import type { Traffic, TrafficReport } from '../../s3/index.js';
import type { Speeds, StoreOptions } from '../../../engine/store/index.js';
import { scannerCycleMs } from '../settings/index.js';
import { speedsIn } from '../settings/speeds.js';
import type { RequestWorkers } from '../workers/request-workers.js';
import type { Peers } from './peers.js';
import type { ServedSettings } from './served-settings.js';

const SAMPLE_MS = 1000;
/** Occasional requests, such as a monitor's, do not slow background work down. */
const BUSY_REQUESTS_PER_SECOND = 5;

interface ForegroundLoadOptions {
  readonly clock: Clock;
  readonly traffic: Traffic;
  readonly workers: Pick<RequestWorkers, 'reports'> | undefined;
  readonly peers: Peers | undefined;
}

interface PacingOptions extends ForegroundLoadOptions {
  readonly served: ServedSettings;
  readonly jobs: Speeds['jobs'];
}

export function pacing(options: PacingOptions): Pick<StoreOptions, 'isBusy' | 'speeds' | 'scannerCycleMs'> {
  const { served, jobs } = options;
  return {
    isBusy: new ForegroundLoad(options).isBusy,
    speeds: () => speedsIn(served.latest, jobs),
    scannerCycleMs: () => scannerCycleMs(served.latest),
  };
}

/** Finds out whether any process of any node is busy with S3 requests. Only calls of `isBusy` trigger a sample. */
class ForegroundLoad {
  #local = { atMs: -Infinity, requests: 0, isBusy: Promise.resolve(false) };
  #isBusy = false;
  #nextSampleMs = -Infinity;

  constructor(private readonly options: ForegroundLoadOptions) {
    options.peers?.server.handle('jobs.load', () => this.#isNodeBusy());
  }

  /** The last sample's result. Starts the next sample if one is due. */
  readonly isBusy = (): boolean => {
    if (this.options.clock.monotonicMs() >= this.#nextSampleMs) void this.#sample();
    return this.#isBusy;
  };

  async #sample(): Promise<void> {
    const { clock, peers } = this.options;
    this.#nextSampleMs = Infinity;
    const others = (peers?.all ?? []).filter(({ state }) => state.kind === 'connected');
    const results = await Promise.allSettled([
      this.#isNodeBusy(),
      ...others.map((peer) => peer.call('jobs.load', undefined, { connectionKind: 'control', deadlineMs: SAMPLE_MS })),
    ]);
    this.#isBusy = results.some((result) => result.status === 'fulfilled' && result.value === true);
    this.#nextSampleMs = clock.monotonicMs() + SAMPLE_MS;
  }

  async #traffic(): Promise<TrafficReport[]> {
    const { traffic, workers } = this.options;
    return [traffic.report(), ...((await workers?.reports()) ?? []).map((report) => report.traffic)];
  }

  #isNodeBusy(): Promise<boolean> {
    const before = this.#local;
    const atMs = this.options.clock.monotonicMs();
    if (atMs - before.atMs < SAMPLE_MS) return before.isBusy;
    const isBusy = this.#traffic().then((reports) => {
      // Ignore clients that listen for events. Their requests stay open without doing any work.
      const operations = reports
        .flatMap((report) => Object.entries(report.operations))
        .filter(([name]) => !name.startsWith('Listen'));
      const requests = operations.reduce((sum, [, counts]) => sum + counts.requests, 0);
      this.#local.requests = requests;
      const perSecond = ((requests - before.requests) * 1000) / (atMs - before.atMs);
      return perSecond >= BUSY_REQUESTS_PER_SECOND || operations.some(([, { inflight }]) => inflight > 0);
    });
    this.#local = { atMs, requests: before.requests, isBusy };
    return isBusy;
  }
}
