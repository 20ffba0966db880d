import { expect, it } from 'vitest';

import { decide, EvaluationBudget, narrowingsOf, parsePolicy, validatePolicy } from '../../../src/iam/index.js';

const ALLOW = { Effect: 'Allow', Action: 's3:*', Resource: '*' };
const many = <T>(length: number, make: (index: number) => T): T[] => Array.from({ length }, (_, index) => make(index));

/** The decisions of one request for 100 keys, and the steps that they took. */
function decideMany(Statement: readonly object[]): { readonly decisions: ReadonlySet<string>; readonly spent: number } {
  const policy = parsePolicy({ Statement });
  const budget = new EvaluationBudget();
  const referer = ['a'.repeat(8000)];
  const decisions = many(100, (index) =>
    decide([policy], {
      action: 's3:DeleteObject',
      bucket: 'b1999',
      key: `${index}`,
      conditionValues: () => referer,
      budget,
    }),
  );
  return { decisions: new Set(decisions), spent: budget.spent };
}

const like = (operator: string, values: string[]): object => ({ Condition: { [operator]: { 'aws:Referer': values } } });

it.each([
  ['a long pattern', like('StringLike', [`*${'a'.repeat(1800)}b*`])],
  [
    'many patterns',
    like(
      'StringLike',
      many(200, (index) => `*?${index}*`),
    ),
  ],
  ['many values in any case', like('StringEqualsIgnoreCase', many(200, String))],
  ['many variables', { Resource: `arn:aws:s3:::${'${aws:Referer}'.repeat(130)}` }],
])('denies a request within the budget if a Deny has %s', (_, costly) => {
  const { decisions, spent } = decideMany([ALLOW, { ...ALLOW, Effect: 'Deny', ...costly }]);
  expect(decisions).toContain('denied');
  expect(spent).toBeLessThan(7_000_000);
});

it('decides and analyzes a policy for 2,000 buckets within the budget', () => {
  const Resource = many(2000, (index) => [`arn:aws:s3:::b${index}`, `arn:aws:s3:::b${index}/*`]).flat();
  const document = validatePolicy({ Statement: [{ ...ALLOW, Resource }] });
  expect(decideMany(document.Statement).decisions).toEqual(new Set(['allowed']));
  expect(narrowingsOf(document)).toEqual([]);
});

it.each([
  ['elements', { Statement: [{ ...ALLOW, Resource: many(30_000, () => '*') }] }],
  ['nested too deeply', JSON.parse(`${'{"a":'.repeat(1000)}1${'}'.repeat(1000)}`) as unknown],
  ['actions with wildcards', { Statement: many(1001, () => ALLOW) }],
  ['longer than', Buffer.alloc(2 * 1024 * 1024, ' ')],
])('refuses a policy past a limit: %s', (message, input) => {
  expect(() => validatePolicy(input)).toThrow(message);
});
