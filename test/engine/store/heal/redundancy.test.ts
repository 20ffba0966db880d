import { expect, it } from 'vitest';

import { TestSet, content } from '../../../support/drives/test-set.js';

it.each([
  { storageClass: 'REDUCED_REDUNDANCY', fail: 'drive-not-found', heals: ['key'] },
  { storageClass: 'REDUCED_REDUNDANCY', fail: 'drive-full', heals: [] },
  { storageClass: 'STANDARD', fail: 'drive-not-found', heals: [] },
] as const)(
  'a PUT waits for an immediate heal only if a drive went offline and left it without a spare shard: $storageClass, $fail',
  async ({ storageClass, fail, heals }) => {
    await using testSet = await TestSet.begin(4);
    const healed: string[] = [];
    const healNow = async (_: unknown, __: string, path: string): Promise<void> => {
      await new Promise(setImmediate);
      healed.push(path);
    };
    testSet.context = { ...testSet.context, notices: { ...testSet.context.notices, healNow } };
    testSet.faulty[1]!.misbehave('writePart', { fail });
    await testSet.put('key', content(700_000), { storageClass });
    expect(healed).toEqual(heals);
  },
);
