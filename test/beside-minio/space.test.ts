/** `cluster space` on file systems of their own, on which MinIO was killed. Needs root. */
import { execFileSync, spawnSync } from 'node:child_process';
import { existsSync, rmSync, statfsSync } from 'node:fs';
import { join } from 'node:path';
import { PassThrough } from 'node:stream';
import { expect, it, onTestFinished } from 'vitest';

import { LoopDrive, type FileSystem } from '../support/drives/loop-drive.js';
import { age, found, rowOf, SpaceScene, type Counted } from '../support/drives/space-scene.js';
import { temporaryFolder } from '../support/folders.js';
import { ServerProcess } from '../support/servers/server-process.js';
import { sampled, scaled } from '../support/soak.js';
import { until } from '../support/wait.js';
import { MINIO } from './servers.js';

const used = (drives: readonly string[]): { bytes: number; inodes: number } =>
  drives
    .map((drive) => statfsSync(drive))
    .reduce(
      (sum, { blocks, bfree, bsize, files, ffree }) => ({
        bytes: sum.bytes + (blocks - bfree) * bsize,
        inodes: sum.inodes + files - ffree,
      }),
      { bytes: 0, inodes: 0 },
    );

it.each(sampled<FileSystem>(['ext4'], ['xfs']))(
  'cluster space accounts for and reclaims the disk space that a killed MinIO left in use on %s',
  { tags: ['soak'] },
  async (type) => {
    const root = temporaryFolder('space');
    const disks: LoopDrive[] = [];
    onTestFinished(() => [...disks, root].forEach((resource) => resource[Symbol.dispose]()));
    while (disks.length < 4)
      disks.push(new LoopDrive(String(root), type, type === 'ext4' ? `${scaled(64, 160)}M` : undefined));
    const drives = disks.map(({ path }) => path);
    const empty = used(drives);
    const expectExplained = (counted: Counted): void => {
      expect(counted.fileSystems).toBe(4);
      for (const unit of ['bytes', 'inodes'] as const)
        expect(Math.abs(rowOf(counted, 'remainder')[unit] - empty[unit])).toBeLessThan(
          0.02 * (counted.used[unit] - empty[unit]),
        );
    };

    const scene = new SpaceScene(drives, type.length);
    await using minio = await ServerProcess.start(drives, { MINIO_CI_CD: '1' }, { program: MINIO });
    scene.connect(minio);
    await scene.write(scaled(40, 300));
    await scene.expectIntact(2);
    expect((await scene.mts('cluster', 'space', 'srv')).stderr).toContain('mts cluster space DRIVE...');
    const Body = new PassThrough();
    Body.write(Buffer.alloc(5_000_000));
    const interrupted = scene.s3
      .putObject({ Bucket: 'plain', Key: 'cut', Body, ContentLength: 9_000_000 })
      .catch(() => undefined);
    await until(() => spawnSync('find', [join(drives[0]!, '.minio.sys/tmp'), '-size', '+1000k']).stdout.length > 0);
    await minio.end('SIGKILL');
    await interrupted;
    scene.litter();
    age(drives);
    execFileSync('sync', ['-f', ...drives]);
    const offline = await scene.counted(drives);
    expectExplained(offline);
    expect(offline.used).toEqual(used(drives));
    expect(rowOf(offline, 'noncurrent').bytes).toBe(scene.bytes.noncurrent);
    expect(rowOf(offline, 'temporary').bytes).toBeGreaterThan(1_000_000);

    await using mts = await ServerProcess.start(drives, { MINIO_SCANNER_CYCLE: '1s' });
    scene.connect(mts);
    await scene.counted(['srv']);
    execFileSync('sync', ['-f', ...drives]);
    expectExplained(await scene.counted(['srv'], Date.now()));

    const fillers = drives.map((drive) => join(drive, 'filler'));
    for (const filler of fillers)
      spawnSync('sh', ['-c', 'cat /dev/zero > "$0"; sync -f "$0"; dd if=/dev/zero bs=1k >> "$0"', filler]);
    expect(rowOf(await scene.counted(['srv'], Date.now()), 'foreign').inodes).toBe(4);
    expect((await scene.reclaim('--yes')).failures.examples).toEqual([]);
    expect(scene.orphans.filter(existsSync)).toEqual([]);
    expect(found(...drives.map((drive) => join(drive, '.minio.sys/tmp-old')), '-mindepth', '1').inodes).toBe(0);
    for (const filler of fillers) rmSync(filler);
    await until(() =>
      scene.put('plain', 'again', 300_000).then(
        () => true,
        () => false,
      ),
    );

    scene.litter();
    expect((await scene.underUploads(() => scene.reclaim('--yes', '--older-than', '0s'))).failures.examples).toEqual(
      [],
    );
    await mts.mts('admin', 'quarantine', 'empty', '--yes', 'srv');
    await scene.expectIntact(2);
    await mts.end();
    await minio.start();
    scene.connect(minio);
    await scene.expectIntact();
  },
);
