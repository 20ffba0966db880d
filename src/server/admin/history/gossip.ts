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
  /** The nodes that did not report, whose problems neither begin nor end. */
  readonly silent: readonly string[];
  readonly sample: DailySample | undefined;
}

interface Message {
  readonly claims: Claims;
  readonly inheritedIds: readonly string[];
  /** The processes of other nodes that the sender has lost. */
  readonly lost: readonly string[];
  readonly evaluation?: Evaluation | undefined;
}

interface Reply {
  readonly endedIds: readonly string[];
  /** Those of `lost` that have just answered the receiver. */
  readonly reached: readonly string[];
}

export class Gossip {
  readonly peers: readonly Peer[];
  /** The processes that take part. A node that is starting, or runs release 0.6, does not. */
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

  /** The node that evaluates the checks of the whole cluster: the first by name among those that this node reaches. */
  get evaluator(): string {
    const members = this.peers.filter(
      ({ node, state, processId }) => state.kind === 'connected' && this.#members.get(node) === processId,
    );
    return members.reduce((first, { node }) => (node < first ? node : first), this.self);
  }

  /** Tells all connected nodes. Returns how many have answered, and which of the lost processes they reach. */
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
   * The processes that answer a ping now. A connection's state is not enough: one to a dead machine looks intact for
   * seconds.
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
