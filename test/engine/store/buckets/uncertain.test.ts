/** A bucket must not be treated as missing while the drives that could have it do not respond. */
import { expect, it } from 'vitest';

import { bucketPresence } from '../../../../src/engine/store/buckets/presence.js';
import { storeOver } from '../../../support/drives/deployment.js';
import { BUCKET, TestSet } from '../../../support/drives/test-set.js';

it('creating a bucket fails, and keeps the settings of an existing bucket with that name, if no drive can report whether the bucket exists', async () => {
  await using testSet = await TestSet.begin(4);
  const store = storeOver(testSet.context);
  await store.makeBucket('locked', { objectLock: true });
  await store.idle();
  for (const drive of testSet.faulty) drive.misbehave('statVolume', { fail: 'drive-timeout' });
  await expect(store.makeBucket('locked', {})).rejects.toMatchObject({ code: 'write-quorum' });
  for (const drive of testSet.faulty) drive.behave();
  expect(await storeOver(testSet.context).bucketSettings('locked')).toMatchObject({ objectLockEnabled: true });
});

it('if one drive has a bucket and another lacks it, their heal journals settle whether it exists, and it is unknown if a journal is unreadable', async () => {
  await using testSet = await TestSet.begin(4);
  const { faulty, context } = testSet;
  const presence = (): Promise<string> =>
    bucketPresence(context.deployment.pools[0]!.sets[0]!, BUCKET, [faulty[0]!], [faulty[1]!]);
  await faulty[1]!.noteMissed([0], { volume: BUCKET, path: '' });
  expect(await presence()).toBe('absent');
  faulty[0]!.misbehave('missedBy', { fail: 'drive-timeout' });
  expect(await presence()).toBe('unknown');
});
