/**
 * The findings of `mts doctor` for drives that are plain directories. These tests need no root privileges.
 * @module-tag long
 */
import { cpSync, mkdirSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { silentLog } from '../../../src/shared/base/index.js';
import type { Finding } from '../../../src/cli/doctor/index.js';
import { startServer, type RunningServer } from '../../../src/server/main/index.js';
import { temporaryFolder, wipe } from '../../support/folders.js';
import { clientOf } from '../../support/clients/tiers.js';
import { findingsOf, isNotSlowDrive, KEYS, lineOf, runFix, WAIT } from '../../support/clients/run-doctor.js';

const folder = temporaryFolder('doctor-drives');
afterAll(() => folder[Symbol.dispose]());

/**
 * These checks are ignored: the drives share a disk, which may be nearly full, and a scan during an outage is reported
 * as a stalled job.
 */
const ignored = ['space', 'inodes', 'shared-disk', 'jobs'] as const;

const drivesNamed = (name: string, count: number): string[] =>
  Array.from({ length: count }, (_, index) => join(folder.toString(), `${name}-${index}`));
const formatOf = (drive: string): string => join(drive, '.minio.sys/format.json');
const unplug = (drive: string): void => renameSync(drive, `${drive}.unplugged`);
const plugIn = (drive: string): void => renameSync(`${drive}.unplugged`, drive);
const findings = (server: RunningServer): Promise<Finding[]> => findingsOf(server, { ignored });
const lines = async (server: RunningServer): Promise<string[]> =>
  (await findings(server)).filter(isNotSlowDrive).map(lineOf);

function reports(server: RunningServer, ...starts: string[]): Promise<void> {
  const wanted = starts.map((start): unknown => expect.stringContaining(start));
  return expect.poll(() => lines(server), WAIT).toEqual(expect.arrayContaining(wanted));
}

async function putObject(server: RunningServer): Promise<void> {
  const s3 = clientOf(server);
  await s3.createBucket('files');
  await s3.put('files', 'object', Buffer.from('text'));
  s3.transport.close();
}

it('doctor names the state of each unusable or misplaced drive', async () => {
  const drives = drivesNamed('mixed', 12);
  const [missing = '', empty = '', corrupt = '', twin = '', old = '', faulty = '', left = '', right = ''] = drives;
  await (await startServer({ ...KEYS, drives })).close();
  for (const drive of [missing, empty]) wipe(drive);
  mkdirSync(empty);
  writeFileSync(formatOf(corrupt), '{');
  cpSync(formatOf(drives.at(-1)!), formatOf(twin));
  // With drives out of order, the slot of an empty drive is uncertain, so it stays unformatted.
  unplug(left);
  renameSync(right, left);
  renameSync(`${left}.unplugged`, right);

  await using server = await startServer({ ...KEYS, drives });
  writeFileSync(formatOf(old), JSON.stringify({ version: '1', format: 'fs', fs: { version: '2' } }));
  rmSync(formatOf(faulty));
  mkdirSync(formatOf(faulty));
  await reports(
    server,
    `critical drives ${missing}: the drive is offline`,
    `critical drives ${empty}: the drive is unformatted`,
    `critical drives ${corrupt}: the drive is corrupt`,
    `critical drives ${twin}: the drive is a duplicate`,
    `critical drives ${old}: the drive is in an unknown state`,
    `critical drives ${faulty}: the drive is faulty`,
    `warning drives ${left}: the drive is misplaced`,
    `warning drives ${right}: the drive is misplaced`,
  );
});

it('doctor reports a damaged format.json, with a command that returns the drive to service', async () => {
  const drives = drivesNamed('corrupt', 4);
  await using server = await startServer({ ...KEYS, drives });
  writeFileSync(formatOf(drives[0]!), '{');
  await reports(server, `critical drives ${drives[0]}: the drive is corrupt`);
  await runFix(
    server,
    (await findings(server)).find(({ subject }) => subject === drives[0])!,
  );
  await expect
    .poll(async () => (await lines(server)).filter((line) => !line.includes('being rebuilt')), WAIT)
    .toEqual([]);
});

it(
  'doctor reports a drive that is being healed, and the loss of write quorum and read quorum',
  { tags: ['soak'] },
  async () => {
    const drives = drivesNamed('healing', 4);
    const [replaced = '', first = '', second = ''] = drives;
    let isInterrupted = false;
    // The heal would end at once, so two of the drives that it reads from are unplugged as it begins.
    const info = (message: string): void => {
      if (isInterrupted || !message.startsWith('healing drive')) return;
      isInterrupted = true;
      [first, second].forEach(unplug);
    };
    await using server = await startServer({ ...KEYS, drives, log: { ...silentLog, info } });
    await putObject(server);
    [first, second].forEach(unplug);
    await reports(server, 'critical quorum pool 1, set 1: the set is below write quorum: 2 of 4 drives are online');
    [first, second].forEach(plugIn);
    await expect.poll(() => lines(server), WAIT).toEqual([]);

    unplug(replaced);
    mkdirSync(replaced);
    await reports(
      server,
      `warning drives ${replaced}: the drive is being rebuilt`,
      'critical quorum pool 1, set 1: the set is below read quorum',
    );
  },
);

it('doctor reports a drive that lacks recent writes', async () => {
  const drives = drivesNamed('behind', 4);
  await using before = await startServer({ ...KEYS, drives });
  unplug(drives[0]!);
  // The server would create a missing directory again.
  writeFileSync(drives[0]!, '');
  await putObject(before);
  await before.close();
  rmSync(drives[0]!);
  plugIn(drives[0]!);

  // The server is read-only, because otherwise it would heal the drive before the check.
  await using readOnly = await startServer({ ...KEYS, drives, readOnly: true });
  await reports(readOnly, `warning drives ${drives[0]}: the drive is healing`);
  const finding = (await findings(readOnly)).find(({ subject }) => subject === drives[0])!;
  await readOnly.close();

  await using server = await startServer({ ...KEYS, drives });
  await runFix(server, finding);
  await expect.poll(() => lines(server), WAIT).toEqual([]);
});
