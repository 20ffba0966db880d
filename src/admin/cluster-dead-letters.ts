/** Access to the dead letters of all nodes. Each node stores the events that it failed to deliver. */
import {
  changeDeadLetters,
  listDeadLetters,
  type DeadLetterChange,
  type DeadLetterSource,
  type ListedDeadLetter,
} from '../events/index.js';
import type { Peer, PeerService } from '../net/index.js';

const LIST_MS = 10_000;
/** A full store takes a while to replay. */
const CHANGE_MS = 110_000;

interface ListQuery {
  /** `primary:webhook`; empty for all targets. */
  readonly target: string;
  readonly after: string;
  readonly limit: number;
}

interface ChangeQuery {
  readonly target: string;
  readonly action: 'replay' | 'remove';
  readonly ids: readonly string[] | 'all';
}

export interface NodeResults<T> {
  /** Of the nodes that have the target. */
  readonly results: readonly { readonly node: string; readonly value: T }[];
  readonly failures: readonly { readonly node: string; readonly reason: string }[];
}

/** The methods never reject. */
export interface ClusterDeadLetters {
  list(query: ListQuery): Promise<NodeResults<readonly ListedDeadLetter[]>>;
  change(query: ChangeQuery): Promise<NodeResults<DeadLetterChange>>;
}

/** Also serves the requests of the other nodes. @param self `host:port` */
export function clusterDeadLetters(
  self: string,
  cluster: { readonly peers: readonly Peer[]; readonly service: PeerService } | undefined,
  sources: () => readonly DeadLetterSource[],
): ClusterDeadLetters {
  function onAllNodes<Query extends { readonly target: string }, T>(
    method: string,
    deadlineMs: number,
    run: (selected: readonly DeadLetterSource[], query: Query) => Promise<T>,
  ): (query: Query) => Promise<NodeResults<T>> {
    const local = async (query: Query): Promise<T | null> => {
      const selected = sources().filter(({ name }) => query.target === '' || name === query.target);
      return query.target !== '' && selected.length === 0 ? null : run(selected, query);
    };
    cluster?.service.handle(method, ({ payload }) => local(payload as Query));
    return async (query) => {
      const peers = cluster?.peers ?? [];
      const remote = peers.map((peer) => peer.call(method, query, { deadlineMs }) as Promise<T | null>);
      const outcomes = await Promise.allSettled([local(query), ...remote]);
      const nodeAt = (index: number): string => peers[index - 1]?.node ?? self;
      return {
        results: outcomes.flatMap((outcome, index) =>
          outcome.status === 'fulfilled' && outcome.value !== null
            ? [{ node: nodeAt(index), value: outcome.value }]
            : [],
        ),
        failures: outcomes.flatMap((outcome, index) =>
          outcome.status === 'rejected' ? [{ node: nodeAt(index), reason: (outcome.reason as Error).message }] : [],
        ),
      };
    };
  }
  return {
    list: onAllNodes('admin.dead-letters.list', LIST_MS, (selected, { after, limit }: ListQuery) =>
      listDeadLetters(selected, after, limit),
    ),
    change: onAllNodes('admin.dead-letters.change', CHANGE_MS, (selected, { action, ids }: ChangeQuery) =>
      changeDeadLetters(selected, action, ids),
    ),
  };
}
