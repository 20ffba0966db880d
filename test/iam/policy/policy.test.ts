import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import fc from 'fast-check';
import { describe, expect, it } from 'vitest';

import {
  decide,
  decideForBucket,
  parseBucketPolicy,
  parsePolicy,
  validatePolicy,
  type Policy,
} from '../../../src/iam/index.js';

type Facts = Readonly<Record<string, readonly string[]>>;
interface Request {
  readonly call: string;
  readonly args: Readonly<Record<string, string | number | undefined>>;
}
interface Recorded {
  readonly on: 'user' | 'bucket';
  readonly policy: object;
  /** True, or why the real server refused to store it. */
  readonly stored: true | string;
  /** `y` or `n` for each request. */
  readonly allowed?: string;
}

/** What a real server answered to 26 requests, by a user or by nobody, under each of 300 random policies. */
const [head, ...recorded] = readFileSync(join(import.meta.dirname, 'recorded.jsonl'), 'utf8')
  .trim()
  .split('\n')
  .map((line) => JSON.parse(line) as unknown) as [
  { readonly requests: readonly Request[]; readonly buckets: readonly string[] },
  ...Recorded[],
];

const ANY_REQUEST: Facts = {
  SecureTransport: ['false'],
  SourceIp: ['127.0.0.1'],
  CurrentTime: ['2026-01-01T00:00:00Z'],
  UserAgent: ['Boto3/1.0'],
  Referer: [''],
  versionid: [''],
};
const ADA: Facts = {
  ...ANY_REQUEST,
  authType: ['REST-HEADER'],
  signatureversion: ['AWS4-HMAC-SHA256'],
  username: ['ada'],
  principaltype: ['User'],
};
const NOBODY: Facts = {
  ...ANY_REQUEST,
  authType: [''],
  signatureversion: [''],
  username: [''],
  principaltype: ['Anonymous'],
};
const TAGS: Facts = {
  'ExistingObjectTag/env': ['prod'],
  'RequestObjectTag/env': ['prod'],
  RequestObjectTagKeys: ['env'],
};

type May = (action: string, more?: Facts, bucket?: string, key?: string) => boolean;

function mayUnder(policy: Policy, on: Recorded['on'], args: Request['args']): May {
  return (action, more = {}, bucket = String(args['Bucket'] ?? ''), key = String(args['Key'] ?? '')) => {
    const facts = { ...(on === 'user' ? ADA : NOBODY), ...more };
    const wish = { action: `s3:${action}`, bucket, key, facts: (name: string) => facts[name] };
    return (on === 'user' ? decide([policy], wish) : decideForBucket(policy, '', wish)) === 'allowed';
  };
}

/** What a server asks of a policy for each call. */
const CALLS: Readonly<Record<string, (may: May, args: Request['args'], on: Recorded['on']) => boolean>> = {
  list_buckets: (may, _args, on) =>
    on === 'user' &&
    (may('ListAllMyBuckets') ||
      head.buckets.some((bucket) =>
        ['ListBucket', 'GetBucketLocation'].some((action) => may(action, { prefix: [''], delimiter: ['/'] }, bucket)),
      )),
  head_bucket: (may) => may('HeadBucket') || may('ListBucket'),
  list_objects_v2: (may, args) => may('ListBucket', listing(args)),
  list_object_versions: (may, args) => may('ListBucketVersions', listing(args)) || may('ListBucket', listing(args)),
  get_object: (may, { Key }) => may('GetObject', Key === 'tagged' ? TAGS : {}),
  get_object_tagging: (may, { Key }) => may('GetObjectTagging', Key === 'tagged' ? TAGS : {}),
  put_object: (may, { Tagging }) => may('PutObject', Tagging === undefined ? {} : TAGS),
  delete_object: (may) => may('DeleteObject'),
  copy_object: (may, { CopySource }) => {
    const source = String(CopySource);
    const [bucket = '', key = ''] = source.split('/');
    const facts = { 'x-amz-copy-source': [source] };
    return may('PutObject', facts) && may('GetObject', facts, bucket, key);
  },
  create_multipart_upload: (may) => may('PutObject'),
  get_bucket_location: (may) => may('GetBucketLocation'),
  get_bucket_policy: (may) => may('GetBucketPolicy'),
  put_object_tagging: (may) => may('PutObjectTagging', { 'RequestObjectTag/k': ['v'], RequestObjectTagKeys: ['k'] }),
  get_object_attributes: (may) => may('GetObjectAttributes') && may('GetObject'),
  list_multipart_uploads: (may) => may('ListBucketMultipartUploads'),
  get_bucket_versioning: (may) => may('GetBucketVersioning'),
};

function listing({ Prefix, Delimiter, MaxKeys }: Request['args']): Facts {
  const given = { prefix: Prefix, delimiter: Delimiter, 'max-keys': MaxKeys };
  return Object.fromEntries(
    Object.entries(given).flatMap(([name, value]) => (value === undefined ? [] : [[name, [String(value)]]])),
  );
}

const read = ({ on, policy }: Recorded): Policy =>
  on === 'user' ? parsePolicy(validatePolicy(policy)) : parseBucketPolicy(validatePolicy(policy, 'docs'), 'docs');

const allDeny = (policy: object): object => ({
  Statement: (policy as { Statement: object[] }).Statement.map((part) => ({ ...part, Effect: 'Deny' })),
});

describe('policies', () => {
  it('that a real server refuses to store are refused, and no others', () => {
    for (const [index, one] of recorded.entries()) {
      const attempt = (): Policy => read(one);
      if (one.stored === true) expect(attempt, `policy ${index}`).not.toThrow();
      else expect(attempt, `policy ${index}: ${one.stored}`).toThrow(/^Statement\[\d+\]/);
    }
  });

  it('allow and deny what they do on a real server', () => {
    for (const [index, one] of recorded.entries()) {
      if (one.stored !== true || one.allowed === undefined) continue;
      const policy = read(one);
      const answers = head.requests.map(({ call, args }) =>
        CALLS[call]!(mayUnder(policy, one.on, args), args, one.on) ? 'y' : 'n',
      );
      expect(answers.join(''), `policy ${index}: ${JSON.stringify(one.policy)}`).toBe(one.allowed);
    }
  });

  it('grant nothing more by one more Deny', () => {
    const stored = recorded
      .filter((one) => one.on === 'user' && one.stored === true)
      .map((one) => ({ policy: read(one), denying: read({ ...one, policy: allDeny(one.policy) }) }));
    fc.assert(
      fc.property(fc.constantFrom(...stored), fc.constantFrom(...stored), ({ policy }, { denying }) => {
        for (const { args } of head.requests) {
          const may = (policies: readonly Policy[], action: string): boolean =>
            decide(policies, {
              action,
              bucket: String(args['Bucket'] ?? ''),
              key: String(args['Key'] ?? ''),
              facts: (name) => ADA[name],
            }) === 'allowed';
          for (const action of ['s3:GetObject', 's3:PutObject', 's3:ListBucket'])
            if (may([policy, denying], action)) expect(may([policy], action)).toBe(true);
        }
      }),
    );
  });

  it('are about everything where a real server has written `**`, which it makes of `*`', () => {
    const policy = parsePolicy({ Statement: [{ Effect: 'Allow', Action: 's3:GetObject', Resource: ['**'] }] });
    const wish = { action: 's3:GetObject', bucket: 'photos', key: 'a/b', facts: () => undefined };
    expect(decide([policy], wish)).toBe('allowed');
  });

  it('take wildcards in the value of a variable literally', () => {
    const Resource = 'arn:aws:s3:::docs/${aws:username}/*';
    const policy = parsePolicy({ Statement: [{ Effect: 'Allow', Action: 's3:GetObject', Resource }] });
    const decideFor = (key: string): string =>
      decide([policy], { action: 's3:GetObject', bucket: 'docs', key, facts: () => ['*'] });
    expect([decideFor('ada/a'), decideFor('*/a')]).toEqual(['open', 'allowed']);
  });

  it('apply a Bool condition however its value is capitalized', () => {
    const Condition = { Bool: { 'aws:SecureTransport': 'False' } };
    const policy = parsePolicy({ Statement: [{ Effect: 'Deny', Action: 's3:*', Resource: '*', Condition }] });
    expect(decide([policy], { action: 's3:GetObject', bucket: 'docs', key: 'a', facts: () => ['false'] })).toBe(
      'denied',
    );
  });

  it('decide quickly whatever their patterns are', () => {
    const policy = parsePolicy({
      Statement: [{ Effect: 'Allow', Action: 's3:*', Resource: `arn:aws:s3:::docs/${'*a'.repeat(500)}b` }],
    });
    const wish = { action: 's3:GetObject', bucket: 'docs', key: 'a'.repeat(1000), facts: () => undefined };
    expect(decide([policy], wish)).toBe('open');
  });
});
