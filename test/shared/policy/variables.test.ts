import { expect, it } from 'vitest';

import { substituted } from '../../../src/shared/policy/variables.js';

const conditionValues = (name: string): string[] | undefined => (name === 'username' ? ['ada'] : undefined);

it('a policy variable is substituted even after 100,000 unclosed variable openings', () => {
  const unclosed = '${'.repeat(100_000);
  expect(
    substituted(`${unclosed}\${aws:username}/${unclosed}`, { rules: 'aws', conditionValues, budget: { steps: 1e6 } }),
  ).toBe(`${unclosed}ada/${unclosed}`);
});

it('substituting variables costs one budget step for each character, and yields nothing if the budget is too small', () => {
  const text = `${'a'.repeat(1000)}\${aws:username}`;
  const within = (steps: number): unknown => substituted(text, { rules: 'aws', conditionValues, budget: { steps } });
  expect([within(text.length), within(text.length - 1)]).toEqual([`${'a'.repeat(1000)}ada`, undefined]);
});
