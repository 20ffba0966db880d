/**
 * The findings for drives that need their own file system or another owner.
 * @module-tag system
 */
import { execFileSync } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { chownSync, mkdirSync, rmSync, statfsSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import type { S3 } from '../../../src/shared/client/index.js';
import type { Finding } from '../../../src/cli/doctor/index.js';
import { TestCluster, type TestNode } from '../../support/cluster/harness.js';
import { wipe } from '../../support/folders.js';
import { WITHOUT_ROOT_FILE_ACCESS } from '../../support/servers/server-process.js';
import { clientOf } from '../../support/clients/tiers.js';
import { findingsOf, isNotSlowDrive, KEYS, lineOf, runFix, START_MS, WAIT } from '../../support/clients/run-doctor.js';

const NOBODY = 65_534;
let cluster: TestCluster;
let node: TestNode;
let s3: S3;

const mount = (path: string): void =>
  void execFileSync('mount', ['-t', 'tmpfs', '-o', 'size=64m,nr_inodes=2000', 'none', path]);
const findingsFor = async (drive: string): Promise<Finding[]> =>
  (await findingsOf(node, { ignored: ['jobs'] })).filter(({ subject }) => subject === drive).filter(isNotSlowDrive);
const linesFor = async (drive: string): Promise<string[]> => (await findingsFor(drive)).map(lineOf);

beforeAll(async () => {
  cluster = await TestCluster.prepare({ nodes: 1, drivesPerNode: 6, env: { MINIO_CI_CD: '' } });
  node = cluster.node(1);
  for (const drive of node.drives) {
    mkdirSync(drive, { recursive: true });
    mount(drive);
  }
  node.launch({ args: node.drives, before: WITHOUT_ROOT_FILE_ACCESS });
  await node.ready(START_MS);
  s3 = clientOf({ url: node.url, ...KEYS });
  await s3.createBucket('files');
});

afterAll(async () => {
  s3.transport.close();
  await node.kill();
  for (const drive of node.drives) execFileSync('umount', ['-l', drive]);
  await cluster[Symbol.asyncDispose]();
});

it('doctor reports a drive with files of another user, with a command that fixes it', async () => {
  const drive = node.drive(1);
  await expect.poll(() => chownSync(join(drive, 'files'), NOBODY, NOBODY), WAIT).toBeUndefined();
  await s3.put('files', 'denied', Buffer.from('text'));
  await expect
    .poll(() => linesFor(drive), WAIT)
    .toEqual([expect.stringContaining(`critical drives ${drive}: the drive is denying access`)]);
  await runFix(node, (await findingsFor(drive))[0]!, { prelude: 'SERVER_USER=root' });
  await expect.poll(() => linesFor(drive), WAIT).toEqual([]);
});

it('doctor reports a drive without free inodes as critical', async () => {
  const drive = node.drive(2);
  const filler = join(drive, '.minio.sys/filler');
  onTestFinished(() => rmSync(filler, { recursive: true }));
  const whenFilled = (): Promise<string[]> => {
    while (statfsSync(drive).ffree > 10) mkdirSync(join(filler, randomUUID()), { recursive: true });
    return linesFor(drive);
  };
  await expect
    .poll(whenFilled, WAIT)
    .toContainEqual(expect.stringMatching(/^critical inodes .*: (the drive is full|.*(99|100)% used)/));
});

it('doctor reports a drive that is mostly empty but too small for a write', async () => {
  const drive = node.drive(3);
  execFileSync('mount', ['-o', 'remount,size=1m', drive]);
  onTestFinished(() => void execFileSync('mount', ['-o', 'remount,size=64m', drive]));
  // The next successful write to the drive clears the state.
  const afterWrite = async (): Promise<string[]> => {
    await s3.put('files', 'large', Buffer.alloc(6 * 2 ** 20));
    return linesFor(drive);
  };
  await expect.poll(afterWrite, WAIT).toEqual([expect.stringContaining(`critical drives ${drive}: the drive is full`)]);
});

it('doctor reports a mount point without its file system', async () => {
  const drive = node.drive(4);
  execFileSync('umount', ['-l', drive]);
  onTestFinished(() => mount(drive));
  const reports = (problem: string): Promise<void> =>
    expect.poll(() => linesFor(drive), WAIT).toEqual([expect.stringContaining(`critical drives ${drive}: ${problem}`)]);
  await reports('the drive is not mounted');

  // The server reports the file system of an empty drive only if it cannot assign the drive to a slot.
  await node.kill();
  wipe(join(node.drive(5), '.minio.sys'));
  node.launch({ args: node.drives.toReversed() });
  await reports('the drive is not mounted');
});
