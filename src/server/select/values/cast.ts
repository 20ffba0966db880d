import { invalidData, quoted } from '../errors.js';
import { parseBoolean } from './compare.js';
import { toTimestamp } from './dates.js';
import { Decimal } from './decimal.js';
import { checkedInteger, float, isNumeric, parseNumber, toDecimal, toDouble } from './numbers.js';
import { toText, type Numeric, type Value } from './value.js';

function cannotCast(value: Value, type: string): never {
  const hint = value === '' ? "; use NULLIF(column, '') to treat empty fields as NULL" : '';
  return invalidData(`${quoted(toText(value))} cannot be cast to ${type}${hint}`);
}

function numberIn(value: Value, type: string): Numeric {
  if (typeof value === 'string') return parseNumber(value) ?? cannotCast(value, type);
  if (typeof value === 'boolean') return Number(value);
  return isNumeric(value) ? value : cannotCast(value, type);
}

/** Text is converted directly, because a detour through FLOAT would lose digits. */
function decimalIn(value: Value, type: string): Decimal {
  const exact = typeof value === 'string' ? Decimal.parse(value.trim()) : undefined;
  return exact ?? toDecimal(numberIn(value, type)) ?? cannotCast(value, type);
}

function castToInt(value: Value): Numeric {
  const number = numberIn(value, 'INT');
  const whole = Math.trunc(toDouble(number));
  const isExact = Number.isSafeInteger(whole) && !(number instanceof Decimal);
  return isExact ? whole : checkedInteger(decimalIn(value, 'INT').truncated());
}

function castToBool(value: Value): boolean {
  if (isNumeric(value)) return toDouble(value) !== 0;
  return parseBoolean(toText(value)) ?? cannotCast(value, 'BOOL');
}

const castToFloat = (value: Value): Numeric => float(toDouble(numberIn(value, 'FLOAT')));
const castToDecimal = (value: Value): Decimal => decimalIn(value, 'DECIMAL');

/** The conversions of CAST, by the name of the target type. Callers never pass NULL or MISSING. */
export const CASTS = {
  BOOL: castToBool,
  BOOLEAN: castToBool,
  INT: castToInt,
  INTEGER: castToInt,
  BIGINT: castToInt,
  FLOAT: castToFloat,
  DOUBLE: castToFloat,
  DECIMAL: castToDecimal,
  NUMERIC: castToDecimal,
  STRING: toText,
  CHAR: toText,
  VARCHAR: toText,
  TIMESTAMP: toTimestamp,
} as const satisfies Record<string, (value: Value) => Value>;

export type TypeName = keyof typeof CASTS;
