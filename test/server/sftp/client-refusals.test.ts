// @module-tag system
/** Contract: with each client and each reason for a refusal, exit code 0 means that the object is stored. */
import { execFileSync } from 'node:child_process';
import { mkdirSync, renameSync, statfsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';

import { openServer } from '../../../src/server/main/server.js';
import { OpenSsh, runClient, type Outcome } from '../../support/clients/openssh.js';
import { request } from '../../support/clients/requester.js';
import { Visitor } from '../../support/clients/visitor.js';
import { TestCluster } from '../../support/cluster/harness.js';
import { reservePort } from '../../support/ports.js';
import { keysOf, policyOf } from '../../support/servers/access-fixture.js';
import { ACCESS_KEY, SECRET_KEY } from '../../support/servers/server-process.js';
import { MIB, sftpOptions, testFolder } from '../../support/servers/sftp-fixture.js';
import { IS_SOAK } from '../../support/soak.js';
import { until } from '../../support/wait.js';

const PYTHON = join(import.meta.dirname, '../../../node_modules/.cache/test-python/bin/python');
const ROOT = { accessKey: ACCESS_KEY, secretKey: SECRET_KEY };
const ADA = keysOf('ada');
/** Uploads with `confirm=False`, because a user with only write permission cannot stat the file afterwards. */
const PARAMIKO = `
import sys, paramiko
port, user, password, source, target = sys.argv[1:]
with paramiko.Transport(('127.0.0.1', int(port))) as transport:
    transport.banner_timeout = transport.auth_timeout = 150
    transport.connect(username=user, password=password)
    transport.open_sftp_client().put(source, target, confirm=False)
`;

type Upload = (source: string, target: string) => Promise<Outcome>;
type Expectation = (isStored: boolean, directory: string, size: number, suffix?: string) => Promise<void>;

async function clientsOf(HOME: string, port: number): Promise<Record<string, Upload>> {
  const { accessKey, secretKey } = ADA;
  const obscured = (await runClient('rclone', ['obscure', secretKey], { HOME })).output.trim();
  const remote = `:sftp,host=127.0.0.1,port=${port},user=${accessKey},pass=${obscured}:`;
  return {
    curl: (source, target) =>
      runClient('curl', ['-sSk', `-u${accessKey}:${secretKey}`, '-T', source, `sftp://127.0.0.1:${port}${target}`], {
        HOME,
      }),
    paramiko: (source, target) =>
      runClient(PYTHON, ['-c', PARAMIKO, String(port), accessKey, secretKey, source, target]),
    openssh: (source, target) => new OpenSsh(HOME, port, ADA).sftp([`put ${source} ${target}`]),
    rclone: (source, target) =>
      runClient('rclone', ['copyto', '--retries=1', '--low-level-retries=1', source, remote + target], { HOME }),
  };
}

async function prepare(port: number, sftpPort: number): Promise<Expectation> {
  const s3 = (method: string, target: string) => request(port, { method, target, ...ROOT, timeMs: Date.now() });
  for (const bucket of ['/docs', '/small', '/large']) await s3('PUT', bucket);
  const operator = new Visitor(`http://127.0.0.1:${port}`);
  await operator.logIn(ACCESS_KEY, SECRET_KEY);
  const policy = policyOf(
    { Effect: 'Allow', Action: ['s3:*Object', 's3:ListBucket'], Resource: 'arn:aws:s3:::*' },
    { Effect: 'Deny', Action: 's3:PutObject', Resource: 'arn:aws:s3:::*.denied*' },
  );
  for (const [method, path, body] of [
    ['PUT', 'add-user?accessKey=ada', { secretKey: ADA.secretKey }],
    ['PUT', 'add-canned-policy?name=ada', policy],
    ['POST', 'idp/builtin/policy/attach', { policies: ['ada'], user: 'ada' }],
    ['PUT', 'set-bucket-quota?bucket=small', { quota: 100, quotatype: 'hard' }],
    ['PUT', 'set-bucket-quota?bucket=large', { quota: 2 * MIB, quotatype: 'hard' }],
  ] as const)
    expect((await operator.call(`admin/${path}`, { method, body: JSON.stringify(body) })).ok).toBe(true);
  const folder = testFolder();
  const clients = Object.entries(await clientsOf(folder, sftpPort));
  let count = 0;
  return async (isStored, directory, size, suffix = '') => {
    const source = join(folder, 'source');
    writeFileSync(source, Buffer.alloc(size, 'x'));
    for (const [name, upload] of clients) {
      const target = `${directory}/${name}-${++count}${suffix}`;
      const { isOk, output } = await upload(source, target);
      const { status, body } = await s3('GET', target);
      expect.soft([isOk, status === 200 && body.length === size], `${target}: ${output}`).toEqual([isStored, isStored]);
    }
  };
}

async function startOn(drives: string): Promise<readonly [Expectation, port: number]> {
  const server = await openServer({
    ...ROOT,
    drives: [drives],
    sftp: sftpOptions(),
    address: '127.0.0.1:0',
    allowRootDrive: true,
    log: { info() {}, warn() {}, error() {} },
  });
  onTestFinished(() => server.close(0));
  return [await prepare(server.port, server.frontEnds.sftp!.port), server.port];
}

async function expectRefusals(expectUpload: Expectation, port: number, loseQuorum: () => unknown): Promise<void> {
  await expectUpload(true, '/docs', 2 * MIB + 1);
  await expectUpload(false, '/small', 101);
  if (IS_SOAK) {
    await expectUpload(false, '/docs', 9, '.denied');
    await expectUpload(false, '/docs', 9, 'n'.repeat(256));
    await expectUpload(false, '/absent', 9);
    await expectUpload(false, '/large', 2 * MIB + 1);
  }
  await loseQuorum();
  const health = `http://127.0.0.1:${port}/minio/health/cluster`;
  await until(async () => (await fetch(health)).status === 503, 'the write quorum is lost');
  await expectUpload(false, '/docs', 0);
}

it('an SFTP client reports success only if the object is stored: on one node', { timeout: 300_000 }, async () => {
  const folder = testFolder();
  await expectRefusals(...(await startOn(join(folder, 'd{1...4}'))), () => {
    for (const drive of [join(folder, 'd3'), join(folder, 'd4')]) {
      renameSync(drive, `${drive}.away`);
      writeFileSync(drive, '');
    }
  });
});

it(
  'an SFTP client reports success only if the object is stored: on a drive that is nearly full, and then read-only',
  { tags: ['soak'], timeout: 300_000 },
  async () => {
    const drive = join(testFolder(), 'drive');
    mkdirSync(drive);
    execFileSync('mount', ['-t', 'tmpfs', '-o', 'size=64m', 'tmpfs', drive]);
    onTestFinished(() => void execFileSync('umount', ['-l', drive]));
    const [expectUpload] = await startOn(drive);
    await expectUpload(true, '/docs', 8 * MIB);
    const { bavail, bsize } = statfsSync(drive);
    writeFileSync(join(drive, 'ballast'), Buffer.alloc(bavail * bsize - 400_000));
    await expectUpload(false, '/docs', 600_000);
    execFileSync('mount', ['-o', 'remount,ro', drive]);
    await expectUpload(false, '/docs', 9);
  },
);

it(
  'an SFTP client reports success only if the object is stored: on a cluster with request workers',
  { tags: ['soak'], timeout: 600_000 },
  async () => {
    const cluster = await TestCluster.prepare({ nodes: 2, drivesPerNode: 2, env: { MTS_REQUEST_WORKERS: '2' } });
    onTestFinished(() => cluster[Symbol.asyncDispose]());
    const sftpPort = await reservePort();
    cluster
      .node(1)
      .launch({ args: [`--sftp=${sftpOptions()[1]}`, `--sftp=address=127.0.0.1:${sftpPort}`, ...cluster.args] });
    cluster.node(2).launch({ args: cluster.args });
    for (const machine of [1, 2]) await cluster.node(machine).ready();
    const port = Number(new URL(cluster.node(1).url).port);
    await expectRefusals(await prepare(port, sftpPort), port, () => cluster.node(2).stop());
  },
);
