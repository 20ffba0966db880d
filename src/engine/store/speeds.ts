/** How fast background work runs while foreground requests are being served. */
import type { Speed } from '../jobs/index.js';

export interface Speeds {
  /** Decommission, rebalance, batch jobs and the other jobs that an operator starts. */
  readonly jobs: Speed;
  readonly heal: Speed;
  /** Objects that a drive rebuild heals concurrently. */
  readonly healWorkers: number;
  readonly scanner: Speed;
  /**
   * How often the scanner looks for changes, and its pause after a scan cycle as a multiple of the cycle's duration.
   */
  readonly scanPollMs: number;
  readonly scanRestFactor: number;
}

export const DEFAULT_SPEEDS: Speeds = {
  jobs: { pauseFactor: 3, pauseMaxMs: 10_000 },
  heal: { pauseFactor: 1.5, pauseMaxMs: 2000 },
  healWorkers: 64,
  scanner: { pauseFactor: 10, pauseMaxMs: 3000 },
  scanPollMs: 60_000,
  scanRestFactor: 10,
};
