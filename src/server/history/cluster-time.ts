/**
 * The clock for the timestamps of the history (the stored record of admin changes, deletions and problems). It is the
 * median of all nodes' clocks, so that a node with a wrong clock still gives its entries the right time.
 */
import type { Clock } from '../../shared/base/index.js';
import { fromMedian } from '../../shared/health/status/checks/clocks.js';
import type { Peer } from '../../shared/net/index.js';

/** A larger jump of the wall clock against the monotonic clock means that the clock was set. */
const STEP_MS = 1000;
/**
 * The offsets of the peers' clocks are measured by pings. After this node's clock was set, they are wrong until newer
 * pings have replaced the older ones. For this long, the cluster's time advances by the monotonic clock alone.
 */
const REMEASURED_MS = 30_000;

export class ClusterTime {
  /**
   * Adding `#ownBaseMs` to the monotonic clock gives this node's wall clock. Adding `#baseMs` gives the cluster's time.
   */
  #ownBaseMs: number | undefined;
  #baseMs = 0;
  #heldUntilMs = -Infinity;

  constructor(
    private readonly clock: Clock,
    private readonly peers: readonly Pick<Peer, 'node' | 'state' | 'clockOffsetMs'>[],
  ) {}

  now(): number {
    const monotonicMs = this.clock.monotonicMs();
    const ownBaseMs = this.clock.now() - monotonicMs;
    if (this.peers.length > 0 && Math.abs(ownBaseMs - (this.#ownBaseMs ?? ownBaseMs)) > STEP_MS)
      this.#heldUntilMs = monotonicMs + REMEASURED_MS;
    this.#ownBaseMs = ownBaseMs;
    if (monotonicMs >= this.#heldUntilMs) this.#baseMs = ownBaseMs - this.#aheadMs();
    return Math.round(this.#baseMs + monotonicMs);
  }

  /** Converts a time of this node's wall clock to the cluster's time. */
  fromOwn(ms: number): number {
    return Math.round(ms + this.now() - this.clock.now());
  }

  #aheadMs(): number {
    const others = this.peers.flatMap(({ node, state, clockOffsetMs }) => {
      const offsetMs = state.clockOffsetMs ?? clockOffsetMs;
      return offsetMs === undefined ? [] : [[node, offsetMs] as const];
    });
    return fromMedian([['', 0], ...others], 0).find(({ subject }) => subject === '')?.offsetMs ?? 0;
  }
}
