/** Every wait and limit between nodes. Tests and simulations shrink the waits. */
export interface PeerTimeouts {
  /** A call without a deadline of its own ends within this. */
  readonly callMs: number;
  /** From dialing until both sides are authenticated. */
  readonly connectMs: number;
  /** Pause between two pings of a connection. */
  readonly pingMs: number;
  /**
   * A connection that is silent for this long (three pings) is closed. If a node stops responding without closing its
   * connections, writes stall for this long, and then continue without it.
   */
  readonly deadMs: number;
  /** First reconnect delay; it doubles up to `retryLongestMs`, with jitter between 50% and 100% of its value. */
  readonly retryMs: number;
  readonly retryLongestMs: number;
  /** A warning is logged if another node's clock differs from this node's by this much. */
  readonly clockWarnMs: number;
  /** A node whose clock differs from this node's by more than this is refused, as in MinIO. */
  readonly clockRefuseMs: number;
}

export const PEER_TIMEOUTS: PeerTimeouts = {
  callMs: 30_000,
  connectMs: 3000,
  pingMs: 2000,
  deadMs: 6000,
  retryMs: 100,
  retryLongestMs: 2000,
  clockWarnMs: 1000,
  clockRefuseMs: 300_000,
};
