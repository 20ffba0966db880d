// @module-tag long
/** The modes of the directories on a drive, and the `permissions` check of `mts doctor`. */
import { randomBytes } from 'node:crypto';
import { chmodSync, existsSync, mkdirSync, readdirSync, renameSync, rmSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';

import { startServer } from '../../src/server/main/start-server.js';
import { runMts } from '../support/clients/mts.js';
import { findingsOf, KEYS, runFix, WAIT } from '../support/clients/run-doctor.js';
import { clientOf } from '../support/clients/tiers.js';
import { temporaryFolder } from '../support/folders.js';
import { reservePort } from '../support/ports.js';
import { ServerProcess } from '../support/servers/server-process.js';

/** Sets the umask until the test ends. Child processes inherit it. */
function setUmask(mask: number): void {
  const before = process.umask(mask);
  onTestFinished(() => void process.umask(before));
}

const modeOf = (path: string): string => (statSync(path).mode & 0o777).toString(8);

/** The paths of a stopped server's directories, including the drives' own, by mode. */
function directoriesByMode(drives: readonly string[]): Record<string, string[]> {
  const found: Record<string, string[]> = {};
  for (const drive of drives)
    for (const name of ['', ...readdirSync(drive, { recursive: true, encoding: 'utf8' })]) {
      const path = join(drive, name);
      if (statSync(path, { throwIfNoEntry: false })?.isDirectory() === true) (found[modeOf(path)] ??= []).push(path);
    }
  return found;
}

it.each([
  { umask: '000', mode: '770' },
  { umask: '022', mode: '750' },
])(
  'the server creates every directory of a drive with the mode $mode under the umask $umask',
  async ({ umask, mode }) => {
    using folder = temporaryFolder('modes');
    setUmask(Number.parseInt(umask, 8));
    const at = (name: string): string => join(String(folder), name);
    const drives = [1, 2, 3, 4].map((number) => at(`parent/drive${number}`));
    const expected = { [mode]: expect.any(Array) as unknown };
    await using server = await ServerProcess.start(drives, {
      MINIO_CI_CD: 'on',
      MINIO_AUDIT_WEBHOOK_ENABLE: 'on',
      MINIO_AUDIT_WEBHOOK_ENDPOINT: `http://127.0.0.1:${await reservePort()}`,
    });
    const s3 = clientOf({ url: server.url, ...KEYS });
    onTestFinished(() => s3.transport.close());
    await s3.createBucket('data');
    await s3.put('data', 'a/b/large', randomBytes(1024 * 1024));
    await s3.request({ method: 'POST', bucket: 'data', key: 'upload', query: { uploads: '' } });
    await server.mts('admin', 'user', 'add', 'srv', 'ada', 'ada-secret');
    // The drive is created and healed again.
    renameSync(at('parent/drive4'), at('lost'));
    await s3.put('data', 'missed', Buffer.from('x'));
    await expect.poll(() => existsSync(at('parent/drive4/data/a/b/large/xl.meta')), WAIT).toBe(true);
    await server.end();
    expect(directoriesByMode(drives)).toEqual(expected);
    // The parent directory gets the ordinary mode, because it may also hold other users' drives.
    expect(modeOf(at('parent'))).toBe((0o777 & ~Number.parseInt(umask, 8)).toString(8));

    expect(await runMts(['convert', at('parent/drive{1...4}'), at('converted')], {})).toMatchObject({ code: 0 });
    rmSync(at('parent/drive4/.minio.sys'), { recursive: true });
    const rebuild = ['format', 'rebuild', '--yes', at('parent/drive4'), '--from', at('parent/drive{1...4}')];
    expect(await runMts(rebuild, { MINIO_CI_CD: 'on' })).toMatchObject({ code: 0 });
    expect(directoriesByMode([at('converted'), at('parent/drive4')])).toEqual(expected);
  },
);

it('doctor names the directories that other users can enter, until its suggested command has run', async () => {
  using folder = temporaryFolder('modes');
  const drive = join(String(folder), 'a drive');
  mkdirSync(drive);
  chmodSync(drive, 0o755);
  await using server = await startServer({ drives: [drive], ...KEYS });
  const s3 = clientOf(server);
  onTestFinished(() => s3.transport.close());
  await s3.createBucket('data');
  const findings = async (): ReturnType<typeof findingsOf> =>
    (await findingsOf(server)).filter(({ check }) => check === 'permissions');
  // The mode of an existing drive directory, such as a mount point, is not changed. It exposes only the bucket names.
  expect([modeOf(drive), await findings()]).toEqual(['755', []]);

  chmodSync(join(drive, 'data'), 0o755);
  expect(await findings()).toMatchObject([{ subject: drive, problem: expect.stringMatching(/ in data$/) as string }]);
  chmodSync(join(drive, '.minio.sys'), 0o711);
  const found = await findings();
  expect(found).toMatchObject([{ problem: expect.stringMatching(/ in \.minio\.sys, data$/) as string }]);
  await runFix(server, found[0]!);
  expect([modeOf(drive), await findings()]).toEqual(['750', []]);
});
