/** Outages of nodes, as the other nodes record them over a simulated network, in virtual time. */
import { expect, it } from 'vitest';

import { ConnectionWatch } from '../../../src/server/admin/history/connection-watch.js';
import { Gossip, type Evaluation } from '../../../src/server/admin/history/gossip.js';
import { OpenProblems } from '../../../src/server/admin/history/open-problems.js';
import { History, type ClusterTime } from '../../../src/server/history/index.js';
import { silentLog, systemRandom } from '../../../src/shared/base/index.js';
import { respond, type ProblemFacts } from '../../../src/shared/history/index.js';
import type { Peer, PeerService } from '../../../src/shared/net/index.js';
import { ManualClock } from '../../support/doubles/manual-clock.js';
import { scaled } from '../../support/soak.js';
import { Random } from '../../support/transfers/random.js';

type Handler = (call: { payload: unknown; caller: { node: string; processId: string } }) => unknown;

interface Process {
  readonly id: string;
  readonly handlers: Map<string, Handler>;
  readonly peers: FakePeer[];
  watch?: ConnectionWatch;
  evaluate?: (findings: readonly ProblemFacts[]) => Promise<unknown>;
}

class FakePeer {
  state = { kind: 'unreachable', reason: 'connection refused' };
  processId: string | undefined;
  readonly #listeners: (() => void)[] = [];

  constructor(
    readonly node: string,
    private readonly caller: { node: string; processId: string },
    private readonly reach: () => Process | undefined,
  ) {}

  onChange = (listener: () => void): number => this.#listeners.push(listener);

  notice(): void {
    const other = this.reach();
    const isStale = this.state.kind === 'connected' && other?.id !== this.processId;
    if (!isStale && (other === undefined || this.state.kind === 'connected')) return;
    this.state = isStale ? { kind: 'unreachable', reason: 'connection lost' } : { kind: 'connected', reason: '' };
    if (!isStale) this.processId = other?.id;
    for (const listener of this.#listeners) listener();
  }

  async call(operation: string, payload: unknown): Promise<unknown> {
    await Promise.resolve();
    const other = this.reach();
    if (other === undefined || other.id !== this.processId) throw new Error('unreachable');
    return other.handlers.get(operation)!({ payload, caller: this.caller });
  }
}

class Network {
  readonly names = ['n1', 'n2', 'n3', 'n4', 'n5'];
  readonly running = new Map<string, Process>();
  readonly cut = new Set<string>();
  readonly #clock = new ManualClock();
  readonly #histories = new Map<string, History>();

  constructor(private readonly random: Random) {
    for (const node of this.names) {
      // Each clock is wrong by days, so that times cannot tell which entries belong together.
      const offMs = random.between(-9, 9) * 86_400_000;
      const time = { now: () => this.#clock.now() + offMs, fromOwn: (ms: number) => ms } as ClusterTime;
      const tools = { time, clock: this.#clock, random: systemRandom, log: silentLog, drives: () => [] };
      this.#histories.set(node, new History({ ...tools, node, isDistributed: true, version: '', isReadOnly: true }));
      this.start(node);
    }
  }

  start(self: string): void {
    const id = systemRandom.uuid();
    const reach = (node: string) => () =>
      this.cut.has([self, node].sort().join()) ? undefined : this.running.get(node);
    const others = this.names.filter((node) => node !== self);
    const peers = others.map((node) => new FakePeer(node, { node: self, processId: id }, reach(node)));
    const process: Process = { id, handlers: new Map(), peers };
    this.running.set(self, process);
    for (const peer of peers) peer.notice();
    const service = { handle: (name: string, handler: Handler) => process.handlers.set(name, handler) };
    const cluster = { peers: peers as unknown as Peer[], service: service as unknown as PeerService };
    const history = this.#histories.get(self)!;
    const problems = new OpenProblems(history);
    const accept = ({ findings }: Evaluation): void =>
      void problems.update(
        'cluster',
        findings.map((facts) => ({ facts })),
        () => false,
      );
    const gossip = new Gossip(self, cluster, problems, accept);
    process.evaluate = async (findings) => {
      if (gossip.evaluator !== self) return;
      const evaluation = { findings, silent: [], sample: undefined };
      accept(evaluation);
      await gossip.exchange([], evaluation);
    };
    process.watch = new ConnectionWatch({ self, clock: this.#clock }, history, problems, gossip);
  }

  sever(node: string, others: readonly string[]): void {
    for (const other of others) this.cut.add([node, other].sort().join());
  }

  /** Each end of a connection notices a change at another moment, within three seconds. */
  async pass(seconds: number): Promise<void> {
    for (let second = 0; second < seconds; second++) {
      this.#clock.pass(1000);
      const processes = this.random.shuffled([...this.running.values()]);
      for (const peer of processes.flatMap(({ peers }) => peers))
        if (second > 2 || this.random.chance(0.5)) peer.notice();
      if (this.random.chance(0.5)) await Promise.all(processes.map(({ watch }) => watch!.look()));
      else for (const { watch } of processes) await watch!.look();
    }
  }

  /** Reports these problems as the result of the cluster-wide check, which one node at a time performs. */
  async evaluate(...findings: ProblemFacts[]): Promise<void> {
    for (const { evaluate } of this.running.values()) await evaluate!(findings);
  }

  events(): string[] {
    const entries = [...this.#histories.values()].flatMap((history) => history.entries());
    return respond(entries, {}, undefined).events.map((one) =>
      one.kind === 'problem' ? `${one.subject} ${one.condition} ${one.endMs === undefined ? 'lasts' : 'ended'}` : '',
    );
  }
}

const KMS_OFFLINE = {
  kind: 'problem',
  check: 'kms',
  subject: 'kes',
  severity: 'critical',
  condition: 'offline',
  cause: '',
  detail: '',
} as const;
const FIRST_SEED = Number(process.env['MTS_TEST_SEED'] ?? 1);

it.each(Array.from({ length: scaled(10, 500) }, (_, index) => FIRST_SEED + index))(
  'the cluster history records each outage as one event, despite network partitions, restarts of the nodes that observe it and wrong clocks (seed %i)',
  async (seed) => {
    const random = new Random(String(seed));
    const network = new Network(random);
    const expected: string[] = [];
    const restart = async (node: string, downSeconds: number): Promise<void> => {
      network.running.delete(node);
      await network.pass(downSeconds);
      network.start(node);
      expected.push(`${node} offline ended`);
    };
    const faults: ((node: string, other: string) => Promise<unknown>)[] = [
      (node) => restart(node, random.pick([0, 1, 2, 20])),
      async (node) => {
        network.sever(node, network.names);
        await network.pass(20);
        expected.push(`${node} offline ended`);
      },
      async (node, other) => {
        network.sever(node, [other]);
        await network.pass(20);
        expected.push(`${[node, other].sort().join(', ')} brokenLink ended`);
      },
      async () => {
        for (let count = 0; count < 3; count++) {
          await network.evaluate(KMS_OFFLINE);
          await network.evaluate();
          expected.push('kes offline ended');
        }
      },
      // Another node takes over the evaluation, and hands it back.
      async () => {
        await network.evaluate(KMS_OFFLINE);
        network.running.delete('n1');
        await network.pass(6);
        await network.evaluate(KMS_OFFLINE);
        await restart('n1', 1);
        await network.pass(6);
        await network.evaluate(KMS_OFFLINE);
        await network.evaluate();
        expected.push('kes offline ended');
      },
      // All observers restart during the outage.
      async (node) => {
        network.running.delete(node);
        for (const other of network.names.filter((name) => name !== node))
          await network.pass(6).then(() => restart(other, 6));
        await restart(node, 40);
      },
      // An observer misses the end of one outage, and returns during the next.
      async (node, other) => {
        network.running.delete(node);
        await network.pass(6);
        network.running.delete(other);
        await restart(node, 6);
        await network.pass(6);
        network.running.delete(node);
        await restart(other, 6);
        await restart(node, 40);
      },
    ];
    await network.pass(6);
    for (const fault of random.shuffled(faults)) {
      const [node, other] = random.shuffled(network.names);
      await fault(node!, other!);
      network.cut.clear();
      await network.pass(12);
      expect(network.events().sort(), `fault ${faults.indexOf(fault)}`).toEqual(expected.sort());
    }
  },
);
