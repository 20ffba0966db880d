/**
 * Policies from the whole grammar, in the spellings that a server may store differently, and their expected decisions.
 * It uses no code of mts.
 */
import type { Random } from '../../transfers/random.js';
import type { Context, ReferenceStatement } from './aws-reference.js';
import { minioEffects, type MinioRequest } from './minio-reference.js';

type Conditions = NonNullable<ReferenceStatement['Condition']>;

const words = (text: string): string[] => text.split(/\s+/);
const ORDERS = words('Equals NotEquals LessThan LessThanEquals GreaterThan GreaterThanEquals');
const STRINGS = words('Equals NotEquals Like NotLike EqualsIgnoreCase NotEqualsIgnoreCase').map(
  (one) => `String${one}`,
);
const TRUTHS = words('true false True FALSE 1 f');
const ADDRESSES = words(`10.1.2.3 10.1.2.3/16 10.1.2.0/024 0.0.0.0/0 2001:db8:1:2::7 2001:DB8:1:2:0:0:0:7/128
  2001:db8:1::/48 2001:db8:1:2::9/64 ::1 ::ffff:10.1.2.3 ::ffff:10.1.0.0/112`);
const TIMES = words(`2001-01-01T00:00:00Z 2201-01-01T00:00:00+02:00 2001-01-01T00:00:00.000Z 2201-12-31T23:59:59.999Z
  2201-01-01T00:00:00+00:00`);

/** The last item is the greatest number of values. */
const CONDITIONS: readonly (readonly [operators: string[], key: string, values: string[], count: number])[] = [
  [STRINGS, 's3:prefix', ['dir/', 'DIR/', 'd*', '', '010', 'a b', 'a', 'b', '<&>é'], 2],
  [STRINGS, 'aws:Referer', ['https://a/*', 'https://a/b', 'true'], 2],
  [['BinaryEquals'], 's3:prefix', ['ZGlyLw==', 'ZGlyLx==', 'MDEw'], 2],
  [ORDERS.map((order) => `Numeric${order}`), 's3:max-keys', words('10 010 +9 -0 8 9223372036854775807'), 1],
  [['NumericGreaterThanIfExists'], 's3:max-keys', words('9 010 50'), 1],
  [['NumericLessThan'], 's3:signatureAge', ['600000'], 1],
  [ORDERS.map((order) => `Date${order}`), 'aws:CurrentTime', TIMES, 1],
  [['IpAddress', 'NotIpAddress'], 'aws:SourceIp', ADDRESSES, 3],
  [['IpAddress', 'NotIpAddress'], 'aws:SourceIp', ADDRESSES.slice(4), 1],
  [['Bool'], 'aws:SecureTransport', TRUTHS, 1],
  [['Null'], 's3:prefix', TRUTHS, 1],
];

export function generateStatements(random: Random, bucket: string, isOfBucket: boolean): ReferenceStatement[] {
  const some = (items: readonly string[], count: number): string[] =>
    random.shuffled(items).slice(0, random.between(1, count));
  const arns = (names: string): string[] => words(names).map((name) => `arn:aws:s3:::${name.replace('B', bucket)}`);
  const principal = isOfBucket && { Principal: { AWS: ['*'] } };
  const statement = (Effect: 'Allow' | 'Deny'): ReferenceStatement => {
    const conditions = Array.from({ length: random.pick([0, 1, 1, 1, 2]) }, () => {
      const [operators, key, values, count] = random.pick(CONDITIONS);
      const set = random.chance(0.2) ? random.pick(['ForAllValues:', 'ForAnyValue:']) : '';
      return [set + random.pick(operators), { [key]: some(values, count) }] as const;
    });
    const isOfListing = conditions.some(([, keys]) => 's3:prefix' in keys || 's3:max-keys' in keys);
    const actions = isOfListing
      ? [random.pick(words('s3:ListBucket s3:ListBucket s3:ListBucket s3:List* s3:*'))]
      : some(
          words('s3:GetObject s3:GetObject s3:ListBucket s3:ListBucket s3:* s3:Get* s3:?etObject s3:GetBucketCors'),
          2,
        );
    const resources = random.pick([
      ['*'],
      ['*', ...arns('B')],
      arns('*'),
      arns('B B/*'),
      arns('B B/dir/*'),
      arns('B*'),
    ]);
    return {
      Effect,
      ...principal,
      [random.chance(0.05) ? 'NotAction' : 'Action']: [...new Set(actions)],
      [random.chance(0.1) ? 'NotResource' : 'Resource']: resources,
      ...(conditions.length > 0 && { Condition: Object.fromEntries(conditions) }),
    };
  };
  const reads = { Effect: 'Allow', ...principal, Action: ['s3:GetObject', 's3:ListBucket'] } as const;
  return random.pick([
    () => [statement('Allow')],
    () => [statement('Allow'), statement('Allow')],
    () => [{ ...reads, Resource: arns('B B/*') }, statement('Deny')],
  ])();
}

/** 128 bits, with IPv4 in its mapped range. */
function bitsOf(address: string): string {
  const [head = [], tail = []] = new URL(`http://[${address.includes(':') ? '' : '::ffff:'}${address}]`).host
    .split('::')
    .map((part) => part.match(/\w+/g) ?? []);
  return [...head, ...Array<string>(8 - head.length - tail.length).fill('0'), ...tail]
    .map((group) => parseInt(group, 16).toString(2).padStart(16, '0'))
    .join('');
}

function isInNetwork(address: string, network: string): boolean {
  const [base = '', length] = network.split('/');
  const bits = length === undefined ? 128 : Number(length) + (base.includes(':') ? 0 : 96);
  return bitsOf(address).startsWith(bitsOf(base).slice(0, bits));
}

/**
 * Rewrites the conditions into operators that the reference evaluator knows. IP address conditions are evaluated here:
 * the result is undefined if one of them is not met.
 */
function plainConditions({ Effect, Condition = {} }: ReferenceStatement, context: Context): Conditions[] | undefined {
  const plain: Conditions[] = [];
  for (const [operator, keys] of Object.entries(Condition))
    for (const [key, values] of Object.entries(keys)) {
      if (operator.endsWith('IpAddress')) {
        const isListed = values.some((network) => isInNetwork(context[key]![0]!, network));
        if (isListed === operator.includes('Not')) return undefined;
      } else if (/Bool|Null/.test(operator)) plain.push({ [operator]: { [key]: [String(/^[t1]/i.test(values[0]!))] } });
      else if (operator.includes('Binary'))
        plain.push({ [operator.replace('Binary', 'String')]: { [key]: values.map((value) => atob(value)) } });
      // By AWS's rules, which a Deny also follows, ForAllValues holds for an absent key.
      else if (!(Effect === 'Deny' && operator.startsWith('ForAllValues:Numeric') && !(key in context)))
        plain.push({ [operator]: { [key]: values } });
    }
  return plain;
}

export function isAllowedAsWritten(statements: readonly ReferenceStatement[], request: MinioRequest): boolean {
  const effects = statements.flatMap((statement) => {
    const plain = plainConditions(statement, request.context);
    const applies = (Condition: Conditions): boolean => minioEffects([{ ...statement, Condition }], request).length > 0;
    return plain !== undefined && [{}, ...plain].every(applies) ? statement.Effect : [];
  });
  return effects.includes('Allow') && !effects.includes('Deny');
}
