import { expect, it } from 'vitest';

import { gather } from '../../../src/server/events/targets/gather.js';

it('batches concurrent events, and retries them individually if the batch is rejected', async () => {
  const written: (readonly number[])[] = [];
  const write = gather<number>((items) => {
    written.push(items);
    return items.includes(3) ? Promise.reject(new Error('three')) : Promise.resolve();
  });
  await Promise.all([write(1), write(2)]);
  expect(await Promise.allSettled([write(3), write(4)])).toMatchObject([
    { status: 'rejected', reason: new Error('three') },
    { status: 'fulfilled' },
  ]);
  expect(written).toEqual([[1, 2], [3, 4], [3], [4]]);
});
