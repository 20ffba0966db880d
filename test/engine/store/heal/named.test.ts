import { expect, it } from 'vitest';
import { BUCKET, TestSet } from '../../../support/drives/test-set.js';
import { healingOf } from '../../../support/drives/healing-setup.js';

it.each([
  ['live-1', ['live-1', 'live-1/a']],
  ['live-1/', ['live-1/a']],
  ['live-10', ['live-10/b']],
  ['live', ['live-1', 'live-1/a', 'live-10/b']],
])(
  'a recursive heal selects the named key and the keys below it, and treats the name as a prefix only if no such key or directory exists: %s',
  async (prefix, looked) => {
    await using testSet = await TestSet.begin(4);
    for (const key of ['live-1', 'live-1/a', 'live-10/b', 'other']) await testSet.put(key, Buffer.from(key));
    const keys: string[] = [];
    const options = { recursive: true, isDryRun: true, scan: 'normal', remove: false } as const;
    for await (const { type, object } of healingOf(testSet).heal({ bucket: BUCKET, prefix }, options))
      if (type === 'object') keys.push(object);
    expect(keys.sort()).toEqual(looked);
  },
);
