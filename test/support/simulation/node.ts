/** A node of the simulated cluster: what src/server/main puts together, over simulated drives and peers. */
import { mkdirSync } from 'node:fs';

import { NodeHealth } from '../../../src/server/admin/node-health.js';
import { SystemClock, type Clock, type Log, type Random } from '../../../src/shared/base/index.js';
import {
  LockGroup,
  LockTable,
  LocalLocker,
  RemoteLocks,
  openDeployment,
  parseDriveArguments,
  serveLocks,
  type ClusterLayout,
  type Deployment,
  type DriveEndpoint,
  type Locker,
  type LockVoter,
  type OpenedDeployment,
  type Pool,
} from '../../../src/engine/cluster/index.js';
import { LocalDrive, RemoteDrive, serveDrives, type Drive } from '../../../src/engine/drive/index.js';
import { clusterHealth, decideStop, type ClusterHealth } from '../../../src/shared/health/index.js';
import { isFirst } from '../../../src/server/main/node/layout.js';
import { startHousekeeping } from '../../../src/server/main/upkeep/housekeeping.js';
import { createStore, readPoolList, type Store } from '../../../src/engine/store/index.js';
import type { Cluster } from './cluster.js';
import { openIdentities, type NodeIdentities } from './identities.js';
import { SimulatedPeer, SimulatedService } from './network.js';
import { startThread } from './thread.js';
import { DRIFT_MAX_MS, EPOCH_MS, type SimulatedProcess, type World } from './world.js';

export const PORT = 9000;
export const LIFECYCLE_DAY_MS = 1000;
const DRIVE_CHECK_MS = 2000;
const PEERS_WAIT_MS = 5000;

const makeDirectory = ({ path }: DriveEndpoint): Promise<boolean> =>
  new Promise((resolve) => {
    mkdirSync(path, { recursive: true });
    resolve(true);
  });

/** The world's time, as far off as the clock of this node is. */
class SimulatedClock extends SystemClock {
  constructor(
    private readonly world: World,
    private readonly skewMs: () => number,
  ) {
    super();
  }

  override now(): number {
    return Math.floor(EPOCH_MS + this.world.nowMs + this.skewMs());
  }
}

/** One process of a node, from its start to its end. */
export class NodeProcess {
  store: Store | undefined;
  opened: OpenedDeployment | undefined;
  locks: LockGroup | undefined;
  table: LockTable | undefined;
  identities: NodeIdentities | undefined;
  isDraining = false;
  #health: NodeHealth | undefined;
  #stopHousekeeping: (() => Promise<void>) | undefined;
  readonly #peers = new Map<string, SimulatedPeer>();
  readonly #own = new Map<string, LocalDrive>();

  constructor(
    readonly cluster: Cluster,
    readonly name: string,
    readonly incarnation: SimulatedProcess,
  ) {}

  get deployment(): Deployment | undefined {
    return this.opened?.deployment;
  }

  get isServing(): boolean {
    return this.store !== undefined && !this.incarnation.isDead && !this.incarnation.isPaused;
  }

  /** Runs in this process. */
  async start(): Promise<void> {
    const { world, network, args, typed } = this.cluster;
    const { chance } = world;
    const [host = ''] = this.name.split(':');
    const random: Random = {
      uuid: () => chance.uuid(),
      bytes: (count) => chance.bytes(count),
      fraction: () => chance.fraction(),
    };
    const driftMs = chance.between(-DRIFT_MAX_MS, DRIFT_MAX_MS);
    const clock = new SimulatedClock(world, () => driftMs + (this.cluster.clockJumpsMs.get(this.name) ?? 0));
    const log = this.#log();
    const hosts = {
      addressesOf: (name: string) => Promise.resolve([name]),
      isOwnAddress: (address: string) => address === host,
    };
    // Each node has mount points of its own, which the ellipses of several pools cannot express.
    const layouts = await Promise.all(
      (typed ? [typed.args] : args).map((pool) =>
        parseDriveArguments(pool, { ...typed, listen: { host, port: PORT }, hosts }),
      ),
    );
    const layout = { ...layouts[0]!, pools: layouts.flatMap(({ pools }) => pools) };
    const isAlone = layout.nodes.length === 0;
    const self = isAlone ? this.name : layout.nodes.find(({ isThisNode }) => isThisNode)!.name;
    const service = new SimulatedService(this.incarnation, random.uuid());
    const table = new LockTable({
      node: self,
      peers: layout.nodes.filter(({ isThisNode }) => !isThisNode).map(({ name }) => name),
      clock,
    });
    this.table = table;
    serveLocks(service, table);
    serveDrives(service, { find: (path) => this.#own.get(path), openUnattached: (path) => this.#openLocal(path) });
    network.services.set(self, service);
    const known = new Set<string>();
    for (const { name, isThisNode } of layout.nodes) {
      if (isThisNode) continue;
      const peer = new SimulatedPeer(network, this.incarnation, self, service.processId, name);
      this.#peers.set(name, peer);
      peer.onChange(({ kind }) => {
        if (kind !== 'connecting') known.add(name);
        if (kind === 'connected') this.locks?.renewAt(name);
      });
    }
    this.opened = await this.#openDeployment(layout, clock, random, log);
    const { deployment } = this.opened;
    const locker = isAlone
      ? new LocalLocker()
      : this.#lockGroup(layout, { node: self, process: service.processId }, table, clock, random);
    const store = createStore({
      deployment,
      locker,
      clock,
      random,
      log,
      lifecycleDayMs: LIFECYCLE_DAY_MS,
      ...(layout.pools.length > 1 && { scannerCycleMs: () => 10_000 }),
      ...(this.cluster.runsJobs && {
        cluster: { node: self, announce: (what: string) => this.#broadcast(`${what}.changed`, undefined) },
      }),
      ...(!isAlone && {
        announceBucket: (bucket: string) => this.#broadcast('bucket.changed', bucket),
        announceDrives: () => this.#broadcast('drives.changed', undefined),
        announcePools: () => this.#announcePools(),
      }),
    });
    if (!isAlone) {
      service.handle('bucket.changed', ({ payload }) => {
        if (typeof payload === 'string') store.forgetBucket(payload);
      });
      service.handle('jobs.changed', () => store.jobs.wake());
      service.handle('scanner.changed', () => store.healing.wakeScanner());
      service.handle('usage.changed', () => store.healing.wakeScanner({ rescans: true }));
      service.handle('pools.changed', () => store.pools.refresh());
      service.handle('drives.changed', () => this.opened?.checkDrives());
      for (const peer of this.#peers.values())
        peer.onChange(({ kind }) => kind === 'connected' && void this.opened?.checkDrives());
      const deadlineMs = world.nowMs + PEERS_WAIT_MS;
      while (known.size < this.#peers.size && world.nowMs < deadlineMs)
        await new Promise((resolve) => setTimeout(resolve, 50));
      await this.opened.checkDrives();
      await this.#broadcast('drives.changed', undefined);
    }
    await store.recover();
    if (typed && isFirst(layout)) await store.rememberPools();
    store.healing.start();
    if (layout.pools.length > 1 || this.cluster.runsJobs) store.jobs.open();
    this.#stopHousekeeping = startHousekeeping(store, { staleUploadMs: () => 86_400_000, random, log });
    const announce = (what: string, payload: unknown): Promise<void> => this.#broadcast(what, payload);
    this.identities = await openIdentities({ store, service, isAlone, announce, locker, clock, random, log });
    const cluster = isAlone ? undefined : { peers: [...this.#peers.values()], service };
    this.#health = new NodeHealth({ self, deployment, statuses: this.opened.statuses, store, cluster });
    this.store = store;
    world.note('serves');
  }

  /** The maintenance probe. Runs in this process. */
  async mayStop(): Promise<boolean> {
    const health = this.#health!;
    return clusterHealth(await health.ownView()).canWrite && decideStop(await health.gather(), health.self).canStop;
  }

  /** The verdict of `mts cluster status`. Runs in this process. */
  async isHealthy(): Promise<boolean> {
    const losses = await this.store?.healing.losses.summary();
    return losses?.count === 0 && (await this.status()).health === 'healthy';
  }

  /** Runs in this process. */
  async status(): Promise<ClusterHealth> {
    return clusterHealth(await this.#health!.gather());
  }

  /**
   * Enters the phase after SIGTERM in which a node finishes its requests, and still serves its drives to the other
   * nodes.
   */
  drain(): void {
    this.isDraining = true;
    this.#health?.leave();
  }

  /** As SIGTERM does, with nothing in flight to wait for. */
  stop({ staysDown = false } = {}): void {
    const { world } = this.cluster;
    if (this.store === undefined || this.incarnation.isDead) return;
    const { store } = this;
    this.store = undefined;
    this.#health?.leave();
    world.schedule(
      0,
      `${this.incarnation.name} stops`,
      () => {
        const close = async (): Promise<void> => {
          await this.#stopHousekeeping?.();
          await this.identities?.close();
          await store.jobs.close();
          await store.healing.close();
          await store.idle();
          this.locks?.close();
          await Promise.all([...this.#peers.values()].map((peer) => peer.close()));
          this.table?.close();
          await this.opened?.close();
        };
        void close().finally(() => {
          this.cluster.kill(this.name);
          if (staysDown) return;
          world.schedule(
            world.chance.between(50, 3000),
            'start after a stop',
            () => this.cluster.start(this.name),
            'nobody',
          );
        });
      },
      this.incarnation,
    );
  }

  #lockGroup(
    layout: ClusterLayout,
    owner: { readonly node: string; readonly process: string },
    table: LockTable,
    clock: Clock,
    random: Random,
  ): Locker {
    const voters = new Map<string, LockVoter>([[owner.node, table]]);
    for (const peer of this.#peers.values()) voters.set(peer.node, new RemoteLocks(peer));
    const [pool] = layout.pools;
    const names = new Set(pool!.drives.map(({ node }) => node!.name));
    const answering = [...names].map((name) => voters.get(name)!);
    this.locks = new LockGroup({ owner, votersOf: () => answering, voters: [...voters.values()], clock, random });
    for (const peer of this.#peers.values()) this.locks.renewAt(peer.node);
    return this.locks;
  }

  #openDeployment(layout: ClusterLayout, clock: Clock, random: Random, log: Log): Promise<OpenedDeployment> {
    return openDeployment({
      layouts: layout.pools,
      standardClass: this.cluster.standardClass,
      openDrive: ({ path, name, node }, { isGuest }): Drive => {
        if (node?.isThisNode === false)
          return new RemoteDrive({ peer: this.#peers.get(node.name)!, endpoint: name, path });
        const drive = this.#openLocal(path, name);
        if (node !== undefined && !isGuest) this.#own.set(path, drive);
        return drive;
      },
      ...(layout.nodes.length > 0 && {
        isReachable: (node: { readonly name: string }) => this.#peers.get(node.name)?.state.kind === 'connected',
        waiting: {
          isFirst: isFirst(layout),
          missingNodes: () => '',
          pause: (waitedMs: number) =>
            new Promise<void>((resolve) => setTimeout(resolve, waitedMs < 5000 ? 200 : 1000)),
        },
      }),
      makeFolder: () => Promise.resolve(),
      removeFolder: () => Promise.resolve(),
      remakeFolder: () => Promise.resolve(false),
      ...(this.cluster.typed && {
        readPoolList: (pool: Pool) => readPoolList(pool, { clock, random, log }),
        makeFolder: async (drive: DriveEndpoint) => void (await makeDirectory(drive)),
        remakeFolder: makeDirectory,
      }),
      onFormatted: () => void this.#broadcast('drives.changed', undefined),
      allowRootDrive: true,
      clock,
      random,
      log,
      monitor: {
        intervalMs: DRIVE_CHECK_MS,
        schedule: (callback, delayMs) => {
          const timer = setTimeout(callback, delayMs);
          return () => clearTimeout(timer);
        },
      },
    });
  }

  #openLocal(path: string, name = path): LocalDrive {
    const { world, files } = this.cluster;
    return new LocalDrive(path, {
      name,
      startThread: (data) => startThread(world, () => files.locate(path)!.disk, data),
    });
  }

  async #broadcast(what: string, payload: unknown): Promise<void> {
    const connected = [...this.#peers.values()].filter(({ state }) => state.kind === 'connected');
    await Promise.allSettled(
      connected.map((peer) => peer.call(what, payload, { connectionKind: 'control', deadlineMs: 1000 })),
    );
  }

  async #announcePools(): Promise<boolean> {
    const calls = [...this.#peers.values()].map((peer) => peer.call('pools.changed', undefined, { deadlineMs: 5000 }));
    return (await Promise.allSettled(calls)).every(({ status }) => status === 'fulfilled');
  }

  #log(): Log {
    const { world } = this.cluster;
    const say = (level: string) => (message: string, fields?: Record<string, unknown>) => {
      world.note(
        `${level}: ${message} ${fields === undefined ? '' : JSON.stringify(fields, (_, value: unknown) => (typeof value === 'bigint' ? String(value) : value))}`,
      );
      if (level === 'error') this.cluster.forbiddenLogs.push(`${message} ${JSON.stringify(fields)}`);
    };
    return { info: say('info'), warn: say('warn'), error: say('error') };
  }
}
