import { existsSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { cp, mkdir, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';

import { silentLog } from '../../../../src/shared/base/index.js';
import { DriveClaims, type Drive } from '../../../../src/engine/drive/index.js';
import { driveAt } from '../../../support/doubles/kept-threads.js';

let root: string;
let drives: Drive[];
const path = (name: string): string => join(root, name);
const open = (name: string): Drive => {
  const drive = driveAt(path(name));
  drives.push(drive);
  return drive;
};
const note = 'd/.minio.sys/mts/served-by.json';

beforeEach(async () => {
  root = mkdtempSync(join(tmpdir(), 'mts-claims-test-'));
  drives = [];
  await mkdir(path('d/.minio.sys/mts'), { recursive: true });
});
afterEach(async () => {
  await Promise.all(drives.map((drive) => drive.close()));
  rmSync(root, { recursive: true, force: true });
});

describe.runIf(process.platform === 'linux')('a drive that is in use', () => {
  it('is refused to other servers, by any path, until it is released', async () => {
    const first = new DriveClaims(silentLog);
    const drive = open('d');
    await first.acquire(drive);
    await first.recordOwner(drive);
    await first.acquire(drive);
    symlinkSync(path('d'), path('link'));
    const second = new DriveClaims(silentLog);
    await expect(second.acquire(open('link'))).rejects.toThrow(
      new RegExp(`drive .*link is already in use by process ${process.pid}`),
    );
    await first.release([drive]);
    expect(existsSync(path(note))).toBe(false);
    const link = open('link');
    await second.acquire(link);
    await second.release([link]);
  });

  it('does not prevent another server from using a copy of that drive', async () => {
    const first = new DriveClaims(silentLog);
    const drive = open('d');
    await first.acquire(drive);
    await first.recordOwner(drive);
    await cp(path('d'), path('copy'), { recursive: true });
    const second = new DriveClaims(silentLog);
    const copy = open('copy');
    await second.acquire(copy);
    await Promise.all([first.release([drive]), second.release([copy])]);
  });

  it('by a server in another Linux namespace is refused to a second server while the first still responds', async () => {
    writeFileSync(path(note), JSON.stringify({ token: 't', host: 'elsewhere', process: 7, boot: 'b', network: 'n' }));
    const answering = setInterval(() => void rm(path('d/.minio.sys/mts/knock'), { force: true }), 50);
    try {
      await expect(new DriveClaims(silentLog).acquire(open('d'))).rejects.toThrow(/by process 7 on elsewhere/);
    } finally {
      clearInterval(answering);
    }
  });
});
