/** Policies that are already stored, or in effect on a peer site, and the parts in which bucket policies are stored. */
import { describe, expect, it } from 'vitest';

import {
  decide,
  decideForBucket,
  decideForService,
  grantedPaths,
  heldPolicy,
  joinedPolicy,
  policyParts,
  requireVersion,
  validatePolicy,
  type AccessRequest,
} from '../../../src/shared/policy/index.js';
import {
  isAboutBucket,
  isNoPolicy,
  isPublic,
  parseBucketDenials,
  parseBucketPolicy,
  parsePolicy,
  parseServicePolicy,
  parseStoredPolicy,
} from '../../../src/shared/policy/policy.js';

const S3 = 'arn:aws:s3:::';
const READ = { Effect: 'Allow', Action: 's3:GetObject', Resource: `${S3}docs/*` };
const PUBLIC = { ...READ, Principal: '*' };
const LOGGING = 'logging.s3.amazonaws.com';
const DELIVERY = { ...READ, Action: 's3:PutObject', Principal: { Service: LOGGING } };
const UNPARSABLE = { Condition: { Sometimes: {} } };
const of = (...Statement: readonly object[]): object => ({ Statement });
const request = (action: string, bucket: string, key: string): AccessRequest => ({
  action,
  bucket,
  key,
  conditionValues: () => undefined,
});

describe('an unparsable stored statement', () => {
  const read = request('s3:GetObject', 'docs', 'a');

  it('grants nothing if it is an Allow, and denies everything if it is a Deny', () => {
    expect(decide([parseStoredPolicy(of({ ...READ, ...UNPARSABLE }))], read)).toBe('open');
    const denial = { Effect: 'Deny', Action: 's3:PutObject', Resource: `${S3}other/*`, ...UNPARSABLE };
    expect(decide([parseStoredPolicy(of(READ, denial))], read)).toBe('denied');
  });

  it('that is a Deny in a bucket policy applies unconditionally if only its condition is unparsable, and otherwise denies everything', () => {
    const decision = (changes: object, action: string): string => {
      const denials = parseBucketDenials(of(PUBLIC, { ...PUBLIC, Effect: 'Deny', Action: 's3:PutObject', ...changes }));
      return decideForBucket(denials, '', { ...read, action });
    };
    expect([decision(UNPARSABLE, 's3:PutObject'), decision(UNPARSABLE, 's3:GetObject')]).toEqual(['denied', 'open']);
    expect(decision({ Resource: 'docs' }, 's3:GetObject')).toBe('denied');
  });
});

it.each<[object, string]>([
  [{ Version: '2008-10-17', Statement: [] }, 'Version'],
  [{ Statement: READ }, 'expected a list'],
  [of({ ...READ, Effect: 'allow' }), 'Effect'],
  [of({ ...READ, Action: [] }), 'Action: required field is missing'],
  [of({ ...READ, NotAction: 's3:PutObject' }), 'cannot be used together'],
  [of({ ...READ, Resource: [] }), 'Resource: required field is missing'],
  [of({ ...READ, NotResource: `${S3}a` }), 'cannot be used together'],
  [of({ ...READ, Resource: `${S3}/a` }), 'has no bucket name'],
  [of({ ...READ, Resource: 'arn:minio:kms:::' }), 'has no bucket name'],
  [of({ ...READ, Resource: 'arn:minio:kms:::key' }), 'is a resource of kms'],
  [of({ ...READ, Action: 'kms:Status', Resource: 'arn:minio:kms:::a/b' }), 'not a valid KMS key name'],
  [of({ ...READ, Action: 'admin:Get*' }), 'not a valid s3 action'],
  [of({ ...READ, Action: 's3:GetObjectAcl' }), 'is not supported'],
  [of({ ...READ, Action: 'admin:Heal', Condition: { Null: { 's3:prefix': true } } }), 'does not apply'],
  [of({ ...READ, Action: '*', Condition: { Null: { 'aws:Referer': true } } }), 'does not apply'],
])(
  'an identity policy with an invalid version, effect, action, resource or condition is refused with the reason: %j',
  (document, message) => {
    expect(() => parsePolicy(document)).toThrow(message);
  },
);

it.each<[object, string | undefined]>([
  [{ Resource: [`${S3}docs`, `${S3}docs/*`], Action: ['s3:ListBucket', 's3:GetObject'] }, undefined],
  [{ Resource: `${S3}d?cs/a` }, undefined],
  [{ Resource: undefined, NotResource: `${S3}docs/a` }, undefined],
  [{ Resource: `${S3}docs` }, 'requires a resource such as arn:aws:s3:::docs/*'],
  [{ Action: 's3:ListBucket' }, 'requires a resource such as arn:aws:s3:::docs'],
  [{ Resource: [`${S3}docs/*`, `${S3}docs2/*`] }, 'docs2/* is not in the bucket docs'],
  [{ Resource: undefined }, 'required field is missing'],
  [{ Action: undefined, NotAction: 's3:GetObject' }, 'not supported in bucket policies'],
])(
  'a bucket policy is accepted only if its resources are in that bucket and suit its actions: %j',
  (changes, message) => {
    const parse = (): unknown => parseBucketPolicy(of({ ...PUBLIC, ...changes }), 'docs');
    if (message === undefined) expect(parse).not.toThrow();
    else expect(parse).toThrow(message);
  },
);

it('null, {} and a document with an empty Version and no Statement mean that an access key has no policy', () => {
  for (const document of [null, {}, { Version: '', Statement: null }]) expect(isNoPolicy(document)).toBe(true);
  for (const document of [[], '', of(READ), { Version: '2012-10-17' }]) expect(isNoPolicy(document)).toBe(false);
});

it('a bucket policy counts as public only if it has an Allow for the principal *', () => {
  const isOpen = (...statements: object[]): boolean => isPublic(parseBucketPolicy(of(...statements), 'docs'));
  const closed = [
    { ...PUBLIC, Effect: 'Deny' },
    { ...READ, Principal: { AWS: 'ada' } },
  ];
  expect([isOpen(...closed), isOpen(...closed, { ...READ, Principal: { AWS: ['ada', '*'] } })]).toEqual([false, true]);
});

it('the buckets and prefixes that a policy grants are derived from its resources and s3:prefix conditions, with variables substituted', () => {
  const listing = { StringLike: { 's3:prefix': ['a/*', '${aws:username}/'], 'aws:Referer': 'site' } };
  const policy = parsePolicy(
    of(
      { Effect: 'Allow', Action: 's3:ListBucket', Resource: `${S3}home`, Condition: listing },
      { ...READ, Resource: [`${S3}docs/*`, `${S3}teams/\${jwt:sub}/*`] },
      { ...READ, Effect: 'Deny', Resource: `${S3}secret/*` },
    ),
  );
  const paths = grantedPaths([policy], (name) => (name === 'username' ? ['ada'] : undefined));
  expect(paths).toEqual(['home', 'home/a/*', 'home/ada/', 'docs/*']);
  expect(['docs', 'doc'].map((bucket) => isAboutBucket(policy, bucket))).toEqual([true, false]);
});

it('a policy from a peer site is accepted with unknown fields, but not if it is empty, huge or has an unknown version', () => {
  const old = of({ ...PUBLIC, Comment: 'for the docs team' });
  expect([heldPolicy(old), heldPolicy(old, 'docs')]).toEqual([old, old]);
  const huge = of({ ...READ, Comment: 'x'.repeat(2 ** 20) });
  for (const input of [null, { Comment: '' }, { Comment: '', Statement: [] }, { ...old, Version: '1' }, huge])
    for (const bucket of [undefined, 'docs'])
      expect(() => heldPolicy(input, bucket)).toThrow(expect.objectContaining({ code: 'policy-invalid' }) as Error);
});

it('the check for a Version field refuses a policy without one', () => {
  expect(() => requireVersion(validatePolicy(of(READ)))).toThrow('Version: required field is missing');
  expect(() => requireVersion(validatePolicy({ ...of(READ), Version: '2012-10-17' }))).not.toThrow();
});

describe('bucket policy statements for an AWS service principal', () => {
  const source = (operator: string, Effect = 'Allow'): object => ({
    ...PUBLIC,
    Effect,
    Condition: { [operator]: { 'aws:Referer': 'a', 'aws:SourceArn': `${S3}shop` }, Null: { 'aws:UserAgent': true } },
  });

  it('are stored separately from the other statements, and merged with them again when the policy is read', () => {
    const others = [PUBLIC, source('StringNotEquals'), source('StringEquals', 'Deny')];
    const { ofUsers, ofServices } = policyParts(of(DELIVERY, ...others, source('ArnLike')));
    expect([ofUsers, ofServices]).toEqual([of(...others), of(DELIVERY, source('ArnLike'))]);
    expect(joinedPolicy(of(PUBLIC), of(DELIVERY))).toEqual(of(PUBLIC, DELIVERY));
    expect(policyParts(of(DELIVERY))).toEqual({ ofUsers: undefined, ofServices: of(DELIVERY) });
    for (const document of [of(PUBLIC), null]) expect(policyParts(document)).toEqual({ ofUsers: document });
  });

  it('apply to the service that they name, for the source that they name', () => {
    const Condition = { ArnEquals: { 'aws:SourceArn': `${S3}shop` } };
    const document = validatePolicy(of({ ...DELIVERY, Condition }), 'docs');
    const decision = (service: string, bucket: string): string =>
      decideForService(parseServicePolicy(document, 'docs'), service, {
        ...request('s3:PutObject', 'docs', ''),
        conditionValues: () => [S3 + bucket],
      });
    expect([decision(LOGGING, 'shop'), decision(LOGGING, 'blog'), decision('other', 'shop')]).toEqual([
      'allowed',
      'open',
      'open',
    ]);
  });

  it('need a principal, and cannot also name users', () => {
    const parse = (Principal: unknown) => () => parseServicePolicy(of({ ...DELIVERY, Principal }), 'docs');
    expect(parse({ Service: LOGGING, AWS: '*' })).toThrow('cannot be combined');
    expect(parse({})).toThrow('Principal');
    expect(parse('*')).not.toThrow();
  });
});
