// @module-tag long
/**
 * Seeded bursts of all kinds of request against servers with the memory budget of a 512 MiB container and 1,024 file
 * descriptors. MTS_TEST_SEED is the first seed, and MTS_TEST_SEEDS their number.
 */
import { readdirSync, readFileSync } from 'node:fs';
import { Agent, get } from 'node:http';
import type { Socket } from 'node:net';
import { expect, it, onTestFinished } from 'vitest';
import { CreateBucketCommand, PutBucketPolicyCommand } from '@aws-sdk/client-s3';

import { TestCluster, type TestNode } from '../support/cluster/harness.js';
import { Burst } from '../support/overload/burst.js';
import { sampled, scaled } from '../support/soak.js';
import { Random } from '../support/transfers/random.js';

const FIRST_SEED = Number(process.env['MTS_TEST_SEED'] ?? 1);
const SEEDS = Array.from(
  { length: Number(process.env['MTS_TEST_SEEDS'] ?? scaled(1, 10)) },
  (_, index) => FIRST_SEED + index,
);
/** With few drives, uploads run out of memory first, and with many, out of descriptors. */
const DRIVE_COUNTS = [2, 4, 16];
/** The memory that the sizing guide asks for. Each drive has a thread with a heap of its own. */
const memoryMib = (drives: number): number => 512 + 10 * Math.max(0, drives - 4);
const FILES_MAX = 1024;
const ENVIRONMENT = { MTS_MEMORY_BUDGET: '85MiB', MTS_REQUEST_WORKERS: '1', MINIO_API_REQUESTS_DEADLINE: '2s' };
const PUBLIC = JSON.stringify({
  Version: '2012-10-17',
  Statement: [
    { Effect: 'Allow', Principal: '*', Action: 's3:*', Resource: ['arn:aws:s3:::bkt', 'arn:aws:s3:::bkt/*'] },
  ],
});

const peakMib = ({ pid }: TestNode): number =>
  Number(/VmHWM:\s+(\d+)/.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1]) / 1024;

/** Samples a node's descriptors, and probes it as a load balancer does, on one connection. */
function watch(node: TestNode) {
  const seen = { filesMax: 0, probes: new Set<string>(), sockets: new Set<Socket>() };
  const agent = new Agent({ keepAlive: true, maxSockets: 1 });
  const probe = (): Promise<unknown> =>
    new Promise<string>((resolve) =>
      get(`${node.url}/minio/health/cluster`, { agent }, (response) => {
        seen.sockets.add(response.socket);
        resolve(`${response.resume().statusCode}, ${String(response.headers['x-minio-healing-drives'] ?? 0)} healing`);
      }).on('error', (error) => resolve(error.message)),
    ).then((result) => seen.probes.add(result));
  const timers = [
    setInterval(() => (seen.filesMax = Math.max(seen.filesMax, readdirSync(`/proc/${node.pid}/fd`).length)), 50),
    setInterval(() => void probe(), 500),
  ];
  const stop = (): void => timers.forEach(clearInterval);
  onTestFinished(() => agent.destroy());
  return { node, seen, probe, stop, outputLength: node.output.length };
}

it.each(SEEDS.flatMap((seed) => sampled([2], [1]).map((nodes) => ({ nodes, seed }))))(
  'under a random burst of requests, each node stays within its documented memory and 1,024 file descriptors: $nodes node(s), seed $seed',
  async ({ nodes, seed }) => {
    const drivesPerNode = DRIVE_COUNTS[seed % DRIVE_COUNTS.length]! / nodes;
    await using cluster = await TestCluster.prepare({ nodes, drivesPerNode, env: ENVIRONMENT });
    const before = ['prlimit', `--nofile=${FILES_MAX}:${FILES_MAX}`];
    for (const node of cluster.nodes) node.launch({ before, ...(nodes === 1 && { args: node.drives }) });
    for (const node of cluster.nodes) await node.ready();
    const { client } = cluster.node(1);
    await expect
      .poll(() => Promise.all(cluster.nodes.map((node) => node.health('cluster'))))
      .toEqual(cluster.nodes.map(() => 200));
    await client.send(new CreateBucketCommand({ Bucket: 'bkt' }));
    await client.send(new PutBucketPolicyCommand({ Bucket: 'bkt', Policy: PUBLIC }));
    const urls = cluster.nodes.map(({ url }) => url);
    const burst = new Burst(urls, new Random(`burst ${seed}`));
    await burst.prepare();

    const watches = cluster.nodes.map(watch);
    try {
      for (const { probe } of watches) await probe();
      await burst.run();
      await burst.checkRecovery();
    } finally {
      for (const { stop } of watches) stop();
    }

    for (const { node, seen, outputLength } of watches) {
      expect(node.output.slice(outputLength)).not.toMatch(/EMFILE|offline|missed a write|healing/);
      expect(peakMib(node)).toBeLessThan(memoryMib(drivesPerNode));
      expect(seen.filesMax).toBeLessThan(FILES_MAX);
      expect([...seen.probes]).toEqual(['200, 0 healing']);
      expect(seen.sockets.size).toBe(1);
    }
    // A server that refused everything would also stay within its limits.
    for (const kind of ['smallGet', 'smallPut', 'pausedDownload', 'listing'])
      expect(burst.succeeded.get(kind), kind).toBeGreaterThan(0);
  },
);
