// @module-tag system
/** Real SFTP clients, as a user who may only use a home directory, on a cluster with request workers. */
import { cpSync, mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { CreateBucketCommand, ListObjectsV2Command, PutObjectCommand } from '@aws-sdk/client-s3';
import { afterAll, beforeAll, expect, it } from 'vitest';

import { patterned, readTree, writeTree } from '../../support/clients/tree.js';
import { TestCluster } from '../../support/cluster/harness.js';
import { ACCESS_KEY, MTS, SECRET_KEY, writesPartFile } from '../../support/servers/server-process.js';
import { reservePort } from '../../support/ports.js';
import { keysOf, policyOf } from '../../support/servers/access-fixture.js';
import { scaled } from '../../support/soak.js';
import { Visitor } from '../../support/clients/visitor.js';
import { MIB, Session } from '../../support/servers/sftp-fixture.js';
import { generateKey, OpenSsh, runClient, type Outcome } from '../../support/clients/openssh.js';
import { until } from '../../support/wait.js';

const PYTHON = join(import.meta.dirname, '../../../node_modules/.cache/test-python/bin/python');
const ADA = keysOf('ada');
const HOME = '/docs/home/ada';
const POLICY = policyOf(
  {
    Effect: 'Allow',
    Action: 's3:ListBucket',
    Resource: 'arn:aws:s3:::docs',
    Condition: { StringLike: { 's3:prefix': 'home/${aws:username}/*' } },
  },
  {
    Effect: 'Allow',
    Action: ['s3:GetObject', 's3:PutObject', 's3:DeleteObject'],
    Resource: 'arn:aws:s3:::docs/home/${aws:username}/*',
  },
);

let cluster: TestCluster;
let ports: [number, number];
let first: OpenSsh;
let second: OpenSsh;
const local = (name: string): string => join(cluster.root, name);

beforeAll(async () => {
  cluster = await TestCluster.prepare({
    nodes: 2,
    drivesPerNode: 2,
    env: { MTS_REQUEST_WORKERS: '2', MINIO_SHUTDOWN_TIMEOUT: '150s' },
  });
  ports = [await reservePort(), await reservePort()];
  const key = `--sftp=ssh-private-key=${generateKey(cluster.root, 'host')}`;
  for (const [index, port] of ports.entries())
    cluster.node(index + 1).launch({ args: [key, '--sftp', `address=127.0.0.1:${port}`, ...cluster.args] });
  for (const machine of [1, 2]) await cluster.node(machine).ready();
  await cluster.node(1).client.send(new CreateBucketCommand({ Bucket: 'docs' }));
  await cluster.node(1).client.send(new PutObjectCommand({ Bucket: 'docs', Key: 'home/eve/secret', Body: 'secret' }));
  const operator = new Visitor(cluster.node(1).url);
  await operator.logIn(ACCESS_KEY, SECRET_KEY);
  for (const [method, path, body] of [
    ['PUT', 'add-user?accessKey=ada', { ...ADA, accessKey: undefined, status: 'enabled' }],
    ['PUT', 'add-canned-policy?name=home', POLICY],
    ['POST', 'idp/builtin/policy/attach', { policies: ['home'], user: 'ada' }],
  ] as const)
    await operator.call(`admin/${path}`, { method, body: JSON.stringify(body) });
  writeTree(local('tree'), scaled(9, 1200));
  writeFileSync(local('tree/empty'), '');
  [first, second] = [new OpenSsh(cluster.root, ports[0], ADA), new OpenSsh(cluster.root, ports[1], ADA)];
}, 300_000);
afterAll(() => cluster[Symbol.asyncDispose]());

async function succeeds(running: Promise<Outcome>): Promise<string> {
  const { isOk, output } = await running;
  expect(isOk, output).toBe(true);
  return output;
}

const expectCopy = (name: string): void => expect(readTree(local(name))).toEqual(readTree(local('tree')));

async function countOf(prefix: string): Promise<number | undefined> {
  return (await cluster.node(2).client.send(new ListObjectsV2Command({ Bucket: 'docs', Prefix: `home/ada/${prefix}` })))
    .KeyCount;
}

it('sftp uploads a directory tree to one node and downloads it from the other, while the SSH session is repeatedly rekeyed', async () => {
  await succeeds(
    first.sftp([`cd ${HOME}`, 'ls', `put -rp ${local('tree')} new`, 'rename new sftp'], '-oRekeyLimit=2M'),
  );
  const output = await succeeds(
    second.sftp(
      [`get -r ${HOME}/sftp ${local('sftp')}`, `ls -l ${HOME}/sftp`],
      '-oRekeyLimit=2M',
      '-caes256-gcm@openssh.com',
    ),
  );
  expect(output).toMatch(/^-rw-r--r-- .* 0 \w{3} .* empty$/m);
  expectCopy('sftp');
  for (const command of [
    'ls /docs/home/eve/',
    `get /docs/home/eve/secret ${local('x')}`,
    `put ${local('tree/empty')} /docs/x`,
    'rm /docs/home/eve/secret',
  ])
    expect((await first.sftp([command])).output, command).toMatch(/Permission denied|not found/);
});

it('scp copies a tree, and replaces a file with a shorter one', { tags: ['soak'] }, async () => {
  await succeeds(first.scp('-r', local('tree'), `:${HOME}/scp`));
  await succeeds(first.scp(local('host.pub'), `:${HOME}/scp/empty`));
  await succeeds(first.scp('-p', local('tree/empty'), `:${HOME}/scp`));
  await succeeds(second.scp('-r', `:${HOME}/scp`, local('scp')));
  expectCopy('scp');
  expect(await first.scp('-O', local('host.pub'), `:${HOME}`)).toMatchObject({
    isOk: false,
    output: expect.stringContaining('only SFTP') as unknown,
  });
});

it('rclone copies, moves and purges a tree', { tags: ['soak'] }, async () => {
  const env = {
    HOME: cluster.root,
    RCLONE_SFTP_HOST: '127.0.0.1',
    RCLONE_SFTP_PORT: String(ports[0]),
    RCLONE_SFTP_USER: ADA.accessKey,
    RCLONE_SFTP_PASS: (await runClient('rclone', ['obscure', ADA.secretKey], { HOME: cluster.root })).output.trim(),
  };
  const rclone = (...words: string[]): Promise<string> => succeeds(runClient('rclone', [...words, '--retries=1'], env));
  await rclone('copy', local('tree'), `:sftp:${HOME}/rclone`);
  await rclone('move', `:sftp:${HOME}/rclone`, `:sftp:${HOME}/rclone-moved`);
  await rclone('copy', `:sftp:${HOME}/rclone-moved`, local('rclone'));
  expectCopy('rclone');
  await rclone('purge', `:sftp:${HOME}/rclone-moved`);
  expect(await countOf('rclone')).toBe(0);
});

it('paramiko copies a tree through temporary names', { tags: ['soak'] }, async () => {
  const args = [String(ports[0]), ADA.accessKey, ADA.secretKey, local('tree'), `${HOME}/paramiko`, local('paramiko')];
  expect(await succeeds(runClient(PYTHON, [join(import.meta.dirname, 'paramiko-session.py'), ...args]))).toContain(
    'denied',
  );
  expectCopy('paramiko');
  await until(() => !writesPartFile(cluster.node(1).pid), 'the cut upload is discarded');
  expect(await countOf('paramiko/cut')).toBe(0);
});

it('a killed client leaves no object', async () => {
  writeFileSync(local('large'), patterned(64 * MIB, 1));
  const running = first.sftp([`put ${local('large')} ${HOME}/large`], '-l16000');
  await until(() => writesPartFile(cluster.node(1).pid), 'the upload reaches a drive');
  running.child.kill('SIGKILL');
  await until(() => !writesPartFile(cluster.node(1).pid), 'the upload is discarded');
  expect(await countOf('large')).toBe(0);
});

it('an SFTP client lists a directory of more than one page', { tags: ['soak'] }, async () => {
  const session = await Session.open({ sftpPort: ports[0] }, ADA);
  await session.call('writeFile', `${HOME}/one`, 'x');
  const names = Array.from({ length: 1051 }, (_, index) => `file ${index}`).sort();
  // Copying the metadata on the drives is much faster than uploading.
  const homes = [1, 2].flatMap((machine) => cluster.node(machine).drives.map((drive) => join(drive, HOME)));
  await until(
    () => [1, 2].every((machine) => [1, 2].every((drive) => cluster.node(machine).has(drive, `${HOME}/one/xl.meta`))),
    'every drive has the file',
  );
  for (const home of homes)
    for (const name of names) {
      mkdirSync(join(home, 'many', name), { recursive: true });
      cpSync(join(home, 'one/xl.meta'), join(home, 'many', name, 'xl.meta'));
    }
  expect(await session.names(`${HOME}/many`)).toEqual(names);
  for (const home of homes) rmSync(join(home, 'many'), { recursive: true });
});

it('a stopping node finishes an upload and disconnects idle clients', async () => {
  const [busy, idle] = [
    await Session.open({ sftpPort: ports[0] }, ADA),
    await Session.open({ sftpPort: ports[0] }, ADA),
  ];
  const handle = await busy.openFile(`${HOME}/last`, 'w');
  const stopped = cluster.node(1).stop();
  await idle.closed;
  await busy.write(handle, 0, 'last');
  expect(await busy.status('close', handle)).toBe('ok');
  expect(await stopped).toBe(0);
  expect(cluster.node(1).output).toContain(`SFTP: sftp://127.0.0.1:${ports[0]}`);
});

it('the --ftp flag is refused with a hint to use SFTP', async () => {
  const { output } = await runClient(process.execPath, [MTS, 'server', '--ftp=address=:8021', local('unused')]);
  expect(output).toMatch(/FTP is not supported.*--sftp/s);
});
