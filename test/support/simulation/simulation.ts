/** One seeded run of a cluster: load with faults, recovery, and an inspection of the disks. */
import { loadPoolJobs } from '../../../src/engine/store/pools/open-pools.js';
import { Clients, type BucketUnderTest } from './clients.js';
import { Cluster } from './cluster.js';
import { Decommission } from './decommission.js';
import { Faults } from './faults.js';
import { installGlobals } from './globals.js';
import { History } from './history.js';
import { inspect } from './inspection.js';
import { layoutOf } from './layouts.js';
import { LOCKED_BUCKET, LOCKED_KEYS, MetadataClients } from './metadata.js';
import { Operator } from './operator.js';
import {
  expireAcrossPools,
  readDuringChanges,
  removeEmptiedPool,
  restartWhileFull,
  revokeDuringPause,
} from './scenarios.js';
import { World } from './world.js';

export interface Outcome {
  readonly seed: number;
  /** What went wrong; empty where all is well. */
  readonly findings: readonly string[];
  readonly traceHash: string;
  readonly virtualMs: number;
  readonly events: number;
  readonly counts: ReadonlyMap<string, number>;
  readonly faults: ReadonlyMap<string, number>;
  /** The last events of the run, if they were requested. */
  readonly lines: readonly string[];
}

const BUCKETS: readonly BucketUnderTest[] = [
  { name: 'plain', keepsOlder: false },
  { name: 'versioned', keepsOlder: true },
];
const KEYS = ['a', 'a/b', 'c'] as const;
const START_LIMIT_MS = 120_000;
const HEAL_LIMIT_MS = 240_000;
/** For the operator to get past a few restarts, each of which waits for healing. */
const MAINTENANCE_LIMIT_MS = 120_000;

/** Everyone who acts on the cluster. */
interface Actors {
  readonly clients: Clients;
  readonly metadata: MetadataClients;
  readonly faults: Faults;
  readonly operator: Operator | undefined;
}

export async function simulate(seed: number, options: { readonly linesMax?: number } = {}): Promise<Outcome> {
  // Loading a module takes real time.
  await loadPoolJobs();
  const world = new World(seed, options.linesMax);
  const { chance } = world;
  const shape = layoutOf(seed, chance);
  const cluster = new Cluster(world, shape);
  const leave = installGlobals(world, cluster.files);
  const stray: string[] = [];
  const onDangling = (error: unknown): void =>
    void stray.push(`a promise nobody looked after: ${error instanceof Error ? (error.stack ?? '') : String(error)}`);
  process.on('unhandledRejection', onDangling);
  const findings: string[] = [];
  const history = new History();
  const clients = new Clients(cluster, history, BUCKETS);
  // With fewer than three nodes, none can be stopped.
  const hasOperator = shape.nodes > 2 && chance.is(0.6);
  clients.keepsQuorum = hasOperator && chance.is(0.6);
  const operator = hasOperator ? new Operator(clients, clients.keepsQuorum) : undefined;
  const faults = new Faults(
    cluster,
    chance.between(150, 1500),
    shape.decommissions ? new Decommission(cluster, clients) : undefined,
    clients.keepsQuorum ? 'maintenance' : hasOperator ? 'beside-faults' : 'none',
  );
  try {
    findings.push(...(await live(cluster, { clients, metadata: new MetadataClients(clients), faults, operator })));
    findings.push(...clients.violations, ...history.contradictions());
  } finally {
    process.off('unhandledRejection', onDangling);
    leave();
  }
  findings.push(...stray, ...cluster.forbiddenLogs.map((text) => `it was logged: ${text}`));
  return {
    seed,
    findings,
    traceHash: world.traceHash,
    virtualMs: world.nowMs,
    events: world.eventCount,
    counts: clients.counts,
    faults: new Map([
      ...faults.counts,
      ['operator restart', operator?.restarts ?? 0],
      ['operator replacement', operator?.replacements ?? 0],
    ]),
    lines: world.lines,
  };
}

async function live(cluster: Cluster, actors: Actors): Promise<string[]> {
  const { clients, metadata, faults, operator } = actors;
  const { world } = cluster;
  const { chance } = world;
  for (const name of cluster.names) cluster.start(name);
  const isUp = (): boolean => cluster.serving.length === cluster.names.length;
  if (!(await world.run(isUp, START_LIMIT_MS))) return ['the nodes do not start'];
  let isReady = false;
  let failure: unknown;
  void prepare(cluster, actors).then(
    () => (isReady = true),
    (error: unknown) => (failure = error),
  );
  if (!(await world.run(() => isReady || failure !== undefined, world.nowMs + 60_000)) || failure !== undefined)
    return [`the first requests do not succeed: ${String(failure)}`];

  // Most runs are short, because many short runs find more bugs than one long run.
  const untilMs = world.nowMs + (chance.is(0.05) ? chance.between(6000, 25_000) : chance.between(1000, 4000));
  const restartsMin = clients.keepsQuorum ? chance.integer(2, 3) : 0;
  let hasEnded = false;
  const isOver = (): boolean => hasEnded;
  // Maintenance lasts longer, so its clients are slower.
  const slowness = clients.keepsQuorum ? 2 : 1;
  let isIdle = false;
  void Promise.all([
    clients.run({ clients: chance.integer(2, 5), isOver, keys: KEYS, thinkMs: slowness * chance.between(20, 400) }),
    clients.run({ clients: 2, isOver, keys: KEYS, thinkMs: slowness * chance.between(100, 400), onlyUploads: true }),
    ...[1, 2].map(() => metadata.run(isOver, slowness * chance.between(30, 200))),
    operator?.run(isOver),
  ]).then(() => (isIdle = true));
  faults.start(untilMs);
  await world.run(() => world.nowMs >= untilMs, untilMs);
  if (!(await world.run(() => (operator?.restarts ?? 0) >= restartsMin, world.nowMs + MAINTENANCE_LIMIT_MS)))
    return ['the maintenance probe does not allow the next restart'];
  // Keep running, so that clients also meet the last outage.
  if (restartsMin > 0) await world.run(() => false, world.nowMs + 700);
  hasEnded = true;
  faults.end();
  if (!(await world.run(() => isIdle, world.nowMs + 200_000))) return ['clients wait for ever'];
  clients.keepsQuorum = false;
  // A node that was stopping is down now.
  for (const name of cluster.names) cluster.start(name);
  if (!(await world.run(isUp, world.nowMs + START_LIMIT_MS)))
    return [`a node does not come back: ${cluster.startFailure}`];

  const problems: string[] = [];
  let isDone = false;
  void conclude(cluster, actors)
    .then(
      (found) => problems.push(...found),
      (error: unknown) =>
        problems.push(`the end failed: ${error instanceof Error ? (error.stack ?? '') : String(error)}`),
    )
    .finally(() => (isDone = true));
  if (!(await world.run(() => isDone, world.nowMs + 2 * HEAL_LIMIT_MS))) problems.push('healing does not end');
  return problems;
}

async function prepare(cluster: Cluster, { clients, metadata }: Actors): Promise<void> {
  for (const { name, keepsOlder } of BUCKETS) {
    const reply = await clients.ask(cluster.serving[0]!, (store) =>
      store.makeBucket(name, { versioning: keepsOlder ? 'enabled' : 'unversioned' }),
    );
    if (reply === 'lost' || 'error' in reply) throw reply === 'lost' ? new Error('lost') : reply.error;
  }
  await metadata.prepare(cluster.serving[0]!);
  await readDuringChanges({ clients, keys: KEYS });
}

/**
 * True if two disks have the same drive identity. Until an operator fixes that, one of them is unused, and some of its
 * data may be on too few other drives.
 */
function hasDoubledDisks(cluster: Cluster): boolean {
  return cluster.serving[0]!.opened!.statuses().some(({ condition }) => condition === 'doubled');
}

/**
 * Empties duplicate disks, as an operator would after reading that two drives have one identity. That happens if an
 * empty disk gets the identity while the original is in another machine that is down.
 */
function emptyDoubledDisks(cluster: Cluster): void {
  if (!hasDoubledDisks(cluster)) return;
  const formats = cluster.disks.flatMap((disk) =>
    [...disk.files()].flatMap(([path, file]) =>
      path === '/.minio.sys/format.json'
        ? [{ disk, file, text: Buffer.from(file.data.subarray(0, file.size)).toString() }]
        : [],
    ),
  );
  for (const { disk, file, text } of formats)
    if (formats.some((other) => other.text === text && other.file.modifiedMs < file.modifiedMs)) disk.wipe();
}

/** The faults are over: everything can be read, everything is healed, and the disks agree. */
async function conclude(cluster: Cluster, { clients, metadata, faults }: Actors): Promise<string[]> {
  const { world } = cluster;
  const found: string[] = [];
  // Each node can read everything again once it has noticed that the drives are back.
  await clients.sleep(7500);
  for (const process of cluster.serving) {
    for (const bucket of BUCKETS) {
      const before = clients.history.operations.length;
      for (const key of KEYS) await clients.get(process, bucket, key);
      const isWhole =
        (await clients.list(process, bucket, KEYS)) && clients.history.operations.length === before + 2 * KEYS.length;
      if (!isWhole && !hasDoubledDisks(cluster))
        found.push(`${bucket.name} cannot be read or listed through ${process.incarnation.name} after the faults`);
    }
  }
  found.push(...((await faults.decommission?.finish()) ?? []));
  const endMs = world.nowMs + HEAL_LIMIT_MS - 7500;
  // Missed writes and unfinished transactions must be repaired without an operator.
  let left: string[] = ['not looked'];
  while (left.length > 0 && world.nowMs < endMs) {
    await clients.sleep(1500);
    left = cluster.serving.flatMap(({ store, deployment }) => [
      ...store!.healing.driveHeals().flatMap((heal) => (heal.isFinished ? [] : [`healing: ${heal.endpoint}`])),
      ...deployment!.pools.flatMap(({ sets }) =>
        sets.flatMap((set) =>
          set.drives.flatMap((drive) => {
            if (drive?.state !== 'online') return [`${drive?.endpoint} is ${drive?.state}`];
            return set.isHealing(drive) ? [`${drive.endpoint} is still taken for one being healed`] : [];
          }),
        ),
      ),
    ]);
    if (world.nowMs > endMs - HEAL_LIMIT_MS / 2) emptyDoubledDisks(cluster);
    left.push(
      ...cluster.disks.flatMap((disk) =>
        [...disk.files()].flatMap(([path]) =>
          path.startsWith('/.minio.sys/tmp/') || path.includes('/mts/missed/') ? [`${disk.path}${path}`] : [],
        ),
      ),
    );
  }
  found.push(...left.map((what) => `${(HEAL_LIMIT_MS / 1000).toFixed(0)} s after the faults: ${what}`));
  // Only a manual heal finds bitrot that no read has met, and versions that too few drives have.
  const healed = await clients.ask(cluster.serving[0]!, async (store) => {
    const failed: string[] = [];
    for await (const item of store.healing.heal({}, { recursive: true, isDryRun: false, scan: 'deep', remove: true })) {
      if (item.outcome === 'failed' || item.outcome === 'dangling')
        failed.push(
          `${item.bucket}/${item.object} ${item.versionId} is not healed: ${item.outcome} ${item.reason} ${JSON.stringify(item.drives.map(({ before, after }) => `${before} ${after}`))}`,
        );
    }
    for (const lost of (await store.healing.losses.list('')).versions)
      failed.push(`${lost.bucket}/${lost.key} ${lost.versionId} is listed as lost: ${lost.reason}`);
    return failed;
  });
  if (healed === 'lost' || 'error' in healed)
    found.push(`the heal of everything fails: ${healed === 'lost' ? healed : String(healed.error)}`);
  else found.push(...healed.value);
  await clients.sleep(500);
  // Every unacknowledged change is decided by now, so all nodes must keep returning the same.
  const last = clients.history.operations.length;
  await clients.withoutFailures('after the heal', async () => {
    for (const process of cluster.serving) {
      for (const bucket of BUCKETS) for (const key of KEYS) await clients.get(process, bucket, key);
      await metadata.readAll(process);
    }
  });
  const seen = new Map<string, Set<string>>();
  for (const { key, effect } of clients.history.operations.slice(last)) {
    if (effect.kind === 'read') seen.set(key, (seen.get(key) ?? new Set()).add(effect.value ?? 'nothing'));
  }
  for (const [key, values] of seen)
    if (values.size > 1) found.push(`nodes see different objects ${key} after the heal: ${[...values].join(', ')}`);
  // The scanner may be saving its state at this moment.
  const isWriting = (): boolean =>
    cluster.disks.some((disk) => [...disk.files()].some(([path]) => path.startsWith('/.minio.sys/tmp/')));
  for (let waits = 0; waits < 10 && isWriting(); waits++) await clients.sleep(100);
  for (const [pool, paths] of cluster.poolPaths.entries()) {
    const disks = cluster.disks.filter(({ path }) => paths.includes(path));
    const inspected = { disks, contents: clients.contents, victim: faults.victim };
    const locked = inspect({ ...inspected, buckets: [LOCKED_BUCKET], keys: LOCKED_KEYS });
    found.push(...new Set([...inspect({ ...inspected, buckets: BUCKETS, keys: KEYS }), ...locked]));
    for (const disk of pool === faults.decommission?.pool ? disks : [])
      for (const [path] of disk.files())
        if (path.endsWith('/xl.meta') && !path.startsWith('/.minio.sys/'))
          found.push(`${disk.path}${path} is still in the decommissioned pool`);
  }
  return found.length > 0 ? found : lastScenario(clients, faults);
}

function lastScenario(clients: Clients, { decommission }: Faults): Promise<string[]> {
  const { shape, world } = clients.cluster;
  const stage = { clients, keys: KEYS };
  if (decommission !== undefined) return removeEmptiedPool(stage, decommission.pool);
  if (shape.pools === 2) return expireAcrossPools(stage);
  // Two nodes have no quorum without each other.
  return shape.nodes > 2 && world.chance.is(0.7) ? revokeDuringPause(stage) : restartWhileFull(stage);
}
