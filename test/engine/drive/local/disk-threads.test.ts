import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { DiskThreads, LocalDrive } from '../../../../src/engine/drive/index.js';

it('drives that share the threads of one disk respond independently, including drives that did not exist or were not listed at the start', async () => {
  const root = mkdtempSync(join(tmpdir(), 'mts-disk-'));
  const [there, later, guest] = ['there', 'later/deep', 'guest'].map((name) => join(root, name)) as [
    string,
    string,
    string,
  ];
  mkdirSync(there);
  const threads = await DiskThreads.of([there, later]);
  for (const path of [later, guest]) mkdirSync(path, { recursive: true });
  const drives = [there, later, guest].map(
    (path) => new LocalDrive(path, { startThread: (data) => threads.start(data) }),
  );
  for (const [i, drive] of drives.entries()) await drive.makeVolume(`volume-${i}`);
  for (const [i, drive] of drives.entries()) {
    expect((await drive.listVolumes()).map(({ name }) => name)).toEqual([`volume-${i}`]);
    await drive.close();
  }
  rmSync(root, { recursive: true });
});
