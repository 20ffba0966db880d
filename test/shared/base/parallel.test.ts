import { setImmediate } from 'node:timers/promises';
import { expect, it } from 'vitest';

import { mapParallel } from '../../../src/shared/base/index.js';

it('a parallel map returns results in input order and runs no more tasks than the limit', async () => {
  let [running, most] = [0, 0];
  const results = await mapParallel([5, 1, 3, 0, 2], 2, async (turns) => {
    most = Math.max(most, ++running);
    for (let turn = 0; turn < turns; turn++) await setImmediate();
    running--;
    return turns * 10;
  });
  expect({ results, most }).toEqual({ results: [50, 10, 30, 0, 20], most: 2 });
});
