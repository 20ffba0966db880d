/** The time of the history: the median of the nodes' clocks, so that one wrong clock misplaces no entry. */
import type { Clock } from '../../shared/base/index.js';
import { fromMedian } from '../../shared/health/status/checks/clocks.js';
import type { Peer } from '../../shared/net/index.js';

/** A larger jump of the wall clock against the monotonic clock means that the clock was set. */
const STEP_MS = 1000;
/** After this node's clock was set, the measured offsets are wrong until all older pings have been replaced. */
const REMEASURED_MS = 30_000;

export class ClusterTime {
  /** What must be added to the monotonic clock to get this node's wall clock, and the cluster's time. */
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

  /** Converts a time of this node's own clock. */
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
