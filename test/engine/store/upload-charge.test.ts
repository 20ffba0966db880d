import { beforeEach, expect, it } from 'vitest';

import { chargeUpload, stripedNeeds } from '../../../src/engine/store/encode/upload-charge.js';
import { charges } from '../../../src/shared/base/index.js';

const NAMED = { bucket: 'bkt', key: 'key' };
const NEEDS = stripedNeeds(4, undefined);
const { buffers, partFiles } = charges;

// Earlier test files in this process may have changed the limits. Uploads on simulated nodes that crashed may also
// still count against those limits.
beforeEach(() => {
  const { waitMs } = charges;
  const saved = [buffers, partFiles].map((allowance) => ({ allowance, max: allowance.max, used: allowance.used }));
  for (const { allowance, used } of saved) allowance.add(-used);
  return () => {
    charges.waitMs = waitMs;
    for (const { allowance, max, used } of saved) {
      allowance.max = max;
      allowance.add(used);
    }
  };
});

it.each([
  ['out-of-files', partFiles],
  ['out-of-memory', buffers],
] as const)(
  'an exhausted memory budget makes an upload wait, and refuses it with %s at the deadline',
  async (code, allowance) => {
    const release = await chargeUpload(NEEDS, NAMED, undefined);
    const used = (allowance.max = allowance.used);
    charges.waitMs = 1;
    await expect(chargeUpload(NEEDS, NAMED, undefined)).rejects.toMatchObject({ code });
    // The server's own documents never wait.
    (await chargeUpload(NEEDS, { bucket: '.minio.sys', key: 'config' }, undefined))();

    charges.waitMs = 600_000;
    const client = new AbortController();
    const [abandoned, patient] = [chargeUpload(NEEDS, NAMED, client.signal), chargeUpload(NEEDS, NAMED, undefined)];
    expect(charges.waitingCount).toBe(2);
    client.abort();
    await expect(abandoned).rejects.toMatchObject({ code: 'aborted' });
    release();
    release();
    expect([allowance.used, charges.waitingCount]).toEqual([used, 0]);
    (await patient)();
  },
);

it('concurrent archive uploads do not use up the limit of open files that the extraction of their own entries needs', async () => {
  partFiles.max = 2 * NEEDS.files;
  const extract = async (): Promise<void> => {
    const release = await chargeUpload({ ...NEEDS, startsOthers: true }, NAMED, undefined);
    (await chargeUpload(NEEDS, NAMED, undefined))();
    release();
  };
  await Promise.all(Array.from({ length: 10 }, extract));
  expect(partFiles.used).toBe(0);
});
