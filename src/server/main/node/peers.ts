/** This node's view of its cluster: peer connections, quorum locks and internode notifications. */
import { setTimeout as sleep } from 'node:timers/promises';
import { assert, isRecord, type Clock, type Log, type Random } from '../../../shared/base/index.js';
import {
  LockGroup,
  LockTable,
  RemoteLocks,
  layoutDifference,
  layoutInfo,
  serveLocks,
  type ClusterLayout,
  type Deployment,
  type LockVoter,
  type NodeAddress,
  type OpenedDeployment,
} from '../../../engine/cluster/index.js';
import type { RootUser } from '../../iam/index.js';
import {
  PeerServer,
  connectPeer,
  internodeKey,
  type NodeOptions,
  type Peer,
  type PeerState,
} from '../../../shared/net/index.js';
import { olderThanPrevious } from './previous-release.js';
import type { RecentWrites, WritePosition, Writer, WritesSince } from './recent-writes.js';

interface PeersOptions {
  readonly layout: ClusterLayout;
  readonly accessKey: string;
  readonly secretKey: string;
  /** The credentials are the published default ones, so they prove nothing about a node on another machine. */
  readonly isRootLocalOnly: boolean;
  /** The previous root credentials, which other nodes may still use. */
  readonly former: RootUser | undefined;
  readonly isIsolated: boolean;
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Log;
}

/** The deadline for a notification, so that a slow node does not hold up a request. */
const ANNOUNCE_MS = 1000;
/** How long a starting node waits to learn which peers are reachable. */
const SETTLE_MS = 5000;

/** How a process of this node identifies itself to other nodes. */
export function internodeOptions(options: Omit<PeersOptions, 'random'>, processId: string): NodeOptions {
  const { layout, former, isIsolated, clock, log } = options;
  const own = layout.nodes.find(({ isThisNode }) => isThisNode);
  assert(own !== undefined, 'this node is part of the layout');
  const common: NodeOptions = {
    node: own.name,
    processId,
    key: internodeKey(options.accessKey, options.secretKey),
    formerKey: former && internodeKey(former.accessKey, former.secretKey),
    isLocalOnly: options.isRootLocalOnly,
    clock,
    log,
    clusterInfo: {
      own: () => layoutInfo(layout).map((pool) => ({ ...pool, ...(isIsolated && { isIsolated }) })),
      check: (node, clusterInfo) =>
        layoutDifference(layout, node, clusterInfo) ?? isolationDifference(own.name, isIsolated, node, clusterInfo),
    },
  };
  return { ...common, checkFirstVersion: (node, key) => olderThanPrevious({ ...common, key }, layout, node) };
}

/** Any node can replicate or expire any object, so a cluster is isolated only if all of its nodes are. */
function isolationDifference(self: string, isIsolated: boolean, node: string, pools: unknown): string | undefined {
  const isOtherIsolated = Array.isArray(pools) && pools.some((pool) => isRecord(pool) && pool['isIsolated'] === true);
  if (isOtherIsolated === isIsolated) return undefined;
  const [isolated, other] = isIsolated ? [self, node] : [node, self];
  return `node ${isolated} is isolated, and node ${other} is not; start ${other} with --isolated if it is a test copy, or else ${isolated} with --end-isolation`;
}

export class Peers {
  readonly server: PeerServer;
  readonly #options: PeersOptions;
  readonly #peers = new Map<string, Peer>();
  readonly #table: LockTable;
  readonly #owner: { readonly node: string; readonly process: string };
  /** Nodes whose reachability has been determined at least once. */
  readonly #known = new Set<string>();
  #locks: LockGroup | undefined;

  constructor(options: PeersOptions) {
    this.#options = options;
    const { layout, clock, random } = options;
    const common = internodeOptions(options, random.uuid());
    this.#owner = { node: common.node, process: common.processId };
    this.server = new PeerServer(common);
    const others = layout.nodes.filter(({ isThisNode }) => !isThisNode);
    this.#table = new LockTable({ node: common.node, peers: others.map(({ name }) => name), clock });
    serveLocks(this.server, this.#table);
    for (const node of others) {
      const address = { node: node.name, host: node.host, port: node.port, scheme: layout.scheme ?? 'http' };
      const peer = connectPeer({ ...common, address, random });
      this.#peers.set(node.name, peer);
      peer.onChange((state) => this.#changed(peer, state));
    }
  }

  /** This node's `host:port`. */
  get self(): string {
    return this.#owner.node;
  }

  get all(): readonly Peer[] {
    return [...this.#peers.values()];
  }

  readonly grantedLocks = (): ReturnType<LockTable['grantCounts']> => this.#table.grantCounts();

  /** The connection to a node. */
  peer(node: NodeAddress): Peer {
    const peer = this.#peers.get(node.name);
    assert(peer !== undefined, 'every other node of the layout has a connection');
    return peer;
  }

  isReachable(node: NodeAddress): boolean {
    return this.peer(node).state.kind === 'connected';
  }

  /** The unreachable nodes, with reasons; empty if all are connected. */
  missing(): string {
    return [...this.#peers.values()]
      .flatMap((peer) => (peer.state.kind === 'connected' ? [] : [`${peer.node}: ${peer.state.reason}`]))
      .join('; ');
  }

  /**
   * The deployment's object locks. A lock needs a quorum of its "voters": the nodes that have drives in the erasure set
   * of the first pool that the object's key hashes to.
   */
  lockGroup(deployment: Deployment): LockGroup {
    const { layout, clock, random } = this.#options;
    const voters = new Map<string, LockVoter>([[this.#owner.node, this.#table]]);
    for (const peer of this.#peers.values()) voters.set(peer.node, new RemoteLocks(peer));
    const [pool] = deployment.pools;
    const [drives] = layout.pools;
    assert(pool !== undefined && drives !== undefined, 'a deployment has a pool');
    const bySet = pool.sets.map(({ setIndex, size }) => {
      const names = drives.drives.slice(setIndex * size, (setIndex + 1) * size).map(({ node }) => node?.name ?? '');
      return [...new Set(names)].flatMap((name) => voters.get(name) ?? []);
    });
    const votersOf = (name: string): readonly LockVoter[] =>
      bySet[pool.setIndexOf(name.slice(name.indexOf('/') + 1))] ?? [];
    const locks = new LockGroup({ owner: this.#owner, votersOf, voters: [...voters.values()], clock, random });
    for (const peer of this.#peers.values()) locks.renewAt(peer.node);
    this.#locks = locks;
    return locks;
  }

  /**
   * Subscribes to peer notifications: a bucket was created, deleted or reconfigured; drives were formatted or healed.
   * Resolves when the drives of every reachable node have been checked, so that the first writes do not skip healthy
   * drives that still count as offline.
   */
  async join(opened: OpenedDeployment, bucketChanged: (bucket: string) => Promise<void>): Promise<void> {
    this.server.handle('bucket.changed', ({ payload }) =>
      typeof payload === 'string' ? bucketChanged(payload) : undefined,
    );
    this.server.handle('drives.changed', () => opened.checkDrives());
    for (const peer of this.#peers.values())
      peer.onChange((state) => state.kind === 'connected' && void opened.checkDrives());
    await this.#settled();
    await opened.checkDrives();
    await this.broadcast('drives.changed', undefined);
  }

  /** Subscribes to changes of IAM documents on other nodes. */
  followIdentities(learn: (paths: readonly string[]) => Promise<void>): void {
    this.server.handle('identities.changed', ({ payload }) => learn(payload as readonly string[]));
  }

  /** Lets the other nodes query this node's writes of IAM documents, and returns the means to query theirs. */
  shareIdentityWrites(own: RecentWrites): Writer[] {
    this.server.handle('identities.written', ({ payload }) => own.since(payload as WritePosition | undefined));
    const options = { connectionKind: 'control', deadlineMs: ANNOUNCE_MS } as const;
    return this.all.map((peer) => ({
      loaded: undefined,
      since: async (from) =>
        peer.state.kind === 'connected'
          ? ((await peer.call('identities.written', from, options).catch(() => undefined)) as WritesSince | undefined)
          : undefined,
    }));
  }

  /** Subscribes to changes of the settings, which are one document. */
  followSettings(refresh: () => Promise<void>): void {
    this.server.handle('settings.changed', refresh);
  }

  /** Calls back when a node connects or is lost. */
  onMembershipChange(listener: () => void): void {
    for (const peer of this.#peers.values()) {
      let wasConnected = peer.state.kind === 'connected';
      peer.onChange(({ kind }) => {
        if (kind !== 'closed' && wasConnected !== (kind === 'connected')) listener();
        wasConnected = kind === 'connected';
      });
    }
  }

  /** Notifies all connected nodes; resolves when each has responded or timed out. */
  async broadcast(
    what: `${'bucket' | 'drives' | 'identities' | 'jobs' | 'scanner' | 'settings' | 'usage'}.changed`,
    payload: unknown,
  ): Promise<void> {
    const connected = [...this.#peers.values()].filter((peer) => peer.state.kind === 'connected');
    await Promise.allSettled(
      connected.map((peer) => peer.call(what, payload, { connectionKind: 'control', deadlineMs: ANNOUNCE_MS })),
    );
  }

  /** Notifies all nodes. True if each of them is connected and responds with true. */
  async confirm(what: 'pools.changed'): Promise<boolean> {
    const ask = async (peer: Peer): Promise<boolean> =>
      peer.state.kind === 'connected' &&
      (await peer.call(what, undefined, { deadlineMs: SETTLE_MS }).catch(() => false)) === true;
    return (await Promise.all(this.all.map(ask))).every(Boolean);
  }

  /** Releases locks, then closes connections. */
  async close(): Promise<void> {
    this.#locks?.close();
    await Promise.all([...this.#peers.values()].map((peer) => peer.close()));
    this.#table.close();
    this.server.close();
  }

  /** Resolves when every peer is connected or known to be unreachable, or on timeout. */
  async #settled(): Promise<void> {
    const deadline = performance.now() + SETTLE_MS;
    while (this.#known.size < this.#peers.size && performance.now() < deadline) await sleep(50);
  }

  #changed(peer: Peer, { kind }: PeerState): void {
    if (kind !== 'connecting') this.#known.add(peer.node);
    if (kind === 'connected') this.#locks?.renewAt(peer.node);
  }
}
