/**
 * The rates of the bulk jobs, on one node whose syncs take 8 ms and on four nodes with 2 ms between them. With
 * MTS_MINIO=/path/to/minio, MinIO runs the same jobs after mts. MTS_BENCH_SCALE multiplies the work, and MTS_BENCH_ONLY
 * selects among node and cluster.
 */
import { randomUUID } from 'node:crypto';
import { existsSync, mkdirSync, mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { forEachParallel, sum } from '../src/shared/base/index.js';
import { Admin, PoolsClient } from '../src/shared/client/admin/index.js';
import { writeZip } from '../src/shared/encoding/index.js';
import type { TestCluster, TestNode } from '../test/support/cluster/harness.js';
import { Site } from '../test/support/servers/replication-site.js';
import { ACCESS_KEY, SECRET_KEY } from '../test/support/servers/server-process.js';
import { until } from '../test/support/wait.js';
import { Delays } from './throughput/conditions.js';
import { entryOf, startCluster } from './throughput/loads.js';
import { selectRows } from './throughput/table.js';

const SCALE = Number(process.env['MTS_BENCH_SCALE'] ?? 1);
const namesOf = (prefix: string, count: number): string[] =>
  Array.from({ length: Math.ceil(count * SCALE) }, (_, i) => `${prefix}-${i}`);
const KEYS = namesOf('key', 1000);
const VERSIONS = namesOf('version', 300);
const USERS = namesOf('user', 100);
const BODY = Buffer.alloc(4096, 'x');
const WRITERS = 32;
const POLL_MS = 25;
const LIMIT_MS = 5 * 60_000;

/** Half of a node's drives belong to the first pool, and half to the pool that the decommission adds. */
const CONDITIONS = {
  node: { title: 'One node, 8 ms per sync', nodes: 1, drivesPerNode: 8, syncUs: 8000 },
  cluster: { title: 'Four nodes, 2 ms apart', nodes: 4, drivesPerNode: 2, syncUs: 0 },
} as const;

interface Subject {
  readonly cluster: TestCluster;
  readonly site: Site;
  readonly restart: (options: { readonly poolCount: number; readonly env?: Record<string, string> }) => Promise<void>;
}

/** Each returns its items per second. The decommission moves the objects of the replication. */
const JOBS: Record<string, (subject: Subject) => Promise<number>> = {
  'Bulk delete, objects': bulkDelete,
  'Bulk delete, versions of one key': deleteVersions,
  'IAM import, users with a policy': importUsers,
  'Expiration, objects': expire,
  'Replication backlog, objects': replicate,
  'Decommission, objects': decommission,
};

export async function run(): Promise<void> {
  if (process.getuid?.() !== 0) return console.log('bulk jobs: requires root to create network namespaces');
  const minio = process.env['MTS_MINIO'];
  const selected = selectRows(Object.keys(CONDITIONS), process.env['MTS_BENCH_ONLY']);
  console.log('| Condition | Job | mts | MinIO | Ratio |\n|---|---|---|---|---|');
  for (const [id, condition] of Object.entries(CONDITIONS)) {
    if (!selected.has(id)) continue;
    const own = await ratesOf(condition, undefined);
    const others = minio === undefined ? [] : await ratesOf(condition, minio);
    for (const [index, job] of Object.keys(JOBS).entries()) {
      const [rate = NaN, other] = [own[index], others[index]];
      const beside = other === undefined ? ['', ''] : [`${other.toFixed(0)}/s`, (rate / other).toFixed(2)];
      console.log(`| ${[condition.title, job, `${rate.toFixed(0)}/s`, ...beside].join(' | ')} |`);
    }
  }
}

async function ratesOf(
  { nodes, drivesPerNode, syncUs }: (typeof CONDITIONS)[keyof typeof CONDITIONS],
  minio: string | undefined,
): Promise<number[]> {
  const folder = mkdtempSync(join(tmpdir(), 'mts-bench-'));
  try {
    using delays = new Delays(folder, syncUs);
    const layout = { nodes, drivesPerNode, network: 'namespaces', ...(minio !== undefined && { minio }) } as const;
    await using cluster = await startCluster(layout, (node) => delays.launch(node, launchOf(node, 1)));
    const site = new Site({ url: cluster.node(1).url, accessKey: ACCESS_KEY, secretKey: SECRET_KEY });
    // After its start, a cluster of MinIO refuses changes until its nodes have reconnected to all drives.
    const untilWritable = async (): Promise<void> => {
      await entryOf(cluster);
      await until(() =>
        site.makeBucket(`probe-${randomUUID()}`).then(
          () => true,
          () => false,
        ),
      );
    };
    await untilWritable();
    const restart: Subject['restart'] = async ({ poolCount, env = {} }) => {
      await Promise.all(cluster.nodes.map((node) => node.stop()));
      for (const node of cluster.nodes) delays.relaunch(node, { ...launchOf(node, poolCount), env });
      await Promise.all(cluster.nodes.map((node) => node.ready()));
      await untilWritable();
    };
    const rates: number[] = [];
    try {
      for (const job of Object.values(JOBS)) rates.push(await job({ cluster, site, restart }));
    } finally {
      site.close();
    }
    return rates;
  } finally {
    rmSync(folder, { recursive: true });
  }
}

/** The arguments of a pool name the same paths on every node, so each node mounts its own directory there, privately. */
function launchOf(node: TestNode, poolCount: number): { args: string[]; before: string[] } {
  const { cluster, drives } = node;
  const [own, common] = [dirname(node.drive(1)), join(cluster.root, 'drives')];
  for (const path of [...drives, common]) mkdirSync(path, { recursive: true });
  const hosts = cluster.node(1).host.replace(/1$/, `{1...${cluster.nodes.length}}`);
  const size = drives.length / 2;
  const poolOf = (pool: number): string =>
    cluster.nodes.length === 1
      ? `${common}/e{${pool * size + 1}...${(pool + 1) * size}}`
      : `http://${hosts}:${cluster.port}${common}/e${pool + 1}`;
  return {
    args: Array.from({ length: poolCount }, (_, pool) => poolOf(pool)),
    before: ['unshare', '--mount', 'sh', '-c', 'mount --bind "$0" "$1" && shift && exec "$@"', own, common],
  };
}

function fill(site: Site, bucket: string): Promise<void> {
  return forEachParallel(KEYS, WRITERS, async (key) => void (await site.put(bucket, key, BODY)));
}

async function rateOf(count: number, work: () => Promise<unknown>): Promise<number> {
  const startedMs = performance.now();
  await work();
  return (count * 1000) / (performance.now() - startedMs);
}

/** The keys that the first drive of a pool has of the buckets. */
function countKeys({ cluster }: Subject, pool: number, ...buckets: string[]): number {
  const node = cluster.node(1);
  const directories = buckets.map((bucket) => join(node.drive((pool * node.drives.length) / 2 + 1), bucket));
  return sum(directories.filter((path) => existsSync(path)).map((path) => readdirSync(path).length));
}

/** The rate of a background job from its first object to its last, without the wait for its start. */
async function backgroundRate(total: number, countDone: () => number): Promise<number> {
  const limitMs = performance.now() + LIMIT_MS;
  const reach = async (count: number): Promise<void> => {
    while (countDone() < count) {
      if (performance.now() > limitMs) throw new Error(`a job stopped at ${countDone()} of ${total} objects`);
      await sleep(POLL_MS);
    }
  };
  await reach(1);
  return rateOf(total - countDone(), () => reach(total));
}

async function deleteAll(site: Site, bucket: string, items: { key: string; versionId?: string }[]): Promise<number> {
  const rate = await rateOf(items.length, () => site.s3.deleteMany(bucket, items));
  if ((await site.s3.listVersions(bucket)).entries.length > 0) throw new Error(`${bucket} is not empty`);
  return rate;
}

async function bulkDelete({ site }: Subject): Promise<number> {
  await site.s3.createBucket('deleted');
  await fill(site, 'deleted');
  const items = KEYS.map((key) => ({ key }));
  return deleteAll(site, 'deleted', items);
}

async function deleteVersions({ site }: Subject): Promise<number> {
  await site.makeBucket('history');
  const items = [];
  for (const content of VERSIONS) items.push({ key: 'key', versionId: await site.put('history', 'key', content) });
  return deleteAll(site, 'history', items);
}

async function importUsers({ site }: Subject): Promise<number> {
  const file = (name: string, valueOf: (user: string) => object) => ({
    name: `iam-assets/${name}.json`,
    bytes: Buffer.from(JSON.stringify(Object.fromEntries(USERS.map((user) => [user, valueOf(user)])))),
  });
  const archive = writeZip([
    file('policies', (user) => ({
      Version: '2012-10-17',
      Statement: [{ Effect: 'Allow', Action: ['s3:GetObject'], Resource: [`arn:aws:s3:::home/${user}/*`] }],
    })),
    file('users', (user) => ({ secretKey: `secret-of-${user}`, status: 'enabled' })),
    file('user_mappings', (user) => ({ version: 1, policy: user })),
  ]);
  const rate = await rateOf(USERS.length, () => site.admin('PUT', 'import-iam-v2', {}, archive));
  const last = USERS.at(-1) ?? '';
  if (!(await site.admin('GET', 'user-info', { accessKey: last })).includes(last))
    throw new Error(`${last} was not imported with its policy`);
  return rate;
}

/** A restart begins a scan cycle on both servers. */
async function expire(subject: Subject): Promise<number> {
  const { site, restart } = subject;
  await site.s3.createBucket('expired');
  await fill(site, 'expired');
  const rule = '<Status>Enabled</Status><Filter/><Expiration><Date>2020-01-01T00:00:00Z</Date></Expiration>';
  const document = `<LifecycleConfiguration><Rule><ID>all</ID>${rule}</Rule></LifecycleConfiguration>`;
  await site.putDocument('expired', '', { lifecycle: '' }, document);
  const [rate] = await Promise.all([
    backgroundRate(KEYS.length, () => KEYS.length - countKeys(subject, 0, 'expired')),
    restart({ poolCount: 1, env: { MINIO_SCANNER_SPEED: 'fastest' } }),
  ]);
  await restart({ poolCount: 1 });
  return rate;
}

/** To another bucket of the same deployment, so that both sides have its delays. MinIO needs a resync to begin. */
async function replicate(subject: Subject): Promise<number> {
  const { site, cluster } = subject;
  for (const bucket of ['source', 'target']) await site.makeBucket(bucket);
  await fill(site, 'source');
  const arn = await site.replicate('source', site.address, { targetbucket: 'target' });
  const resync = { method: 'PUT', bucket: 'source', query: { 'replication-reset': '', arn } } as const;
  const [rate] = await Promise.all([
    backgroundRate(KEYS.length, () => countKeys(subject, 0, 'target')),
    cluster.options.minio !== undefined && site.call(resync),
  ]);
  return rate;
}

async function decommission(subject: Subject): Promise<number> {
  await subject.restart({ poolCount: 2 });
  // A MinIO node serves before it has connected to all drives, and then cannot store the start of a decommission.
  const admin = new Admin(subject.site.s3);
  await until(async () => (await admin.info()).backend?.offlineDisks === 0, 'all drives are online');
  const pools = new PoolsClient(subject.site.s3);
  const [first] = await pools.list();
  const [rate] = await Promise.all([
    backgroundRate(2 * KEYS.length, () => 2 * KEYS.length - countKeys(subject, 0, 'source', 'target')),
    pools.startDecommission(first?.cmdline ?? ''),
  ]);
  if (countKeys(subject, 1, 'source', 'target') < 2 * KEYS.length) throw new Error('the new pool lacks objects');
  return rate;
}
