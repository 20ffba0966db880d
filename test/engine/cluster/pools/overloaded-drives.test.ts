/** A shortage of file descriptors or memory in the server must not change the state of any drive. */
import { mkdirSync, renameSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';

import { silentLog, StorageError, SystemClock, systemRandom } from '../../../../src/shared/base/index.js';
import { openDeployment, parseDriveArguments } from '../../../../src/engine/cluster/index.js';
import { DriveClaims } from '../../../../src/engine/drive/index.js';
import { systemHosts } from '../../../../src/shared/net/index.js';
import { driveAt } from '../../../support/doubles/kept-threads.js';
import { temporaryFolder } from '../../../support/folders.js';

/** A pool that has lost its fourth drive, so that each check looks at all drives again. */
async function openDegraded() {
  const root = temporaryFolder('overload');
  const folders = [1, 2, 3, 4].map((number) => join(String(root), `d${number}`));
  for (const folder of folders) mkdirSync(folder);
  const listen = { host: undefined, port: 9000 };
  const claims = new DriveClaims(silentLog);
  const opened = await openDeployment({
    layouts: (await parseDriveArguments(folders, { listen, hosts: systemHosts })).pools,
    openDrive: ({ path }) => driveAt(path),
    makeFolder: () => Promise.resolve(),
    removeFolder: () => Promise.resolve(),
    allowRootDrive: true,
    claims,
    clock: new SystemClock(),
    random: systemRandom,
    log: silentLog,
    monitor: { intervalMs: 1000, schedule: () => () => {} },
  });
  onTestFinished(async () => {
    await opened.close();
    root[Symbol.dispose]();
  });
  renameSync(folders[3]!, `${folders[3]}-away`);
  const set = opened.deployment.pools[0]!.sets[0]!;
  return { opened, claims, set, drive: set.drives[0]! };
}

const INTACT = { condition: 'ok', isOnline: true, isHealing: false };

it.each(['out-of-files', 'out-of-memory', 'drive-timeout'] as const)(
  'a drive whose healing tracker cannot be read (%s) is not reported as healing, and is not trusted as proof that an object is absent',
  async (code) => {
    const { opened, set, drive } = await openDegraded();
    const read = vi.spyOn(drive, 'readFile').mockRejectedValue(new StorageError(code, 'overloaded'));
    await opened.checkDrives();
    expect(opened.statuses()[0]).toMatchObject(INTACT);
    expect(set.isHealing(drive)).toBe(true);
    read.mockRestore();
    await opened.checkDrives();
    expect(set.isHealing(drive)).toBe(false);
  },
);

it('a healing drive stays healing while its tracker cannot be read', async () => {
  const { opened, set, drive } = await openDegraded();
  set.setHealing(drive, true);
  vi.spyOn(drive, 'readFile').mockRejectedValue(new StorageError('out-of-files', 'overloaded'));
  await opened.checkDrives();
  expect(opened.statuses()[0]).toMatchObject({ isHealing: true });
});

it('a drive in use stays online if the server cannot check again that no other server uses it', async () => {
  const { opened, claims } = await openDegraded();
  vi.spyOn(claims, 'acquire').mockRejectedValue(new StorageError('out-of-files', 'overloaded'));
  await opened.checkDrives();
  expect(opened.statuses()[0]).toMatchObject(INTACT);
});
