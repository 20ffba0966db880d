import { expect, it } from 'vitest';

import { Slots } from '../../../src/shared/base/index.js';

it('a concurrency limiter refuses a task when the queue is full, and accepts one again afterwards', async () => {
  const slots = new Slots(1, { waitingMax: 2, refusal: () => new Error('busy') });
  const results = await Promise.allSettled([1, 2, 3, 4].map((value) => slots.run(() => Promise.resolve(value))));
  expect(results.map(({ status }) => status)).toEqual(['fulfilled', 'fulfilled', 'fulfilled', 'rejected']);
  expect(slots.isIdle).toBe(true);
  expect(await slots.run(() => Promise.resolve(5))).toBe(5);
});

it('a concurrency limiter starts waiting tasks by priority, and in order of arrival within one', async () => {
  const slots = new Slots(1);
  const started: number[] = [];
  await Promise.all([2, 1, 0, 1, 0].map((priority, i) => slots.run(() => Promise.resolve(started.push(i)), priority)));
  expect(started).toEqual([0, 2, 4, 1, 3]);
});
