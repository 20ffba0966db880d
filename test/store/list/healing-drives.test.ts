import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';

import { listObjects } from '../../../src/store/list/list.js';
import { markLate } from '../../../src/store/read/late-drives.js';
import { BUCKET, Life, content } from '../life.js';

it('a listing does not rely only on drives that are being rebuilt', async () => {
  await using life = await Life.begin(4);
  await life.put('key', content(5000));
  await life.idle();
  const { deployment } = life.context;
  for (const slot of [0, 1]) {
    rmSync(join(life.paths[slot]!, BUCKET, 'key'), { recursive: true });
    deployment.pools[0]!.sets[0]!.setHealing(life.naughty[slot]!, true);
  }
  const complete = life.naughty.slice(2);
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
