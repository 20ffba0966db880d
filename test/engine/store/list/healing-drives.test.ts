import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';

import { listObjects } from '../../../../src/engine/store/list/list.js';
import { markLate } from '../../../../src/engine/store/read/late-drives.js';
import { BUCKET, TestSet, content } from '../../../support/drives/test-set.js';

it('a listing does not rely only on drives that are being rebuilt', async () => {
  await using testSet = await TestSet.begin(4);
  await testSet.put('key', content(5000));
  await testSet.idle();
  const { deployment } = testSet.context;
  for (const slot of [0, 1]) {
    rmSync(join(testSet.paths[slot]!, BUCKET, 'key'), { recursive: true });
    deployment.pools[0]!.sets[0]!.setHealing(testSet.faulty[slot]!, true);
  }
  const complete = testSet.faulty.slice(2);
  const page = { prefix: '', delimiter: '', after: '', limit: 1000, mayHoldDeleteMarkers: false };
  const keys = async (): Promise<string[]> =>
    (await listObjects(deployment, BUCKET, page)).objects.map(({ key }) => key);

  for (const drive of complete) markLate(drive, new Promise(() => {}));
  expect(await keys()).toEqual(['key']);

  for (const drive of complete) drive.misbehave('walk', { fail: 'drive-timeout' });
  await expect(keys()).rejects.toMatchObject({ code: 'read-quorum' });

  for (const drive of complete) drive.pretend('offline');
  await expect(keys()).rejects.toMatchObject({ code: 'read-quorum' });
});

it('a listing waits for slow drives that no other drive can replace', async () => {
  await using testSet = await TestSet.begin(4);
  await testSet.put('key', content(5000));
  await testSet.idle();
  testSet.faulty[0]!.pretend('offline');
  for (const drive of testSet.faulty) drive.misbehave('walk', { delayMs: 2500 }, 1);
  const page = { prefix: '', delimiter: '', after: '', limit: 1000, mayHoldDeleteMarkers: false };
  expect((await listObjects(testSet.context.deployment, BUCKET, page)).objects).toMatchObject([{ key: 'key' }]);
});
