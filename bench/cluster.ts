/**
 * PUT and GET through one of three nodes with two drives each, in alternating slices beside a single node that has all six drives, and
 * with MTS_MINIO=/path/to/minio beside three nodes of a real MinIO. All of them share this machine and its disk (TMPDIR says where).
 */
import { runPerf, type PerfEndpoint } from '../src/operations/index.js';
import { TestCluster, type ClusterOptions } from '../test/e2e/cluster/harness.js';
import { ACCESS_KEY, SECRET_KEY } from '../test/e2e/server-process.js';
import { endpointOf, type Load, type ServerRow } from './server.js';

const MIB = 1024 * 1024;
const LOADS: readonly Load[] = [
  { op: 'put', sizeBytes: 10 * MIB, concurrency: 8, objects: 0 },
  { op: 'get', sizeBytes: 10 * MIB, concurrency: 8, objects: 40 },
  { op: 'put', sizeBytes: 4096, concurrency: 16, objects: 0 },
  { op: 'get', sizeBytes: 4096, concurrency: 16, objects: 2000 },
];
const THREE_NODES = { nodes: 3, drivesPerNode: 2 };

/** Runs all loads for `durationMs` each; prints a row as each is done. */
export async function run(durationMs: number, print: (row: ServerRow) => void): Promise<void> {
  const minio = process.env['MTS_MINIO'];
  await using cluster = await TestCluster.start(THREE_NODES);
  await beside(cluster, 'one node', { nodes: 1, drivesPerNode: 6 }, durationMs, print);
  if (minio !== undefined) await beside(cluster, 'MinIO', { ...THREE_NODES, minio }, durationMs, print);
}

async function beside(
  cluster: TestCluster,
  name: string,
  options: ClusterOptions,
  durationMs: number,
  print: (row: ServerRow) => void,
): Promise<void> {
  await using other = await TestCluster.start(options);
  const endpoints = [firstNode('three nodes', cluster), firstNode(name, other)];
  for (const load of LOADS) {
    for await (const result of runPerf(endpoints, {
      ...load,
      ops: [load.op],
      durationMs,
      signal: new AbortController().signal,
      onStage: () => undefined,
    })) {
      print({ load, result, processor: [] });
    }
  }
}

function firstNode(name: string, cluster: TestCluster): PerfEndpoint {
  return endpointOf(name, new URL(cluster.node(1).url), { accessKey: ACCESS_KEY, secretKey: SECRET_KEY });
}
