/**
 * Each finding of `mts doctor` on one node, caused on real file systems.
 * @module-tag system
 */
import { execFileSync } from 'node:child_process';
import { randomUUID, X509Certificate } from 'node:crypto';
import { existsSync, mkdirSync, readFileSync, rmSync, statfsSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { silentLog } from '../../../src/shared/base/index.js';
import { TierCalls } from '../../../src/shared/client/tiers/index.js';
import { SITE_REPLICATION_PATH } from '../../../src/shared/format/index.js';
import { openTarget } from '../../../src/cli/offline/convert/open-drives.js';
import { startServer } from '../../../src/server/main/index.js';
import { API_KEY, KesServer } from '../../support/doubles/kes-server.js';
import { LoopDrive } from '../../support/drives/loop-drive.js';
import { temporaryFolder } from '../../support/folders.js';
import { ServerProcess } from '../../support/servers/server-process.js';
import { one } from '../../support/fixtures/test-certificates.js';
import { clientOf, hostOf, versionsIn } from '../../support/clients/tiers.js';
import { reservePort } from '../../support/ports.js';
import { until } from '../../support/wait.js';
import { doctor, findingsOf, KEYS, lineOf, mtsOn, runFix, WAIT } from '../../support/clients/run-doctor.js';
import { expectHealthy, expectProblem, statusOf } from '../../support/clients/health-checks.js';
import { Documents } from '../../../src/engine/store/index.js';
import { SETUP } from '../../support/doubles/held-lock.js';

const folder = temporaryFolder('doctor');
const root = folder.toString();
const drive = (number: number): string => join(root, `drive${number}`);
const file = join(root, 'file');
const mount = (path: string): void =>
  void execFileSync('mount', ['-t', 'tmpfs', '-o', 'size=64m,nr_inodes=2000', 'none', path]);
let server: ServerProcess;
let loop: LoopDrive;

/** Ignores the jobs check, because a scan that happens to meet a damaged object is reported as a failed job. */
const summary = async (): Promise<string[]> =>
  (await findingsOf(server, { ignored: ['jobs'] })).map(({ severity, check }) => `${severity} ${check}`);
const becomes = (...findings: string[]): Promise<void> => expect.poll(summary, WAIT).toEqual(findings);
const driveFinding = (subject: string, problem: string): unknown =>
  expect.objectContaining({ check: 'drives', subject, problem: expect.stringContaining(problem) as string });

beforeAll(async () => {
  writeFileSync(file, Buffer.alloc(1_000_000, 1));
  for (const number of [1, 2, 3]) {
    mkdirSync(drive(number));
    mount(drive(number));
  }
  loop = new LoopDrive(root);
  mkdirSync(join(loop.path, 'data'));
  server = await ServerProcess.start([drive(1), drive(2), drive(3), join(loop.path, 'data')], {
    MINIO_CI_CD: '',
  });
  await server.mts('mb', 'srv/files');
});

afterAll(async () => {
  await server.end('SIGKILL');
  loop[Symbol.dispose]();
  for (const number of [1, 2, 3]) execFileSync('umount', ['-l', drive(number)]);
  folder[Symbol.dispose]();
});

describe('doctor, for a server on four file systems,', () => {
  it('has no finding while the server is healthy, and then prints nothing with --quiet', async () => {
    await becomes();
    expect(await mtsOn(server, ['doctor', '-q', '--timeout', '60', 'srv'])).toMatchObject({ code: 0, stdout: '' });
  });

  it('reports public buckets, with a command that makes them private', async () => {
    await server.mts('anonymous', 'set', 'download', 'srv/files/web/');
    expect(await doctor(server)).toMatchObject({ code: 1, summary: ['warning public-buckets'] });
    await server.mts('anonymous', 'set', 'upload', "srv/files/it's/");
    const { code, findings } = await doctor(server);
    expect([code, findings[0]?.severity]).toEqual([2, 'critical']);
    expect((await doctor(server, ['--ignore', 'public-buckets,clock'])).code).toBe(0);
    for (const command of findings[0]!.command.split(' && ')) {
      const words = execFileSync('sh', ['-c', `printf '%s\\n' ${command}`])
        .toString()
        .trim()
        .split('\n');
      await server.mts(...words.slice(1));
    }
    await becomes();
  });

  it('reports a drive that runs out of space or inodes', async () => {
    const filler = join(drive(1), '.minio.sys/filler');
    mkdirSync(filler);
    writeFileSync(join(filler, 'large'), Buffer.alloc(60 * 2 ** 20));
    while (statfsSync(drive(1)).ffree > 150) mkdirSync(join(filler, String(statfsSync(drive(1)).ffree)));
    await becomes('warning space', 'warning inodes');
    const { bavail, bsize } = statfsSync(drive(1));
    writeFileSync(join(filler, 'rest'), Buffer.alloc(bavail * bsize - 500_000));
    await expect.poll(summary, WAIT).toContain('critical space');
    rmSync(filler, { recursive: true });
  });

  it.each([
    ['metadata', 'xl.meta', ['ls', 'srv/files/broken/']],
    ['data', '*/part.1', ['cat', 'srv/files/broken/object']],
  ])('reports an object whose %s is damaged beyond parity, until it is overwritten', async (_, files, read) => {
    await server.mts('cp', file, 'srv/files/broken/object');
    for (const number of [1, 2, 3]) {
      const damage = `for f in files/broken/object/${files}; do dd if=/dev/zero of=$f bs=1 seek=40 count=60 conv=notrunc status=none; done`;
      await expect
        .poll(() => execFileSync('sh', ['-c', `ls files/broken/object/${files}`], { cwd: drive(number) }), WAIT)
        .toBeDefined();
      execFileSync('sh', ['-c', damage], { cwd: drive(number) });
    }
    await expect(server.mts(...read)).rejects.toThrow();
    await becomes('critical unreadable-objects');
    const status = await mtsOn(server, ['cluster', 'status', 'srv']);
    expect([status.code, status.stdout]).toEqual([1, expect.stringContaining('files/broken/object')]);
    await server.mts('cp', file, 'srv/files/broken/object');
    await becomes();
    await server.mts('rm', 'srv/files/broken/object');
  });

  it('names a frozen drive at once, although uploads need it for their quorum and still wait for it', async () => {
    await server.mts('drive', 'offline', '--yes', 'srv', drive(1));
    loop.freeze();
    let hasEnded = false;
    const upload = mtsOn(server, ['cp', file, 'srv/files/waiting']).finally(() => (hasEnded = true));
    try {
      await expect.poll(() => statusOf(server), WAIT).toMatch(/data is (slow|not responding)/);
      expect(hasEnded).toBe(false);
    } finally {
      loop.thaw();
      await upload;
      await server.mts('drive', 'online', 'srv', drive(1));
    }
    await becomes();
  });

  it('reports a frozen drive with its device, and with a command that thaws it', async () => {
    loop.freeze();
    try {
      await server.mts('cp', file, 'srv/files/while-frozen');
      const status =
        /1 drive offline.*data is not responding\..* Disk: \/dev\/loop\d+.* `mts drive offline .* `fsfreeze -u /;
      // Already the first status with an offline drive must name the hang, or an operator would replace a sound disk.
      const first = await until(async () => /.*1 drive offline.*/.exec(await statusOf(server))?.[0]);
      expect(first).toMatch(status);
      await runFix(server, await expectProblem(server, 'critical drives', status));
    } catch (error) {
      loop.thaw();
      throw error;
    }
    const { findings } = await doctor(server);
    expect(findings.filter(({ check }) => check === 'drive-errors')).toEqual([]);
    await expect.poll(summary, WAIT).not.toContain('critical drives');
  });

  it('reports a read-only drive', async () => {
    await expect.poll(() => execFileSync('mount', ['-o', 'remount,ro', drive(3)]), WAIT).toBeDefined();
    onTestFinished(() => void execFileSync('mount', ['-o', 'remount,rw', drive(3)]));
    await server.mts('cp', file, 'srv/files/read-only');
    await expect.poll(() => findingsOf(server), WAIT).toContainEqual(driveFinding(drive(3), 'read-only'));
  });

  it('reports a drive of another deployment', { tags: ['soak'] }, async () => {
    const path = join(drive(1), '.minio.sys/format.json');
    const own = readFileSync(path, 'utf8');
    const replaceWith = async (text: string): Promise<void> => {
      await server.end('SIGKILL');
      writeFileSync(path, text);
      await server.start();
    };
    const others = new Map<string, string>();
    const otherId = (id: string): string => others.get(id) ?? others.set(id, randomUUID()).get(id)!;
    await replaceWith(own.replaceAll(/[\da-f-]{36}/g, otherId));
    onTestFinished(() => replaceWith(own), WAIT.timeout);
    await expect.poll(() => findingsOf(server), WAIT).toContainEqual(driveFinding(drive(1), 'is foreign'));
  });

  it('reports a drive that is not mounted', async () => {
    execFileSync('umount', ['-l', drive(2)]);
    onTestFinished(() => mount(drive(2)));
    await server.end('SIGKILL');
    await server.start();
    await expect
      .poll(() => findingsOf(server), WAIT)
      .toContainEqual(
        expect.objectContaining({
          check: 'drives',
          severity: 'critical',
          subject: drive(2),
          command: `mount ${drive(2)}`,
        }),
      );
  });

  it('exits 3 for a user without admin permissions, an unknown alias and an unknown check', async () => {
    await server.mts('admin', 'user', 'add', 'srv', 'reader', 'reader-secret');
    const denied = await mtsOn({ url: server.url, accessKey: 'reader', secretKey: 'reader-secret' }, [
      'doctor',
      '--timeout',
      '60',
      'srv',
    ]);
    expect([denied.code, denied.stderr]).toEqual([3, expect.stringContaining('Access Denied')]);
    expect((await mtsOn(server, ['doctor', 'other'])).code).toBe(3);
    expect((await mtsOn(server, ['doctor', '--ignore', 'clocks', 'srv'])).code).toBe(3);
  });
});

/** These checks are ignored, because the temporary directory may be on a disk that is nearly full. */
const ANY_DISK = ['--ignore', 'space,inodes'];

it('doctor reports default credentials until they are rotated, and drives that share a disk until each has its own', async () => {
  const drives = [join(root, 'shared1'), join(root, 'shared2')];
  await using shared = await startServer({ drives });
  for (const words of [
    ['mb', 'srv/files'],
    ['cp', file, 'srv/files/kept'],
    ['admin', 'user', 'add', 'srv', 'anna', 'anna-secret'],
  ])
    expect(await mtsOn(shared, words)).toMatchObject({ code: 0 });
  expect(await doctor(shared, ANY_DISK)).toMatchObject({
    code: 2,
    summary: ['critical credentials', 'warning shared-disk'],
    findings: [{ advice: expect.stringMatching(/MINIO_ROOT_USER_OLD and MINIO_ROOT_PASSWORD_OLD/) as unknown }, {}],
  });

  await shared.close();
  await using rotated = await ServerProcess.start(drives, {
    MINIO_ROOT_USER_OLD: shared.accessKey,
    MINIO_ROOT_PASSWORD_OLD: shared.secretKey,
  });
  await rotated.mts('admin', 'user', 'info', 'srv', 'anna');
  expect((await doctor(rotated, ANY_DISK)).findings).toMatchObject([
    { check: 'shared-disk', advice: expect.stringMatching(/^Mount a separate disk at each path/) as unknown },
  ]);

  for (const path of drives) {
    mount(path);
    onTestFinished(() => void execFileSync('umount', ['-l', path]));
    await expect.poll(() => existsSync(join(path, 'files/kept/xl.meta')), WAIT).toBe(true);
    await expect.poll(() => statusOf(rotated), WAIT).not.toMatch(/DEGRADED|CRITICAL/);
  }
  await expect.poll(() => findingsOf(rotated), WAIT).toEqual([]);
  await rotated.mts('verify', 'srv/files');
});

it('doctor reports an offline target, rejected events and an offline KMS', async () => {
  await using kes = await KesServer.start();
  const authority = join(root, 'kes.crt');
  writeFileSync(authority, one.cert);
  const hookPort = await reservePort();
  const rejecting = createServer((request, response) =>
    response.writeHead(request.method === 'HEAD' ? 200 : 400).end(),
  );
  await new Promise<void>((resolve) => rejecting.listen(hookPort, '127.0.0.1', resolve));
  await using own = await ServerProcess.start([join(root, 'services')], {
    MINIO_KMS_KES_ENDPOINT: kes.url,
    MINIO_KMS_KES_KEY_NAME: 'main',
    MINIO_KMS_KES_API_KEY: API_KEY,
    MINIO_KMS_KES_CAPATH: authority,
    MINIO_NOTIFY_WEBHOOK_ENABLE_hook: 'on',
    MINIO_NOTIFY_WEBHOOK_ENDPOINT_hook: `http://127.0.0.1:${hookPort}/`,
  });
  const problems = async (): Promise<string[]> =>
    (await findingsOf(own, { ignored: ['space', 'inodes'] })).map(({ problem }) => problem);
  await own.mts('mb', 'srv/files');
  await own.mts('event', 'add', 'srv/files', 'arn:minio:sqs::hook:webhook');
  await own.mts('cp', file, 'srv/files/rejected');
  await expect.poll(problems, WAIT).toContainEqual(expect.stringContaining('the target rejected events'));
  rejecting.close().closeAllConnections();
  await own.mts('cp', file, 'srv/files/queued');
  await kes.stop();
  await expect
    .poll(problems, WAIT)
    .toEqual(
      expect.arrayContaining([
        expect.stringContaining('the target is offline'),
        expect.stringContaining('the KMS server is offline'),
      ]),
    );

  await expectProblem(own, 'critical kms', /^1 DEGRADED .* KMS server \S+ is offline.* Start it/);
  await kes.start();
  await expectProblem(own, 'warning queues', /^0 WARNING .* Target hook:webhook is offline.* Start the target/);
  const accepting = createServer((request, response) => request.resume().on('end', () => response.end()));
  await new Promise<void>((resolve) => accepting.listen(hookPort, '127.0.0.1', resolve));
  onTestFinished(() => accepting.close().closeAllConnections());
  await runFix(own, await expectProblem(own, 'warning queues', /^(?!.*is offline).* Fix the receiver, then run/));
  await expectHealthy(own);
});

it('doctor reports an offline replication target, and a resync job that fails', { tags: ['soak'] }, async () => {
  const keys = { accessKey: 'operator', secretKey: 'operator-secret' };
  await using source = await startServer(keys);
  await using target = await startServer(keys);
  const remote = target.url.replace('//', `//${keys.accessKey}:${keys.secretKey}@`);
  const run = async (...words: string[]): Promise<void> =>
    expect(await mtsOn(source, words, { MC_HOST_remote: remote })).toMatchObject({ code: 0 });
  await run('mb', '--with-versioning', 'srv/files', 'remote/files');
  await run('replicate', 'add', 'srv/files', '--remote-bucket', 'remote/files');
  await target.close();
  await run('cp', file, 'srv/files/queued');
  const { objects } = await mtsOn(source, ['replicate', 'export', '--json', 'srv/files']);
  await run(
    'replicate',
    'resync',
    'start',
    'srv/files',
    '--remote-bucket',
    /arn:minio:[^"]+/.exec(JSON.stringify(objects))![0],
  );
  const findings = async (): Promise<string[]> => (await doctor(source, ANY_DISK)).summary;
  await expect.poll(findings, WAIT).toEqual(['warning queues']);
  await run('replicate', 'remove', '--all', '--force', 'srv/files');
  await expect.poll(findings, WAIT).toContain('warning jobs');
});

it('doctor reports a replication target that rejects changes, and an offline tier, until the target works', async () => {
  const keys = { accessKey: 'operator', secretKey: 'operator-secret' };
  const ofTarget = { ...keys, drives: [join(root, 'target')], port: await reservePort() };
  await using source = await startServer(keys);
  await using target = await startServer(ofTarget);
  const [s3, remote] = [clientOf(source), clientOf(target)];
  onTestFinished(() => [s3, remote].forEach(({ transport }) => transport.close()));
  for (const client of [s3, remote]) {
    await client.createBucket('files');
    await client.setVersioning('files', 'Enabled');
  }
  const MinIO = { Endpoint: target.url, AccessKey: keys.accessKey, SecretKey: keys.secretKey, Bucket: 'files' };
  await new TierCalls(s3).add({ Version: 'v1', Type: 'minio', Name: 'WARM', MinIO }, false);
  await mtsOn(source, ['replicate', 'add', 'srv/files', '--remote-bucket', `${hostOf(target)}/files`]);
  const quota = { query: { bucket: 'files' }, body: Buffer.from('{"size":1,"quota":1,"quotatype":"hard"}') };
  (await remote.request({ method: 'PUT', plainPath: '/minio/admin/v3/set-bucket-quota', ...quota })).body.resume();
  await s3.put('files', 'large', Buffer.alloc(100));
  await expect
    .poll(async () => (await doctor(source, ANY_DISK)).findings, WAIT)
    .toMatchObject([{ check: 'queues', problem: expect.stringContaining('is rejecting changes') as unknown }]);
  await target.close();
  const { code, findings } = await doctor(source, ANY_DISK);
  expect([code, findings[0]]).toMatchObject([2, { check: 'tiers', command: 'mts ilm tier check srv WARM' }]);

  await using restarted = await startServer(ofTarget);
  expect(await mtsOn(restarted, ['quota', 'clear', 'srv/files'])).toMatchObject({ code: 0 });
  await runFix(source, findings[0]!);
  await expect.poll(async () => (await doctor(source, ANY_DISK)).findings, WAIT).toEqual([]);
  await expect.poll(() => versionsIn(remote, 'files'), WAIT).toHaveLength(1);
});

it('doctor reports a server that was started with --isolated, until it is started with --end-isolation', async () => {
  const drives = [join(root, 'isolated')];
  await (await startServer({ ...KEYS, drives })).close();
  await using isolated = await ServerProcess.start(drives, {}, { flags: ['--isolated'] });
  await expectProblem(isolated, 'warning isolation', /^0 WARNING .* until a start with --end-isolation/);
  await isolated.end();
  await using ended = await ServerProcess.start(drives, {}, { flags: ['--end-isolation'] });
  await expectHealthy(ended);
});

it('doctor reports site replication that is configured but not running, until the site is added again', async () => {
  const drives = [join(root, 'site')];
  const opened = await openTarget(drives, silentLog);
  await new Documents(opened.store, {}).write(SITE_REPLICATION_PATH, Buffer.from('{'), SETUP);
  await opened.close();
  await using site = await startServer({ drives, accessKey: 'operator', secretKey: 'operator-secret' });
  expect((await doctor(site, ANY_DISK)).summary).toEqual(['warning site-replication']);
  await expectProblem(site, 'warning site-replication', /Remove this site on the others, then add it again/);
  await using other = await startServer(KEYS);
  const added = await mtsOn(site, ['admin', 'replicate', 'add', 'other', 'srv'], { MC_HOST_other: hostOf(other) });
  expect(added).toMatchObject({ code: 0 });
  await expect.poll(async () => (await doctor(site, ANY_DISK)).findings, WAIT).toEqual([]);
});

it(
  'doctor reports a certificate that expires soon or has expired, and a wrong local clock',
  { tags: ['soak'] },
  async () => {
    const certsDir = join(root, 'certs');
    mkdirSync(certsDir);
    const sign = (days: number): void =>
      void execFileSync(
        'sh',
        [
          '-c',
          'openssl req -new -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout private.key -subj /CN=127.0.0.1 -out request && ' +
            `openssl x509 -req -in request -signkey private.key -days ${days} -out public.crt`,
        ],
        { cwd: certsDir, stdio: 'ignore' },
      );
    const keys = { accessKey: 'operator', secretKey: 'operator-secret', certsDir };
    sign(15);
    await using soon = await startServer(keys);
    const { validTo } = new X509Certificate(readFileSync(join(certsDir, 'public.crt')));
    expect((await doctor(soon, [...ANY_DISK, '--insecure'])).findings).toMatchObject([
      {
        check: 'certificate',
        severity: 'warning',
        problem: expect.stringContaining(new Date(validTo).toISOString().slice(0, 10)) as unknown,
      },
    ]);
    const inDays = async (days: number): Promise<string[]> => {
      const ahead = encodeURIComponent(`const { now } = Date; Date.now = () => now() + ${days} * 86400000;`);
      const environment = { NODE_OPTIONS: `--import data:text/javascript,${ahead}` };
      return (await doctor(soon, [...ANY_DISK, '--insecure'], environment)).findings.map(lineOf);
    };
    expect((await inDays(10)).slice(0, 2)).toEqual([
      expect.stringMatching(/^critical clock .*: its clock is \d+ s behind that of this machine/),
      expect.stringMatching(/^critical certificate .* expires on/),
    ]);
    expect(await inDays(20)).toContainEqual(expect.stringMatching(/^critical certificate .* expired on/));
    sign(-1);
    await using expired = await startServer(keys);
    expect(await doctor(expired)).toMatchObject({ code: 2, summary: ['critical certificate'] });
  },
);
