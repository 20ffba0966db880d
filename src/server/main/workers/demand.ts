/**
 * Decides from the load when a node starts and retires (stops) its request workers, the additional processes that serve
 * S3 requests. It is given one load sample a second.
 */

/**
 * Workers start once the main process's event loop is busy for this share of the time. It is low, because bursts of
 * requests queue well before the loop is saturated.
 */
const START_UTILIZATION = 0.3;
const START_SAMPLES = 2;
/**
 * Workers retire when the total utilization of their event loops, plus any load of the main process that they could
 * share, is below this. It is well below START_UTILIZATION, so that a steady load keeps its workers.
 */
const RETIRE_UTILIZATION = 0.15;
const RETIRE_SAMPLES = 20;
/** The utilization that a worker without requests has, from its heartbeats and drive checks. */
const IDLE_UTILIZATION = 0.02;

export interface LoadSample {
  /** The share of the time that the main process's event loop was busy, from 0 to 1. */
  readonly utilization: number;
  /** Workers could share this load: the main process had several requests at once, or served other nodes' workers. */
  readonly isDivisible: boolean;
  /** The utilization of each worker. */
  readonly workers: readonly number[];
}

export class Demand {
  #wantsWorkers = false;
  /** The number of consecutive samples that call for starting the workers, or for retiring them if they run. */
  #streak = 0;

  /** Returns whether the node should run its workers. */
  sample({ utilization, isDivisible, workers }: LoadSample): boolean {
    const own = isDivisible ? utilization : 0;
    const total = workers.reduce((sum, one) => sum + Math.max(0, one - IDLE_UTILIZATION), own);
    const disagrees = this.#wantsWorkers ? total < RETIRE_UTILIZATION : own >= START_UTILIZATION;
    this.#streak = disagrees ? this.#streak + 1 : 0;
    if (this.#streak >= (this.#wantsWorkers ? RETIRE_SAMPLES : START_SAMPLES)) {
      this.#wantsWorkers = !this.#wantsWorkers;
      this.#streak = 0;
    }
    return this.#wantsWorkers;
  }
}
