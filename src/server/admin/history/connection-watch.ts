/**
 * Records in the event history the nodes to which this node has lost its connection ("lost" nodes). It first asks the
 * nodes that are still connected, to tell three cases apart: the lost node is offline, only the link to it is broken,
 * or this node itself is cut off from most of the cluster.
 */
import type { Clock } from '../../../shared/base/index.js';
import type { ProblemFacts } from '../../../shared/history/index.js';
import type { Peer } from '../../../shared/net/index.js';
import type { History } from '../../history/index.js';
import type { Gossip } from './gossip.js';
import type { Finding, OpenProblems } from './open-problems.js';

/** For this long after this node starts, a node that it has not seen yet is not recorded as offline. */
const START_MS = 30_000;
/**
 * A broken link, or this node being cut off from the majority, is recorded only if it lasts this long. After an outage,
 * connections return one by one, which briefly looks like either.
 */
const SETTLED_MS = 8000;
/** While a node is lost, the connected nodes are asked at this interval whether they reach it. */
const RECHECK_MS = 60_000;
const DETAIL_LENGTH_MAX = 300;

interface Loss {
  readonly startMs: number;
  /**
   * The ID of the lost node's process, which changes with each restart. Undefined if that node has not been seen since
   * this node started.
   */
  readonly processId: string | undefined;
  reason: string;
  /** Since when other nodes are known to reach the lost node, by the monotonic clock. */
  reachedMs?: number | undefined;
}

export class ConnectionWatch {
  readonly #losses = new Map<Peer, Loss>();
  readonly #startedMs: number;
  #dueMs = -Infinity;
  #minorityMs: number | undefined;

  constructor(
    private readonly tools: { readonly self: string; readonly clock: Clock },
    private readonly history: History,
    private readonly problems: OpenProblems,
    private readonly gossip: Gossip,
  ) {
    this.#startedMs = tools.clock.monotonicMs();
    for (const peer of gossip.peers) {
      this.#note(peer, undefined);
      peer.onChange(() => this.#note(peer, peer.processId));
    }
  }

  /**
   * True if this node reaches fewer than half of the cluster, counting itself. The nodes that it has lost may then be
   * healthy.
   */
  get isCutOff(): boolean {
    return this.#minorityMs !== undefined;
  }

  /** Call it every second. It does nothing unless a connection has changed, or a lost node is due for another check. */
  async look(): Promise<void> {
    const { clock } = this.tools;
    if (clock.monotonicMs() < this.#dueMs) return;
    this.#dueMs = Infinity;
    // Build both lists before `gossip.exchange`, which sends this node's open problems to the connected nodes. A node
    // that reconnects during the exchange does not get that message, so it counts as lost until the next `look`.
    const down = [...this.#losses].filter(([peer]) => peer.state.kind !== 'connected');
    const back = [...this.#losses].filter(([peer]) => peer.state.kind === 'connected');
    const { answered, reached } = await this.gossip.exchange(down.flatMap(([, { processId }]) => processId ?? []));
    const nowMs = clock.monotonicMs();
    const isMinority = 2 * (answered + 1) < this.gossip.peers.length + 1 && down.length > 0;
    this.#minorityMs = isMinority ? (this.#minorityMs ?? nowMs) : undefined;
    for (const [, loss] of down)
      loss.reachedMs = reached.has(loss.processId ?? '') ? (loss.reachedMs ?? nowMs) : undefined;
    for (const [peer, loss] of back) this.#recordReturn(peer, loss);

    const findings = isMinority
      ? this.#ownFindings(down)
      : down.flatMap(([peer, loss]) => this.#findingsOf(peer, loss));
    const lost = new Set(down.map(([{ node }]) => node));
    const isUnknown = ({ subject }: ProblemFacts): boolean =>
      subject === this.tools.self ? isMinority : subject.split(', ').some((node) => lost.has(node));
    if (this.problems.update('connections', findings, isUnknown)) await this.gossip.exchange([]);
    if (down.length > 0) this.#dueMs = Math.min(this.#dueMs, nowMs + RECHECK_MS);
  }

  #note(peer: Peer, processId: string | undefined): void {
    const { kind, reason } = peer.state;
    const loss = this.#losses.get(peer);
    if (kind === 'closed') return;
    if (kind === 'connected' || loss === undefined) this.#dueMs = -Infinity;
    if (kind === 'connected') return;
    if (loss === undefined) this.#losses.set(peer, { startMs: this.history.now(), processId, reason });
    else loss.reason = reason || loss.reason;
  }

  /**
   * Handles a node that is connected again. If it has restarted, the outage is recorded even if it was too short for
   * the nodes to tell each other. Every node attaches the ID of the process that ended to its entry, so that a reader
   * of the history merges those entries into one event.
   */
  #recordReturn(peer: Peer, loss: Loss): void {
    if (peer.state.kind === 'connected') this.#losses.delete(peer);
    else this.#losses.set(peer, { startMs: this.history.now(), processId: peer.processId, reason: peer.state.reason });
    if (loss.processId === undefined || loss.processId === peer.processId) return;
    const finding = offline(peer, loss);
    this.problems.update('connections', [finding], () => true);
    this.problems.link(finding.facts, `~${loss.processId}`);
  }

  #findingsOf(peer: Peer, loss: Loss): Finding[] {
    const finding = offline(peer, loss);
    if (this.problems.has(finding.facts)) return [finding];
    if (loss.processId === undefined && !this.#hasLasted(this.#startedMs, START_MS)) return [];
    if (loss.reachedMs === undefined) return [finding];
    if (!this.#hasLasted(loss.reachedMs, SETTLED_MS)) return [];
    const pair = [this.tools.self, peer.node].sort();
    const cause = `${pair.join(' and ')} cannot reach each other`;
    const link = {
      subject: pair.join(', '),
      node: pair[0],
      severity: 'warning',
      condition: 'brokenLink',
      cause,
    } as const;
    return [{ ...finding, facts: { ...finding.facts, ...link } }];
  }

  /**
   * Returns the finding "this node is cut off", once that has lasted SETTLED_MS. It has the same check, severity and
   * subject as the "offline" finding that the other nodes record about this node, so the history merges the two into
   * one event.
   */
  #ownFindings(down: readonly (readonly [Peer, Loss])[]): Finding[] {
    const { self } = this.tools;
    if (!this.#hasLasted(this.#minorityMs ?? Infinity, SETTLED_MS)) return [];
    const detail = `it cannot reach ${down.map(([{ node }]) => node).join(', ')}`.slice(0, DETAIL_LENGTH_MAX);
    const facts = { ...nodeFacts(self), condition: 'cutOff', cause: 'the node is cut off', detail };
    return [{ facts, startMs: Math.max(...down.map(([, { startMs }]) => startMs)) }];
  }

  /** True if `durationMs` has passed since `sinceMs`. Otherwise it schedules the next `look` for that moment. */
  #hasLasted(sinceMs: number, durationMs: number): boolean {
    if (this.tools.clock.monotonicMs() >= sinceMs + durationMs) return true;
    this.#dueMs = Math.min(this.#dueMs, sinceMs + durationMs);
    return false;
  }
}

const nodeFacts = (node: string) =>
  ({ kind: 'problem', check: 'nodes', subject: node, node, severity: 'critical' }) as const;

function offline({ node }: Peer, { startMs, reason }: Loss): Finding {
  const detail = reason.slice(0, DETAIL_LENGTH_MAX);
  return { startMs, facts: { ...nodeFacts(node), condition: 'offline', cause: 'the node is offline', detail } };
}
