import { expect, it } from 'vitest';

import type { ErasureSet } from '../../../../src/engine/cluster/index.js';
import { HealQueue, type HealPriority } from '../../../../src/engine/store/repair/heal-queue.js';

const SET = {} as ErasureSet;

it('the heal queue runs the most urgent heals first, up to the concurrency limit, and separately for each set', async () => {
  const queue = new HealQueue(1);
  const order: string[] = [];
  let release: () => void = () => undefined;
  const first = queue.run(SET, 'scanner', () => new Promise<void>((resolve) => (release = resolve)));
  const rest = (['scanner', 'drive', 'journal', 'read', 'system', 'read'] as HealPriority[]).map((priority, i) =>
    queue.run(SET, priority, () => Promise.resolve(order.push(`${priority} ${i}`))),
  );
  await queue.run({} as ErasureSet, 'scanner', () => Promise.resolve(order.push('another set')));
  expect(order).toEqual(['another set']);
  release();
  await Promise.all([first, ...rest]);
  expect(order.slice(1)).toEqual(['system 4', 'read 3', 'read 5', 'journal 2', 'drive 1', 'scanner 0']);
});

it('the heal queue continues after a failure, and rejects waiters when it is closed', async () => {
  const queue = new HealQueue(1);
  await expect(queue.run(SET, 'read', () => Promise.reject(new Error('broken')))).rejects.toThrow('broken');
  let release: () => void = () => undefined;
  const running = queue.run(SET, 'read', () => new Promise<string>((resolve) => (release = () => resolve('done'))));
  const waiting = queue.run(SET, 'read', () => Promise.resolve('never'));
  queue.close();
  await expect(waiting).rejects.toMatchObject({ code: 'aborted' });
  await expect(queue.run(SET, 'system', () => Promise.resolve('never'))).rejects.toMatchObject({ code: 'aborted' });
  release();
  expect(await running).toBe('done');
});
