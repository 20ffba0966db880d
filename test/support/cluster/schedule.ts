/** One seeded fault schedule on a running cluster: load with faults, recovery, and an inspection of the drives. */
import { execFile } from 'node:child_process';
import { existsSync, readFileSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { CreateBucketCommand, PutBucketVersioningCommand } from '@aws-sdk/client-s3';

import { decodeHealingTracker } from '../../../src/shared/format/index.js';
import { inspect, type InspectedDisk } from '../simulation/inspection.js';
import { Chance } from '../simulation/world.js';
import { ACCESS_KEY, MTS, SECRET_KEY } from '../servers/server-process.js';
import type { TestCluster } from './harness.js';
import { ScheduleClients, type BucketUnderTest } from './schedule-clients.js';
import { ScheduleFaults, objectFiles } from './schedule-faults.js';
import { ScheduleMetadata } from './schedule-metadata.js';

/** The parity of an erasure set of six drives. */
const PARITY = 3;
const CLIENTS = 5;
const KEYS = ['a', 'a/b', 'c', 'deep/er/d'] as const;
/** Written before the faults begin, and only read since. */
const KEPT = [
  ['kept/inline', 3000],
  ['kept/parts', 700_000],
  ['kept/stripes', 1_500_000],
] as const;
/** After the faults, everything must be readable, and then all missed writes healed, within these times. */
const READABLE_MS = 15_000;
const HEALED_MS = 120_000;

export interface ScheduleOutcome {
  readonly seed: number;
  /** What went wrong; empty where all is well. */
  readonly findings: readonly string[];
  /** Requests and faults, by what they were and how they ended. */
  readonly counts: ReadonlyMap<string, number>;
}

export async function runSchedule(cluster: TestCluster, seed: number): Promise<ScheduleOutcome> {
  const chance = new Chance(seed);
  const buckets: BucketUnderTest[] = [
    { name: `plain-${seed}`, keepsOlder: false },
    { name: `versioned-${seed}`, keepsOlder: true },
  ];
  const [plain] = buckets as [BucketUnderTest];
  const clients = new ScheduleClients(cluster.nodes, buckets, [...KEYS, ...KEPT.map(([key]) => key)], seed);
  const { client } = cluster.node(1);
  for (const { name, keepsOlder } of buckets) {
    await client.send(new CreateBucketCommand({ Bucket: name }));
    if (keepsOlder)
      await client.send(
        new PutBucketVersioningCommand({ Bucket: name, VersioningConfiguration: { Status: 'Enabled' } }),
      );
  }
  for (const [key, size] of KEPT) await clients.put(cluster.node(1), plain, key, size);
  const metadata = new ScheduleMetadata(clients, new Chance(seed * 1000 + CLIENTS));
  await metadata.prepare(cluster.node(1));
  const isMaintenance = seed % 4 === 0;
  const lengthMs = chance.between(2000, 6000);
  const faults = new ScheduleFaults(cluster, chance, {
    lengthMs,
    parity: PARITY,
    buckets: buckets.map(({ name }) => name),
    keptBelow: `${plain.name}/kept`,
    isMaintenance,
  });
  const disks = cluster.nodes.flatMap(({ drives }) => drives.map(diskOf));
  const isKept = (): boolean => disks.every(({ path }) => objectFiles(join(path, plain.name, 'kept')).length === 5);
  if (!(await becomes(isKept, 10_000))) throw new Error(`what is to be kept is not on all drives\n${cluster.output}`);

  let hasEnded = false;
  const isOver = (): boolean => hasEnded;
  clients.keepsQuorum = isMaintenance;
  const work = Array.from({ length: CLIENTS }, (_, number) =>
    clients.run(new Chance(seed * 1000 + number), { isOver, changed: KEYS }),
  );
  work.push(metadata.run(isOver));
  try {
    await Promise.all([faults.run(), sleep(lengthMs), isMaintenance && maintain(cluster, clients, new Chance(-seed))]);
  } finally {
    hasEnded = true;
  }
  await Promise.all(work);
  clients.keepsQuorum = false;
  await faults.end();
  const findings = await conclude(
    cluster,
    clients,
    disks,
    disks.find(({ path }) => path === faults.victim)!,
  );
  for (const node of cluster.nodes)
    if (!(await metadata.readAll(node))) findings.push(`metadata cannot be read through node ${node.machine}`);
  const counts = new Map([
    ...clients.counts,
    ...[...faults.counts].map(([kind, times]) => [`fault ${kind}`, times] as const),
  ]);
  return { seed, findings: [...findings, ...clients.violations, ...clients.history.contradictions()], counts };
}

/** An operator restarts each node as soon as its maintenance probe allows it, and replaces some drives meanwhile. */
async function maintain(cluster: TestCluster, clients: ScheduleClients, chance: Chance): Promise<void> {
  for (const node of cluster.nodes) {
    await node.seesOthers(HEALED_MS);
    clients.restarting.add(node);
    await (chance.is(0.5) ? node.kill() : node.stop());
    for (const number of [1, 2]) if (chance.is(0.3)) node.empty(number);
    await sleep(chance.between(200, 1500));
    await node.start();
    // Like a load balancer that waits for the node's own probe.
    await becomes(async () => (await node.health('cluster')) === 200, READABLE_MS);
    await sleep(500);
    clients.restarting.delete(node);
  }
}

/** The faults are over: everything can be read, everything is healed, and the drives agree. */
async function conclude(
  cluster: TestCluster,
  clients: ScheduleClients,
  disks: readonly InspectedDisk[],
  victim: InspectedDisk,
): Promise<string[]> {
  const found: string[] = [];
  await Promise.all(cluster.nodes.map((node) => node.seesOthers()));
  for (const node of cluster.nodes) {
    const isReadable = async (): Promise<boolean> =>
      (await readAll(clients, node.machine)).every((isAnswered) => isAnswered);
    if (!(await becomes(isReadable, READABLE_MS)))
      found.push(`not everything can be read or listed through node ${node.machine} after the faults`);
  }
  const left = (): string[] => disks.flatMap(leftOn);
  if (!(await becomes(() => left().length === 0, HEALED_MS)))
    found.push(...left().map((what) => `${HEALED_MS / 1000} s after the faults: ${what}`));
  for (const { name } of clients.buckets) {
    const said = await deepHeal(cluster, name);
    if (said !== '') found.push(`the heal of ${name} says: ${said}`);
  }
  // Every unacknowledged change is decided by now, so all nodes must return the same.
  const last = clients.history.operations.length;
  for (const { machine } of cluster.nodes) await readAll(clients, machine);
  const seen = new Map<string, Set<string>>();
  for (const { key, effect } of clients.history.operations.slice(last)) {
    if (effect.kind === 'read') seen.set(key, (seen.get(key) ?? new Set()).add(effect.value ?? 'nothing'));
  }
  for (const [key, values] of seen)
    if (values.size > 1) found.push(`nodes see different objects ${key} after the heal: ${[...values].join(', ')}`);
  const inspected = { disks, contents: clients.contents, buckets: clients.buckets, keys: clients.keys, victim };
  // Heals that the reads have triggered may still be running.
  if (!(await becomes(() => inspect(inspected).length === 0, 10_000))) found.push(...inspect(inspected));
  return found;
}

/** Reads all keys through one node, and returns for each request whether it got a response. */
function readAll(clients: ScheduleClients, machine: number): Promise<boolean[]> {
  const node = clients.nodes[machine - 1]!;
  return Promise.all(
    clients.buckets.flatMap((bucket) => [
      clients.list(node, bucket),
      ...clients.keys.map(async (key) => (await clients.get(node, bucket, key)) !== false),
    ]),
  );
}

/** Unfinished writes and heal journal entries on the drive. */
function leftOn({ path }: InspectedDisk): string[] {
  const below = (folder: string, pattern: RegExp): string[] => {
    let names: string[] = [];
    try {
      names = readdirSync(join(path, folder), { recursive: true, encoding: 'utf8' });
    } catch (error) {
      // A file was removed during the listing, so the server is still working on this directory.
      if (existsSync(join(path, folder))) return [`${join(path, folder)}: ${String(error)}`];
    }
    return names.filter((name) => pattern.test(name)).map((name) => join(path, folder, name));
  };
  const tracker = join(path, '.minio.sys/buckets/.healing.bin');
  const isHealing = existsSync(tracker) && !decodeHealingTracker(readFileSync(tracker)).isFinished;
  return [
    ...below('.minio.sys/mts/missed', /^\d+\/./),
    ...below('.minio.sys/tmp', /^(?!\.trash(\/|$))/),
    ...(isHealing ? [tracker] : []),
  ];
}

/** Runs a deep heal. Returns its complaints, if any. */
function deepHeal(cluster: TestCluster, bucket: string): Promise<string> {
  const env = { ...process.env, MC_HOST_local: cluster.node(1).url.replace('//', `//${ACCESS_KEY}:${SECRET_KEY}@`) };
  return new Promise((resolve) => {
    execFile(
      process.execPath,
      [MTS, 'heal', '--recursive', '--remove', '--scan', 'deep', '--json', `local/${bucket}`],
      { env },
      (error, stdout, stderr) => resolve(error === null ? '' : `${stdout.slice(-3000)}${stderr}`),
    );
  });
}

/** A drive's directory in the form that `inspect` takes. */
function diskOf(path: string): InspectedDisk {
  return {
    path,
    *files() {
      for (const entry of readdirSync(path, { recursive: true, withFileTypes: true })) {
        if (entry.isDirectory()) continue;
        const full = join(entry.parentPath, entry.name);
        yield [
          full.slice(path.length),
          {
            get bytes() {
              return readFileSync(full);
            },
          },
        ];
      }
    },
  };
}

async function becomes(isSo: () => Promise<boolean> | boolean, limitMs: number): Promise<boolean> {
  for (const untilMs = performance.now() + limitMs; ;) {
    if (await isSo()) return true;
    if (performance.now() > untilMs) return false;
    await sleep(100);
  }
}
