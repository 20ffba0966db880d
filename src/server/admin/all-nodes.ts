/** Runs one operation on every node of the cluster. */
import { errorMessage } from '../../shared/base/index.js';
import type { Peer, PeerService } from '../../shared/net/index.js';

/** undefined for a single server. */
export type Cluster = { readonly peers: readonly Peer[]; readonly service: PeerService } | undefined;

export interface NodeResults<T> {
  /** One entry for each node on which the operation succeeded with a value other than null. */
  readonly results: readonly { readonly node: string; readonly value: T }[];
  readonly failures: readonly { readonly node: string; readonly reason: string }[];
}

/**
 * Lets the other nodes call `run` on this node under the name `method`. Returns a function that calls `run` on every
 * node, including this one, and never rejects.
 *
 * @param self this node's `host:port`
 */
export function onAllNodes<Query, T>(
  { self, cluster }: { readonly self: string; readonly cluster: Cluster },
  method: string,
  deadlineMs: number,
  run: (query: Query, signal: AbortSignal | undefined) => Promise<T | null>,
): (query: Query, signal?: AbortSignal) => Promise<NodeResults<T>> {
  cluster?.service.handle(method, ({ payload, signal }) => run(payload as Query, signal));
  return async (query, signal) => {
    const peers = cluster?.peers ?? [];
    const remote = peers.map((peer) => peer.call(method, query, { deadlineMs, signal }) as Promise<T | null>);
    const outcomes = await Promise.allSettled([run(query, signal), ...remote]);
    const nodeAt = (index: number): string => peers[index - 1]?.node ?? self;
    return {
      results: outcomes.flatMap((outcome, index) =>
        outcome.status === 'fulfilled' && outcome.value !== null ? [{ node: nodeAt(index), value: outcome.value }] : [],
      ),
      failures: outcomes.flatMap((outcome, index) =>
        outcome.status === 'rejected' ? [{ node: nodeAt(index), reason: errorMessage(outcome.reason) }] : [],
      ),
    };
  };
}
