/** Generated policies, and requests with the actions, resources and context keys that AWS documents for them. */
import type { OperationName } from '../../../../src/server/s3/operations.js';
import { generator } from '../../fuzzing.js';
import type { Context, ReferenceStatement } from './aws-reference.js';
import { S3, type Need } from './oracle.js';

export const USER = 'ada';

export interface Probe extends Need {
  /** undefined for an admin or KMS call. */
  readonly operation?: OperationName;
  readonly query: string;
  readonly headers: Readonly<Record<string, string>>;
}

type Variant = readonly [query: string, headers: Record<string, string>, context: Context];
const PLAIN: Variant = ['', {}, {}];
const REFERRED: Variant = ['', { referer: 'https://a/b' }, { 'aws:Referer': ['https://a/b'] }];
const VERSION = '6f1d2c3e-0000-4000-8000-000000000001';
const OF_VERSION: Variant = [`versionId=${VERSION}`, {}, { 's3:versionid': [VERSION] }];
const listing = (prefix: string, count: string): Variant => [
  `prefix=${prefix}&max-keys=${count}`,
  {},
  { 's3:prefix': [prefix], 's3:max-keys': [count] },
];
const tagged = (...keys: string[]): Variant => [
  '',
  { 'x-amz-tagging': keys.map((key) => `${key}=v`).join('&') },
  { 's3:RequestObjectTagKeys': keys },
];

type Call = readonly [operation: OperationName, action: string, variant?: Variant, awsActions?: readonly string[]];

const OBJECT_CALLS: readonly Call[] = [
  ['GetObject', 'GetObject'],
  ['GetObject', 'GetObject', REFERRED],
  ['GetObject', 'GetObject', OF_VERSION, ['GetObjectVersion']],
  ['PutObject', 'PutObject'],
  ['PutObject', 'PutObject', tagged('env'), ['PutObject', 'PutObjectTagging']],
  ['PutObject', 'PutObject', tagged('env', 'owner'), ['PutObject', 'PutObjectTagging']],
  ['DeleteObject', 'DeleteObject'],
  ['DeleteObject', 'DeleteObject', OF_VERSION, ['DeleteObjectVersion']],
  ['GetObjectTagging', 'GetObjectTagging', OF_VERSION, ['GetObjectVersionTagging']],
  ['PutObjectTagging', 'PutObjectTagging', OF_VERSION, ['PutObjectVersionTagging']],
  ['DeleteObjectTagging', 'DeleteObjectTagging'],
  ['DeleteObjectTagging', 'DeleteObjectTagging', OF_VERSION, ['DeleteObjectVersionTagging']],
];
const BUCKET_CALLS: readonly Call[] = [
  ['HeadBucket', 'HeadBucket', PLAIN, ['ListBucket']],
  ['ListObjectsV2', 'ListBucket'],
  ['ListObjectsV2', 'ListBucket', listing('ada/', '5')],
  ['ListObjectsV2', 'ListBucket', listing('dir/', '50')],
  ['ListObjectVersions', 'ListBucketVersions'],
  ['CreateBucket', 'CreateBucket'],
  ['DeleteBucket', 'DeleteBucket'],
  ['GetBucketPolicy', 'GetBucketPolicy'],
  ['GetBucketAcl', 'GetBucketPolicy', PLAIN, ['GetBucketAcl']],
  ['PutBucketPolicy', 'PutBucketPolicy'],
  ['PutBucketVersioning', 'PutBucketVersioning'],
  ['PutBucketLifecycle', 'PutLifecycleConfiguration'],
  ['PutBucketNotification', 'PutBucketNotification'],
];

const COMMON: Context = {
  'aws:username': [USER],
  'aws:SourceIp': ['10.1.2.3'],
  'aws:SecureTransport': ['false'],
  'aws:CurrentTime': ['2026-01-01T00:00:00Z'],
};

const probes = (calls: readonly Call[], bucket: string, key: string): Probe[] =>
  calls.map(([operation, action, [query, headers, context] = PLAIN, awsActions = [action]]) => ({
    operation,
    action: `s3:${action}`,
    awsActions: awsActions.map((name) => `s3:${name}`),
    bucket,
    key,
    query,
    headers,
    context: { ...COMMON, ...context },
  }));

export const PROBES: readonly Probe[] = [
  ...['docs', 'logs-prod'].flatMap((bucket) => probes(BUCKET_CALLS, bucket, '')),
  ...['a', 'ada/x', 'dir/', '${jwt:sub}/x', '*'].flatMap((key) => probes(OBJECT_CALLS, 'docs', key)),
  ...probes(OBJECT_CALLS, 'logs-prod', 'dir/x'),
  ...['admin:ExportIAM', 'admin:ServerInfo', 'admin:CreatePolicy', 'kms:CreateKey'].map((action) => ({
    action,
    awsActions: [action],
    bucket: action.startsWith('kms') ? 'docs' : '',
    key: '',
    query: '',
    headers: {},
    context: COMMON,
  })),
];

const words = (text: string): string[] => text.split(/\s+/);
const ACTIONS = [
  ...words('* s3:* s3:* s3:* s3:Get* s3:List* s3:Put* s3:*Object s3:*Version* s3:*Tagging s3:*Acl *Policy *:*'),
  ...words('admin:* admin:ServerInfo kms:*'),
  ...new Set(PROBES.flatMap(({ action, awsActions }) => [action, ...awsActions])),
];
const RESOURCES = [
  '*',
  'arn:minio:kms:::doc*',
  ...words('* * */* docs docs/* docs/* doc* doc? *-prod *-prod/* logs-prod docs/dir docs/dir/* docs/? doc?/*')
    .concat('docs/${aws:username}/*', 'docs/${jwt:sub}/*', 'docs/${*}')
    .map((name) => S3 + name),
];
const STRINGS = words(
  'StringEquals StringNotEquals StringLike StringNotLike StringEqualsIgnoreCase StringNotEqualsIgnoreCase',
);
const ORDERS = words('Equals NotEquals LessThan LessThanEquals GreaterThan GreaterThanEquals');
const CONDITIONS: readonly (readonly [key: string, operators: string[], values: string[][]])[] = [
  ['s3:RequestObjectTagKeys', STRINGS, [['env'], ['ENV', 'owner'], ['o*']]],
  ['s3:prefix', STRINGS, [['dir/'], ['${aws:username}/*', 'x'], ['${aws:username}/']]],
  ['aws:Referer', STRINGS, [['https://a/*'], ['*'], ['https://a/b']]],
  ['aws:username', STRINGS, [[USER], ['bob']]],
  ['s3:max-keys', [...ORDERS.map((order) => `Numeric${order}`), 'NumericGreaterThanIfExists'], [['5'], ['10']]],
  ['aws:CurrentTime', ORDERS.map((order) => `Date${order}`), [['2026-01-01T00:00:00Z'], ['2020-01-01T00:00:00Z']]],
  ['aws:SourceIp', ['IpAddress', 'NotIpAddress'], [['10.1.0.0/16'], ['192.168.0.0/24', '10.1.2.4']]],
  ['aws:SecureTransport', ['Bool'], [['true'], ['false']]],
  ...words('aws:Referer s3:versionid s3:prefix').map((key): (typeof CONDITIONS)[number] => [
    key,
    ['Null'],
    [['true'], ['false']],
  ]),
];

export interface Policies {
  readonly identity: readonly ReferenceStatement[];
  /** The bucket policy of `docs`. */
  readonly bucket: readonly ReferenceStatement[];
}

/** @param isAccepted whether the server stores a statement; others are generated again */
export function generatePolicies(
  seed: number,
  isAccepted: (statement: ReferenceStatement, bucket?: string) => boolean,
): Policies {
  const next = generator(seed);
  const pick = <T>(list: readonly T[]): T => list[Math.floor(next() * list.length)]!;
  const some = (list: readonly string[]): string[] => [...new Set([pick(list), ...(next() < 0.3 ? [pick(list)] : [])])];
  const condition = (): Pick<ReferenceStatement, 'Condition'> => {
    const [key, operators, values] = pick(CONDITIONS);
    const operator = pick(operators);
    const set = operator === 'Null' ? '' : pick(['', '', 'ForAllValues:', 'ForAnyValue:']);
    return { Condition: { [set + operator]: { [key]: pick(values) } } };
  };
  const statement = (Effect: 'Allow' | 'Deny', bucket?: string): ReferenceStatement => {
    const hasCondition = next() < 0.35;
    for (;;) {
      const made = {
        Effect,
        ...(bucket && { Principal: { AWS: [pick(['*', '*', `arn:aws:iam::1:user/${USER}`, 'bob'])] } }),
        [next() < 0.15 ? 'NotAction' : 'Action']: some(ACTIONS),
        [next() < 0.15 ? 'NotResource' : 'Resource']: some(RESOURCES),
        ...(hasCondition && condition()),
      };
      if (isAccepted(made, bucket)) return made;
    }
  };
  const everything = { Effect: 'Allow', Action: ['*'], Resource: ['*'] } as const;
  const identity = pick([
    () => [statement('Allow')],
    () => [statement('Allow'), statement('Allow'), statement('Deny')],
    () => [everything, statement('Deny')],
  ])();
  return { identity, bucket: next() < 0.15 ? [statement(pick(['Allow', 'Deny', 'Deny']), 'docs')] : [] };
}
