import { setImmediate } from 'node:timers/promises';
import { expect, it } from 'vitest';

import { reportInOrder } from '../../../src/cli/framework/objects/in-order.js';

/** Later items end sooner than earlier ones. */
async function run({ failsAt = -1, listingFailsAt = -1 }) {
  const [changed, reported]: [number[], number[]] = [[], []];
  async function* listing(): AsyncGenerator<number, void> {
    for (let item = 0; item < 200; item++)
      yield await (item === listingFailsAt ? Promise.reject(new Error('listing')) : item);
  }
  const work = async (item: number) => {
    for (let turns = 5 - (item % 5); turns > 0; turns--) await setImmediate();
    if (item === failsAt) throw new Error('request');
    changed.push(item);
    return (): void => void reported.push(item);
  };
  const error = await reportInOrder(listing(), work, () => undefined).catch(({ message }: Error) => message);
  expect(reported).toEqual(changed.toSorted((a, b) => a - b));
  return { error, changed };
}

it('processing a listing runs the requests concurrently, and reports them in the order of the listing', async () => {
  const { error, changed } = await run({});
  expect([error, changed.length, changed[0]]).toEqual([undefined, 200, 4]);
});

it.each([
  ['request', { failsAt: 20 }],
  ['listing', { listingFailsAt: 20 }],
])(
  'processing a listing stops after a failed %s, and still reports every change that was already made',
  async (message, failure) => {
    const { error, changed } = await run(failure);
    expect([error, changed.length < 40]).toEqual([message, true]);
  },
);
