import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import fc from 'fast-check';
import { describe, expect, it } from 'vitest';

import { CONDITION_KEYS } from '../../../src/shared/policy/condition-keys.js';
import {
  decide,
  decideForBucket,
  narrowingsOf,
  parseBucketPolicy,
  parsePolicy,
  validatePolicy,
  type Policy,
  type Rules,
} from '../../../src/shared/policy/index.js';
import type { ReferenceStatement } from '../../support/models/policy/aws-reference.js';
import { minioAllows } from '../../support/models/policy/minio-reference.js';

type ConditionMap = Readonly<Record<string, readonly string[]>>;
interface Request {
  readonly call: string;
  readonly args: Readonly<Record<string, string | number | undefined>>;
}
interface Recorded {
  readonly on: 'user' | 'bucket';
  readonly policy: object;
  /** True, or why the real server refused to store it. */
  readonly stored: true | string;
  /** One letter for each request: `y` if MinIO allowed it, `n` if MinIO denied it. */
  readonly allowed?: string;
}

/** MinIO's recorded responses to 26 requests, signed or anonymous, under each of 300 random policies. */
const [head, ...recorded] = readFileSync(join(import.meta.dirname, 'recorded.jsonl'), 'utf8')
  .trim()
  .split('\n')
  .map((line) => JSON.parse(line) as unknown) as [
  { readonly requests: readonly Request[]; readonly buckets: readonly string[] },
  ...Recorded[],
];

const ANY_REQUEST: ConditionMap = {
  SecureTransport: ['false'],
  SourceIp: ['127.0.0.1'],
  CurrentTime: ['2026-01-01T00:00:00Z'],
  UserAgent: ['Boto3/1.0'],
  Referer: [''],
  versionid: [''],
};
const ADA: ConditionMap = {
  ...ANY_REQUEST,
  authType: ['REST-HEADER'],
  signatureversion: ['AWS4-HMAC-SHA256'],
  username: ['ada'],
  principaltype: ['User'],
};
const NOBODY: ConditionMap = {
  ...ANY_REQUEST,
  authType: [''],
  signatureversion: [''],
  username: [''],
  principaltype: ['Anonymous'],
};
const TAGS: ConditionMap = {
  'ExistingObjectTag/env': ['prod'],
  'RequestObjectTag/env': ['prod'],
  RequestObjectTagKeys: ['env'],
};

type May = (action: string, more?: ConditionMap, bucket?: string, key?: string) => boolean;

function mayUnder(policy: Policy, on: Recorded['on'], args: Request['args'], rules: Rules): May {
  return (action, more = {}, bucket = String(args['Bucket'] ?? ''), key = String(args['Key'] ?? '')) => {
    const conditionValues = { ...(on === 'user' ? ADA : NOBODY), ...more };
    const options = { action: `s3:${action}`, bucket, key, conditionValues: (name: string) => conditionValues[name] };
    // ListBuckets has no Bucket argument. MinIO also checks each bucket, but AWS checks only s3:ListAllMyBuckets.
    const request = { ...options, awsAction: args['Bucket'] === undefined ? 's3:ListAllMyBuckets' : undefined };
    return (
      (on === 'user' ? decide([policy], request, rules) : decideForBucket(policy, '', request, rules)) === 'allowed'
    );
  };
}

/** The permission checks that a server makes for each S3 operation. */
const CALLS: Readonly<Record<string, (may: May, args: Request['args'], on: Recorded['on']) => boolean>> = {
  list_buckets: (may, _args, on) =>
    on === 'user' &&
    (may('ListAllMyBuckets') ||
      head.buckets.some((bucket) =>
        ['ListBucket', 'GetBucketLocation'].some((action) => may(action, { prefix: [''], delimiter: ['/'] }, bucket)),
      )),
  head_bucket: (may) => may('HeadBucket'),
  list_objects_v2: (may, args) => may('ListBucket', listing(args)),
  list_object_versions: (may, args) => may('ListBucketVersions', listing(args)),
  get_object: (may, { Key }) => may('GetObject', Key === 'tagged' ? TAGS : {}),
  get_object_tagging: (may, { Key }) => may('GetObjectTagging', Key === 'tagged' ? TAGS : {}),
  put_object: (may, { Tagging }) => may('PutObject', Tagging === undefined ? {} : TAGS),
  delete_object: (may) => may('DeleteObject'),
  copy_object: (may, { CopySource }) => {
    const source = String(CopySource);
    const [bucket = '', key = ''] = source.split('/');
    const conditionValues = { 'x-amz-copy-source': [source] };
    return may('PutObject', conditionValues) && may('GetObject', conditionValues, bucket, key);
  },
  create_multipart_upload: (may) => may('PutObject'),
  get_bucket_location: (may) => may('GetBucketLocation'),
  get_bucket_policy: (may) => may('GetBucketPolicy'),
  put_object_tagging: (may) => may('PutObjectTagging', { 'RequestObjectTag/k': ['v'], RequestObjectTagKeys: ['k'] }),
  get_object_attributes: (may) => may('GetObjectAttributes') && may('GetObject'),
  list_multipart_uploads: (may) => may('ListBucketMultipartUploads'),
  get_bucket_versioning: (may) => may('GetBucketVersioning'),
};

function listing({ Prefix, Delimiter, MaxKeys }: Request['args']): ConditionMap {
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

  const answersOf = (one: Recorded, rules: Rules): string[] => {
    const policy = read(one);
    return head.requests.map(({ call, args }) =>
      CALLS[call]!(mayUnder(policy, one.on, args, rules), args, one.on) ? 'y' : 'n',
    );
  };
  const answered = [...recorded.entries()].filter(([, one]) => one.stored === true && one.allowed !== undefined);

  it("allow and deny what they do on a real server, by MinIO's rules", () => {
    for (const [index, one] of answered)
      expect(answersOf(one, 'minio').join(''), `policy ${index}: ${JSON.stringify(one.policy)}`).toBe(one.allowed);
  });

  it("get the same decisions from the test suite's reference evaluator as were recorded from a real MinIO server", () => {
    const withNamespaces = (values: ConditionMap): ConditionMap =>
      Object.fromEntries(
        Object.entries(values).map(([name, value]) => {
          const key = CONDITION_KEYS.find((one) => one.endsWith(`:${name.split('/')[0]}`));
          return [`${key?.split(':')[0]}:${name}`, value];
        }),
      );
    for (const [index, { on, policy, allowed }] of answered) {
      const statements = validatePolicy(policy, on === 'user' ? undefined : 'docs')
        .Statement as unknown as ReferenceStatement[];
      const own = statements.filter(({ Principal }) => on === 'user' || Principal?.AWS.includes('*'));
      const answers = head.requests.map(({ call, args }) => {
        const may: May = (name, more = {}, bucket = String(args['Bucket'] ?? ''), key = String(args['Key'] ?? '')) => {
          const context = withNamespaces({ ...(on === 'user' ? ADA : NOBODY), ...more });
          return (
            (on === 'user' || bucket === 'docs') && minioAllows(own, { action: `s3:${name}`, bucket, key, context })
          );
        };
        return CALLS[call]!(may, args, on) ? 'y' : 'n';
      });
      expect(answers.join(''), `policy ${index}: ${JSON.stringify(policy)}`).toBe(allowed);
    }
  });

  it("never allow more under AWS's rules than under MinIO's, and the few that allow less are reported with the reason", () => {
    const narrowed = answered.flatMap(([index, one]) => {
      const answers = answersOf(one, 'aws');
      const changed = head.requests.filter((_, at) => answers[at] !== one.allowed?.[at]);
      if (changed.length === 0) return [];
      expect(answers.filter((answer, at) => answer === 'y' && one.allowed?.[at] === 'n')).toEqual([]);
      const [first] = narrowingsOf(
        validatePolicy(one.policy, one.on === 'user' ? undefined : 'docs'),
        one.on === 'bucket',
      );
      return `${index}: ${changed.length} denied; ${first?.reason}`;
    });
    expect(narrowed).toMatchInlineSnapshot(`
      [
        "29: 1 denied; it does not grant uploads with tags",
        "162: 1 denied; it does not grant s3:ListBucketVersions; it does not grant s3:DeleteBucket, s3:DeleteBucketCors, s3:DeleteBucketPolicy and 10 more on the bucket docs",
        "175: 1 denied; it does not grant admin:AddUserToGroup, admin:AttachUserOrGroupPolicy, admin:BandwidthMonitor and 92 more for the whole server; it does not grant s3:ListAllMyBuckets",
        "266: 5 denied; the Deny takes effect for s3:HeadBucket",
      ]
    `);
  });

  it('never grant more after a Deny is added', () => {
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
              conditionValues: (name) => ADA[name],
            }) === 'allowed';
          for (const action of ['s3:GetObject', 's3:PutObject', 's3:ListBucket'])
            if (may([policy, denying], action)) expect(may([policy], action)).toBe(true);
        }
      }),
    );
  });

  it('match every resource with `**`, which MinIO stores for `*`', () => {
    const policy = parsePolicy({ Statement: [{ Effect: 'Allow', Action: 's3:GetObject', Resource: ['**'] }] });
    const options = { action: 's3:GetObject', bucket: 'photos', key: 'a/b', conditionValues: () => undefined };
    expect(decide([policy], options)).toBe('allowed');
  });

  it('take wildcards in the value of a variable literally', () => {
    const Resource = 'arn:aws:s3:::docs/${aws:username}/*';
    const policy = parsePolicy({ Statement: [{ Effect: 'Allow', Action: 's3:GetObject', Resource }] });
    const decideFor = (key: string): string =>
      decide([policy], { action: 's3:GetObject', bucket: 'docs', key, conditionValues: () => ['*'] });
    expect([decideFor('ada/a'), decideFor('*/a')]).toEqual(['open', 'allowed']);
  });

  it('apply a Bool condition however its value is capitalized', () => {
    const Condition = { Bool: { 'aws:SecureTransport': 'False' } };
    const policy = parsePolicy({ Statement: [{ Effect: 'Deny', Action: 's3:*', Resource: '*', Condition }] });
    expect(
      decide([policy], { action: 's3:GetObject', bucket: 'docs', key: 'a', conditionValues: () => ['false'] }),
    ).toBe('denied');
  });

  it('decide quickly whatever their patterns are', () => {
    const policy = parsePolicy({
      Statement: [{ Effect: 'Allow', Action: 's3:*', Resource: `arn:aws:s3:::docs/${'*a'.repeat(500)}b` }],
    });
    const options = { action: 's3:GetObject', bucket: 'docs', key: 'a'.repeat(1000), conditionValues: () => undefined };
    expect(decide([policy], options)).toBe('open');
  });
});
