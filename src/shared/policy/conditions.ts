/** Policy condition operators: validation of their values, and evaluation. */
import { BlockList, isIP } from 'node:net';
import { booleanOf, isRecord, suggestion } from '../base/index.js';
import { isConditionKey, isServiceKey, unknownConditionKey } from './action-keys.js';
import { conditionValueOf } from './condition-values.js';
import { refuse, within } from './refusal.js';
import { LOOKUP_STEPS, matchesPattern, substituted, type Matching } from './variables.js';

export interface Condition {
  /** As written in the document. */
  readonly source: readonly [operator: string, key: string, values: readonly Value[]];
  /** The condition key without its suffix: `s3:ExistingObjectTag` for `s3:ExistingObjectTag/team`. */
  readonly key: string;
  readonly holds: (matching: Matching) => boolean;
}

type Value = string | number | boolean;
type Test = (given: readonly string[], matching: Matching) => boolean;
interface Given {
  /** As written in the document, for error messages. */
  readonly operator: string;
  readonly key: string;
  readonly values: readonly Value[];
  readonly isForAll: boolean;
}

const not =
  (make: (given: Given) => Test) =>
  (given: Given): Test => {
    const test = make(given);
    return (values, matching) => !test(values, matching);
  };

function texts({ values }: Given): readonly string[] {
  return values.map((value) =>
    typeof value === 'string' ? value : refuse(`expected a string, found ${JSON.stringify(value)}`),
  );
}

/** The possible values of some keys; any other value would never match. */
const KNOWN_VALUES: Readonly<Record<string, readonly string[]>> = {
  's3:x-amz-server-side-encryption-customer-algorithm': ['AES256'],
  's3:x-amz-server-side-encryption': ['AES256', 'aws:kms'],
  's3:x-amz-metadata-directive': ['COPY', 'REPLACE'],
};

function checkValues({ key }: Given, values: readonly string[], isPattern: boolean): void {
  for (const value of values) {
    if (key === 's3:x-amz-copy-source' && !/^\/?[^/]{3,63}\/./.test(value))
      refuse(`expected BUCKET/KEY, found ${JSON.stringify(value)}`);
    if (isPattern) continue;
    const known = KNOWN_VALUES[key];
    if (known?.includes(value) === false) refuse(`expected ${known.join(' or ')}, found ${JSON.stringify(value)}`);
    if (key === 's3:x-amz-content-sha256' && value === '') refuse('must not be empty');
  }
}

type Comparison = (wanted: string, value: string, matching: Matching) => boolean;

/**
 * True for a key that has only one value, which a request supplies in several spellings. A match of any spelling
 * counts, even with `ForAllValues`.
 */
const isOneValue = (key: string): boolean => key === 's3:x-amz-copy-source';

const compared =
  (isSame: Comparison, isPattern = false, decode = (value: string): string => value) =>
  (given: Given): Test => {
    const wanted = texts(given).map(decode);
    checkValues(given, wanted, isPattern);
    return (values, matching) => {
      // Stop searching once the budget is exhausted. The caller then discards the result.
      const fits = (value: string): boolean =>
        wanted.some((text) => matching.budget.steps < 0 || isSame(text, value, matching));
      return given.isForAll && !(isOneValue(given.key) && values.length > 0) ? values.every(fits) : values.some(fits);
    };
  };
const isEqual: Comparison = (wanted, value, matching) => {
  matching.budget.steps -= 1 + (wanted.length >> 4);
  return substituted(wanted, matching) === value;
};
const equal = compared(isEqual);
const equalInAnyCase = compared((wanted, value, matching) => {
  matching.budget.steps -= 1 + wanted.length + value.length;
  return substituted(wanted, matching)?.toLowerCase() === value.toLowerCase();
});
const alike = compared(matchesPattern, true);
const equalBytes = compared(isEqual, false, (value) =>
  /^(?:[\w+/]{4})*(?:[\w+/]{2}==|[\w+/]{3}=)?$/.test(value) && !value.includes('_')
    ? Buffer.from(value, 'base64').toString()
    : refuse(`expected base64, found ${JSON.stringify(value)}`),
);

function only({ operator, values }: Given): Value {
  const [value] = values;
  return value === undefined || values.length > 1 ? refuse(`${operator} takes exactly one value`) : value;
}

function truthOf(given: Given): boolean {
  const value = only(given);
  if (typeof value === 'boolean') return value;
  const truth = typeof value === 'string' ? booleanOf(value) : undefined;
  return truth ?? refuse(`expected true or false, found ${JSON.stringify(value)}`);
}

function absent(given: Given): Test {
  const isAbsent = truthOf(given);
  return (values) => (values.length === 0) === isAbsent;
}

function truth(given: Given): Test {
  if (given.key !== 'aws:SecureTransport') refuse('Bool applies only to aws:SecureTransport');
  const wanted = String(truthOf(given));
  return ([value]) => value === wanted;
}

type Order = (value: number, wanted: number) => boolean;
const isGreater: Order = (value, wanted) => value > wanted;
const ORDERS: Readonly<Record<string, Order>> = {
  Equals: (value, wanted) => value === wanted,
  NotEquals: (value, wanted) => value !== wanted,
  LessThan: (value, wanted) => value < wanted,
  LessThanEquals: (value, wanted) => value <= wanted,
  GreaterThan: isGreater,
  GreaterThanEquals: (value, wanted) => value >= wanted,
};

const INTEGER = /^[+-]?\d+$/;
const integerOf = (value: Value | undefined): number | undefined =>
  typeof value === 'number' ? value : typeof value === 'string' && INTEGER.test(value) ? Number(value) : undefined;

const RFC3339 = /^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(?:\.\d+)?(?:Z|[+-]\d\d:\d\d)$/;
function timeOf(value: Value | undefined): number | undefined {
  const ms = typeof value === 'string' && RFC3339.test(value) ? Date.parse(value) : Number.NaN;
  return Number.isNaN(ms) ? undefined : ms;
}

const TIME_KEYS = ['aws:CurrentTime', 's3:object-lock-retain-until-date'];
const INTEGER_KEYS = [
  'aws:EpochTime',
  's3:max-keys',
  's3:signatureAge',
  's3:object-lock-remaining-retention-days',
  'sts:DurationSeconds',
  'svc:DurationSeconds',
];

/** If no request can have `value` for this key, returns a description of the valid values; otherwise undefined. */
export function expectedInstead(key: string, value: string): string | undefined {
  if (key === 'aws:SourceIp' && isIP(value) === 0) return 'an IP address';
  if (key === 'aws:SecureTransport' && value !== 'true' && value !== 'false') return 'true or false';
  if (TIME_KEYS.includes(key) && timeOf(value) === undefined) return 'a time such as 2025-01-31T00:00:00Z';
  return INTEGER_KEYS.includes(key) && integerOf(value) === undefined ? 'a whole number' : undefined;
}

const ordered =
  (read: (value: Value | undefined) => number | undefined, what: string, order: Order, isIfExists = false) =>
  (given: Given): Test => {
    const value = only(given);
    const wanted = read(value) ?? refuse(`expected ${what}, found ${JSON.stringify(value)}`);
    return ([first]) => {
      if (first === undefined) return isIfExists;
      const known = read(first);
      return known !== undefined && order(known, wanted);
    };
  };

function fromAddress(given: Given): Test {
  if (given.key !== 'aws:SourceIp') refuse(`${given.operator} applies only to aws:SourceIp`);
  const networks = new BlockList();
  for (const text of texts(given)) {
    const [address = '', bits, more] = text.split('/');
    const family = isIP(address);
    const most = family === 4 ? 32 : 128;
    const prefix = bits === undefined ? most : /^\d{1,3}$/.test(bits) ? Number(bits) : Infinity;
    if (family === 0 || more !== undefined || prefix > most)
      refuse(`expected an IP address or a CIDR range such as 10.0.0.0/8, found ${JSON.stringify(text)}`);
    networks.addSubnet(address, prefix, family === 4 ? 'ipv4' : 'ipv6');
  }
  return (values, { budget }) => {
    budget.steps -= LOOKUP_STEPS + given.values.length;
    return (
      values.every((value) => isIP(value) !== 0) &&
      values.some((value) => networks.check(value, isIP(value) === 4 ? 'ipv4' : 'ipv6'))
    );
  };
}

const OPERATORS: Readonly<Record<string, (given: Given) => Test>> = {
  StringEquals: equal,
  StringNotEquals: not(equal),
  StringEqualsIgnoreCase: equalInAnyCase,
  StringNotEqualsIgnoreCase: not(equalInAnyCase),
  StringLike: alike,
  StringNotLike: not(alike),
  BinaryEquals: equalBytes,
  IpAddress: fromAddress,
  NotIpAddress: not(fromAddress),
  Null: absent,
  Bool: truth,
  ...Object.fromEntries(
    Object.entries(ORDERS).flatMap(([name, order]) => [
      [`Numeric${name}`, ordered(integerOf, 'a whole number', order)],
      [`Date${name}`, ordered(timeOf, 'a time such as 2025-01-31T00:00:00Z', order)],
    ]),
  ),
  NumericGreaterThanIfExists: ordered(integerOf, 'a whole number', isGreater, true),
};

/**
 * The operators for statements whose principal is a service, such as server access logging. Other statements cannot use
 * the `Arn` operators, because MinIO supports neither them nor the keys that they apply to.
 */
const SERVICE_OPERATORS: typeof OPERATORS = {
  ...OPERATORS,
  ArnEquals: alike,
  ArnLike: alike,
  ArnNotEquals: not(alike),
  ArnNotLike: not(alike),
};

const QUALIFIERS = ['ForAllValues', 'ForAnyValue'];

/** MinIO gives these keys an empty value where the request lacks them. */
export const EMPTY_IF_ABSENT: readonly string[] = [
  'aws:Referer',
  'aws:UserAgent',
  'aws:userid',
  'aws:username',
  'ldap:username',
  's3:authType',
  's3:signatureversion',
  's3:versionid',
];

/** Wraps a test that follows MinIO's rules, so that it follows AWS's for set operators and absent keys. */
function byAwsRules(test: Test, { operator, key, values: wanted, isForAll }: Given): Test {
  const isForAny = operator.startsWith('ForAnyValue:');
  const ifAbsent = isForAll || operator.endsWith('IfExists') || (!isForAny && operator.includes('Not'));
  // Count MinIO's empty value as an absent key, unless the condition lists "": policies written for MinIO do that to
  // test for an absent key, and must keep matching.
  const isEmptyAbsent = EMPTY_IF_ABSENT.includes(key) && !wanted.includes('');
  return (given, matching) => {
    const values = isEmptyAbsent && given.length === 1 && given[0] === '' ? [] : given;
    if (operator.endsWith('Null')) return test(values, matching);
    if (values.length === 0) return ifAbsent;
    if (isOneValue(key) || !(isForAll || isForAny)) return test(values, matching);
    const fits = (value: string): boolean => test([value], matching);
    return isForAll ? values.every(fits) : values.some(fits);
  };
}

/** The `Condition` of a statement. Throws policy-invalid. */
export function parseConditions(document: unknown, isForServices = false): readonly Condition[] {
  const operators = isForServices ? SERVICE_OPERATORS : OPERATORS;
  if (!isRecord(document) || Object.keys(document).length === 0)
    refuse('expected an object with at least one operator');
  return Object.entries(document).flatMap(([operator, keys]: [string, unknown]) => {
    const [name = '', ...qualifiers] = operator.split(':').reverse();
    const qualifier = qualifiers.length === 0 ? undefined : qualifiers.join(':');
    const make = Object.hasOwn(operators, name) ? operators[name] : undefined;
    if (make === undefined) return refuse(unknownOperator(name, Object.keys(operators)), operator);
    if (qualifier !== undefined && !QUALIFIERS.includes(qualifier))
      return refuse(`unknown set operator; ${suggestion(qualifier, QUALIFIERS)}`, operator);
    if (!isRecord(keys)) return refuse('expected an object with condition keys', operator);
    return Object.entries(keys).map(([key, values]: [string, unknown]) =>
      within([operator, key], (): Condition => {
        const [plain = ''] = key.split('/');
        if (!isConditionKey(plain) && !(isForServices && isServiceKey(plain))) refuse(unknownConditionKey(plain));
        const given = { operator, key: plain, values: valuesOf(values), isForAll: qualifier === 'ForAllValues' };
        const minio = make(given);
        const tests = { minio, aws: byAwsRules(minio, given) };
        return {
          source: [operator, key, given.values],
          key: plain,
          holds: (matching) =>
            (matching.budget.steps -= LOOKUP_STEPS) >= 0 &&
            tests[matching.rules](conditionValueOf(matching.conditionValues, key), matching),
        };
      }),
    );
  });
}

function unknownOperator(name: string, known: readonly string[]): string {
  return name.endsWith('IfExists') && known.includes(name.slice(0, -'IfExists'.length))
    ? 'the suffix IfExists is not supported for this operator; use a second statement with a Null condition'
    : `unknown condition operator; ${suggestion(name, known)}`;
}

function valuesOf(values: unknown): readonly Value[] {
  const list = Array.isArray(values) ? (values as unknown[]) : [values];
  const isValue = (value: unknown): value is Value =>
    typeof value === 'string' || typeof value === 'boolean' || Number.isSafeInteger(value);
  if (list.length === 0 || !list.every(isValue)) return refuse('expected strings, whole numbers, true or false');
  if (new Set(list).size < list.length) refuse('contains a duplicate value');
  return list;
}
