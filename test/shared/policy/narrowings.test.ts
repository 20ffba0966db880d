/** The report of policies that grant less than on MinIO, its corrected statements, and the warnings in the log. */
import { describe, expect, it } from 'vitest';

import { silentLog } from '../../../src/shared/base/index.js';
import { narrowingsOf, policyWarnings, type PolicyListener, type Rules } from '../../../src/shared/policy/index.js';

const arns = (names: string): string[] => names.split(' ').map((name) => `arn:aws:s3:::${name}`);
const allow = (actions: string, names?: string, more: object = {}): object => ({
  Effect: 'Allow',
  Action: actions.split(' '),
  ...(names !== undefined && { Resource: arns(names) }),
  ...more,
});
const deny = (actions: string, names?: string, more: object = {}): object =>
  allow(actions, names, { Effect: 'Deny', ...more });
const when = (operator: string, key: string, value: string): object => ({
  Condition: { [operator]: { [key]: [value] } },
});

const DELETE = 's3:DeleteBucket';
const TAGS = 's3:RequestObjectTagKeys';
const REFERRED = when('StringEquals', 'aws:Referer', 'site');

describe('the check for policies that grant less than on MinIO', () => {
  const first = (statements: object): ReturnType<typeof narrowingsOf>[number] | undefined =>
    narrowingsOf({ Statement: [statements].flat() }).find(({ statement }) => statement === 0);

  it.each<[object]>([
    [allow(DELETE, 'shop shop/*')],
    [allow('s3:ListBucket', 'shop/*')],
    [[allow(DELETE, 'shop/*'), allow('s3:GetObject', 'shop'), allow(DELETE, 'shop')]],
    [[allow('admin:EnableUser'), allow('admin:DisableUser')]],
    [[allow('admin:EnableUser', undefined, REFERRED), allow('admin:DisableUser', '*')]],
    [allow('*', '*')],
    [allow('s3:GetObject', 'a/*', when('ForAllValues:StringNotEquals', 'aws:username', 'ada'))],
    [deny('s3:DeleteObjectVersion', 'a/*')],
  ])('does not report a statement if its policy grants the same as on MinIO: %j', (statements) => {
    expect(first(statements)).toBeUndefined();
  });

  it.each<[object, string, object[] | undefined]>([
    [allow(DELETE, 'shop/*'), 'it does not grant s3:DeleteBucket on the bucket shop', [allow(DELETE, 'shop/* shop')]],
    [[allow(DELETE, 'shop/*'), allow(DELETE, 'shop', REFERRED)], 'on the bucket shop', [allow(DELETE, 'shop/* shop')]],
    [[allow(DELETE, 'shop/*'), deny(DELETE, 'shop')], 'on the bucket shop', [allow(DELETE, 'shop/* shop')]],
    [allow(DELETE, 'a/* b/* c/*'), 'on the bucket a, b, c.', [allow(DELETE, 'a/* b/* c/* a b c')]],
    [allow(DELETE, 'a/* b/* c/* d/*'), 'a, b, c and 1 more', [allow(DELETE, 'a/* b/* c/* d/* a b c d')]],
    [allow(DELETE, 'shop*/*'), 'on the bucket shop*', [allow(DELETE, 'shop*/* shop*')]],
    [allow(DELETE, '*-prod/*'), 'on the bucket *-prod', [allow(DELETE, '*-prod/*'), allow(DELETE, '*-prod *-prod/*')]],
    [allow(DELETE, '*-prod/*', REFERRED), 'on the bucket *-prod', undefined],
    [allow(DELETE, 'sho?/* *-prod/*'), 'on the bucket sho?', undefined],
    [allow('*', 'shop shop/*'), 'it applies only to the buckets that it names', [allow('s3:*', 'shop shop/*')]],
    [allow('admin:Heal', 'shop'), 'it does not grant admin:Heal for the whole server', [allow('admin:Heal')]],
    [allow('admin:Heal admin:SetBucketQuota', 'shop'), 'for the whole server', undefined],
    [allow('admin:EnableUser'), 'admin:DisableUser', [allow('admin:EnableUser'), allow('admin:DisableUser')]],
    [
      [allow('admin:EnableUser'), allow('admin:DisableUser', undefined, REFERRED)],
      'it does not grant admin:DisableUser',
      undefined,
    ],
    [[allow('admin:EnableUser'), deny('admin:EnableUser', undefined, REFERRED)], 'admin:DisableUser', undefined],
    [
      [allow('admin:EnableUser admin:EnableGroup'), deny('admin:EnableUser', undefined, REFERRED)],
      'admin:DisableGroup',
      undefined,
    ],
    [deny('admin:DisableUser admin:Heal'), 'the Deny takes effect for admin:DisableUser', [deny('admin:Heal')]],
    [deny('s3:PutObjectTagging admin:DisableUser', 'a/*'), 'uploads with tags', undefined],
    [deny('s3:*VersionTagging', 'a/*', REFERRED), 'the Deny takes effect for s3:GetObjectVersionTagging', undefined],
    [
      allow('s3:PutObject', 'a/*', when('ForAnyValue:StringNotEquals', TAGS, 'env')),
      "follows AWS's rules for an absent key",
      [allow('s3:PutObject', 'a/*', when('StringNotEquals', TAGS, 'env'))],
    ],
    [deny('s3:GetObject', 'a/*', when('Null', 'aws:Referer', 'true')), 'remove the statement', []],
    [allow('s3:GetObject', 'a/* b/${*}'), 'are substituted. Check that this is intended', undefined],
  ])(
    'reports a statement that grants less, with the reason and, if possible, a correction: %j',
    (statements, text, corrected) => {
      const found = first(statements);
      expect(found?.text).toContain(text);
      expect(found?.corrected).toEqual(corrected);
    },
  );
});

it('the migration check reports a Deny of a bucket policy, unless it is limited to anonymous requests', () => {
  const denial = deny('s3:PutObject', 'docs/*', { Principal: { AWS: ['*'] } });
  const limited = { ...denial, ...when('StringEquals', 'aws:principaltype', 'Anonymous') };
  const corrections = (statement: object): unknown[] =>
    narrowingsOf(Buffer.from(JSON.stringify({ Statement: [null, statement] })), true).map(({ corrected }) => corrected);
  expect(corrections(denial)).toEqual([[limited]]);
  expect(corrections(limited)).toEqual([]);
  expect(corrections({ ...denial, Effect: 'Allow' })).toEqual([]);
  expect(corrections({ ...denial, ...when('StringEquals', 'aws:principaltype', 'User') })).toEqual([undefined]);
});

describe('the log of policies that grant less than on MinIO', () => {
  function listen(policyRules: Rules = 'aws', trustedProxies?: string[]): [PolicyListener, string[]] {
    const warnings: string[] = [];
    return [
      policyWarnings({ ...silentLog, warn: (text) => warnings.push(text) }, { policyRules, trustedProxies }),
      warnings,
    ];
  }
  const narrowed = (bucket: string): object => ({ Statement: [allow(DELETE, `${bucket}/*`)] });
  const byAddress = { Statement: [allow('s3:GetObject', 'a/*', when('IpAddress', 'aws:SourceIp', '10.0.0.1'))] };
  const named = { Statement: [allow('s3:GetObject', 'a/*', { Principal: { AWS: 'ada' } })] };

  it.each([
    ['aws', 'app grants less than on MinIO'],
    ['minio', 'app will grant less once MTS_POLICY_EVALUATION is unset'],
  ] as const)('has one warning for each version of such a policy, with MTS_POLICY_EVALUATION=%s', (rules, text) => {
    const [listener, warnings] = listen(rules);
    for (const document of [narrowed('a'), narrowed('a'), undefined, { Statement: [] }, named, narrowed('b')])
      listener('app', document);
    expect(warnings).toEqual([expect.stringContaining(text), expect.stringContaining('on the bucket b')]);
  });

  it.each([
    [narrowed('a'), undefined, 30],
    [narrowed('a'), 'session', 20],
    [byAddress, undefined, 20],
    [named, 'bucket', 20],
  ] as const)(
    'has a warning for every named policy, but at most 20 for session policies, bucket policies or source addresses: %j, kind %s',
    (document, kind, count) => {
      const [listener, warnings] = listen();
      for (let index = 0; index < 60; index++) listener(`policy ${index >> 1}`, document, kind);
      expect([warnings.length, new Set(warnings).size]).toEqual([count, count]);
      listener('another', narrowed('b'));
      expect(warnings).toHaveLength(count + 1);
    },
  );

  it('does not warn about source addresses once the trusted proxies are set', () => {
    const [listener, warnings] = listen('aws', []);
    listener('app', byAddress);
    expect(warnings).toEqual([]);
  });
});

it('the migration check reports a statement that mixes an admin action with an S3 action, because on MinIO it applied to all buckets instead of only the named ones', () => {
  const [found] = narrowingsOf({ Statement: [allow('admin:SetBucketQuota s3:GetObject', 'shop/*')] });
  expect(found?.text).toContain('it applies only to the buckets that it names');
});

it('the migration check does not report a statement with an admin action as granting less than on MinIO if its resources include all buckets', () => {
  expect(narrowingsOf({ Statement: [allow('admin:SetBucketQuota s3:GetObject', 'shop/* *')] })).toEqual([]);
});

it.each([
  ['s3:max-keys', 0],
  ['s3:prefix', 1],
])(
  'a Deny with NumericNotEquals on s3:max-keys is reported as stricter than on MinIO, unless a Null condition requires that key: Null on %s',
  (key, count) => {
    const Condition = { NumericNotEquals: { 's3:max-keys': ['10'] }, Null: { [key]: ['false'] } };
    const found = narrowingsOf({ Statement: [deny('s3:ListBucket', 'a', { Condition })] });
    expect(found.filter(({ text }) => text.includes('NumericNotEquals on s3:max-keys'))).toHaveLength(count);
  },
);
