/** What the nodes of a real cluster report about each other: drive records, certificates, starts and clocks. */
import { X509Certificate } from 'node:crypto';
import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { request } from 'node:https';
import { join } from 'node:path';
import { json } from 'node:stream/consumers';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';

import type { ServerInfo, WireServer } from '../../../src/shared/client/admin/types.js';
import { signHeaders, UNSIGNED_PAYLOAD } from '../../../src/shared/client/sign.js';
import { TestCluster, type TestNode } from '../../support/cluster/harness.js';
import { get, makeBucket, put } from '../../support/cluster/s3.js';
import { ipOnly, one } from '../../support/fixtures/test-certificates.js';
import { ACCESS_KEY, SECRET_KEY } from '../../support/servers/server-process.js';
import { scaled } from '../../support/soak.js';
import { Random } from '../../support/transfers/random.js';
import { until, WAIT_MS } from '../../support/wait.js';

const SEED = process.env['MTS_TEST_SEED'] ?? '1';
const POLL = { timeout: WAIT_MS, interval: 100 };

let cluster: TestCluster;

function admin(node: TestNode, method: string, call: string, body = ''): Promise<unknown> {
  const url = new URL(`${node.url}/minio/admin/v3/${call}`);
  const { headers } = signHeaders(
    { method, host: url.host, path: url.pathname, query: Object.fromEntries(url.searchParams), headers: {} },
    { credentials: { accessKey: ACCESS_KEY, secretKey: SECRET_KEY }, region: 'us-east-1', date: new Date() },
    UNSIGNED_PAYLOAD,
  );
  return new Promise((resolve, reject) => {
    request(url, { method, headers, agent: false, rejectUnauthorized: false }, (response) => resolve(json(response)))
      .on('error', reject)
      .end(body);
  });
}

/** All nodes in order, as the first one reports them. */
async function servers(): Promise<WireServer[]> {
  const { servers: all = [] } = (await admin(cluster.node(1), 'GET', 'info')) as ServerInfo;
  return all.toSorted((a, b) => a.endpoint.localeCompare(b.endpoint));
}

const drives = async () => (await servers()).flatMap((server) => server.drives ?? []);

const whole = (): Promise<unknown> =>
  until(async () => (await drives()).filter(({ state, healing }) => state === 'ok' && healing !== true).length === 4);

async function healDeeply(node: TestNode): Promise<void> {
  const settings = JSON.stringify({ recursive: true, dryRun: false, remove: false, scanMode: 2 });
  const { clientToken } = (await admin(node, 'POST', 'heal/?forceStart=true', settings)) as { clientToken: string };
  await until(
    async () =>
      ((await admin(node, 'POST', `heal/?clientToken=${clientToken}`)) as { Summary: string }).Summary === 'finished',
  );
}

describe('a cluster of two nodes', { tags: ['long'] }, () => {
  beforeAll(async () => {
    cluster = await TestCluster.start({ nodes: 2, drivesPerNode: 2, isTls: true, setsClocks: true });
    await whole();
  });
  afterAll(() => cluster[Symbol.asyncDispose]());

  it(`counts each corrupt shard once on its drive, until the drive is replaced (seed ${SEED})`, async () => {
    const random = new Random(SEED);
    const paths = cluster.nodes.flatMap((node) => node.drives);
    const objects = [2000, 600_000, 600_000].map((size, index) => ({ key: `key${index}`, bytes: random.bytes(size) }));
    await makeBucket(cluster.node(1), 'test1');
    for (const { key, bytes } of objects) await put(cluster.node(1), key, bytes);
    const expected = paths.map(() => 0);

    const corrupt = async (): Promise<void> => {
      for (const { key, bytes } of random.shuffled(objects).slice(random.between(0, 2))) {
        const slot = random.between(0, 3);
        const directory = join(paths[slot]!, 'test1', key);
        await until(() => existsSync(join(directory, 'xl.meta')));
        const dataDir = readdirSync(directory).find((name) => name !== 'xl.meta');
        const file = join(directory, dataDir === undefined || random.chance(0.2) ? 'xl.meta' : `${dataDir}/part.1`);
        const content = readFileSync(file);
        content[content.length - 20]! ^= 1;
        writeFileSync(file, random.chance(0.2) ? content.subarray(0, 40) : content);
        expected[slot]!++;
        const reads = Array.from({ length: random.between(0, 12) }, () => get(random.pick(cluster.nodes), key));
        for (const read of await Promise.all(reads)) expect(read.equals(bytes)).toBe(true);
      }
      // Reads need not touch a parity shard.
      await healDeeply(random.pick(cluster.nodes));
    };
    const restart = async (): Promise<void> => {
      const node = random.pick(cluster.nodes);
      await node.stop();
      await node.start();
    };
    const replace = async (): Promise<void> => {
      const slot = random.between(0, 3);
      cluster.node(1 + (slot >> 1)).empty(1 + (slot % 2));
      expected[slot] = 0;
      await until(() => objects.every(({ key }) => existsSync(join(paths[slot]!, 'test1', key, 'xl.meta'))));
    };

    const others = Array.from({ length: scaled(1, 10) }, () => random.shuffled([corrupt, corrupt, restart, replace]));
    for (const step of [corrupt, corrupt, ...others.flat(), corrupt]) {
      await step();
      await whole();
      await expect
        .poll(async () => (await drives()).map(({ mts }) => mts?.record?.corruptShards), POLL)
        .toEqual(expected);
    }
    await expect
      .poll(async () => (await drives()).filter(({ mts }) => mts?.record?.lastDeepScan), POLL)
      .toHaveLength(4);
    for (const path of paths.filter((_, slot) => expected[slot]! > 0))
      expect(cluster.output).toContain(`${path} had a corrupt shard`);
  });

  it("reports another node's certificate, also after its renewal", async () => {
    const expiry = async (): Promise<number> => Date.parse((await servers())[1]?.mts?.certificateExpires ?? '');
    expect(await expiry()).toBe(Date.parse(new X509Certificate(one.cert).validTo));
    writeFileSync(join(cluster.certificates, 'public.crt'), ipOnly.cert);
    writeFileSync(join(cluster.certificates, 'private.key'), ipOnly.key);
    process.kill(cluster.node(2).pid, 'SIGHUP');
    await expect.poll(expiry, POLL).toBe(Date.parse(new X509Certificate(ipOnly.cert).validTo));
  });

  it('reports the clock offset of a node that is refused because of its clock, and reports the node as initializing once its clock is right', async () => {
    const node = cluster.node(2);
    await node.stop();
    node.setClock(20 * 60_000);
    node.launch();
    const refused = await until(async () => (await servers()).find(({ mts }) => mts?.reason?.includes('clock')));
    expect(refused.state).toBe('offline');
    expect(Math.round(refused.mts!.clockOffset! / 60e9)).toBe(20);
    // With only one formatted drive in reach, the node keeps waiting after it has connected.
    await node.stop();
    node.setClock(0);
    for (const number of [1, 2]) node.wipe(number);
    cluster.node(1).wipe(1);
    node.launch();
    await expect.poll(async () => (await servers())[1]?.state, POLL).toBe('initializing');
  });
});
