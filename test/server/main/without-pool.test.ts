/** A server starts without one of its pools only with `--without-pool`, and only if that pool has lost too many drives. */
import { mkdirSync, readFileSync, renameSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { expect, it } from 'vitest';

import { openServer } from '../../../src/server/main/server.js';
import { silentLog } from '../../../src/shared/base/index.js';
import { decodeFormatJson, encodeHealingTracker, newHealingTracker } from '../../../src/shared/format/index.js';
import { temporaryFolder } from '../../support/folders.js';

async function serve(drives: readonly string[], more: object = {}): Promise<void> {
  const keys = { accessKey: 'operator', secretKey: 'operator-secret' };
  const options = { ...keys, drives, address: '127.0.0.1:0', log: silentLog, allowRootDrive: true, ...more };
  await (await openServer(options)).close(5000);
}

it('--without-pool is refused unless the pool has lost half of the drives of an erasure set', async () => {
  using folder = temporaryFolder('without-pool');
  const [kept, other] = [`${folder.toString()}/a{1...4}`, `${folder.toString()}/b{1...4}`];
  const without = { withoutPools: [other] };
  await serve([kept, other]);
  await expect(serve([kept], without)).rejects.toThrow('is not lost: 4 of its 4 drives');
  await serve([kept], { ...without, isReadOnly: true });
  rmSync(`${folder.toString()}/b1`, { recursive: true });
  await expect(serve([kept], without)).rejects.toThrow('is not lost: 3 of its 4 drives');
  rmSync(`${folder.toString()}/b2`, { recursive: true });
  await serve([kept], without);
  await serve([kept]);
});

it('a server does not start while its only readable drives are being rebuilt and lack the pool list', async () => {
  using folder = temporaryFolder('without-pool');
  const [kept, other] = [`${folder.toString()}/a{1...4}`, `${folder.toString()}/b{1...4}`];
  const system = (drive: number): string => `${folder.toString()}/a${drive}/.minio.sys`;
  await serve([kept, other]);
  for (const drive of [1, 2]) {
    const { driveId } = decodeFormatJson(readFileSync(`${system(drive)}/format.json`));
    const place = { poolIndex: 0, setIndex: 0, slot: drive - 1, path: '', endpoint: '' };
    const tracker = newHealingTracker({ ...place, driveId, startedNs: 1n });
    mkdirSync(`${system(drive)}/buckets`, { recursive: true });
    writeFileSync(`${system(drive)}/buckets/.healing.bin`, encodeHealingTracker(tracker));
    rmSync(`${system(drive)}/pool.bin`, { recursive: true });
  }
  // A symbolic link to itself makes reads fail, as a failing disk does.
  for (const drive of [3, 4]) {
    renameSync(`${system(drive)}/format.json`, `${system(drive)}/format.saved`);
    symlinkSync('format.json', `${system(drive)}/format.json`);
  }
  await expect(serve([kept])).rejects.toThrow(`too many of the drives of "${kept}" are offline or being rebuilt`);

  for (const drive of [3, 4]) renameSync(`${system(drive)}/format.saved`, `${system(drive)}/format.json`);
  await expect(serve([kept])).rejects.toThrow(`one is missing: "${other}"`);
  await serve([kept, other]);
});
