/** The repair of a replaced node with three commands, on hosts that all have their drives at the same paths. Needs root. */
import { execFile } from 'node:child_process';
import { mkdirSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect } from 'vitest';

import type { CommandOutput } from '../clients/in-process.js';
import { formatFile } from '../drives/rebuild-harness.js';
import { ACCESS_KEY, MTS, SECRET_KEY } from '../servers/server-process.js';
import { until } from '../wait.js';
import { TestCluster, type TestNode } from './harness.js';
import { LARGE, get, makeBucket, put } from './s3.js';

const LIMIT_MS = 120_000;

/** @param minio the path of MinIO, if it is the server */
export async function repairReplacedNode(minio?: string): Promise<void> {
  await using cluster = await TestCluster.prepare({
    nodes: 3,
    drivesPerNode: 2,
    network: 'namespaces',
    port: 9000,
    env: { MTS_REQUEST_WORKERS: '1' },
    ...(minio !== undefined && { minio }),
  });
  const [peer, other, replaced] = cluster.nodes as [TestNode, TestNode, TestNode];
  const shared = join(cluster.root, 'export');
  for (const folder of [shared, ...cluster.nodes.flatMap(({ drives }) => drives)])
    mkdirSync(folder, { recursive: true });
  const args = cluster.nodes.flatMap(({ url }) => [`${url}${shared}/e1`, `${url}${shared}/e2`]);
  // `ip netns exec` gives each program a mount namespace of its own.
  const mounting = (node: TestNode): string[] => [
    'sh',
    '-c',
    'mount --bind "$0" "$1" && shift && exec "$@"',
    dirname(node.drive(1)),
    shared,
  ];
  const launch = (node: TestNode): void => node.launch({ args, before: mounting(node) });
  const waitFor = <T>(what: string, condition: () => Promise<T | false> | T | false): Promise<T> =>
    until(condition, what, { limitMs: LIMIT_MS, details: () => cluster.output });
  const typed = (line: string): Promise<CommandOutput> => {
    const [program = '', ...words] = [
      ...cluster.hosts.on(replaced.machine),
      ...mounting(replaced),
      process.execPath,
      MTS,
      ...line.split(' '),
    ];
    const env = { PATH: process.env['PATH'], HOME: cluster.root };
    return new Promise((resolve) => {
      execFile(program, words, { env }, (error, stdout, stderr) =>
        resolve({ code: Number(error?.code ?? 0), stdout, stderr }),
      );
    });
  };
  const statusIs = (code: number, phrase: string): Promise<boolean> =>
    waitFor(phrase, async () => {
      const status = await typed('cluster status');
      return status.code === code && status.stdout.includes(phrase);
    });

  for (const node of cluster.nodes) launch(node);
  for (const node of cluster.nodes) await node.seesOthers(LIMIT_MS);
  await waitFor('a bucket is created', () =>
    makeBucket(peer, 'test1').then(
      () => true,
      () => false,
    ),
  );
  await put(peer, 'key', LARGE);
  expect(await typed(`alias set prod ${peer.url} ${ACCESS_KEY} ${SECRET_KEY}`)).toMatchObject({ code: 0 });
  const identities = (): unknown[] =>
    replaced.drives.map((drive): unknown => JSON.parse(readFileSync(formatFile(drive), 'utf8')));
  const before = identities();
  const inUse = await typed(`format rebuild ${shared}/e1 --from ${peer.host} --yes`);
  expect(inUse.stderr).toContain(`in use by a running server (process ${replaced.pid})`);
  await replaced.kill();
  for (const drive of [1, 2]) replaced.empty(drive);

  await statusIs(1, '4 drives online, 2 drives offline');
  expect(await typed('admin heal')).toMatchObject({
    stdout: expect.stringContaining(replaced.host) as string,
    stderr: `mts: Using \`prod\` (${peer.url}), the only alias.\n`,
  });
  expect(await typed(`format rebuild --from ${peer.host} --yes`)).toMatchObject({ code: 0, stderr: '' });
  expect(identities()).toEqual(before);

  launch(replaced);
  await waitFor('the object is healed', () => [1, 2].every((drive) => replaced.has(drive, 'test1/key/xl.meta')));
  await statusIs(0, '6 drives online');
  expect(await typed('admin heal')).toMatchObject({ code: 0 });
  await other.kill();
  expect((await get(replaced, 'key')).equals(LARGE)).toBe(true);
}
