// @module-tag long
import { expect, it } from 'vitest';
import {
  decide,
  EvaluationBudget,
  narrowingsOf,
  parsePolicy,
  validatePolicy,
} from '../../../src/shared/policy/index.js';

const ALLOW = { Effect: 'Allow', Action: 's3:*', Resource: '*' };
const many = <T>(length: number, make: (index: number) => T): T[] => Array.from({ length }, (_, index) => make(index));

/** The decisions of one request for 100 keys. */
function decideMany(Statement: readonly object[], budget = new EvaluationBudget()): ReadonlySet<string> {
  const policy = parsePolicy({ Statement });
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
  return new Set(decisions);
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
])('policy evaluation fails with the name of the limit if a Deny has %s', (_, costly) => {
  const budget = new EvaluationBudget();
  expect(() => decideMany([ALLOW, { ...ALLOW, Effect: 'Deny', ...costly }], budget)).toThrow('policy evaluation limit');
  expect(budget.spent).toBeLessThan(7_000_000);
});

it('policy evaluation refuses even the cheapest decision once a request has exceeded its budget', () => {
  const budget = new EvaluationBudget();
  const exceed = (): number => budget.run([], 0, (left) => (left.steps = -1));
  expect(exceed).toThrow('policy evaluation limit');
  expect(() => decideMany([ALLOW], budget)).toThrow('policy evaluation limit');
});

it('policy evaluation decides and analyzes a policy for 2,000 buckets within the budget', () => {
  const Resource = many(2000, (index) => [`arn:aws:s3:::b${index}`, `arn:aws:s3:::b${index}/*`]).flat();
  const document = validatePolicy({ Statement: [{ ...ALLOW, Resource }] });
  expect(decideMany(document.Statement)).toEqual(new Set(['allowed']));
  expect(narrowingsOf(document)).toEqual([]);
});

it.each([
  ['elements', { Statement: [{ ...ALLOW, Resource: many(30_000, () => '*') }] }],
  ['nested too deeply', JSON.parse(`${'{"a":'.repeat(1000)}1${'}'.repeat(1000)}`) as unknown],
  ['actions with wildcards', { Statement: many(1001, () => ALLOW) }],
  ['longer than', Buffer.alloc(2 * 1024 * 1024, ' ')],
])(
  'policy validation refuses a policy that exceeds a limit of size, depth or wildcard actions: %s',
  (message, input) => {
    expect(() => validatePolicy(input)).toThrow(message);
  },
);

const tenant = (index: number): string =>
  `warehouse/customer-exports/region-europe/tenant-${String(index).padStart(4, '0')}`;
const folders = (pattern: (index: number) => string): object[] => [
  { ...ALLOW, Resource: many(2000, (index) => `arn:aws:s3:::${pattern(index)}`) },
];

it.each([
  ['folders', folders((index) => `data/${tenant(index)}/*`)],
  ['folders in any bucket', folders((index) => `*/${tenant(index)}/*`)],
  ['wildcards in the middle', folders((index) => `data/*/tenant-${index}/*.csv`)],
  ['variables', folders((index) => `data/\${aws:username}/*/tenant-${index}/*`)],
  ['statements', many(900, (index) => ({ ...ALLOW, Resource: `arn:aws:s3:::data/${tenant(index + 1100)}/*` }))],
  [
    'condition values',
    [
      {
        ...ALLOW,
        ...like(
          'StringNotLike',
          many(2000, (index) => `https://*.site-${index}.example/*`),
        ),
      },
    ],
  ],
])(
  'a policy with many %s can be evaluated repeatedly for the longest key without exhausting the evaluation budget',
  (_, statements) => {
    const Statement = [...statements, { ...ALLOW, Effect: 'Deny', Resource: 'arn:aws:s3:::other/*' }];
    const policy = parsePolicy(validatePolicy({ Statement }));
    const values: Record<string, string[]> = {
      username: ['warehouse'],
      versionid: ['v'],
      Referer: ['https://www.example.com/'],
    };
    const key = `${tenant(1999)}/${'year=2026/month=01/'.repeat(50)}part.csv`;
    const budget = new EvaluationBudget();
    // By this many steps, decisions that exceeded their own allowance would have used up the request's shared reserve.
    for (let count = 0; count < 1000 && budget.spent < 10_000_000; count++)
      expect(
        decide([policy], {
          action: 's3:DeleteObject',
          bucket: 'data',
          key,
          conditionValues: (name) => values[name],
          budget,
        }),
      ).toBe('allowed');
  },
);
