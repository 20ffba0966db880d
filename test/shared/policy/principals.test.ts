import { expect, it } from 'vitest';

import { silentLog } from '../../../src/shared/base/index.js';
import {
  checkPrincipals,
  denialByBucket,
  parseBucketDenials,
  policyWarnings,
  principalNames,
} from '../../../src/shared/policy/index.js';

const denying = (principal: string) =>
  parseBucketDenials({ Statement: [{ Effect: 'Deny', Principal: { AWS: principal }, Action: 's3:*', Resource: '*' }] });

const DN = 'uid=anna,ou=people,dc=test';
const REQUESTERS = {
  builtIn: { accessKey: 'KEY', user: 'alice', groups: [], claims: {} },
  ldap: {
    accessKey: 'TEMPORARY',
    user: DN,
    groups: ['cn=staff,ou=groups,dc=test'],
    claims: { ldapUser: DN, ldapUsername: 'Anna@Example.org' },
  },
  openId: {
    accessKey: 'OTHER',
    user: 'generated',
    groups: [],
    claims: { sub: '17', preferred_username: 'olga', roleArn: 'arn:minio:iam:::role/abc' },
  },
};

it.each([
  ['alice', ['builtIn']],
  ['Alice', []],
  ['KEY', ['builtIn']],
  ['arn:aws:iam::111122223333:user/staff/alice', ['builtIn']],
  ['arn:aws:iam::111122223333:root', ['builtIn', 'ldap', 'openId']],
  ['anna', ['ldap']],
  ['anna@example.org', ['ldap']],
  ['arn:aws:iam:::user/ANNA', ['ldap']],
  ['UID=Anna, OU=People, DC=test', ['ldap']],
  ['cn=staff,ou=groups,dc=test', ['ldap']],
  ['olga', ['openId']],
  ['arn:minio:iam:::role/abc', ['openId']],
])(
  'a Deny in a bucket policy applies to the built-in, LDAP or OpenID users that its principal names: %s',
  (principal, expected) => {
    const policy = denying(principal);
    checkPrincipals(policy);
    const request = { action: 's3:GetObject', bucket: 'docs', key: 'a', conditionValues: () => undefined };
    const denied = Object.entries(REQUESTERS).filter(([, who]) => denialByBucket(policy, principalNames(who), request));
    expect(denied.map(([name]) => name)).toEqual(expected);
  },
);

it.each([
  'arn:aws:iam::111122223333:role/backup',
  'arn:aws:iam::111122223333:group/staff',
  'arn:aws:iam::111122223333:user/staff/*',
  'arn:aws:sts::111122223333:assumed-role/backup/alice',
  '111122223333',
  '${aws:username}',
  '',
])('a bucket policy is refused if its Deny names a principal that no requester can match: %j', (principal) => {
  expect(() => checkPrincipals(denying(principal))).toThrow(/^Statement\[0\]\.Principal: .* matches no requester/);
});

it('bucket policy validation warns of an Allow that names users, which has no effect', () => {
  const warnings: string[] = [];
  const listener = policyWarnings(
    { ...silentLog, warn: (text) => warnings.push(text) },
    { policyRules: 'aws', trustedProxies: [] },
  );
  const allow = (AWS: string): object => ({
    Effect: 'Allow',
    Principal: { AWS },
    Action: 's3:GetObject',
    Resource: 'arn:aws:s3:::docs/*',
  });
  listener('the policy of bucket "docs"', { Statement: [allow('*'), allow('alice')] }, 'bucket');
  expect(warnings).toEqual([expect.stringContaining('Statement[1] of the policy of bucket "docs" has no effect')]);
});
