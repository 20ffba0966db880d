/** The repair of a replaced node with three commands, on hosts that all have their drives at the same paths. Needs root. */
import { execFile } from 'node:child_process';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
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
  const binding = (from: string, to: string): string[] => [
    'sh',
    '-c',
    'mount --bind "$0" "$1" && shift && exec "$@"',
    from,
    to,
  ];
  const mounting = (node: TestNode): string[] => binding(dirname(node.drive(1)), shared);
  const launch = (node: TestNode): void => node.launch({ args, before: mounting(node) });
  const waitFor = <T>(what: string, condition: () => Promise<T | false> | T | false): Promise<T> =>
    until(condition, what, { limitMs: LIMIT_MS, details: () => cluster.output });
  const defaults = join(cluster.root, 'default');
  mkdirSync(defaults);
  /**
   * Runs a command on the replaced machine, where no alias is configured. If `answer` is given, the command runs on a
   * terminal, and `answer` is the reply to its prompt.
   */
  const typed = (line: string, answer?: string): Promise<CommandOutput> => {
    const command = [process.execPath, MTS, ...line.split(' ')];
    const [program = '', ...words] = [
      ...cluster.hosts.on(replaced.machine),
      ...binding(defaults, '/etc/default'),
      ...mounting(replaced),
      ...(answer === undefined
        ? command
        : ['script', '-qefc', command.map((word) => `'${word}'`).join(' '), '/dev/null']),
    ];
    const env = { PATH: process.env['PATH'], HOME: cluster.root, TERM: 'xterm', NO_COLOR: '1' };
    return new Promise((resolve) => {
      const child = execFile(program, words, { env }, (error, stdout, stderr) =>
        resolve({ code: Number(error?.code ?? 0), stdout, stderr }),
      );
      child.stdout?.on('data', function confirm(text: string) {
        if (!text.includes('(y/N)')) return;
        child.stdout?.off('data', confirm);
        child.stdin?.write(`${answer}\r`);
      });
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
  const identities = (): unknown[] =>
    replaced.drives.map((drive): unknown => JSON.parse(readFileSync(formatFile(drive), 'utf8')));
  const before = identities();
  const inUse = await typed(`format rebuild ${shared}/e1 --from ${peer.host} --yes`);
  expect(inUse.stderr).toContain(`in use by a running server (process ${replaced.pid})`);
  await replaced.kill();
  for (const drive of [1, 2]) replaced.empty(drive);

  // The restored file, as an editor on Windows saves it.
  const settings = [
    '\uFEFF# MinIO',
    `MINIO_VOLUMES="${args.join(' ')}"`,
    `export MINIO_ROOT_USER=${ACCESS_KEY}`,
    `MINIO_ROOT_PASSWORD='${SECRET_KEY}'`,
  ];
  writeFileSync(join(defaults, 'minio'), `${settings.join('\r\n')}\r\n`);

  await statusIs(1, '4 drives online, 2 drives offline');
  expect(await typed('admin heal')).toMatchObject({
    stdout: expect.stringContaining(replaced.host) as string,
    stderr:
      `mts: Using \`@here\` (${replaced.url}) from /etc/default/minio.\n` +
      `mts: ${replaced.url} did not answer (connection refused). This report is from ${peer.url}.\n`,
  });
  expect((await typed('format inspect')).stdout).toContain(other.host);
  expect((await typed('doctor')).stdout).toContain(replaced.host);
  expect((await typed('admin heal -r @here')).stderr).toMatch(/Unable to start healing.*connection refused/);
  const rebuilt = await typed(`format rebuild --from ${peer.host}`, 'y');
  expect(rebuilt.stdout).toMatch(/root credentials from \/etc\/default\/minio[^]*\/e2[^]*Write these 2 identities\?/);
  expect(rebuilt.code).toBe(0);
  expect(identities()).toEqual(before);

  launch(replaced);
  await waitFor('the object is healed', () => [1, 2].every((drive) => replaced.has(drive, 'test1/key/xl.meta')));
  await statusIs(0, '6 drives online');
  expect(await typed('admin heal')).toMatchObject({ code: 0 });
  expect(await typed('admin heal -r @here/test1')).toMatchObject({ code: 0 });
  for (const mistake of ['@here/tset1', '--dry-run @here/tset1', '--pool 2 @here/test1']) {
    const { code, stdout, stderr } = await typed(`admin heal -r ${mistake}`);
    expect([code, stdout + stderr], mistake).toEqual([1, expect.stringContaining('does not exist')]);
  }
  expect(await typed('admin heal --force-stop @here/test1')).toMatchObject({ code: 0 });

  expect(await typed(`alias set prod ${other.url} ${ACCESS_KEY} ${SECRET_KEY}`)).toMatchObject({ code: 0 });
  expect((await typed('cluster status')).stderr).toBe(`mts: Using \`prod\` (${other.url}), the only alias.\n`);
  await other.kill();
  expect((await get(replaced, 'key')).equals(LARGE)).toBe(true);
  await statusIs(1, '4 drives online, 2 drives offline');

  await Promise.all([peer.kill(), replaced.kill()]);
  const alone = await typed('format inspect @here');
  expect([alone.stderr, alone.stdout]).toEqual([
    expect.stringContaining('Only the drives of this machine'),
    expect.stringContaining(`${shared}/e2`),
  ]);
}
