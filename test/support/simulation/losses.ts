/**
 * Changes of parity, and failures up to and beyond it. The oracle is a list of the acknowledged versions, and a search
 * for their ETags in the bytes on the disks.
 */
import { loadPoolJobs } from '../../../src/engine/store/pools/open-pools.js';
import type { ClusterHealth, LostVersion } from '../../../src/shared/health/index.js';
import type { Store } from '../../../src/engine/store/index.js';
import { body, Clients } from './clients.js';
import { Cluster, type ClusterShape } from './cluster.js';
import type { Disk } from './disk.js';
import { runDrill } from './drill.js';
import { History } from './history.js';
import { required } from './scenarios.js';
import { DRIFT_MAX_MS, EPOCH_MS, type World } from './world.js';

const LAYOUTS: readonly ClusterShape[] = [
  { nodes: 1, drivesPerNode: 8 },
  { nodes: 3, drivesPerNode: 2 },
  { nodes: 4, drivesPerNode: 1 },
  { nodes: 4, drivesPerNode: 2 },
  { nodes: 1, drivesPerNode: 5 },
  { nodes: 1, drivesPerNode: 4, pools: 2 },
];
const BUCKETS = ['plain', 'versioned'];
const KEYS = ['a', 'a/b', 'c', 'd', 'e', 'f'];
const HEAL_LIMIT_MS = 400_000;

interface Written {
  readonly bucket: string;
  readonly key: string;
  readonly etag: string;
  readonly bytes: Uint8Array;
  readonly isReduced: boolean;
}

interface Acknowledged extends Written {
  readonly versionId: string;
}

const nameOf = ({ bucket, key, versionId }: Acknowledged | LostVersion): string => `${bucket}/${key} ${versionId}`;

/** Returns what went wrong. */
export async function lossDrill(world: World): Promise<string[]> {
  await loadPoolJobs();
  const cluster = new Cluster(world, LAYOUTS[world.seed % LAYOUTS.length]!);
  cluster.runsJobs = true;
  return runDrill(cluster, 8 * HEAL_LIMIT_MS, () => new LossDrill(cluster).run());
}

class LossDrill {
  readonly #clients: Clients;
  readonly #versions = new Map<string, Acknowledged>();
  readonly #half: number;
  #parity: number;

  constructor(private readonly cluster: Cluster) {
    this.#clients = new Clients(cluster, new History(), []);
    this.#parity = this.#half = Math.floor(cluster.poolPaths[0]!.length / 2);
  }

  async run(): Promise<void> {
    const { chance } = this.cluster.world;
    await this.#clients.sleep(1000);
    await this.#ask((store) => store.makeBucket('plain', {}));
    await this.#ask((store) => store.makeBucket('versioned', { versioning: 'enabled' }));
    for (const isBeyond of chance.is(0.5) ? [true, false] : [false, true]) {
      for (let changes = chance.integer(1, 3); changes > 0; changes--) {
        if (chance.is(0.7)) await this.#setParity(chance.pick([chance.integer(1, this.#half), this.#half]));
        await this.#change();
        if (chance.is(0.15)) await this.#clients.sleep(70_000);
      }
      if (chance.is(0.3)) await this.#upgradeParity();
      if (chance.is(0.6)) await this.#missChanges();
      await (isBeyond ? this.#failBeyondParity() : this.#failAsPromised());
      await this.#resolveLosses();
    }
  }

  async #setParity(parity: number): Promise<void> {
    const { cluster } = this;
    this.#parity = parity;
    cluster.standardClass = `EC:${parity}`;
    cluster.world.note(`the parity is set to ${parity}`);
    if (cluster.world.chance.is(0.3)) return this.#restart(() => undefined);
    for (const process of cluster.serving) process.opened!.setClasses({ standard: cluster.standardClass });
    await Promise.all(cluster.serving.map((one) => this.#clients.ask(one, (store) => store.healing.recordParity())));
  }

  /**
   * Runs a parity upgrade, and interrupts it with a power failure. Afterwards, the status must report the current
   * parity.
   */
  async #upgradeParity(): Promise<void> {
    const { cluster } = this;
    const { id } = await this.#ask(async (store) => (await store.pools.moves()).upgradeParity({}, 'root'));
    await this.#clients.sleep(cluster.world.chance.between(0, 500));
    for (const name of cluster.names) cluster.kill(name, { losesPower: true });
    await this.#restart(() => undefined);
    await this.#until('the upgrade completes', () =>
      this.#ask(async ({ jobs }) => (await jobs.status(id)).state === 'completed'),
    );
    await this.#until('the tolerance rises', async () => (await this.#status()).readFailuresLeft === this.#parity);
  }

  #status(): Promise<ClusterHealth> {
    const process = this.cluster.world.chance.pick(this.cluster.serving);
    return required(this.#clients.ask(process, () => process.status()));
  }

  async #change(): Promise<void> {
    const { chance } = this.cluster.world;
    for (let left = chance.integer(3, 8); left > 0; left--) {
      const old = this.#versions.size > 0 && chance.is(0.25) ? chance.pick([...this.#versions.values()]) : undefined;
      if (old === undefined)
        await this.#put({
          bucket: chance.pick(BUCKETS),
          key: chance.pick(KEYS),
          etag: chance.uuid().replaceAll('-', ''),
          bytes: new Uint8Array(chance.pick([0, 100, 100, 5000, 1_100_000])).fill(chance.integer(1, 255)),
          isReduced: chance.is(0.1),
        });
      else if (await this.#isReadable(old)) {
        await this.#ask((store) => store.delete(old.bucket, old.key, { versionId: old.versionId }));
        this.#versions.delete(nameOf(old));
      }
    }
    await this.#clients.sleep(300);
  }

  async #put(written: Written): Promise<void> {
    const { bucket, key, etag, bytes, isReduced } = written;
    const options = {
      metaUser: new Map(),
      finalize: () => ({ etag }),
      ...(isReduced && { storageClass: 'REDUCED_REDUNDANCY' }),
    };
    const { versionId } = await this.#ask((store) => store.put(bucket, key, body(bytes), options));
    this.#versions.set(nameOf({ ...written, versionId }), { ...written, versionId });
  }

  /** One node or drive misses some changes, and stays offline until the next restart. */
  async #missChanges(): Promise<void> {
    const { cluster } = this;
    if (cluster.names.length > 1) cluster.kill(cluster.world.chance.pick(cluster.names));
    else cluster.world.chance.pick(cluster.disks).fault = 'gone';
    await this.#clients.sleep(5000);
    if (cluster.world.chance.is(0.2)) {
      await this.#ask((store) => store.deleteBucket('plain', { force: true }));
      await this.#ask((store) => store.makeBucket('plain', {}));
      for (const [name, { bucket }] of this.#versions) if (bucket === 'plain') this.#versions.delete(name);
    }
    await this.#change();
  }

  async #failAsPromised(): Promise<void> {
    const { readFailuresLeft } = await this.#status();
    const listed = await this.#damage(() => this.#someDisks(readFailuresLeft).forEach((disk) => disk.wipe()));
    for (const version of this.#versions.values())
      if (!version.isReduced && !(await this.#isReadable(version)))
        this.#fail(`${nameOf(version)} did not survive the promised ${readFailuresLeft} failures`);
    for (const name of listed)
      if (this.#versions.get(name)?.isReduced !== true) this.#fail(`${name} is listed as lost`);
  }

  async #failBeyondParity(): Promise<void> {
    const { chance } = this.cluster.world;
    // Without half of its format.json files, a set does not start.
    if (chance.is(0.6) || this.#versions.size === 0)
      return void (await this.#damage(() => this.#someDisks(this.#half).forEach((disk) => disk.wipe())));
    await this.#damage(() => undefined);
    const { bucket, key } = chance.pick([...this.#versions.values()]);
    const kind = chance.pick(['xl.meta', 'part.1', 'removal']);
    const damage = (disk: Disk): void => {
      if (kind === 'removal') disk.root.entries!.get(bucket)!.entries!.delete(key[0]!);
      for (const [path, file] of disk.files())
        if (path.startsWith(`/${bucket}/${key}/`) && path.endsWith(kind) && file.size > 60) file.data[60]! ^= 1;
    };
    const count = chance.integer(this.#parity + 1, this.cluster.poolPaths[0]!.length);
    await this.#damage(() => this.#someDisks(count).forEach(damage), { needsDeepHeal: true });
  }

  /** Causes damage, waits until healing has ended, and returns the names on the server's list of lost versions. */
  async #damage(cause: () => void, { needsDeepHeal = false } = {}): Promise<Set<string>> {
    let traced: Acknowledged[] = [];
    await this.#restart(() => {
      cause();
      const files = this.cluster.disks.flatMap((disk) => [...disk.files()]);
      const records = files.flatMap(([path, file]) => (/^\/\w.*xl\.meta$/.test(path) ? Buffer.from(file.bytes) : []));
      traced = [...this.#versions.values()].filter(({ etag }) => records.some((bytes) => bytes.includes(etag)));
    });
    if (this.cluster.world.chance.is(0.3)) await this.#restart(() => undefined);
    await this.#healingEnds();
    if (needsDeepHeal || this.cluster.world.chance.is(0.3)) {
      const options = {
        recursive: true,
        isDryRun: false,
        scan: 'deep',
        remove: this.cluster.world.chance.is(0.5),
      } as const;
      await this.#ask(async (store) => {
        for await (const { outcome, isLost, object, reason } of store.healing.heal({}, options))
          if (outcome === 'failed' && isLost !== true) this.#fail(`${object} is neither healed nor lost: ${reason}`);
      });
    }
    const listed = new Set((await this.#losses()).map(nameOf));
    for (const version of traced) {
      // Without readable metadata, the list names only the key.
      const isListed = listed.has(nameOf(version)) || listed.has(nameOf({ ...version, versionId: '' }));
      if (isListed === (await this.#isReadable(version)))
        this.#fail(`${nameOf(version)} is ${isListed ? 'readable and' : 'neither readable nor'} on the list`);
    }
    return listed;
  }

  /** Restores some versions from a backup, and acknowledges the rest. */
  async #resolveLosses(): Promise<void> {
    const { chance } = this.cluster.world;
    const backup = new Map(this.#versions);
    for (const [name, version] of backup) if (!(await this.#isReadable(version))) this.#versions.delete(name);
    const listed = await this.#losses();
    // A bucket refuses writes until the loss of its settings is acknowledged.
    const documents = listed.flatMap(({ bucket, id }) => (bucket === '.minio.sys' ? id : []));
    if (documents.length > 0) await this.#ask((store) => store.healing.losses.acknowledge(documents));
    for (const lost of listed) {
      const version = backup.get(nameOf(lost));
      if (version === undefined || chance.is(0.5)) continue;
      // A write counts as a restoration only if it is dated after the finding, and a node's clock can be behind.
      const earlyMs = lost.foundMs + DRIFT_MAX_MS + 1 - (EPOCH_MS + this.cluster.world.nowMs);
      if (earlyMs > 0) await this.#clients.sleep(earlyMs);
      await this.#put(version);
      if ((await this.#losses()).some(({ id }) => id === lost.id)) this.#fail(`${nameOf(lost)} is restored but listed`);
    }
    const ids = (await this.#losses()).map(({ id }) => id);
    await this.#ask((store) => store.healing.losses.acknowledge(ids));
    await this.#restart(() => undefined);
    await this.#healingEnds();
    for (const lost of await this.#losses()) this.#fail(`${nameOf(lost)} is listed again: ${lost.reason}`);
    for (const bucket of BUCKETS)
      await this.#ask((store) => store.listVersions(bucket, { prefix: '', delimiter: '', after: '', limit: 1000 }));
    for (const [name, version] of this.#versions) if (!(await this.#isReadable(version))) this.#fail(`${name} is gone`);
  }

  async #restart(meanwhile: () => void): Promise<void> {
    const { cluster } = this;
    for (const name of cluster.names) cluster.kill(name);
    for (const disk of cluster.disks) disk.fault = undefined;
    meanwhile();
    for (const name of cluster.names) cluster.start(name);
    await this.#until('the nodes start', () => Promise.resolve(cluster.serving.length === cluster.names.length));
    await this.#clients.sleep(cluster.world.chance.between(2500, 4000));
  }

  /** Waits until no rebuild and no missed write remains. Lost versions must not keep the cluster from being healthy. */
  #healingEnds(): Promise<void> {
    return this.#until('healing ends', async () => (await this.#status()).health === 'healthy');
  }

  async #until(what: string, holds: () => Promise<boolean>): Promise<void> {
    const { world } = this.cluster;
    for (const startMs = world.nowMs; !(await holds()); await this.#clients.sleep(1000))
      if (world.nowMs - startMs > HEAL_LIMIT_MS) this.#fail(`timed out before ${what} ${this.cluster.startFailure}`);
  }

  #someDisks(count: number): Disk[] {
    const { poolPaths, world } = this.cluster;
    const paths = world.chance.pick(poolPaths);
    const disks = this.cluster.disks.filter(({ path }) => paths.includes(path));
    const chosen = new Set<Disk>();
    while (chosen.size < count) chosen.add(world.chance.pick(disks));
    world.note(`damage to ${[...chosen].map(({ path }) => path).join(' ')}`);
    return [...chosen];
  }

  async #losses(): Promise<readonly LostVersion[]> {
    return (await this.#ask((store) => store.healing.losses.list(''))).versions;
  }

  #isReadable({ bucket, key, versionId, bytes }: Acknowledged): Promise<boolean> {
    return this.#ask(async (store) => {
      const chunks: Uint8Array[] = [];
      for await (const chunk of (await store.open(bucket, key, { versionId })).read()) chunks.push(Buffer.from(chunk));
      return Buffer.concat(chunks).equals(bytes);
    }).catch(() => false);
  }

  #ask<T>(work: (store: Store) => Promise<T>): Promise<T> {
    return required(this.#clients.ask(this.cluster.world.chance.pick(this.cluster.serving), work));
  }

  #fail(what: string): never {
    throw new Error(`at ${Math.round(this.cluster.world.nowMs)} ms: ${what}`);
  }
}
