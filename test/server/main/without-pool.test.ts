/** `--without-pool` starts the server without a pool only if that pool has lost too many drives. */
import { rmSync } from 'node:fs';
import { expect, it } from 'vitest';

import { openServer } from '../../../src/server/main/server.js';
import { silentLog } from '../../../src/shared/base/index.js';
import { temporaryFolder } from '../../support/folders.js';

it('--without-pool is refused unless the pool has lost half of the drives of an erasure set', async () => {
  using folder = temporaryFolder('without-pool');
  const [kept, other] = [`${folder.toString()}/a{1...4}`, `${folder.toString()}/b{1...4}`];
  const serve = async (drives: readonly string[], more: object = {}): Promise<void> => {
    const keys = { accessKey: 'operator', secretKey: 'operator-secret' };
    const options = { ...keys, drives, address: '127.0.0.1:0', log: silentLog, allowRootDrive: true, ...more };
    await (await openServer(options)).close(5000);
  };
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
