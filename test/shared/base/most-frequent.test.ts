import { expect, it } from 'vitest';

import { mostFrequent } from '../../../src/shared/base/index.js';

it('mostFrequent returns the first of the most frequent values', () => {
  expect(mostFrequent([2, 1, 3, 1, 3])).toBe(1);
  expect(mostFrequent([])).toBeUndefined();
});

it('mostFrequent counts values together if the key function gives them the same key', () => {
  const votes = [
    { set: 1, object: 'a' },
    { set: 2, object: 'b' },
    { set: 2, object: 'c' },
  ];
  expect(mostFrequent(votes, ({ set }) => set)).toBe(votes[1]);
});
