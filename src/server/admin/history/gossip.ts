/**
 * The messages with which nodes tell each other about the problems in their event histories, so that several
 * observations of one problem become one event. They are sent after changes, and once a minute.
 */
import type { DailySample, ProblemFacts } from '../../../shared/history/index.js';
import { PeerError, type Peer } from '../../../shared/net/index.js';
import type { Cluster } from '../all-nodes.js';
import type { Claims, OpenProblems } from './open-problems.js';

const EXCHANGE = 'history.exchange';
const PING = 'history.ping';
const EXCHANGE_MS = 4000;
const PING_MS = 2000;

/** The result of the checks that need the reports of all nodes. */
export interface Evaluation {
  readonly findings: readonly ProblemFacts[];
  /** The nodes that did not report. Their open problems stay open, because their state is unknown. */
  readonly silent: readonly string[];
  readonly sample: DailySample | undefined;
}

interface Message {
  readonly claims: Claims;
  readonly inheritedIds: readonly string[];
  /** The process IDs of the nodes to which the sender has lost its connection. A restart changes a node's ID. */
  readonly lost: readonly string[];
  readonly evaluation?: Evaluation | undefined;
}

interface Reply {
  readonly endedIds: readonly string[];
  /** The IDs in the message's `lost` whose processes have just answered a ping from the replying node. */
  readonly reached: readonly string[];
}

export class Gossip {
  readonly peers: readonly Peer[];
  /**
   * The process ID, by node name, of each peer that has sent or answered an EXCHANGE message. A node that is still
   * starting, or runs mts 0.6, does neither.
   */
  readonly #members = new Map<string, string | undefined>();

  constructor(
    private readonly self: string,
    cluster: Cluster,
    private readonly problems: OpenProblems,
    onEvaluation: (evaluation: Evaluation) => void,
  ) {
    this.peers = cluster?.peers ?? [];
    cluster?.service.handle(PING, () => true);
    cluster?.service.handle(EXCHANGE, async ({ payload, caller }): Promise<Reply> => {
      const { claims, inheritedIds, lost, evaluation } = payload as Message;
      this.#members.set(caller.node, caller.processId);
      if (evaluation !== undefined && caller.node === this.evaluator) onEvaluation(evaluation);
      problems.adopt(claims);
      return { endedIds: problems.endedAmong(inheritedIds), reached: await this.#reach(lost) };
    });
  }

  /**
   * The node that evaluates the checks of the whole cluster: the first by name among this node and the connected peers
   * in `#members`.
   */
  get evaluator(): string {
    const members = this.peers.filter(
      ({ node, state, processId }) => state.kind === 'connected' && this.#members.get(node) === processId,
    );
    return members.reduce((first, { node }) => (node < first ? node : first), this.self);
  }

  /**
   * Sends this node's open problems, and `evaluation` if given, to all connected nodes. Returns how many have answered,
   * and which of the process IDs in `lost` they reach.
   */
  async exchange(
    lost: readonly string[],
    evaluation?: Evaluation,
  ): Promise<{ answered: number; reached: Set<string> }> {
    const { problems } = this;
    const message: Message = { claims: problems.claims(), inheritedIds: problems.inheritedIds(), lost, evaluation };
    const result = { answered: 0, reached: new Set<string>() };
    const ask = async (peer: Peer): Promise<void> => {
      try {
        const reply = (await peer.call(EXCHANGE, message, { deadlineMs: EXCHANGE_MS })) as Reply;
        this.#members.set(peer.node, peer.processId);
        problems.endInherited(reply.endedIds);
        for (const processId of reply.reached) result.reached.add(processId);
        result.answered++;
      } catch (error) {
        if (isUnsupported(error)) result.answered++;
      }
    };
    await Promise.all(this.peers.filter(({ state }) => state.kind === 'connected').map(ask));
    return result;
  }

  /**
   * Returns the IDs of the given processes that answer a ping. The connection's state is not enough, because a
   * connection to a dead machine looks intact for seconds.
   */
  async #reach(processIds: readonly string[]): Promise<string[]> {
    const pings = processIds.map(async (id) => {
      const peer = this.peers.find(({ processId, state }) => processId === id && state.kind === 'connected');
      const answer = await peer?.call(PING, null, { deadlineMs: PING_MS }).catch(isUnsupported);
      return answer === true ? [id] : [];
    });
    return (await Promise.all(pings)).flat();
  }
}

const isUnsupported = (error: unknown): boolean => error instanceof PeerError && error.fault === 'unsupported';
