// @module-tag long
/** Power failures during the rebuild of a drive, while clients overwrite and delete objects. */
import { expect, it } from 'vitest';

import { decodeHealingTracker, type HealingTracker } from '../../src/shared/format/index.js';
import { Clients } from '../support/simulation/clients.js';
import { Cluster, type ClusterShape } from '../support/simulation/cluster.js';
import type { Disk } from '../support/simulation/disk.js';
import { installGlobals } from '../support/simulation/globals.js';
import { History } from '../support/simulation/history.js';
import { inspect } from '../support/simulation/inspection.js';
import { World } from '../support/simulation/world.js';
import { scaled } from '../support/soak.js';

const BUCKET = { name: 'plain', keepsOlder: false };
const KEYS = Array.from({ length: 72 }, (_, index) => `key-${String(index).padStart(2, '0')}`);
const CHANGING = KEYS.filter((_, index) => index % 6 === 3);
const UNCHANGED = KEYS.filter((key) => !CHANGING.includes(key));
/** A drive delay that makes the rebuild last for several checkpoints. */
const SLOW_DRIVE_MS = 100;

function trackerOf(disk: Disk): HealingTracker | undefined {
  const file = new Map(disk.files()).get('/.minio.sys/buckets/.healing.bin');
  return file && decodeHealingTracker(file.bytes);
}

function keysOn(disk: Disk): string[] {
  const files = new Map(disk.files());
  return UNCHANGED.filter((key) => files.has(`/${BUCKET.name}/${key}/xl.meta`));
}

/** The keys that a resumed rebuild skips. */
function checkpointed(disk: Disk): string[] {
  const tracker = trackerOf(disk);
  if (tracker?.healedBuckets.includes(BUCKET.name) === true) return UNCHANGED;
  return tracker?.bucket === BUCKET.name ? UNCHANGED.filter((key) => key <= tracker.object) : [];
}

async function rebuildWithPowerCuts(clients: Clients): Promise<void> {
  const { cluster, contents } = clients;
  const { world, names } = cluster;
  const owner = names.at(-1)!;
  const victim = cluster.disksOf(owner)[0]!;
  const until = async (isMet: () => boolean): Promise<void> => {
    while (!isMet()) await clients.sleep(20);
  };
  const problemsOf = (disks: readonly Disk[], keys: readonly string[]): string[] =>
    inspect({ disks, contents, victim, buckets: [BUCKET], keys });
  const cutPower = (): void => {
    cluster.kill(owner, { losesPower: true });
    const present = keysOn(victim);
    expect(checkpointed(victim).filter((key) => !present.includes(key))).toEqual([]);
    const isOfPresent = (problem: string): boolean =>
      present.some((key) => problem.startsWith(`${victim.path}/${BUCKET.name}/${key}`));
    expect(problemsOf([victim], KEYS).filter(isOfPresent)).toEqual([]);
    cluster.start(owner);
  };

  for (const name of names) cluster.start(name);
  await until(() => cluster.serving.length === names.length);
  await clients.ask(cluster.serving[0]!, (store) => store.makeBucket(BUCKET.name, {}));
  await clients.withoutFailures('before the rebuild', async () => {
    for (const key of KEYS) await clients.put(cluster.serving[0]!, BUCKET, key);
  });
  await clients.sleep(1000);
  cluster.kill(owner);
  victim.wipe();
  victim.slowMs = SLOW_DRIVE_MS;
  cluster.start(owner);

  const change = async (key: string): Promise<void> => {
    const [process] = cluster.serving;
    if (process !== undefined) await clients[world.chance.is(0.5) ? 'put' : 'remove'](process, BUCKET, key);
  };
  await until(() => keysOn(victim).length > 0);
  const changes = Promise.all(
    CHANGING.map((key) => clients.sleep(world.chance.between(0, 2000)).then(() => change(key))),
  );
  await clients.sleep(world.chance.between(0, 300));
  cutPower();
  await until(() => checkpointed(victim).length > 0);
  await Promise.all([changes, ...CHANGING.map(change), clients.sleep(world.chance.between(0, 300)).then(cutPower)]);
  await until(() => trackerOf(victim)?.isFinished === true);
  cutPower();
  expect(keysOn(victim)).toEqual(UNCHANGED);

  victim.slowMs = 0;
  await until(() => cluster.serving.length === names.length);
  // The heal journal and crash recovery complete the changes that the power failures interrupted.
  for (let seconds = 0; seconds < 120 && problemsOf(cluster.disks, KEYS).length > 0; seconds += 10)
    await clients.sleep(10_000);
  expect(problemsOf(cluster.disks, KEYS)).toEqual([]);
  await clients.withoutFailures('after the rebuild', async () => {
    for (const key of KEYS) await clients.get(cluster.serving[0]!, BUCKET, key);
  });
}

const SHAPES: readonly ClusterShape[] = [
  { nodes: 4, drivesPerNode: 1 },
  { nodes: 1, drivesPerNode: 4 },
];
const RUNS = SHAPES.flatMap((shape) => Array.from({ length: scaled(1, 20) }, (_, i) => ({ ...shape, seed: i + 1 })));

it.each(RUNS)(
  'a drive rebuild on $nodes nodes with power failures leaves no incomplete object, and its checkpoints cover only objects that are durable (seed $seed)',
  async ({ seed, ...shape }) => {
    const world = new World(seed);
    const cluster = new Cluster(world, shape);
    const history = new History();
    const clients = new Clients(cluster, history, [BUCKET]);
    const leave = installGlobals(world, cluster.files);
    try {
      let hasEnded = false;
      const rebuild = rebuildWithPowerCuts(clients);
      void rebuild.catch(() => undefined).then(() => (hasEnded = true));
      expect(await world.run(() => hasEnded, 600_000)).toBe(true);
      await rebuild;
    } finally {
      leave();
    }
    expect([...clients.violations, ...history.contradictions(), ...cluster.forbiddenLogs]).toEqual([]);
  },
);
