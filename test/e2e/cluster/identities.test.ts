/**
 * Three nodes with two request workers each. Once the removal of a user is acknowledged, every process must refuse that
 * user.
 */
import { Agent } from 'node:http';
import { ListBucketsCommand, S3Client } from '@aws-sdk/client-s3';
import { expect, it } from 'vitest';

import { Identities } from '../../../src/shared/client/identities/index.js';
import { S3 } from '../../../src/shared/client/s3.js';
import { ACCESS_KEY, SECRET_KEY } from '../../support/servers/server-process.js';
import { TestCluster, outcomeOf, type TestNode } from '../../support/cluster/harness.js';
import { assumeRole } from '../../support/sites/site.js';
import { until } from '../../support/wait.js';

/** Each request uses a new connection, so more requests than workers reach every worker. */
const REQUESTS = 8;

/** The responses of a node's processes to these credentials. */
async function answers({ url }: TestNode, accessKeyId: string, secretAccessKey: string): Promise<Set<string>> {
  const client = new S3Client({
    endpoint: url,
    region: 'us-east-1',
    maxAttempts: 1,
    credentials: { accessKeyId, secretAccessKey },
    requestHandler: { httpAgent: new Agent({ keepAlive: false }) },
  });
  const asked = Array.from({ length: REQUESTS }, () => outcomeOf(client.send(new ListBucketsCommand())));
  const all = await Promise.all(asked);
  client.destroy();
  return new Set(all.map(({ code = 'served' }) => code));
}

it(
  "a user who is removed on one node is immediately refused on all, as are the user's access keys",
  { tags: ['long'] },
  async () => {
    await using cluster = await TestCluster.start({ nodes: 3, drivesPerNode: 2, env: { MTS_REQUEST_WORKERS: '2' } });
    for (const node of cluster.nodes)
      await until(async () => (await node.health('cluster')) === 200, 'all nodes can write');
    const connections = cluster.nodes.map(
      ({ url }) =>
        new S3({ name: 'x', url, accessKey: ACCESS_KEY, secretKey: SECRET_KEY, api: 's3v4', path: 'on', source: '' }),
    );
    const [first, second, third] = connections.map((s3) => new Identities(s3)) as [Identities, Identities, Identities];
    const everywhere = async (accessKey: string, secretKey: string): Promise<string[]> => {
      const all = await Promise.all(cluster.nodes.map((node) => answers(node, accessKey, secretKey)));
      return [...new Set(all.flatMap((some) => [...some]))];
    };

    await first.users.add('alice', 'alice-secret');
    await second.policies.attach(['readwrite'], { user: 'alice' });
    const key = await third.accessKeys.create({ accessKey: 'app', secretKey: 'app-secret', targetUser: 'alice' });
    expect(await everywhere('alice', 'alice-secret')).toEqual(['served']);
    expect(await everywhere(key.accessKey, key.secretKey)).toEqual(['served']);

    await second.users.setStatus('alice', 'disabled');
    expect(await everywhere('alice', 'alice-secret')).toEqual(['InvalidAccessKeyId']);
    await third.users.setStatus('alice', 'enabled');
    expect(await everywhere('alice', 'alice-secret')).toEqual(['served']);

    // The first listing of access keys compares the drives; later ones rely on what the other processes report.
    const sessions = async (): Promise<string[]> => {
      const { alice } = await second.accessKeys.list(['alice'], 'all');
      return (alice?.stsKeys ?? []).map(({ accessKey }) => accessKey).sort();
    };
    const issueEverywhere = async (): Promise<string[]> => {
      const alice = { accessKey: 'alice', secretKey: 'alice-secret' };
      const issued = await Promise.all(
        cluster.nodes.flatMap(({ url }) => [url, url].map((at) => assumeRole(at, alice))),
      );
      return issued.map(({ accessKey }) => accessKey);
    };
    const issued: string[] = [];
    for (let round = 0; round < 3; round++) {
      issued.push(...(await issueEverywhere()));
      expect(await sessions()).toEqual(issued.sort());
    }
    const latest = await issueEverywhere();

    await second.users.remove('alice');
    for (const accessKey of latest)
      expect([...(await answers(cluster.nodes[0]!, accessKey, 'any-secret'))]).toEqual(['InvalidAccessKeyId']);
    expect(await everywhere('alice', 'alice-secret')).toEqual(['InvalidAccessKeyId']);
    expect(await everywhere(key.accessKey, key.secretKey)).toEqual(['InvalidAccessKeyId']);
    for (const { transport } of connections) transport.close();
  },
);
