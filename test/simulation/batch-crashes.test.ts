// @module-tag long
/** A node dies before each file call of a transaction that deletes versions of a key. */
import { expect, it } from 'vitest';

import { Clients } from '../support/simulation/clients.js';
import { Cluster, type ClusterShape } from '../support/simulation/cluster.js';
import { installGlobals } from '../support/simulation/globals.js';
import { History } from '../support/simulation/history.js';
import { inspect } from '../support/simulation/inspection.js';
import { World } from '../support/simulation/world.js';
import { IS_SOAK, sampled, scaled } from '../support/soak.js';

const BUCKET = { name: 'versioned', keepsOlder: true };
const VERSIONS = 4;

interface Deletion {
  /** The key's versions before the deletion. */
  readonly written?: number;
  readonly deleted: number;
  readonly losesPower: boolean;
  /** How much longer each call takes on the disk at whose call the node dies. The other disks are then ahead of it. */
  readonly slowMs?: number;
}

/** Returns the number of file calls at which the node has died. */
async function deleteWithCrashes(
  clients: Clients,
  { written = VERSIONS, deleted, losesPower, slowMs = 0 }: Deletion,
): Promise<number> {
  const { cluster, contents } = clients;
  const [name = ''] = cluster.names;
  const victim = cluster.disksOf(name).at(-1)!;
  const untilServing = async (): Promise<void> => {
    while (cluster.serving.length < cluster.names.length) await clients.sleep(20);
  };
  for (const one of cluster.names) cluster.start(one);
  await untilServing();
  await clients.ask(cluster.serving[0]!, (store) => store.makeBucket(BUCKET.name, { versioning: 'enabled' }));
  const keys: string[] = [];
  for (let left = 0; ; left++) {
    const key = `key-${left}`;
    keys.push(key);
    await clients.withoutFailures('before the deletion', async () => {
      for (let count = 0; count < written; count++) await clients.put(cluster.process(name)!, BUCKET, key);
    });
    await clients.sleep(500);
    let hasDied = false;
    const burn = (): never => {
      hasDied = true;
      cluster.kill(name, { losesPower });
      throw new Error('the process is dead');
    };
    victim.fuse = { left, burn };
    victim.slowMs = slowMs;
    await clients.removeVersions(cluster.process(name)!, BUCKET, key, written - deleted, written);
    await clients.sleep(500);
    victim.fuse = undefined;
    victim.slowMs = 0;
    if (!hasDied) return left;
    cluster.start(name);
    await untilServing();
    const problems = (): string[] => inspect({ disks: cluster.disks, contents, victim, buckets: [BUCKET], keys });
    for (let seconds = 0; seconds < 120 && problems().length > 0; seconds += 10) await clients.sleep(10_000);
    expect(problems(), `after ${left} calls`).toEqual([]);
    await clients.withoutFailures('after the recovery', () => clients.readVersions(cluster.serving[0]!, BUCKET, key));
  }
}

const CASES = sampled<ClusterShape & Deletion>(
  [
    { nodes: 1, drivesPerNode: 4, deleted: 3, losesPower: true },
    { nodes: 4, drivesPerNode: 1, deleted: VERSIONS, losesPower: false },
    { nodes: 4, drivesPerNode: 1, written: 1, deleted: 1, losesPower: true },
    { nodes: 1, drivesPerNode: 4, written: 1, deleted: 1, losesPower: true, slowMs: 10 },
  ],
  [
    { nodes: 1, drivesPerNode: 8, deleted: VERSIONS, losesPower: true },
    { nodes: 1, drivesPerNode: 8, deleted: 3, losesPower: false },
    { nodes: 4, drivesPerNode: 1, deleted: 3, losesPower: true },
  ],
);
const FIRST_SEED = Number(process.env['MTS_TEST_SEED'] ?? 1);
/** The node restarts and heals the key before the other nodes have recovered the deletion that its drive missed. */
const ONCE_FAILED = { nodes: 4, drivesPerNode: 1, deleted: 3, losesPower: true, seed: 5 };
const RUNS = [
  ...CASES.flatMap((one) => Array.from({ length: scaled(1, 10) }, (_, i) => ({ ...one, seed: FIRST_SEED + i }))),
  ...(IS_SOAK ? [] : [ONCE_FAILED]),
];

it.each(RUNS)(
  'a crash while $deleted versions are deleted on $nodes nodes leaves each version readable or gone (power: $losesPower, seed $seed)',
  { timeout: 300_000 },
  async ({ seed, nodes, drivesPerNode, ...deletion }) => {
    const world = new World(seed);
    const cluster = new Cluster(world, { nodes, drivesPerNode });
    const history = new History();
    const clients = new Clients(cluster, history, [BUCKET]);
    const leave = installGlobals(world, cluster.files);
    try {
      let hasEnded = false;
      const crashes = deleteWithCrashes(clients, deletion);
      void crashes.catch(() => undefined).then(() => (hasEnded = true));
      expect(await world.run(() => hasEnded, 6_000_000)).toBe(true);
      expect(await crashes).toBeGreaterThan(deletion.deleted > 1 ? 5 : 2);
    } finally {
      leave();
    }
    expect([...clients.violations, ...history.contradictions(), ...cluster.forbiddenLogs]).toEqual([]);
  },
);
