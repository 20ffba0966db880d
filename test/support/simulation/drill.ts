/**
 * A maintenance drill: one disturbance at a time, with changes that some drives miss, and the probe of every node polled
 * until the cluster is healthy. Nothing reads the objects, so only the journal and the rebuild heal them. The oracle
 * compares the files on the disks with those of a disk that was not disturbed.
 */
import { parseXlMeta } from '../../../src/shared/format/index.js';
import { Documents, type Store } from '../../../src/engine/store/index.js';
import { body, Clients } from './clients.js';
import { Cluster, type ClusterShape } from './cluster.js';
import type { Disk } from './disk.js';
import { installGlobals } from './globals.js';
import { History } from './history.js';
import { required } from './scenarios.js';
import { World } from './world.js';
import { SETUP } from '../doubles/held-lock.js';

const LAYOUTS: readonly (ClusterShape & { readonly writeQuorum: number })[] = [
  { nodes: 3, drivesPerNode: 2, writeQuorum: 4 },
  { nodes: 4, drivesPerNode: 1, writeQuorum: 3 },
  { nodes: 3, drivesPerNode: 2, pools: 2, writeQuorum: 4 },
  { nodes: 5, drivesPerNode: 1, writeQuorum: 3 },
  { nodes: 5, drivesPerNode: 3, writeQuorum: 11 },
];
const DISTURBANCES = [
  'outage',
  'replacement',
  'read-only',
  'cut',
  'hindered replacement',
  'failing',
  'stop',
  'crash',
] as const;
const ROUNDS = 2;
/** Consecutive seeds combine each layout with each disturbance. */
export const DRILL_SEEDS = Math.ceil((LAYOUTS.length * DISTURBANCES.length) / ROUNDS);

/** A node notices a broken link within this time. */
const DETECTION_MS = 12_000;
const CRASH_RECOVERY_MS = 25_000;
const RECOVERY_LIMIT_MS = 180_000;
const COMPARED =
  /^\/(?:plain|versioned|made-\d+)\/|^\/\.minio\.sys\/(?:multipart\/|.*drill|buckets\/.*\.metadata\.bin)/;

/** What went wrong. */
export function drill(seed: number): Promise<string[]> {
  const layout = LAYOUTS[seed % LAYOUTS.length]!;
  const cluster = new Cluster(new World(seed), layout);
  return runDrill(cluster, 2 * ROUNDS * RECOVERY_LIMIT_MS, () => new Drill(cluster, layout.writeQuorum).run());
}

/** Starts the nodes, and returns the error of `steps`, if any. */
export async function runDrill(cluster: Cluster, limitMs: number, steps: () => Promise<void>): Promise<string[]> {
  const { world } = cluster;
  const leave = installGlobals(world, cluster.files);
  try {
    for (const name of cluster.names) cluster.start(name);
    await world.run(() => cluster.serving.length === (cluster.members ?? cluster.names).length, 120_000);
    let findings: string[] | undefined;
    steps().then(
      () => (findings = []),
      (error: unknown) => (findings = [String(error)]),
    );
    await world.run(() => findings !== undefined, world.nowMs + limitMs);
    return findings ?? ['the drill does not end'];
  } finally {
    leave();
  }
}

/** The versions in each xl.meta, and the size of each other file. */
function contentsOf(disk: Disk): Map<string, string> {
  const contents = new Map<string, string>();
  for (const [path, { bytes }] of disk.files()) {
    if (!COMPARED.test(path)) continue;
    const versions = path.endsWith('/xl.meta') ? parseXlMeta(bytes).versions : undefined;
    contents.set(path, versions?.map(({ headerBytes }) => headerBytes.join()).join() ?? String(bytes.length));
  }
  return contents;
}

class Drill {
  readonly #clients: Clients;
  /** By pool, each of which has one set. */
  #expected: Map<string, string>[] = [];
  #situation = '';
  #count = 0;

  constructor(
    private readonly cluster: Cluster,
    private readonly writeQuorum: number,
  ) {
    this.#clients = new Clients(cluster, new History(), []);
  }

  async run(): Promise<void> {
    const { names, world, clockJumpsMs } = this.cluster;
    await this.#clients.sleep(1000);
    clockJumpsMs.set(names[0]!, world.chance.pick([0, 7_200_000]));
    await this.#ask(names[0]!, (store) => this.#prepare(store));
    clockJumpsMs.clear();
    for (let round = 0; round < ROUNDS; round++) {
      const kind = DISTURBANCES[(world.seed + (round * DISTURBANCES.length) / ROUNDS) % DISTURBANCES.length]!;
      const victim = world.chance.pick(names);
      const other = world.chance.pick(names.filter((name) => name !== victim));
      this.#situation = `${kind} of ${victim}`;
      await this.#remember(other);
      await this.#disturb(kind, victim, other);
      await this.#recover();
    }
  }

  async #prepare(store: Store): Promise<void> {
    await store.makeBucket('plain', {});
    await store.makeBucket('versioned', { versioning: 'enabled' });
    for (const key of ['a', 'a/b', 'folder/', 'z']) await this.#put(store, 'plain', key);
    for (const key of ['a', 'a', 'b']) await this.#put(store, 'versioned', key);
    await store.delete('versioned', 'b', {});
    for (const path of ['config/drill', 'mts/drill/state', 'drill.bin'])
      await new Documents(store, {}).write(path, Buffer.from(path), SETUP);
    const { uploadId } = await store.createUpload('plain', 'open', { metaUser: new Map() });
    for (const number of [1, 2, 5])
      await store.putPart('plain', 'open', uploadId, number, body(new Uint8Array(3000)), {
        finalize: () => ({ etag: 'e' }),
      });
  }

  #put(store: Store, bucket: string, key: string): Promise<unknown> {
    const size = key.endsWith('/') ? 0 : this.cluster.world.chance.pick([100, 500_000]);
    return store.put(bucket, key, body(new Uint8Array(size)), { metaUser: new Map(), finalize: () => ({ etag: 'e' }) });
  }

  /** Makes only a few random changes, so that a probe that overlooks one kind of change is noticed. */
  async #change(node: string): Promise<void> {
    const { chance } = this.cluster.world;
    const changes: ((store: Store, text: string) => Promise<unknown>)[] = [
      (store, text) => this.#put(store, 'plain', text),
      (store) => this.#put(store, 'plain', 'a'),
      (store) => this.#put(store, 'versioned', 'a'),
      (store) => store.delete('plain', 'z', {}),
      (store) => store.delete('versioned', 'b', {}),
      (store, text) =>
        store.updateMetadata('versioned', 'a', {}, ({ metaUser, metaSys }) => ({
          metaUser: new Map(metaUser).set('tag', text),
          metaSys,
        })),
      (store, text) => new Documents(store, {}).write('config/drill', Buffer.from(text), SETUP),
      (store, text) => store.makeBucket(`made-${text}`, {}),
    ];
    for (let left = chance.integer(1, 4); left > 0; left--)
      await this.#ask(node, (store) => chance.pick(changes)(store, String(++this.#count)));
    await this.#remember(node);
  }

  async #remember(node: string): Promise<void> {
    await this.#clients.sleep(300);
    for (const disk of this.cluster.disksOf(node)) this.#expected[this.#poolOf(disk)] = contentsOf(disk);
  }

  #poolOf({ path }: Disk): number {
    return this.cluster.poolPaths.findIndex((paths) => paths.includes(path));
  }

  async #disturb(kind: (typeof DISTURBANCES)[number], victim: string, other: string): Promise<void> {
    const { cluster } = this;
    const { chance } = cluster.world;
    const own = cluster.disksOf(victim);
    const disks = chance.is(0.5) ? own : [chance.pick(own)];
    if (kind === 'read-only' || kind === 'failing') for (const disk of disks) disk.fault = kind;
    else if (kind === 'cut') cluster.network.isolate(victim, [other]);
    else if (kind === 'stop') cluster.process(victim)?.drain();
    else cluster.kill(victim);
    if (kind === 'stop') {
      await this.#probe();
      cluster.process(victim)?.stop({ staysDown: true });
    }
    if (kind === 'cut') await this.#clients.sleep(DETECTION_MS);
    if (kind === 'crash') await this.#crashDuringWrite(other);
    else if (kind === 'outage' || kind === 'read-only' || kind === 'failing' || chance.is(0.4))
      await this.#change(other);
    await this.#probe();
    while (kind === 'stop' && cluster.process(victim) !== undefined) await this.#clients.sleep(100);
    cluster.network.heal();
    for (const disk of disks) {
      disk.fault = undefined;
      // Healing then takes long enough to be probed.
      disk.slowMs = chance.between(2, 15);
      if (kind.endsWith('replacement')) disk.wipe();
    }
    cluster.start(victim);
    if (kind === 'hindered replacement') await this.#hinder(victim, disks[0]!);
  }

  /** Kills a writer between its commit and its journal entry, and waits for recovery. */
  async #crashDuringWrite(node: string): Promise<void> {
    const { cluster } = this;
    const key = `crash-${++this.#count}`;
    const hasKey = ({ root }: Disk): boolean =>
      root.entries?.get('plain')?.entries?.get(key)?.entries?.has('xl.meta') === true;
    void this.#clients.ask(cluster.process(node)!, (store) => this.#put(store, 'plain', key));
    while (!cluster.disks.some(hasKey)) await this.#clients.sleep(0.5);
    cluster.kill(node);
    cluster.start(node);
    await this.#clients.sleep(CRASH_RECOVERY_MS);
    await this.#remember(node);
  }

  /** Interrupts a rebuild, or makes one of its objects unreadable for a while. */
  async #hinder(victim: string, replaced: Disk): Promise<void> {
    const { cluster } = this;
    const { chance } = cluster.world;
    const shards = cluster.disks.flatMap((disk) =>
      [...disk.files()].filter(([path]) => /^\/\w.*\/part\.1$/.test(path)),
    );
    const [damaged] = shards.length > 0 && chance.is(0.6) ? chance.pick(shards) : [];
    const flip = (): void => shards.forEach(([path, { data }]) => void (path === damaged && (data[40]! ^= 1)));
    flip();
    const { size } = this.#expected[this.#poolOf(replaced)]!;
    const count = damaged === undefined ? chance.integer(1, size) : size - 4;
    for (let polls = 0; polls < 200 && contentsOf(replaced).size < count; polls++) await this.#clients.sleep(100);
    if (damaged === undefined) cluster.kill(victim, { losesPower: chance.is(0.5) });
    await this.#clients.sleep(3000);
    flip();
    // A lost version does not block maintenance. It is healed once listing the lost versions finds it readable again.
    await this.#ask(cluster.serving[0]!.name, (store) => store.healing.losses.list(''));
    cluster.start(victim);
  }

  async #recover(): Promise<void> {
    const { cluster } = this;
    const { world } = cluster;
    for (const startMs = world.nowMs; !(await this.#probe());) {
      if (world.nowMs - startMs > RECOVERY_LIMIT_MS) this.#fail('the cluster does not become healthy');
      await this.#clients.sleep(world.chance.between(20, 200 + (world.nowMs - startMs) / 5));
    }
    for (const disk of cluster.disks) {
      disk.slowMs = 0;
      const path = this.#difference(disk);
      if (path !== undefined) this.#fail(`the cluster is healthy, but ${disk.path}${path} is not up to date`);
    }
  }

  /** Checks the probe of every node. Resolves to true if all find the cluster healthy and may stop. */
  async #probe(): Promise<boolean> {
    const { cluster } = this;
    const results = await Promise.all(
      cluster.serving.map(async (process) => {
        if (!(await this.#ask(process.name, () => process.mayStop()))) return false;
        this.#requireQuorumWithout(process.name);
        return this.#ask(process.name, () => process.isHealthy());
      }),
    );
    return results.filter(Boolean).length === cluster.names.length;
  }

  #requireQuorumWithout(stopped: string): void {
    const { cluster } = this;
    const others = cluster.serving.flatMap(({ name, isDraining }) => (name === stopped || isDraining ? [] : name));
    const fit = new Set(cluster.disks.filter((disk) => !disk.fault && this.#difference(disk) === undefined));
    for (const node of others) {
      const reached = others.filter((name) => !cluster.network.cuts.has(`${node} ${name}`));
      const disks = reached.flatMap((name) => cluster.disksOf(name)).filter((disk) => fit.has(disk));
      const count = Math.min(
        ...this.#expected.map((_, pool) => disks.filter((disk) => this.#poolOf(disk) === pool).length),
      );
      if (count < this.writeQuorum)
        this.#fail(`${stopped} may stop, which leaves ${node} with ${count} current drives`);
    }
  }

  /** A file that the disk lacks or has in another state, or an object that it should not have. */
  #difference(disk: Disk): string | undefined {
    const [held, expected] = [contentsOf(disk), this.#expected[this.#poolOf(disk)]!];
    const paths = [...expected.keys(), ...[...held.keys()].filter((path) => path.endsWith('/xl.meta'))];
    return paths.find((path) => held.get(path) !== expected.get(path));
  }

  #ask<T>(node: string, work: (store: Store) => Promise<T>): Promise<T> {
    return required(this.#clients.ask(this.cluster.process(node)!, work));
  }

  #fail(what: string): never {
    throw new Error(`${this.#situation}, at ${Math.round(this.cluster.world.nowMs)} ms: ${what}`);
  }
}
