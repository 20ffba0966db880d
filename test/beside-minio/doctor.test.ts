/** `mts doctor` against a real MinIO, and `--migration` against it and its drives. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { readZip } from '../../src/shared/encoding/index.js';
import { runMts } from '../support/clients/mts.js';
import { doctor, featureRows, findingsOf, lineOf, mtsOn, WAIT } from '../support/clients/run-doctor.js';
import { TestCluster } from '../support/cluster/harness.js';
import { temporaryFolder } from '../support/folders.js';
import { ServerProcess } from '../support/servers/server-process.js';
import { reservePort } from '../support/ports.js';
import { MINIO } from './servers.js';

it('doctor reports the problems of a MinIO server, and with --migration lists the features that it uses', async () => {
  using folder = temporaryFolder('doctor');
  const root = folder.toString();
  const drives = join(root, 'drive{1...4}');
  const environment = {
    MINIO_CI_CD: '1',
    MINIO_LOG_DIR: root,
    MINIO_NOTIFY_WEBHOOK_AUTH_TOKEN_idle: 'a-secret-token',
  };
  const flags = ['--ftp', `address=127.0.0.1:${await reservePort()}`];
  await using minio = await ServerProcess.start([drives], environment, { program: MINIO, flags });
  await minio.mts('mb', '--with-lock', 'srv/locked');
  await minio.mts('mb', 'srv/open');
  await minio.mts('anonymous', 'set', 'download', 'srv/open');
  await minio.mts('ilm', 'rule', 'add', '--expire-days', '3', 'srv/open');
  await minio.mts('admin', 'user', 'add', 'srv', 'reader', 'reader-secret');
  await minio.mts('admin', 'config', 'set', 'srv', 'compression', 'enable=on');
  await minio.mts('admin', 'config', 'set', 'srv', 'subnet', 'proxy=http://127.0.0.1:1');
  const statement = { Effect: 'Allow', Action: ['s3:GetObject'], Resource: ['arn:aws:s3:::open/*'] };
  writeFileSync(join(root, 'policy.json'), JSON.stringify({ Version: '2012-10-17', Statement: [statement] }));
  await minio.mts('admin', 'policy', 'create', 'srv', 'readers', join(root, 'policy.json'));

  expect(await doctor(minio, ['--ignore', 'space,inodes'])).toMatchObject({
    code: 1,
    summary: ['warning public-buckets', 'warning shared-disk'],
  });

  const bundle = join(root, 'bundle.zip');
  await minio.mts('admin', 'support-bundle', '-o', bundle, 'srv');
  const bundled = (await readZip(readFileSync(bundle))).map(({ bytes }) => Buffer.from(bytes).toString()).join();
  expect(bundled).toContain('MINIO_NOTIFY_WEBHOOK_AUTH_TOKEN_idle');
  expect(bundled).not.toContain('a-secret-token');
  await minio.mts('admin', 'profile', '-d', '1s', '-o', bundle, 'srv');
  expect((await readZip(readFileSync(bundle))).map(({ name }) => name)).toContainEqual(
    expect.stringMatching(/cpu\.pprof$/),
  );
  for (const words of ['admin top drives', 'perf --drives --file-size 8MiB']) {
    const { code, objects } = await mtsOn(minio, [...words.split(' '), '--json', 'srv']);
    expect([words, code, objects.length]).toEqual([words, 0, 4]);
  }

  expect((await mtsOn(minio, ['perf', '--network', 'srv'])).stderr).toContain('requires a cluster of several nodes');

  const stored = [
    'supported erasure-coded drives',
    'supported versioning: locked',
    'supported object lock: locked',
    'supported bucket policy: open',
    'supported lifecycle expiration: open',
    'supported stored setting: compression enable',
    'ignored stored setting: subnet',
    'supported IAM policy: readers',
    'supported IAM users (1)',
  ];
  const running = await mtsOn(minio, ['doctor', '--migration', '--json', 'srv']);
  expect(featureRows(running)).toEqual(expect.arrayContaining(stored));
  // MinIO does not report tmpfs, which holds the drives where it is available.
  expect(featureRows(running)).toContainEqual(
    expect.stringMatching(/^(differs file system unknown|supported file system \w+): /),
  );
  expect(featureRows(running).filter((row) => !/^(supported|ignored|differs)/.test(row))).toEqual([
    'blocking server flag: --ftp',
    'unsupported environment variable: MINIO_LOG_DIR',
  ]);
  expect(running.code).toBe(2);
  expect(running.stdout).not.toContain('a-secret-token');

  const onDrives = await runMts(['doctor', '--migration', '--json', drives], { MINIO_UPDATE: 'off' });
  expect(featureRows(onDrives)).toEqual(expect.arrayContaining([...stored, 'unknown environment variables']));
  expect(onDrives.code).toBe(3);
  const mistyped = await runMts(['doctor', '--migration', join(root, 'missing')], {});
  expect([mistyped.code, mistyped.stdout]).toEqual([3, '']);
  expect(mistyped.stderr).toContain('the directory does not exist');
});

// In a container, MinIO does not accept loopback addresses for its nodes.
it('doctor reports a MinIO node that is initializing, and the node that it waits for', { tags: ['soak'] }, async () => {
  await using cluster = await TestCluster.prepare({ nodes: 2, drivesPerNode: 2, network: 'namespaces', minio: MINIO });
  const [started, absent] = [cluster.node(1), cluster.node(2)];
  started.launch();
  await expect
    .poll(async () => (await findingsOf(started)).map(lineOf), WAIT)
    .toEqual([
      'critical nodes srv: the server is still waiting for other nodes or drives',
      `critical nodes ${started.host}:${cluster.port}: the node is starting`,
      `critical nodes ${absent.host}:${cluster.port}: the node is offline`,
    ]);
});
