import { describe, expect, it } from 'vitest';
import { keyChoice } from '../../../src/cli/framework/identities/access-key-flags.js';
import {
  accessKeyBlock,
  accessKeyObject,
  keysOfUserBlock,
  serviceAccountTable,
} from '../../../src/cli/views/identities/access-keys.js';
import {
  hasFailedBuckets,
  hasFailures,
  importedBucketsText,
  importText,
} from '../../../src/cli/views/identities/imported.js';
import { formatFromNow } from '../../../src/cli/views/output/short-time.js';
import { policyHolder } from '../../../src/cli/framework/identities/policies.js';
import { userLine, userObject } from '../../../src/cli/views/identities/users.js';
import { providerText } from '../../../src/cli/views/identities/providers.js';
import { entitiesText } from '../../../src/cli/views/identities/policies.js';

const NOW_MS = Date.parse('2026-05-04T12:00:00Z');
const key = { parentUser: 'alice', accountStatus: 'on', impliedPolicy: true, policy: '' } as const;

describe('access keys', () => {
  it('are listed with their expiry time, or as never expiring', () => {
    const listed = { ...key, accessKey: 'K1', expiration: '1970-01-01T00:00:00Z' };
    const ending = { ...key, accessKey: 'K2', expiration: '2026-05-06T13:00:00Z' };
    expect(serviceAccountTable([listed, ending]).split('\n').slice(1)).toEqual([
      'K1                   | no-expiry',
      'K2                   | 2026-05-06 13:00:00 +0000 UTC',
    ]);
    expect(keysOfUserBlock('User', 'alice', { serviceAccounts: [ending, listed], stsKeys: null }, NOW_MS)).toBe(
      `User: alice
  Access Keys:
    K1, expires: never, sts: false
    K2, expires: 2 days from now, sts: false`,
    );
  });

  it('show the identity provider of their user', () => {
    const openIDSpecificInfo = { configName: '_', userID: 'u1', userIDClaim: 'sub' };
    const info = { ...key, userType: 'STS', userProvider: 'openid', openIDSpecificInfo } as const;
    expect(accessKeyBlock('K1', info, NOW_MS)).toContain(
      'STS: true\nProvider: openid\nProvider Specific Info:\n  Config: _ (default)\n  User ID (sub): u1',
    );
    expect(accessKeyObject('K1', info)).toMatchObject({ provider: 'openid', providerInfo: openIDSpecificInfo });
  });

  it('are listed for the named users, or for all visible ones', () => {
    const none = { all: false, self: false, 'users-only': false, 'temp-only': false, 'svcacc-only': false };
    expect(keyChoice([], none)).toEqual(['visible', 'all']);
    expect(keyChoice(['alice'], { ...none, 'temp-only': true })).toEqual([['alice'], 'sts-only']);
    expect(() => keyChoice(['alice'], { ...none, all: true })).toThrow('--all');
    expect(() => keyChoice([], { ...none, 'users-only': true, 'temp-only': true })).toThrow('only one');
  });
});

it('users are shown with the policies of their groups', () => {
  const info = { status: 'enabled', policyName: 'readwrite', memberOf: ['staff', 'guests'] } as const;
  expect(userLine('alice', info)).toBe('enabled    alice                 readwrite');
  expect(userObject('alice', info, new Map([['staff', ['writeonly']]]))).toEqual({
    status: 'success',
    accessKey: 'alice',
    policyName: 'readwrite',
    userStatus: 'enabled',
    memberOf: [{ name: 'staff', policies: ['writeonly'] }, { name: 'guests' }],
  });
});

it('attaching or detaching a policy requires exactly one of --user and --group', () => {
  expect(policyHolder({ user: 'alice', group: undefined })).toEqual({ user: 'alice', group: undefined });
  expect(() => policyHolder({ user: 'alice', group: 'staff' })).toThrow('Exactly one');
  expect(() => policyHolder({ user: undefined, group: undefined })).toThrow('Exactly one');
});

it("a user's permissions include those of the groups", () => {
  const memberOfMappings = [{ group: 'cn=staff,dc=x', policies: ['writeonly'] }];
  const userMappings = [{ user: 'alice', policies: ['readonly'], memberOfMappings }];
  expect(entitiesText({ timestamp: '2026-05-04T12:00:00.123Z', userMappings })).toBe(`Query time: 2026-05-04T12:00:00Z
User -> Policy Mappings:
  User: alice
    Policies:
      readonly
    Group Memberships:
      "cn=staff,dc=x"
    Effective Policies:
      readonly, writeonly`);
});

it('provider settings mark the values that the environment overrides', () => {
  const info = [
    { key: 'client_id', value: 'x', isCfg: true, isEnv: true },
    { key: 'enable', value: 'off', isCfg: true, isEnv: false },
  ];
  expect(providerText({ type: 'openid', info })).toBe('   enable: off\nclient_id: x (environment)');
  expect(providerText({ type: 'openid', info: [] })).toBe('Not configured.');
});

it('the report of an IAM import lists the added and the failed names for each kind of entry', () => {
  const report = {
    added: { users: ['bob', 'alice'], userPolicies: [{ alice: ['readwrite'] }] },
    failed: { groups: [{ name: 'staff', error: {} }] },
  };
  expect(importText(report)).toBe(
    'Added users: alice, bob\nAdded policies for users: alice\nFailed to add groups: staff',
  );
  expect([hasFailures(report), hasFailures({ failed: {} }), hasFailures({})]).toEqual([true, false, false]);
});

it('bucket imports report what was not imported, and why', () => {
  const whole = { policy: { isSet: true }, sse: { isSet: false } };
  const sse = { isSet: true, error: 'there is no KMS' };
  expect(importedBucketsText({ b: { ...whole, sse }, a: whole, 'x..y': { error: 'no name' } })).toBe(
    '1/3 buckets were imported successfully.\nFailed to set encryption of b: there is no KMS\nFailed to import x..y: no name',
  );
  expect([hasFailedBuckets({ a: whole, b: { sse } }), hasFailedBuckets({ a: whole })]).toEqual([true, false]);
});

it.each([
  [0, 'now'],
  [-60_000, '1 minute ago'],
  [59 * 60_000, '59 minutes from now'],
  [8 * 86_400_000, '1 week from now'],
  [100 * 86_400_000, '3 months from now'],
  [800 * 86_400_000, '2 years from now'],
])('an offset of %i ms from now is shown as "%s"', (ms, text) => {
  expect(formatFromNow(new Date(NOW_MS + ms), NOW_MS)).toBe(text);
});
