/** Decisions on the server and on KMS keys, policy variables, and the explanation of a decision. */
import { expect, it } from 'vitest';

import { evaluate } from '../../../src/shared/policy/decide.js';
import {
  citedStatement,
  decide,
  explain,
  isExplicitDenial,
  ROOT_RESULT,
  type Rules,
} from '../../../src/shared/policy/index.js';
import { parseStoredPolicy } from '../../../src/shared/policy/policy.js';

const [S3, KMS] = ['arn:aws:s3:::', 'arn:minio:kms:::'];
const conditionValues = (name: string): string[] | undefined => (name === 'username' ? ['ada'] : undefined);

function isAllowed(statements: object, action: string, path: string, rules: Rules = 'aws'): boolean {
  const Statement = [statements].flat().map((statement: object) => ({ Effect: 'Allow', ...statement }));
  const [bucket = '', key = ''] = path.split(/\/(.*)/);
  return decide([parseStoredPolicy({ Statement })], { action, bucket, key, conditionValues }, rules) === 'allowed';
}

const ADMINISTRATOR = { Action: '*', Resource: '*' };
const allBut = (NotResource: string[]): object[] => [ADMINISTRATOR, { Effect: 'Deny', NotAction: 's3:*', NotResource }];

it.each<[object, string, string, boolean]>([
  [{ Action: 'admin:SetBucketQuota', Resource: [`${S3}a`, `${S3}b`] }, 'admin:SetBucketQuota', 'a', true],
  [{ Action: 'admin:SetBucketQuota', Resource: `${S3}a` }, 'admin:SetBucketQuota', 'b', false],
  [{ Action: ['s3:GetObject', 'admin:Heal'], Resource: `${S3}a` }, 'admin:Heal', '', false],
  [{ Action: '*', Resource: [`${S3}a`, `${S3}*`] }, 'admin:Heal', '', true],
  [{ Action: '*', Resource: `${KMS}*` }, 'admin:Heal', '', false],
  [{ Action: '*', NotResource: `${S3}a` }, 'admin:Heal', '', false],
  [{ Action: '*' }, 'admin:Heal', '', true],
  [{ NotAction: 's3:*', Resource: [`${S3}a`, '*'] }, 'admin:Heal', '', true],
  [{ NotAction: 's3:*', Resource: `${S3}*` }, 'admin:Heal', '', false],
  [{ Action: 'admin:UpdatePolicyAssociation' }, 'admin:UpdatePolicyAssociation', '', true],
  [{ Action: 'kms:*', Resource: `${KMS}a*` }, 'kms:Status', '', true],
  [{ Action: 'kms:*', Resource: `${KMS}a*` }, 'kms:CreateKey', 'ab', true],
  [{ Action: 'kms:*', Resource: `${KMS}a*` }, 'kms:CreateKey', 'b', false],
  [{ Action: 'kms:*' }, 'kms:CreateKey', 'b', true],
  [{ Action: '*', NotResource: `${KMS}a` }, 'kms:CreateKey', 'a', false],
  [{ Action: '*', NotResource: `${KMS}a` }, 'kms:CreateKey', 'b', true],
  [{ Action: '*', NotResource: [`${KMS}a`, `${S3}a`] }, 'kms:CreateKey', 'b', false],
  [allBut([`${KMS}a`, `${KMS}c`]), 'kms:CreateKey', 'a', true],
  [allBut([`${KMS}a`]), 'kms:CreateKey', 'b', false],
  [allBut([`${KMS}a`]), 'admin:Heal', '', false],
  [{ Action: 's3:GetObject', Resource: `${S3}a/\${jwt:sub, 'guest'}*` }, 's3:GetObject', 'a/${jwt:sub}', false],
  [{ Action: 's3:GetObject', Resource: `${S3}a/\${other}` }, 's3:GetObject', 'a/${other}', true],
  [{ Action: 's3:GetObject', Resource: `${S3}a/\${aws:username}/*` }, 's3:GetObject', 'a/ada/why?', true],
])(
  'a statement applies only to the actions and resources that it matches, after variables are substituted: %j for %s on "%s"',
  (statements, action, path, expected) => {
    expect(isAllowed(statements, action, path)).toBe(expected);
  },
);

it.each([
  ["${jwt:sub, 'guest'}", 'guest', 'ada'],
  ["${aws:username, 'guest'}", 'ada', 'guest'],
  ['${*}', '*', 'a'],
  ['${?}', '?', 'a'],
  ['${$}', '$', 'a'],
])(
  'a policy variable with a default, or an escaped special character, is substituted in a Deny: %s',
  (variable, denied, allowed) => {
    const statements = [ADMINISTRATOR, { Effect: 'Deny', Action: 's3:*', Resource: `${S3}a/${variable}` }];
    expect([denied, allowed].map((key) => isAllowed(statements, 's3:GetObject', `a/${key}`))).toEqual([false, true]);
  },
);

it("admin:EnableUser also allows disabling a user under MinIO's evaluation rules, but not under AWS's", () => {
  const mayDisable = (rules: Rules): boolean =>
    isAllowed({ Action: 'admin:EnableUser' }, 'admin:DisableUser', '', rules);
  expect([mayDisable('minio'), mayDisable('aws')]).toEqual([true, false]);
});

it('explains a decision by the statement that made it, or by the first unmet condition of an Allow', () => {
  const on = (Effect: string, name: string, more = {}): object => ({
    Effect,
    Action: 's3:*',
    Resource: S3 + name,
    ...more,
  });
  const unmet = (key: string): object => ({ Condition: { StringEquals: { [key]: 'bob' } } });
  const Statement = [
    on('Deny', 'c/*', unmet('aws:Referer')),
    on('Allow', 'a/*'),
    on('Deny', 'b/*'),
    on('Allow', 'c/*', unmet('aws:username')),
    on('Allow', 'c/*', unmet('aws:userid')),
    on('Allow', 'a/*'),
  ];
  const policy = { ...parseStoredPolicy({ Statement }), origin: { kind: 'policy', name: 'app' } as const };
  const results = ['a', 'b', 'c', 'd'].map((bucket) =>
    evaluate([policy], { action: 's3:GetObject', bucket, key: 'k', conditionValues }),
  );
  expect(results.map((result) => explain(result, 'It', 'k'))).toEqual([
    'It on k is allowed by Statement[1] of the policy "app".',
    'It on k is denied by Statement[2] of the policy "app".',
    'It on k is denied: no policy of the requester allows it; Statement[3] of the policy "app" would, but its condition StringEquals on aws:username is not met.',
    'It on k is denied: no policy of the requester allows it.',
  ]);
  expect(results.map(isExplicitDenial)).toEqual([false, true, false, false]);
  expect(citedStatement(results[1]!)).toEqual({ kind: 'policy', name: 'app', position: 2, document: Statement[2] });
  expect(explain(ROOT_RESULT, 'It', '')).toBe('It is allowed: the root user is not subject to policies.');
});
