/** Policy condition operators: validation of their values, and evaluation. */
import { BlockList, isIP } from 'node:net';
import { matchesWildcard, booleanOf, suggestion } from '../../base/index.js';
import { COMMON_KEYS, isConditionKey, isServiceKey, unknownConditionKey } from './actions.js';
import { conditionValueOf, type ConditionValues } from './condition-values.js';
import { refuse, within } from './refusal.js';

export interface Condition {
  /** Without what follows a slash. */
  readonly key: string;
  readonly holds: (facts: ConditionValues) => boolean;
}

type Value = string | number | boolean;
type Test = (given: readonly string[], facts: ConditionValues) => boolean;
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
    return (values, facts) => !test(values, facts);
  };

/** A name ends at the next `$`, so that many unclosed variables do not take quadratic time. */
const VARIABLE = /\$\{([^$}]*)\}/g;

/**
 * Replaces the wildcards in a variable's value, and in the text it is matched with, by Unicode noncharacters. Otherwise a
 * user whose name claim is `*` would match everyone's prefix.
 */
export const literal = (text: string): string => text.replaceAll('*', '\uFDD0').replaceAll('?', '\uFDD1');

/** Substitutes variables such as `${aws:username}`; a variable without a value is left unchanged. */
export function substituted(text: string, facts: ConditionValues, escape = (value: string): string => value): string {
  if (!text.includes('${')) return text;
  return text.replace(VARIABLE, (variable, key: string) => {
    const [value = ''] = COMMON_KEYS.includes(key) ? conditionValueOf(facts, key) : [];
    return value === '' ? variable : escape(value);
  });
}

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

const compared =
  (isSame: (wanted: string, value: string) => boolean, isPattern = false, decode = (value: string): string => value) =>
  (given: Given): Test => {
    const wanted = texts(given).map(decode);
    checkValues(given, wanted, isPattern);
    return (values, facts) => {
      const fits = (value: string): boolean =>
        wanted.some((text) =>
          isPattern
            ? isSame(substituted(text, facts, literal), literal(value))
            : isSame(substituted(text, facts), value),
        );
      // The values of the copy source are spellings of one value.
      const isOneValue = given.key === 's3:x-amz-copy-source' && values.length > 0;
      return given.isForAll && !isOneValue ? values.every(fits) : values.some(fits);
    };
  };
const equal = compared((wanted, value) => wanted === value);
const equalInAnyCase = compared((wanted, value) => wanted.toLowerCase() === value.toLowerCase());
const alike = compared(matchesWildcard, true);
const equalBytes = compared(
  (wanted, value) => wanted === value,
  false,
  (value) =>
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

const INTEGER = /^[+-]?\d{1,18}$/;
const integerOf = (value: Value | undefined): number | undefined =>
  typeof value === 'number' ? value : typeof value === 'string' && INTEGER.test(value) ? Number(value) : undefined;

const RFC3339 = /^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(?:\.\d+)?(?:Z|[+-]\d\d:\d\d)$/;
function timeOf(value: Value | undefined): number | undefined {
  const ms = typeof value === 'string' && RFC3339.test(value) ? Date.parse(value) : Number.NaN;
  return Number.isNaN(ms) ? undefined : ms;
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
  return (values) =>
    values.every((value) => isIP(value) !== 0) &&
    values.some((value) => networks.check(value, isIP(value) === 4 ? 'ipv4' : 'ipv6'));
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

/** Only for service statements: MinIO supports neither these operators nor the keys that they apply to. */
const SERVICE_OPERATORS: typeof OPERATORS = {
  ...OPERATORS,
  ArnEquals: alike,
  ArnLike: alike,
  ArnNotEquals: not(alike),
  ArnNotLike: not(alike),
};

const QUALIFIERS = ['ForAllValues', 'ForAnyValue'];

/** The `Condition` of a statement. Throws policy-invalid. */
export function parseConditions(document: unknown, isForServices = false): readonly Condition[] {
  const operators = isForServices ? SERVICE_OPERATORS : OPERATORS;
  if (
    typeof document !== 'object' ||
    document === null ||
    Array.isArray(document) ||
    Object.keys(document).length === 0
  )
    refuse('expected an object with at least one operator');
  return Object.entries(document).flatMap(([operator, keys]: [string, unknown]) => {
    const [name = '', ...qualifiers] = operator.split(':').reverse();
    const qualifier = qualifiers.length === 0 ? undefined : qualifiers.join(':');
    const make = Object.hasOwn(operators, name) ? operators[name] : undefined;
    if (make === undefined) return refuse(unknownOperator(name, Object.keys(operators)), operator);
    if (qualifier !== undefined && !QUALIFIERS.includes(qualifier))
      return refuse(`unknown set operator; ${suggestion(qualifier, QUALIFIERS)}`, operator);
    if (typeof keys !== 'object' || keys === null || Array.isArray(keys))
      return refuse('expected an object with condition keys', operator);
    return Object.entries(keys).map(([key, values]: [string, unknown]) =>
      within([operator, key], (): Condition => {
        const [plain = ''] = key.split('/');
        if (!isConditionKey(plain) && !(isForServices && isServiceKey(plain))) refuse(unknownConditionKey(plain));
        const test = make({ operator, key: plain, values: valuesOf(values), isForAll: qualifier === 'ForAllValues' });
        return { key: plain, holds: (facts) => test(conditionValueOf(facts, key), facts) };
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
