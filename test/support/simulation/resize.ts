/** A hurried operator changes between two random layouts, while power fails, a drive fails and a disk fills up. */
import assert from 'node:assert/strict';

import type { PoolMoves, Store } from '../../../src/engine/store/index.js';
import { loadPoolJobs } from '../../../src/engine/store/pools/open-pools.js';
import type { ResizePlan } from '../../../src/shared/health/index.js';
import { body, Clients, md5 } from './clients.js';
import { Cluster } from './cluster.js';
import type { Disk } from './disk.js';
import { runDrill } from './drill.js';
import { History } from './history.js';
import type { Chance, World } from './world.js';

type Side = 'original' | 'added';

interface Layout {
  readonly nodes: readonly string[];
  readonly paths: readonly string[];
  readonly setSize: number;
}

/** Layouts, each as the number of nodes and the number of drives per node. */
const SMALL = [[1, 1], [1, 1], [1, 2], [1, 2], [1, 3], [1, 4], [2, 1]] as const; // prettier-ignore
/** These take several times as long. */
const LARGE = [[1, 5], [1, 6], [2, 2], [2, 4], [3, 1], [3, 2], [4, 1]] as const; // prettier-ignore
const BUCKETS = [
  { name: 'plain', keepsOlder: false },
  { name: 'versioned', keepsOlder: true },
];
const KEYS = ['a', 'a/b'];
const ALL = { prefix: '', delimiter: '', after: '', limit: 1000 };
const STEP_LIMIT_MS = 200_000;

const other = (side: Side): Side => (side === 'added' ? 'original' : 'added');

function layoutOf(chance: Chance, directory: string, hasSmallSets: boolean): Layout {
  const [nodeCount, driveCount] = chance.pick<readonly [number, number]>(chance.is(0.2) ? LARGE : SMALL);
  const first = chance.is(0.85) ? 1 : chance.integer(1, 5 - nodeCount);
  const hosts = Array.from({ length: nodeCount }, (_, index) => `n${first + index}`);
  const paths = Array.from({ length: driveCount }, (_, disk) =>
    hosts.map((host) => `/simulated/${host}/d${disk + 1}${directory}`),
  ).flat();
  return {
    nodes: hosts.map((host) => `${host}:9000`),
    paths,
    setSize: hasSmallSets && paths.length % 2 === 0 ? 2 : paths.length,
  };
}

/** Returns what went wrong. */
export async function resizeDrill(world: World): Promise<string[]> {
  await loadPoolJobs();
  const cluster = new Cluster(world, { nodes: 4, drivesPerNode: 6 });
  cluster.runsJobs = true;
  const drill = new ResizeDrill(cluster);
  return runDrill(cluster, 10 * STEP_LIMIT_MS, () => drill.run());
}

class ResizeDrill {
  readonly #clients: Clients;
  readonly #chance: Chance;
  readonly #layouts: Record<Side, Layout>;
  /** The versions of the bucket that no client changes. */
  readonly #kept: string[] = [];
  #target: Side = 'added';
  #full: Disk | undefined;
  /** An upload that stays open throughout. */
  #uploadId = '';

  constructor(private readonly cluster: Cluster) {
    const chance = (this.#chance = cluster.world.chance);
    this.#clients = new Clients(cluster, new History(), BUCKETS);
    const [before, after] = chance.pick([['/old', '/new'], ['', '/.mts'], ['/.mts', '']] as const); // prettier-ignore
    const hasSmallSets = chance.is(0.2);
    this.#layouts = { original: layoutOf(chance, before, hasSmallSets), added: layoutOf(chance, after, hasSmallSets) };
    this.#configure('original');
  }

  async run(): Promise<void> {
    const [clients, chance] = [this.#clients, this.#chance];
    await this.#fill();
    this.#restart('original', 'added');
    if (chance.is(0.3)) await clients.sleep(chance.between(0, 300)).then(() => this.#restart('original', 'added'));
    await this.#allServe();
    let isOver = false;
    const working = clients.run({ clients: 1, isOver: () => isOver, keys: KEYS, thinkMs: 700 });
    if (chance.is(0.1)) await this.#tryAlone();
    const faults = new Set(['power', 'drive', 'full', ...['reverse', 'alone', 'finish'].filter(() => chance.is(0.2))]);
    while (faults.size > 0) {
      const fault = chance.pick([...faults]);
      faults.delete(fault);
      // A fault after the end of the move would test little.
      if ((await this.#plan())?.stage === 'moved') this.#target = other(this.#target);
      const starting = this.#plan({ starts: true });
      if (chance.is(0.7)) await starting;
      const writing = clients.put(chance.pick(this.cluster.serving), chance.pick(BUCKETS), chance.pick(KEYS));
      await clients.sleep(chance.between(0, chance.pick([40, 300])));
      await this.#strike(fault);
      await Promise.all([starting, writing]);
    }
    await this.#finish();
    isOver = true;
    await working;
    this.#restart(this.#target);
    await this.#allServe();
    await this.#verify(Math.floor(this.#layouts[this.#target].setSize / 2));
    assert.deepEqual([...clients.violations, ...clients.history.contradictions()], []);
  }

  async #fill(): Promise<void> {
    await this.#clients.sleep(500);
    for (const { name, keepsOlder } of [...BUCKETS, { name: 'kept', keepsOlder: true }])
      await this.#must((store) => store.makeBucket(name, { versioning: keepsOlder ? 'enabled' : 'unversioned' }));
    for (let left = 6; left > 0; left--) {
      const bytes = Buffer.alloc(
        this.#chance.is(0.03) ? 1_100_000 : this.#chance.pick([0, 900, 70_000]),
        this.#chance.uuid(),
      );
      const key = this.#chance.pick(['a', 'a/b', 'c']);
      const options = { metaUser: new Map(), finalize: () => ({ etag: md5(bytes) }) };
      const { versionId, modTimeNs } = await this.#must((store) => store.put('kept', key, body(bytes), options));
      this.#kept.push([key, versionId, modTimeNs, md5(bytes)].join());
    }
    this.#uploadId = (
      await this.#must((store) => store.createUpload('kept', 'open', { metaUser: new Map() }))
    ).uploadId;
    // The slower drives finish their writes before the first power cut.
    await this.#clients.sleep(200);
  }

  async #strike(fault: string): Promise<void> {
    const { cluster } = this;
    const chance = this.#chance;
    const diskOf = (side: Side): Disk => cluster.files.locate(chance.pick(this.#layouts[side].paths))!.disk;
    cluster.world.note(`fault: ${fault}`);
    if (fault === 'reverse') this.#target = other(this.#target);
    else if (fault === 'alone') await this.#tryAlone();
    else if (fault === 'finish') await this.#finish();
    else if (fault === 'full') (this.#full = diskOf(chance.is(0.6) ? this.#target : other(this.#target))).fill();
    else if (fault === 'power') {
      const names = chance.is(0.5) ? cluster.members! : [chance.pick(cluster.members!)];
      for (const name of names) cluster.kill(name, { losesPower: true });
      await this.#clients.sleep(chance.between(0, 500));
      for (const name of names) cluster.start(name);
    } else {
      const disk = diskOf(chance.pick(['original', 'added']));
      disk.fault = chance.pick(['failing', 'gone']);
      await this.#clients.sleep(chance.between(20, chance.pick([200, 2500])));
      // Only if half of the shards are parity can every acknowledged write lose one more shard.
      if (Object.values(this.#layouts).every(({ setSize }) => setSize % 2 === 0)) disk.wipe();
      disk.fault = undefined;
    }
    await this.#allServe();
  }

  /** A server that is started with only the old or only the new drives must either refuse to start or have all data. */
  async #tryAlone(): Promise<void> {
    const { cluster } = this;
    this.#restart(this.#chance.pick(['original', 'added']));
    cluster.startFailure = '';
    await this.#until('a start succeeds or fails', () => cluster.startFailure !== '' || this.#isUp());
    if (cluster.serving.length === 0) assert.match(cluster.startFailure, /missing|unfinished resize/);
    else await this.#allServe().then(() => this.#verify());
    this.#restart('original', 'added');
    await this.#allServe();
  }

  /**
   * Receives a message of the resize. The operator frees space on the full disk only if the message mentions a lack of
   * space, or reports that disk as offline.
   */
  #hear(message: string): void {
    this.cluster.world.note(`the operator is told: ${message}`);
    if (this.#full !== undefined && new RegExp(`space|full|${this.#full.path}\\S* is offline`).test(message))
      this.#full.capacityBlocks = undefined;
  }

  async #finish(): Promise<void> {
    await this.#until('the move ends', async () => {
      const plan = await this.#plan();
      if (plan?.stage === 'moved') return true;
      const job = await this.#ask(async ({ jobs }) => (await jobs.list())[0]);
      // A node may have died after recording the state of the move but before recording its job. A server checks for
      // this periodically, so do the same.
      if (plan?.stage === 'moving' && plan.jobId === undefined)
        await this.#moves((moves) => moves.adopt({ retriesFailed: false }));
      if (plan?.stage !== 'moving') await this.#plan({ starts: true });
      this.#hear(
        `${plan?.stage} ${plan?.problems.join()} ${plan?.warnings.join()} ${job?.error} ${job?.failures[0]?.reason}`,
      );
      await this.#clients.sleep(700);
      return false;
    });
    if (this.#full !== undefined) this.#full.capacityBlocks = undefined;
  }

  async #verify(parity?: number): Promise<void> {
    const clients = this.#clients;
    const found = await this.#must(async (store) => {
      const described: string[] = [];
      for (const { key, versionId, modTimeNs } of (await store.listVersions('kept', ALL)).versions) {
        const chunks: Buffer[] = [];
        for await (const chunk of (await store.open('kept', key, { versionId })).read())
          chunks.push(Buffer.from(chunk));
        described.push([key, versionId, modTimeNs, md5(Buffer.concat(chunks))].join());
      }
      return described;
    });
    assert.deepEqual(found.sort(), this.#kept.sort());
    const readAll = async (): Promise<void> => {
      for (const bucket of BUCKETS) for (const key of KEYS) await clients.get(this.cluster.serving[0]!, bucket, key);
    };
    if (parity === undefined) return readAll();
    await this.#must((store) => store.uploadInfo('kept', 'open', this.#uploadId));
    await clients.withoutFailures('after the resize', readAll);
    for (const bucket of ['kept', 'plain', 'versioned'])
      for (const version of (await this.#must((store) => store.listVersions(bucket, ALL))).versions)
        if (version.kind === 'object') assert.equal(version.erasure.parityShards, parity);
  }

  #configure(...sides: readonly Side[]): void {
    const layouts = sides.map((side) => this.#layouts[side]);
    const nodes = [...new Set(layouts.flatMap((layout) => layout.nodes))];
    const argumentOf = (path: string): string =>
      nodes.length === 1 ? path : `http://${path.split('/')[2]}:9000${path}`;
    const args = layouts.flatMap(({ paths }) => ['resize-to', ...paths.map(argumentOf)]).slice(1);
    this.cluster.members = nodes;
    this.cluster.typed = {
      args,
      setDriveCount: layouts.some(({ setSize, paths }) => setSize < paths.length) ? '2' : undefined,
    };
    this.cluster.world.note(`the arguments are ${args.join(' ')}`);
  }

  #restart(...sides: readonly Side[]): void {
    const { cluster } = this;
    const losesPower = this.#chance.is(0.5);
    for (const name of cluster.names) cluster.kill(name, { losesPower });
    this.#configure(...sides);
    for (const name of cluster.names) cluster.start(name);
  }

  #isUp(): boolean {
    return this.cluster.serving.length === this.cluster.members!.length;
  }

  #allServe(): Promise<void> {
    return this.#until('all nodes serve', () => this.#isUp());
  }

  async #until(what: string, isDone: () => boolean | Promise<boolean>): Promise<void> {
    const { world } = this.cluster;
    for (const endMs = world.nowMs + STEP_LIMIT_MS; !(await isDone()); await this.#clients.sleep(100))
      assert(world.nowMs < endMs, `not seen: ${what}; ${this.cluster.startFailure}`);
  }

  #plan({ starts = false } = {}): Promise<ResizePlan | undefined> {
    const nodeOf = (endpoint: string): string => /n\d/.exec(endpoint)?.[0] ?? '';
    const request = { target: this.#target, nodeOf, allowsLowerTolerance: true };
    return this.#moves((moves) => (starts ? moves.startResize(request, 'operator') : moves.planResize(request)));
  }

  #moves<T>(work: (moves: PoolMoves) => Promise<T>): Promise<T | undefined> {
    return this.#ask(async (store) => work(await store.pools.moves()));
  }

  async #ask<T>(work: (store: Store) => Promise<T>): Promise<T | undefined> {
    const reply = await this.#clients.ask(this.#chance.pick(this.cluster.serving), work);
    if (reply === 'lost') return undefined;
    if ('value' in reply) return reply.value;
    this.#hear(String(reply.error));
    return undefined;
  }

  /** A node that has just started may not have seen all drives yet, so errors are retried. Wrong results are not. */
  async #must<T>(work: (store: Store) => Promise<T>): Promise<T> {
    let result: readonly [T] | undefined;
    await this.#until('a request succeeds', async () => {
      result = await this.#ask(async (store) => [await work(store)] as const);
      return result !== undefined;
    });
    return result![0];
  }
}
