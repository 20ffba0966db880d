import { expect, it } from 'vitest';

import { substituted } from '../../../src/iam/policy/conditions.js';

const facts = (name: string): string[] | undefined => (name === 'username' ? ['ada'] : undefined);

it('substitutes a variable that follows any number of unclosed ones', () => {
  const unclosed = '${'.repeat(100_000);
  expect(substituted(`${unclosed}\${aws:username}/${unclosed}`, facts)).toBe(`${unclosed}ada/${unclosed}`);
});
