import { expect, it } from 'vitest';

import { Directory } from '../../../src/server/iam/index.js';
import { decide, validatePolicy } from '../../../src/shared/policy/index.js';

const READ = { Effect: 'Allow', Action: 's3:GetObject', Resource: 'arn:aws:s3:::docs/*' };
const policy = (changes: object): object => ({ Version: '2012-10-17', Statement: [{ ...READ, ...changes }] });
const condition = (operator: string, key: string, value: unknown): object => ({
  Condition: { [operator]: { [key]: value } },
});

it.each([
  [{ Conditions: {} }, 'Statement[0].Conditions: unknown field; did you mean "Condition"?'],
  [{ Effect: 'allow' }, 'Statement[0].Effect: unknown value "allow"; did you mean "Allow"?'],
  [{ Resource: [7] }, 'Statement[0].Resource[0]: expected a string, found a number'],
  [{ Resource: 'docs' }, 'Statement[0].Resource: "docs" is not a valid resource'],
  [{ Resource: 'arn:aws:s3:::docs/${aws:usernme}/*' }, 'did you mean "aws:username"?'],
  [{ Action: 's3:GetObjcet' }, 'unknown action "s3:GetObjcet"; did you mean "s3:GetObject"?'],
  [{ Action: null, NotAction: 's3:DeleteObjcet' }, 'Statement[0].NotAction[0]: unknown action'],
  [{ NotPrincipal: { AWS: 'ada' } }, 'Statement[0].NotPrincipal: is not supported'],
  [{ Principal: { AWZ: '*' } }, 'Statement[0].Principal.AWZ: unknown field; did you mean "AWS"?'],
  [{ Condition: [] }, 'Statement[0].Condition: expected an object, found a list'],
  [{ Condition: { constructor: {} } }, 'Condition.constructor: unknown condition operator'],
  [
    condition('IpAdress', 'aws:SourceIp', '10.0.0.1'),
    'Condition.IpAdress: unknown condition operator; did you mean "IpAddress"?',
  ],
  [condition('ForAllValue:StringLike', 'aws:groups', 'a'), 'did you mean "ForAllValues"?'],
  [
    condition('IpAddress', 'aws:SourceIP', '10.0.0.1'),
    'IpAddress.aws:SourceIP: unknown condition key; did you mean "aws:SourceIp"?',
  ],
  [condition('IpAddress', 'aws:SourceIp', '10.0.0.0/33'), 'found "10.0.0.0/33"'],
  [condition('StringEquals', 's3:prefix', 'a'), 's3:prefix does not apply to s3:GetObject'],
  [condition('StringNotEquals', 's3:ExistingObjectTag', 'a'), 'the tag key is missing'],
  [condition('StringNotEquals', 'aws:username/ada', 'a'), 'take a tag key'],
  [condition('StringEquals', 'aws:username', { a: 1 }), 'found an object'],
])('policy validation refuses %j in every kind of policy', (changes, message) => {
  expect(() => validatePolicy(policy(changes))).toThrow(message);
  expect(() => validatePolicy(policy({ Principal: '*', ...changes }), 'docs')).toThrow(
    'NotAction' in changes ? 'NotAction' : message,
  );
});

it('policy validation refuses a statement that mixes admin and S3 actions, and a Principal in an identity policy', () => {
  expect(() => validatePolicy(policy({ Action: ['admin:Heal', 's3:GetObject'] }))).toThrow('not a valid admin action');
  expect(() => validatePolicy(policy({ Principal: { AWS: 'ada' } }))).toThrow('only for bucket policies');
});

it('policy validation reports the line, and limits depth and size', () => {
  const bytes = (text: string): Buffer => Buffer.from(text);
  const text = JSON.stringify(policy(condition('IpAdress', 'aws:SourceIp', '10.0.0.1')), null, 1);
  expect(() => validatePolicy(bytes(text))).toThrow(/^line 9: Statement\[0\]\.Condition\.IpAdress: /);
  expect(() => validatePolicy(bytes('{"Statement":[],"Statement":[]}'))).toThrow('duplicate field');
  const deep = `{"Version":${'['.repeat(9000)}${']'.repeat(9000)}}`;
  for (const input of [bytes(deep), JSON.parse(deep) as unknown, policy({ Sid: 'x'.repeat(300_000) })])
    expect(() => validatePolicy(input)).toThrow(expect.objectContaining({ code: 'policy-invalid' }) as Error);
});

it('policy validation accepts what AWS and the SDKs write, and gives the form that MinIO stores', () => {
  const Resource = ['arn:aws:s3:::docs', 'arn:aws:s3:::docs/*'];
  const Action = ['s3:GetObject', 's3:GetObjectAcl'];
  const Statement = {
    Sid: '',
    effect: 'Allow',
    Principal: '*',
    Action,
    NotAction: null,
    Resource,
    NotResource: [],
    Condition: {},
  };
  expect(validatePolicy({ Id: 'site', Version: '2012-10-17', Statement }, 'docs')).toEqual({
    ID: 'site',
    Version: '2012-10-17',
    Statement: [{ Effect: 'Allow', Principal: { AWS: ['*'] }, Action, Resource }],
  });
});

it('a stored policy still loads even if validation would refuse it as a new policy', () => {
  const directory = new Directory();
  directory.learn('policies/old/policy.json', { Policy: policy({ Comment: 'for the docs team' }) });
  const options = { action: 's3:GetObject', bucket: 'docs', key: 'a', conditionValues: () => undefined };
  expect(decide(directory.policies(['old']), options)).toBe('allowed');
});

it.each([{ Principal: {} }, { Principal: '' }, { NotPrincipal: null }])(
  'policy validation treats an empty Principal or NotPrincipal as absent: %j',
  (changes) => {
    expect(validatePolicy(policy(changes))).toEqual(validatePolicy(policy({})));
    expect(() => validatePolicy(policy(changes), 'docs')).toThrow('Principal');
  },
);

it('policy validation accepts actions of other AWS services in NotAction, but not a misspelt service or STS action', () => {
  const except = (NotAction: string[]): object => policy({ Effect: 'Deny', Action: null, NotAction });
  const NotAction = ['s3:GetObject', 'iam:*', 'sts:GetSessionToken', 'kms:Decrypt'];
  expect(validatePolicy(except(NotAction)).Statement).toMatchObject([{ NotAction }]);
  for (const action of ['s4:GetObject', 'sts:AssumeRoleWithWebIdentiy'])
    expect(() => validatePolicy(except([action]))).toThrow('unknown action');
});
