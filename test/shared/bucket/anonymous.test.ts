import { describe, expect, it } from 'vitest';
import {
  accessOf,
  accessRules,
  withAccess,
  type BucketPolicy,
  type SettableAccess,
} from '../../../src/shared/bucket/anonymous.js';

/** Returns the bucket policy after these steps. Each step has the form `prefix=access`. */
const after = (steps: readonly string[], policy?: BucketPolicy): BucketPolicy | undefined =>
  steps.reduce<BucketPolicy | undefined>((now, step) => {
    const [prefix = '', access = ''] = step.split('=');
    return withAccess(now, 'bkt', prefix, access as SettableAccess);
  }, policy);

const EVERYBODY = { AWS: ['*'] };

describe('anonymous access', () => {
  it.each(['download', 'upload', 'public'])(
    'reads back as %s after it is set for a bucket or prefix, and setting it to private removes the policy',
    (access) => {
      for (const prefix of ['', 'site/']) {
        const policy = after([`${prefix}=${access}`]);
        expect(accessOf(policy, 'bkt', prefix)).toBe(access);
        expect(accessOf(policy, 'bkt', 'other/')).toBe(prefix === '' ? access : 'custom');
        expect(after([`${prefix}=private`], policy)).toBeUndefined();
      }
    },
  );

  it('is separate for each prefix', () => {
    const policy = after(['=download', 'inbox/=upload', 'pub/=public', 'old/=download', 'old/=private']);
    expect(accessRules(policy, 'bkt', '')).toEqual([
      { resource: 'bkt/*', access: 'download' },
      { resource: 'bkt/inbox/*', access: 'upload' },
      { resource: 'bkt/pub/*', access: 'public' },
    ]);
    const closed = after(['=private'], policy);
    expect(accessRules(closed, 'bkt', '').map(({ resource }) => resource)).toEqual(['bkt/inbox/*', 'bkt/pub/*']);
    // Nobody may list the whole bucket any more.
    expect(accessOf(closed, 'bkt', '')).toBe('custom');
    expect(JSON.stringify(closed)).toContain('"s3:ListBucket"],"Resource":["arn:aws:s3:::bkt"],"Condition"');
    expect(after(['inbox/=private', 'pub/=private'], closed)).toBeUndefined();
  });

  it('understands statements that mc has merged', () => {
    const policy: BucketPolicy = {
      Version: '2012-10-17',
      Statement: [
        { Effect: 'Allow', Principal: EVERYBODY, Action: ['s3:GetBucketLocation'], Resource: ['arn:aws:s3:::bkt'] },
        {
          Effect: 'Allow',
          Principal: EVERYBODY,
          Action: ['s3:ListBucket'],
          Resource: ['arn:aws:s3:::bkt'],
          Condition: { StringEquals: { 's3:prefix': ['a/', 'b/'] } },
        },
        {
          Effect: 'Allow',
          Principal: EVERYBODY,
          Action: ['s3:GetObject'],
          Resource: ['arn:aws:s3:::bkt/a/*', 'arn:aws:s3:::bkt/b/*'],
        },
      ],
    };
    const closed = after(['a/=private'], policy);
    expect([accessOf(closed, 'bkt', 'a/'), accessOf(closed, 'bkt', 'b/')]).toEqual(['custom', 'download']);
    expect(after(['b/=private'], closed)).toBeUndefined();
  });

  it('accepts a single statement that is not in a list', () => {
    const Statement = { Effect: 'Deny', Principal: '*', Action: 's3:PutObject', Resource: 'arn:aws:s3:::bkt/*' };
    expect(accessOf({ Statement }, 'bkt', '')).toBe('custom');
    expect(after(['a/=download', 'a/=private'], { Statement })?.Statement).toEqual([Statement]);
  });

  it('leaves unrelated statements unchanged', () => {
    const rules = [
      {
        Sid: 'office',
        Effect: 'Allow',
        Principal: { AWS: ['arn:aws:iam:::user/alice'] },
        Action: ['s3:GetObject'],
        Resource: ['arn:aws:s3:::bkt/*'],
      },
      { Effect: 'Deny', Principal: '*', Action: 's3:GetObject', Resource: 'arn:aws:s3:::bkt/secret*' },
      {
        Effect: 'Allow',
        Principal: '*',
        Action: 's3:GetObject',
        Resource: 'arn:aws:s3:::bkt/*',
        Condition: { IpAddress: { 'aws:SourceIp': '10.0.0.0/8' } },
      },
    ];
    const policy = after(['=public'], { Version: '2012-10-17', Statement: rules });
    expect([policy?.Statement ?? []].flat().slice(0, 3)).toEqual(rules);
    expect(accessOf(policy, 'bkt', '')).toBe('public');
    expect(accessOf(policy, 'bkt', 'secret')).toBe('custom');
    expect(after(['=private'], policy)?.Statement).toEqual(rules);
  });
});
