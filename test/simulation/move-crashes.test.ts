// @module-tag long
/** A node dies before each file call of a move that takes several versions of a key to another pool. */
import { expect, it } from 'vitest';

import { setFor } from '../../src/engine/cluster/index.js';
import { objectRef } from '../../src/engine/store/context.js';
import { moveKey } from '../../src/engine/store/transfer/move-key.js';
import { contextOver } from '../support/drives/test-set.js';
import { Clients } from '../support/simulation/clients.js';
import { Cluster } from '../support/simulation/cluster.js';
import type { Disk } from '../support/simulation/disk.js';
import { runDrill } from '../support/simulation/drill.js';
import { History } from '../support/simulation/history.js';
import { inspect } from '../support/simulation/inspection.js';
import { World } from '../support/simulation/world.js';
import { sampled, scaled } from '../support/soak.js';

const BUCKET = { name: 'versioned', keepsOlder: true };
const VERSIONS = 3;

interface Crash {
  /** The pool on whose last disk the file calls are counted until the crash. */
  readonly side: 'source' | 'destination';
  readonly losesPower: boolean;
}

/** Returns false if the move finished before it reached the file call at which the node was to crash. */
async function moveWithCrash(clients: Clients, left: number, { side, losesPower }: Crash): Promise<boolean> {
  const { cluster, contents } = clients;
  const [name = ''] = cluster.names;
  const key = `key-${left}`;
  await clients.withoutFailures('before the move', async () => {
    for (let count = 0; count < VERSIONS; count++) await clients.put(cluster.process(name)!, BUCKET, key);
  });
  await clients.sleep(500);
  const disksOf = (pool: number): Disk[] => cluster.disks.filter(({ path }) => cluster.poolPaths[pool]!.includes(path));
  const hasKey = ({ root }: Disk): boolean =>
    root.entries?.get(BUCKET.name)?.entries?.get(key)?.entries?.has('xl.meta') === true;
  const source = disksOf(0).some(hasKey) ? 0 : 1;
  const move = (): Promise<unknown> => {
    const process = cluster.process(name)!;
    const { deployment } = process.opened!;
    return clients.ask(process, ({ locker }) =>
      moveKey(
        { ...contextOver(deployment), locker },
        objectRef(BUCKET.name, key),
        setFor(deployment.pools[source]!, key),
      ),
    );
  };
  const readAll = (when: string): Promise<unknown> =>
    clients.withoutFailures(`${when}, ${left} calls into the move`, async () => {
      await clients.get(cluster.serving[0]!, BUCKET, key);
      await clients.readVersions(cluster.serving[0]!, BUCKET, key);
    });

  const victim = disksOf(side === 'source' ? source : 1 - source).at(-1)!;
  let hasDied = false;
  const burn = (): never => {
    hasDied = true;
    cluster.kill(name, { losesPower });
    throw new Error('the process is dead');
  };
  victim.fuse = { left, burn };
  await move();
  await clients.sleep(500);
  victim.fuse = undefined;
  if (!hasDied) return false;
  cluster.start(name);
  while (cluster.serving.length < cluster.names.length) await clients.sleep(20);
  await readAll('after the crash');
  expect(await move()).toEqual({ value: [] });
  const problems = (): string[] =>
    [0, 1]
      .flatMap((pool) => inspect({ disks: disksOf(pool), contents, victim, buckets: [BUCKET], keys: [key] }))
      .filter((problem) => !problem.endsWith('is of no object'));
  for (let seconds = 0; seconds < 120 && problems().length > 0; seconds += 2) await clients.sleep(2000);
  expect(problems(), `after ${left} calls`).toEqual([]);
  expect(disksOf(source).filter(hasKey), `after ${left} calls`).toHaveLength(0);
  await readAll('after the next move');
  return true;
}

const CRASHES = sampled<Crash>(
  [
    { side: 'source', losesPower: false },
    { side: 'destination', losesPower: true },
  ],
  [
    { side: 'source', losesPower: true },
    { side: 'destination', losesPower: false },
  ],
);
const FIRST_SEED = Number(process.env['MTS_TEST_SEED'] ?? 1);
const RUNS = CRASHES.flatMap((one) =>
  Array.from({ length: scaled(1, 10) }, (_, i) => ({ ...one, seed: FIRST_SEED + i })),
);

it.each(RUNS)(
  'a crash at any file call in the $side pool of a move between pools loses no version, and the next move completes (power failure: $losesPower, seed $seed)',
  { timeout: 300_000 },
  async ({ seed, ...crash }) => {
    const cluster = new Cluster(new World(seed), { nodes: 1, drivesPerNode: 4, pools: 2 });
    const history = new History();
    const clients = new Clients(cluster, history, [BUCKET]);
    let calls = 0;
    const findings = await runDrill(cluster, 6_000_000, async () => {
      await clients.ask(cluster.serving[0]!, (store) => store.makeBucket(BUCKET.name, { versioning: 'enabled' }));
      while (await moveWithCrash(clients, calls, crash)) calls++;
    });
    expect([...findings, ...clients.violations, ...history.contradictions(), ...cluster.forbiddenLogs]).toEqual([]);
    expect(calls).toBeGreaterThan(10);
  },
);
