/** Delegated administration: which policies provably grant no more than others. */
import { expect, it } from 'vitest';

import { parseStoredPolicy, type Policy } from '../../../src/shared/policy/policy.js';
import { isWithin, type Comparison } from '../../../src/shared/policy/containment.js';

const arns = (names: string): string[] =>
  names.split(' ').map((name) => (name === 'ANY' ? '*' : name.startsWith('arn:') ? name : `arn:aws:s3:::${name}`));
const allow = (actions: string, names?: string, more: object = {}): object => ({
  Effect: 'Allow',
  Action: actions.split(' '),
  ...(names !== undefined && { Resource: arns(names) }),
  ...more,
});
const deny = (actions: string, names?: string): object => allow(actions, names, { Effect: 'Deny' });
const where = (conditions: Record<string, string>): object => ({ Condition: { StringEquals: conditions } });
const layer = (statements: object): Policy[] => [parseStoredPolicy({ Statement: [statements].flat() })];

const GET = 's3:GetObject';
const LIST = 's3:ListBucket';
const ALL = allow('s3:*', '*');
const HOME = 'home/${aws:username}/*';
const KEY = 'arn:minio:kms:::';
const AGENT = where({ 'aws:UserAgent': 'app' });
const BOTH = where({ 'aws:UserAgent': 'app', 'aws:Referer': 'site' });
const ADA = where({ 'aws:username': 'ada' });
const OTHER_USER = { isSameUser: false };
const MINIO = { rules: 'minio' } as const;

it.each<[string, object, object, boolean, Partial<Comparison>?]>([
  ['a prefix of a bucket', allow(GET, 'a/x/*'), allow('s3:*', 'a/* b/*'), true],
  ['one bucket too many', allow(GET, 'a/* c/*'), allow('s3:*', 'a/* b/*'), false],
  ['one statement too many', [allow(GET, 'a/*'), allow(GET, 'c/*')], allow('s3:*', 'a/*'), false],
  ['buckets that separate statements grant', allow(GET, 'a/* b/*'), [allow(GET, 'a/*'), allow(GET, 'b/*')], true],
  ['an object action on a bucket name, which grants nothing', allow(GET, 'c'), allow(GET, 'a/*'), true],
  ['a bucket action on a prefix, which grants nothing', allow(LIST, 'c/x/*'), allow(GET, 'a/*'), true],
  ['an action whose other spelling MinIO ignores', allow(GET, 'a/*'), allow(`s3:getobject ${LIST}`, 'a/*'), false],
  ['a listing through the objects of a bucket', allow(LIST, 'a/*'), allow(GET, 'a/*'), false],
  ['a listing of a bucket whose objects are held', allow(LIST, 'a'), allow('s3:*', 'a/*'), true],
  ['the deletion of a bucket whose objects are held', allow('s3:DeleteBucket', 'a'), allow('s3:*', 'a/*'), false],
  ['a deletion that needs the bucket name', allow('s3:DeleteBucket', 'c/*'), allow(GET, 'a/*'), true],
  ["the same by MinIO's rules", allow('s3:DeleteBucket', 'c/*'), allow(GET, 'a/*'), false, MINIO],
  ['a resync of another bucket', allow('s3:ResetBucketReplicationState', 'c'), allow('s3:*', 'a/*'), false],
  ['a bucket under a suffix pattern alone', allow(LIST, 'x-prod'), allow(LIST, '*-prod'), false],
  ['a bucket under a suffix pattern with its objects', allow(LIST, 'x-prod'), allow(LIST, '*-prod *-prod/*'), true],
  ['a bucket under a prefix pattern', allow(LIST, 'prod-x'), allow(LIST, 'prod-*'), true],
  ['a bucket by its name', allow(LIST, 'a'), allow(LIST, 'a b'), true],
  ['an object under a suffix pattern', allow(GET, 'a/x.jpg'), allow(GET, '*.jpg'), true],
  ['a star under a question mark', allow(GET, 'a/*'), allow(GET, 'a/?'), false],
  ['the same question mark', allow(GET, 'a/?'), allow('s3:*', 'a/?'), true],
  ['all but one bucket', allow(GET, undefined, { NotResource: arns('b/*') }), allow(GET, 'a/*'), false],
  ['an excluded bucket', allow(GET, 'b/*'), allow(GET, undefined, { NotResource: arns('b/*') }), false],
  ['the same exclusion', ...twice(allow(GET, undefined, { NotResource: arns('b/*') })), true],
  ['a KMS key with the name of a bucket', allow(GET, 'a/x'), allow(GET, `${KEY}a*`), false],
  ['an S3 action on a KMS key, which grants nothing', allow(GET, `${KEY}c*`), allow(GET, 'a/*'), true],
  ['a variable under a star', allow(GET, HOME), allow(GET, 'home/*'), true, OTHER_USER],
  ['the same variable for the same user', allow(GET, HOME), allow('s3:*', HOME), true],
  ['the same variable for another user', allow(GET, HOME), allow('s3:*', HOME), false, OTHER_USER],
  ['a plain pattern for another user', allow(GET, 'a/?'), allow('s3:*', 'a/?'), true, OTHER_USER],
  ['an added condition', allow(GET, 'a/*', BOTH), allow('s3:*', 'a/*', AGENT), true, OTHER_USER],
  ['a missing condition', allow(GET, 'a/*', AGENT), allow('s3:*', 'a/*', BOTH), false],
  ['an identity condition for the same user', ...twice(allow(GET, 'a/*', ADA)), true],
  ['an identity condition for another user', ...twice(allow(GET, 'a/*', ADA)), false, OTHER_USER],
  [
    'an identity condition among others',
    ...twice(allow(GET, 'a/*', where({ 'aws:username': 'ada', 'aws:Referer': 'site' }))),
    false,
    OTHER_USER,
  ],
  ['a grant beside a Deny of another bucket', allow(GET, 'a/*'), [ALL, deny(GET, 'b/* c/*')], true],
  ['a grant beside a Deny of another action', allow(GET, 'a/*'), [ALL, deny('s3:PutObject', 'a/*')], true],
  ['a grant around a Deny', allow(GET, 'a/* c/*'), [ALL, deny(GET, 'a/x/* b/*')], false],
  ['a grant inside a Deny', allow(GET, 'a/x/*'), [ALL, deny(GET, 'a/*')], false],
  ['one of two grants inside a Deny', [allow(GET, 'a/*'), allow(GET, 'b/*')], [ALL, deny(GET, 'a/*')], false],
  ['one of two Deny statements', [ALL, deny(GET, 'a/*')], [ALL, deny(GET, 'a/*'), deny(GET, 'b/*')], false],
  ['the same Deny', [allow(GET, '*'), deny(GET, 'a/*')], [ALL, deny(GET, 'a/*')], true],
  ['a Deny without resources', allow(GET, 'a/*'), [ALL, deny(GET)], false],
  ['a grant without resources beside a Deny', allow(GET), [ALL, deny(GET, 'a/*')], false],
  ['a Deny of the action for versions', allow(GET, 'a/*'), [ALL, deny('s3:GetObjectVersion', 'a/*')], false],
  ['an admin action that is held', allow('admin:Heal'), allow('admin:*'), true],
  [
    'an admin action that another statement holds',
    allow('admin:Heal'),
    [allow('admin:*', 'a'), allow('admin:*')],
    true,
  ],
  ['an admin action that is not held', allow('admin:Heal'), [ALL, allow('admin:ServerInfo')], false],
  ['an admin action on a bucket', allow('admin:SetBucketQuota s3:GetObject', 'a'), ALL, false],
  ['an admin action that is denied', allow('admin:Heal'), [allow('admin:*'), deny('admin:Heal')], false],
  ['all actions on a bucket', allow('*', 'a a/*'), ALL, true],
  ["the same by MinIO's rules, which ignore resources", allow('*', 'a a/*'), ALL, false, MINIO],
  ['all actions on all buckets, which make an administrator', allow('*', '*'), ALL, false],
  ['all actions on a bucket and a KMS key', allow('*', `a ${KEY}k`), ALL, false],
  ['all KMS keys under one key', allow('kms:CreateKey'), allow('kms:*', `${KEY}k`), false],
  ['a KMS key under all keys', allow('kms:CreateKey', `${KEY}k`), allow('kms:*', `${KEY}*`), true],
])(
  'a policy counts as contained in another only if the other allows everything that it allows: %s',
  (_, inner, outer, expected, comparison) => {
    expect(isWithin([layer(inner)], [layer(outer)], { isSameUser: true, rules: 'aws', ...comparison })).toBe(expected);
  },
);

function twice(statement: object): [object, object] {
  return [statement, statement];
}

it('permissions that several policies restrict, such as a user and a session policy, are contained in others only if each outer policy contains an inner one; root has no limit', () => {
  const [all, narrow] = [layer(ALL), layer(allow(GET, 'a/*'))];
  const compare = (inner: Policy[][], outer: Policy[][]): boolean =>
    isWithin(inner, outer, { isSameUser: true, rules: 'aws' });
  expect([compare([all, narrow], [narrow]), compare([all], [all, narrow])]).toEqual([true, false]);
  expect([compare([all], []), compare([], [all])]).toEqual([true, false]);
});

it('a policy counts as not contained in another if proving that it is would be too costly', () => {
  const names = (prefix: string): string => Array.from({ length: 1000 }, (_, index) => `${prefix}${index}/*`).join(' ');
  const compare = (outer: object): boolean =>
    isWithin([layer(allow(GET, names('a')))], [layer(outer)], { isSameUser: true, rules: 'aws' });
  expect(compare(ALL)).toBe(true);
  expect(compare(allow('s3:*', names('a')))).toBe(false);
  expect(compare([ALL, deny(GET, names('b'))])).toBe(false);
});
