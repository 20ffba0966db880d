/** Access to the dead letters of all nodes: the events that a target has rejected. Each node stores its own. */
import {
  changeDeadLetters,
  listDeadLetters,
  type DeadLetterChange,
  type DeadLetterSource,
  type ListedDeadLetter,
} from '../events/index.js';
import { onAllNodes, type Cluster, type NodeResults } from './all-nodes.js';

const LIST_MS = 10_000;
/** The deadline for a replay or removal, which takes a while if a node holds very many dead letters. */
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

/** The methods never reject. */
export interface ClusterDeadLetters {
  list(query: ListQuery): Promise<NodeResults<readonly ListedDeadLetter[]>>;
  change(query: ChangeQuery): Promise<NodeResults<DeadLetterChange>>;
}

/**
 * Also registers the handlers through which the other nodes reach this node's dead letters.
 *
 * @param self this node's `host:port`
 */
export function clusterDeadLetters(
  self: string,
  cluster: Cluster,
  sources: () => readonly DeadLetterSource[],
): ClusterDeadLetters {
  /**
   * Runs an operation on every node for the targets that the query selects. A node without the named target returns
   * null.
   */
  const onTargets = <Query extends { readonly target: string }, T>(
    method: string,
    deadlineMs: number,
    run: (selected: readonly DeadLetterSource[], query: Query) => Promise<T>,
  ) =>
    onAllNodes({ self, cluster }, method, deadlineMs, async (query: Query) => {
      const selected = sources().filter(({ name }) => query.target === '' || name === query.target);
      return query.target !== '' && selected.length === 0 ? null : run(selected, query);
    });
  return {
    list: onTargets('admin.dead-letters.list', LIST_MS, (selected, { after, limit }: ListQuery) =>
      listDeadLetters(selected, after, limit),
    ),
    change: onTargets('admin.dead-letters.change', CHANGE_MS, (selected, { action, ids }: ChangeQuery) =>
      changeDeadLetters(selected, action, ids),
    ),
  };
}
