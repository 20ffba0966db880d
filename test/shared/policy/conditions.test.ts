import { expect, it } from 'vitest';
import { decide, expectedInstead, parsePolicy, type Rules } from '../../../src/shared/policy/index.js';

const statement = (Effect: string, operator: string, key: string, value: unknown): object => ({
  Effect,
  Action: 's3:*',
  Resource: '*',
  Condition: { [operator]: { [key]: value } },
});

function decision(Statement: readonly object[], values: readonly string[], rules: Rules = 'aws'): string {
  const request = { action: 's3:PutObject', bucket: 'docs', key: 'a', conditionValues: () => values };
  return decide([parsePolicy({ Statement })], request, rules);
}

const TAGS = 's3:RequestObjectTagKeys';
const SOURCE = 's3:x-amz-copy-source';
const NOON = '2030-01-01T12:00:00Z';

it.each<[string, string, unknown, string[], boolean]>([
  ['BinaryEquals', 'aws:UserAgent', 'bXRz', ['mts'], true],
  ['BinaryEquals', 'aws:UserAgent', 'bXRz', ['bXRz'], false],
  ['StringEquals', 'aws:Referer', '', [''], true],
  ['StringLike', 's3:x-amz-server-side-encryption', 'aws:*', ['aws:kms'], true],
  ['StringEquals', 's3:x-amz-content-sha256', 'UNSIGNED-PAYLOAD', ['UNSIGNED-PAYLOAD'], true],
  ['Bool', 'aws:SecureTransport', true, ['true'], true],
  ['Bool', 'aws:SecureTransport', false, ['true'], false],
  ['Null', 's3:prefix', true, [], true],
  ['Null', 's3:prefix', false, [], false],
  ['NumericEquals', 's3:max-keys', 10, ['10'], true],
  ['NumericNotEquals', 's3:max-keys', 10, ['ten'], false],
  ['NumericLessThan', 's3:max-keys', 10, [], false],
  ['NumericGreaterThanIfExists', 's3:max-keys', 10, [], true],
  ['DateEquals', 'aws:CurrentTime', NOON, ['2030-01-01T13:00:00+01:00'], true],
  ['IpAddress', 'aws:SourceIp', '10.0.0.1/32', ['10.0.0.1'], true],
  ['IpAddress', 'aws:SourceIp', '10.0.0.1', ['10.0.0.2'], false],
  ['IpAddress', 'aws:SourceIp', '2001:db8::/64', ['2001:db8::7'], true],
  ['IpAddress', 'aws:SourceIp', '2001:db8::7', ['2001:db8::8'], false],
  ['IpAddress', 'aws:SourceIp', '10.0.0.0/8', ['10.0.0.1', 'unknown'], false],
  ['IpAddress', 'aws:SourceIp', '10.0.0.0/8', ['192.0.2.1', '10.0.0.1'], true],
  ['ForAllValues:StringEquals', TAGS, ['a', 'b'], [], true],
  ['ForAllValues:StringEquals', TAGS, ['a', 'b'], ['a', 'b'], true],
  ['ForAllValues:StringEquals', TAGS, ['a', 'b'], ['a', 'c'], false],
  ['ForAnyValue:StringEquals', TAGS, ['a', 'b'], ['a', 'c'], true],
  ['ForAnyValue:StringEquals', TAGS, ['a', 'b'], [], false],
  ['ForAllValues:StringLike', SOURCE, 'docs/*', ['/docs/a', 'docs/a'], true],
  ['ForAllValues:StringLike', SOURCE, 'docs/*', ['/logs/a', 'logs/a'], false],
  ['ForAllValues:StringLike', SOURCE, 'docs/*', [], true],
])(
  "a condition holds or fails alike in an Allow and a Deny, by its operator's rules: %s on %s, policy values %j, request values %j",
  (operator, key, wanted, values, holds) => {
    for (const rules of ['aws', 'minio'] as const)
      expect(decision([statement('Allow', operator, key, wanted)], values, rules)).toBe(holds ? 'allowed' : 'open');
    const everything = { Effect: 'Allow', Action: 's3:*', Resource: '*' };
    expect(decision([everything, statement('Deny', operator, key, wanted)], values)).toBe(holds ? 'denied' : 'allowed');
  },
);

it.each<[string, string, unknown, string]>([
  ['StringEquals', 'aws:username', 7, 'expected a string'],
  ['StringEquals', 'aws:username', [], 'expected strings'],
  ['StringEquals', 'aws:username', ['a', null], 'expected strings'],
  ['StringEquals', 'aws:username', ['a', 'a'], 'duplicate value'],
  ['StringLike', SOURCE, 'docs', 'expected BUCKET/KEY'],
  ['StringEquals', 's3:x-amz-server-side-encryption', 'aws:*', 'expected AES256 or aws:kms'],
  ['BinaryEquals', 's3:x-amz-metadata-directive', 'bXRz', 'expected COPY or REPLACE'],
  ['StringEquals', 's3:x-amz-content-sha256', '', 'must not be empty'],
  ['BinaryEquals', 'aws:UserAgent', 'bXR', 'expected base64'],
  ['BinaryEquals', 'aws:UserAgent', 'bX_z', 'expected base64'],
  ['Bool', 'aws:username', true, 'only to aws:SecureTransport'],
  ['Bool', 'aws:SecureTransport', 'maybe', 'expected true or false'],
  ['NumericEquals', 's3:max-keys', [1, 2], 'exactly one value'],
  ['NumericEquals', 's3:max-keys', '1.5', 'expected a whole number'],
  ['DateEquals', 'aws:CurrentTime', '2030-01-01', 'expected a time'],
  ['IpAddress', 'aws:Referer', '10.0.0.1', 'only to aws:SourceIp'],
  ['IpAddress', 'aws:SourceIp', 'localhost', 'expected an IP address'],
  ['IpAddress', 'aws:SourceIp', '10.0.0.0/8/8', 'expected an IP address'],
  ['StringEqualsIfExists', 'aws:username', 'a', 'IfExists is not supported'],
  ['StringSimilarIfExists', 'aws:username', 'a', 'unknown condition operator'],
  ['ArnLike', 'aws:username', 'a', 'unknown condition operator'],
  ['StringEquals', 'aws:SourceArn', 'a', 'unknown condition key'],
])(
  'a policy is refused if a condition has an unknown operator or key, or values of the wrong form: %s on %s with %j',
  (operator, key, wanted, message) => {
    expect(() => parsePolicy({ Statement: [statement('Allow', operator, key, wanted)] })).toThrow(message);
  },
);

it.each([
  [{}, 'at least one operator'],
  ['Null', 'at least one operator'],
  [{ Null: 'aws:Referer' }, 'an object with condition keys'],
])('a policy is refused if its Condition is not an object of operators with keys: %j', (Condition, message) => {
  const Statement = [{ Effect: 'Allow', Action: 's3:*', Resource: '*', Condition }];
  expect(() => parsePolicy({ Statement })).toThrow(message);
});

it.each([
  ['aws:SourceIp', ['10.0.0.1', '::1'], '10.0.0.0/8', 'an IP address'],
  ['aws:SecureTransport', ['true', 'false'], 'yes', 'true or false'],
  ['aws:CurrentTime', [NOON], 'noon', 'a time'],
  ['s3:max-keys', ['10'], 'ten', 'a whole number'],
])(
  'the expected kind of value for the condition key %s is reported if a condition compares the key with a value that it can never have',
  (key, possible, impossible, expected) => {
    for (const value of possible) expect(expectedInstead(key, value)).toBeUndefined();
    expect(expectedInstead(key, impossible)).toContain(expected);
    expect(expectedInstead('aws:UserAgent', impossible)).toBeUndefined();
  },
);
