/**
 * Each test causes a problem of a drive on real file systems, follows the printed remedy, and ends with a healthy server.
 * @module-tag system
 */
import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { existsSync, mkdirSync, readFileSync, rmSync, statfsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import type { S3 } from '../../../src/shared/client/index.js';
import { encodeEntry, HISTORY_DIRECTORY, segmentName } from '../../../src/shared/history/index.js';
import { expectHealthy, expectProblem } from '../../support/clients/health-checks.js';
import { findingsOf, KEYS, mtsOn, runFix, WAIT } from '../../support/clients/run-doctor.js';
import { clientOf } from '../../support/clients/tiers.js';
import { LoopDrive } from '../../support/drives/loop-drive.js';
import { temporaryFolder } from '../../support/folders.js';
import { ServerProcess } from '../../support/servers/server-process.js';
import { until } from '../../support/wait.js';

/** An unmounted drive is recognized by its path on the root file system. */
const folder = temporaryFolder('remedies');
const root = folder.toString();
const drive = (number: number): string => join(root, `drive${number}`);
const sh = (script: string): string => execFileSync('sh', ['-c', script], { cwd: root, encoding: 'utf8' });
const mountEmpty = (path: string): string => sh(`mount --mkdir -t tmpfs -o size=64m,nr_inodes=2000 none ${path}`);
const DATA = randomBytes(600_000);
let server: ServerProcess;
let s3: S3;

beforeAll(async () => {
  // Mounts can be moved only below a private mount.
  sh(`mount --bind ${root} ${root} && mount --make-private ${root}`);
  const drives = [1, 2, 3, 4].map(drive);
  drives.forEach(mountEmpty);
  server = await ServerProcess.start(drives, { MINIO_CI_CD: '' });
  s3 = clientOf({ url: server.url, ...KEYS });
  await s3.createBucket('files');
});

afterAll(async () => {
  s3.transport.close();
  await server.end('SIGKILL');
  execFileSync('umount', ['-l', root]);
  folder[Symbol.dispose]();
});

/** Without `-l`, the unmount fails if the server still has a file open. */
async function replaceDisk(path: string): Promise<void> {
  await server.mts('drive', 'offline', '--yes', 'srv', path);
  await expectProblem(server, 'warning drives', /^1 DEGRADED .* is out of service: .* `mts drive online srv /);
  sh(`umount ${path}`);
  mountEmpty(path);
  await server.mts('drive', 'online', 'srv', path);
}

it('the remedy of the space check works when an unrelated file fills a drive to 93%, and then completely', async () => {
  const dump = join(drive(1), 'core.dump');
  const fill = (fraction: number): void => {
    rmSync(dump, { force: true });
    const { bavail, blocks, bsize } = statfsSync(drive(1));
    writeFileSync(dump, Buffer.alloc(Math.floor(bavail - blocks * (1 - fraction)) * bsize));
  };
  fill(0.935);
  await expectProblem(server, 'warning space', /^0 WARNING .*drive1 is 93% full.* MiB more than the other drives/);
  fill(0.998);
  const { command } = await expectProblem(server, 'critical space', /^1 (?!.*add a pool).*drive1 is full.* Remove the/);
  expect(sh(command)).toContain(dump);
  rmSync(dump);
  await expectHealthy(server);
});

it('the remedy of the inodes check works when unrelated files use most inodes', async () => {
  const spool = join(drive(2), '.spool');
  mkdirSync(spool);
  for (let left = statfsSync(drive(2)).ffree; left > 150; left--) writeFileSync(join(spool, String(left)), '');
  const { command } = await expectProblem(server, 'warning inodes', /^0 WARNING .*drive2 is short of inodes/);
  expect(sh(command)).toContain(spool);
  rmSync(spool, { recursive: true });
  await expectHealthy(server);
});

it('the remedy of the drives check works when a disk is not mounted', async () => {
  sh(`mount --mkdir --move ${drive(3)} aside`);
  const status = /^1 DEGRADED (?!.*(unformatted|MINIO_CI_CD)).*drive3 is not mounted\..* `mount \S+drive3`/;
  const finding = await expectProblem(server, 'critical drives', status);
  expect((await mtsOn(server, ['cluster', 'status', '--all', 'srv'])).stdout).not.toMatch(/unformatted|MINIO_CI_CD/);
  // The shell function `mount` stands in for the drive's line in /etc/fstab.
  await runFix(server, finding, { cwd: root, prelude: 'mount() { command mount --move aside "$1"; }' });
  await expectHealthy(server);
});

it('the remedy of the drives check works when two disks have swapped their mount points', async () => {
  const swap = async (): Promise<void> => {
    await server.end();
    sh('mount --mkdir --move drive1 aside && mount --move drive2 drive1 && mount --move aside drive2');
    await server.start();
  };
  await swap();
  await expectProblem(
    server,
    'warning drives',
    /misplaced.* Stop the server, swap the mounts of \S+drive[12] and \S+drive[12]/,
  );
  await swap();
  await expectHealthy(server);
});

it('the remedy of the drive-errors check works when a disk has had twelve corrupt shards, all of them repaired', async () => {
  for (let index = 0; index < 12; index++) await s3.put('files', `rotten${index}`, DATA);
  const parts = (): string[] =>
    sh(`find ${drive(2)}/files -name part.1`)
      .trim()
      .split('\n');
  await expect.poll(parts, WAIT).toHaveLength(12);
  for (const part of parts()) writeFileSync(part, readFileSync(part).fill(0, 100, 200));
  await server.mts('admin', 'heal', '-r', '--scan', 'deep', 'srv/files');
  await expectProblem(
    server,
    'warning drive-errors',
    /^0 WARNING .*drive2 had 12 corrupt shards\..* --scan deep srv`, then `mts drive offline srv \S+drive2`\. Replace the disk/,
  );
  await server.mts('admin', 'heal', '-r', '--scan', 'deep', 'srv');
  await replaceDisk(drive(2));
  await expect.poll(() => sh(`find ${drive(2)} -name part.1 -path '*/files/*' | wc -l`).trim(), WAIT).toBe('12');
  await expectHealthy(server);
});

it('the remedy of the parity check works when versions have less parity than the setting', async () => {
  await server.mts('admin', 'config', 'set', 'srv', 'storage_class', 'standard=EC:1');
  await s3.put('files', 'weak', DATA);
  await server.mts('admin', 'config', 'set', 'srv', 'storage_class', 'standard=EC:2');
  await runFix(server, await expectProblem(server, 'warning parity', /^0 WARNING .* EC:1.* --upgrade-parity srv`/));
  await expectHealthy(server);
});

it('the remedies of the file-system and drives checks work when a drive on mergerfs is replaced by an ext4 disk, which then becomes slow', async () => {
  const findingWith = async (problem: string) =>
    (await findingsOf(server)).find((one) => one.problem.includes(problem));
  const expectRebuilt = async (): Promise<void> => {
    await expect.poll(() => existsSync(join(drive(4), 'files/kept/xl.meta')), WAIT).toBe(true);
    await expectHealthy(server);
    await expect.poll(() => findingsOf(server), WAIT).toEqual([]);
  };
  await s3.put('files', 'kept', DATA);
  await server.end();
  sh(`mount --mkdir --move drive4 branch && mergerfs -o minfreespace=1M ${root}/branch drive4`);
  await server.start();
  const unsupported = await until(() => findingWith('fuse.mergerfs'));
  expect(unsupported).toMatchObject({ check: 'file-system', subject: drive(4) });
  await runFix(server, unsupported);
  const disk = new LoopDrive(root);
  onTestFinished(() => disk[Symbol.dispose]());
  sh(`umount -l drive4 && mount --bind ${disk.path} drive4`);
  await expectRebuilt();

  // A drive is slow in comparison with the others, which a busy machine slows too, so each freeze lasts longer.
  // Each round writes new keys: a key of an earlier round may be locked by a heal that waits for the frozen disk.
  let round = 0;
  const slow = await until(async () => {
    round++;
    disk.freeze();
    const writes = Array.from({ length: 40 }, (_, index) => s3.put('files', `${round}/${index}`, Buffer.from('text')));
    await Promise.all([...writes, sleep(round * 3000)]).finally(() => disk.thaw());
    return findingWith('the drive is slow');
  });
  expect(slow).toMatchObject({
    check: 'drives',
    subject: drive(4),
    advice: expect.stringContaining(`mts drive offline srv ${drive(4)}`) as unknown,
  });
  // A loop device has no SMART data, so the stand-in for `smartctl` only checks that the command names a device.
  await runFix(server, slow, { prelude: 'smartctl() { test -b "$2"; }' });
  await server.mts('admin', 'heal', '-r', '--scan', 'deep', 'srv');
  await replaceDisk(drive(4));
  await expectRebuilt();
});

it('doctor warns that growth will fill the storage within 30 days, until objects are deleted', async () => {
  const [mib, dayMs] = [1024 * 1024, 86_400_000];
  const path = join(root, 'growing');
  mountEmpty(path);
  await using growing = await ServerProcess.start([path]);
  const client = clientOf({ url: growing.url, ...KEYS });
  onTestFinished(() => client.transport.close());
  await client.createBucket('logs');
  await client.put('logs', 'large', Buffer.alloc(40 * mib));
  await growing.end();
  // At 1.5 MiB a day, the drive of 64 MiB has room for 16 days with the object, and for 42 days without it.
  const samples = Array.from({ length: 8 }, (_, index) => {
    const startMs = Date.now() - (7 - index) * dayMs;
    const pools = [{ pool: 0, usedBytes: (29.5 + 1.5 * index) * mib, totalBytes: 64 * mib }];
    const facts = { kind: 'sample', timeMs: startMs, pools, buckets: [] } as const;
    const day = Math.floor(startMs / dayMs);
    return encodeEntry({ id: `past.${index}`, writer: '', day, startMs, count: 1, revision: 0, facts });
  });
  writeFileSync(join(path, '.minio.sys', HISTORY_DIRECTORY, segmentName('sample', 1)), samples.join(''));
  await growing.start();

  const status = /^0 WARNING .* will be full in about 1\d days.* Delete objects or add a pool/;
  await runFix(growing, await expectProblem(growing, 'warning forecast', status));
  await growing.mts('rm', 'srv/logs/large');
  await expectHealthy(growing);
});
