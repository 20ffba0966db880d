// @module-tag system
/** Captures the packets of a cluster without TLS with tcpdump, which needs root. */
import { spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { expect, it, onTestFinished } from 'vitest';

import { TestCluster } from '../../support/cluster/harness.js';
import { makeBucket, put } from '../../support/cluster/s3.js';

it.runIf(process.getuid?.() === 0)('the traffic of a cluster without TLS contains no secret key', async () => {
  await using cluster = await TestCluster.prepare({ nodes: 2, drivesPerNode: 2 });
  const tcpdump = spawn('tcpdump', ['-i', 'lo', '-B', '65536', '-U', '-w', '-', `tcp port ${cluster.port}`]);
  onTestFinished(() => void tcpdump.kill());
  const packets: Buffer[] = [];
  tcpdump.stdout.on('data', (chunk: Buffer) => packets.push(chunk));
  await once(tcpdump.stderr, 'data');
  await cluster.startAll();
  const [first, second] = [cluster.node(1), cluster.node(2)];
  await Promise.all(cluster.nodes.map((node) => node.waitForOutput(/^API: /)));

  const [user = '', accessKey = '', token = ''] = [1, 2, 3].map(() => randomBytes(20).toString('hex'));
  const failures = [
    await first.mts('admin', 'user', 'add', 'local', 'ada', user),
    await second.mts(
      'admin',
      'accesskey',
      'create',
      'local',
      'ada',
      '--access-key',
      'of-ada',
      '--secret-key',
      accessKey,
    ),
    await first.mts('admin', 'config', 'set', 'local', 'audit_webhook:off', 'enable=off', `auth_token=${token}`),
  ];
  expect(failures).toEqual([undefined, undefined, undefined]);
  await second.end('SIGTERM');
  await second.start();
  await second.waitForOutput(/^API: /);
  await makeBucket(second, 'files');
  await put(second, 'last', 'the last request', 'files');
  await expect.poll(() => Buffer.concat(packets).includes('the last request')).toBe(true);

  // Erasure coding may split a secret, but leaves one of its halves whole.
  const halves = [user, accessKey, token].flatMap((secret) => [secret.slice(0, 20), secret.slice(20)]);
  const capture = Buffer.concat(packets);
  expect(halves.filter((half) => capture.includes(half))).toEqual([]);
});
