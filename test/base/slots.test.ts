import { expect, it } from 'vitest';

import { Slots } from '../../src/base/index.js';

it('refuses a task when the queue is full, and accepts one again afterwards', async () => {
  const slots = new Slots(1, { waitingMax: 2, refusal: () => new Error('busy') });
  const results = await Promise.allSettled([1, 2, 3, 4].map((value) => slots.run(() => Promise.resolve(value))));
  expect(results.map(({ status }) => status)).toEqual(['fulfilled', 'fulfilled', 'fulfilled', 'rejected']);
  expect(slots.isIdle).toBe(true);
  expect(await slots.run(() => Promise.resolve(5))).toBe(5);
});
