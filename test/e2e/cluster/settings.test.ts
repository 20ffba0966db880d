// @module-tag long
/** Once a change of settings is acknowledged on one node, it takes effect in every process of every node. */
import { Agent, get } from 'node:http';
import { expect, it } from 'vitest';

import { Configuration } from '../../../src/shared/client/configuration/index.js';
import { S3 } from '../../../src/shared/client/s3.js';
import { ACCESS_KEY, SECRET_KEY } from '../../support/servers/server-process.js';
import { TestCluster, type TestNode } from '../../support/cluster/harness.js';
import { until } from '../../support/wait.js';

/** More requests than a node has workers. Each request uses a new connection, so that every worker gets one. */
const REQUESTS = 8;

/** The CORS origins that a node's processes allow. */
async function originsOf({ url }: TestNode, origin: string): Promise<(string | undefined)[]> {
  const ask = (): Promise<string | undefined> =>
    new Promise((resolve, reject) => {
      get(url, { headers: { origin }, agent: new Agent({ keepAlive: false }) }, (response) => {
        response.resume();
        resolve(response.headers['access-control-allow-origin']);
      }).on('error', reject);
    });
  return Promise.all(Array.from({ length: REQUESTS }, ask));
}

it('a setting takes effect on all nodes immediately', { tags: ['long'] }, async () => {
  await using cluster = await TestCluster.start({ nodes: 2, drivesPerNode: 2, env: { MTS_REQUEST_WORKERS: '2' } });
  for (const node of cluster.nodes)
    await until(async () => (await node.health('cluster')) === 200, 'both nodes can write');
  const [url = ''] = cluster.nodes.map((node) => node.url);
  const s3 = new S3({
    name: 'x',
    url,
    accessKey: ACCESS_KEY,
    secretKey: SECRET_KEY,
    api: 's3v4',
    path: 'on',
    source: '',
  });
  const configuration = new Configuration(s3);
  const everywhere = async (): Promise<(string | undefined)[]> => {
    const all = await Promise.all(cluster.nodes.map((node) => originsOf(node, 'https://b.example')));
    return [...new Set(all.flat())];
  };

  expect(await everywhere()).toEqual(['https://b.example']);
  expect((await configuration.set('api cors_allow_origin=https://a.example')).isApplied).toBe(true);
  expect(await everywhere()).toEqual([undefined]);
  await configuration.reset('api');
  expect(await everywhere()).toEqual(['https://b.example']);
  s3.transport.close();
});
