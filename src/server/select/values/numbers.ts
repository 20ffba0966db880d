/** Parsing, conversion and arithmetic of INT, FLOAT and DECIMAL. */
import { invalidData, quoted, SelectError } from '../errors.js';
import { Decimal } from './decimal.js';
import { isAbsent, toText, WholeFloat, type Numeric, type Value } from './value.js';

export type ArithmeticOperator = '+' | '-' | '*' | '/' | '%';

/**
 * An integer of up to this many digits is exact as a double. So `parseNumber` can read `12.34` as 1234 / 100, and that
 * one division gives the correctly rounded value.
 */
const EXACT_DIGITS = 15;
const POWERS_OF_TEN = Array.from({ length: EXACT_DIGITS + 1 }, (_, power) => Number(`1e${power}`));
const SAFE_MAX = BigInt(Number.MAX_SAFE_INTEGER);
const [MINUS, POINT, ZERO] = [0x2d, 0x2e, 0x30];

export const float = (value: number): Numeric => (Number.isInteger(value) ? new WholeFloat(value) : value);

const fitsInt = (value: bigint): boolean => BigInt.asIntN(64, value) === value;

/** An INT, or a DECIMAL if the value does not fit in 64 bits. */
export function integer(value: bigint): Numeric {
  if (value <= SAFE_MAX && value >= -SAFE_MAX) return Number(value);
  return fitsInt(value) ? value : new Decimal(value, 0);
}

/** @throws SelectError IntegerOverflow */
export function checkedInteger(value: bigint): Numeric {
  if (!fitsInt(value))
    throw new SelectError('IntegerOverflow', `${value} does not fit in a 64-bit integer; use CAST(... AS DECIMAL)`);
  return integer(value);
}

export const isNumeric = (value: Value): value is Numeric =>
  typeof value === 'number' || typeof value === 'bigint' || value instanceof WholeFloat || value instanceof Decimal;

const isInteger = (value: Numeric): value is number | bigint => typeof value === 'bigint' || Number.isInteger(value);

/** Digits alone are an INT; a point or an exponent makes a FLOAT. Surrounding whitespace is ignored. */
export function parseNumber(text: string): Numeric | undefined {
  const { length } = text;
  const first = length > 0 && text.charCodeAt(0) === MINUS ? 1 : 0;
  if (length === first || length - first > EXACT_DIGITS) return parseAnyNumber(text);
  let digits = 0;
  let point = -1;
  for (let at = first; at < length; at++) {
    const code = text.charCodeAt(at);
    if (code >= ZERO && code <= ZERO + 9) digits = digits * 10 + (code - ZERO);
    else if (code === POINT && point < 0 && at > first) point = at;
    else return parseAnyNumber(text);
  }
  if (first === 1) digits = 0 - digits;
  return point < 0 ? digits : float(digits / (POWERS_OF_TEN[length - 1 - point] as number));
}

function parseAnyNumber(padded: string): Numeric | undefined {
  const text = padded.trim();
  if (/^[+-]?\d{1,1000}$/.test(text)) return integer(BigInt(text));
  if (/^[+-]?inf(?:inity)?$/i.test(text)) return text.startsWith('-') ? -Infinity : Infinity;
  if (!/^[+-]?(?:\d+(?:\.\d*)?|\.\d+)(?:e[+-]?\d+)?$/i.test(text)) return undefined;
  const value = Number(text);
  return Number.isFinite(value) ? float(value) : undefined;
}

export const isBlank = (value: Value): boolean => typeof value === 'string' && value.trim() === '';

/** The implicit cast of an operand that must be a number. NULL, MISSING and blank text give null. */
export function toNumeric(value: Value): Numeric | null {
  if (typeof value === 'string') return parseNumber(value) ?? (isBlank(value) ? null : notANumber(value));
  if (isAbsent(value)) return null;
  return isNumeric(value) ? value : notANumber(value);
}

export function notANumber(value: Value): never {
  const text = toText(value);
  const hint = /\p{Nd}/u.test(text) ? '; numbers are written like -1234.5, without grouping or units' : '';
  return invalidData(`${quoted(text)} is not a number${hint}`);
}

export function toDouble(value: Numeric): number {
  if (typeof value === 'number') return value;
  if (typeof value === 'bigint') return Number(value);
  return value instanceof WholeFloat ? value.value : value.toNumber();
}

/**
 * A FLOAT becomes the shortest decimal that converts back to the same FLOAT. Returns undefined for NaN and infinity.
 */
export const toDecimal = (value: Numeric): Decimal | undefined =>
  value instanceof Decimal ? value : Decimal.parse(value.toString());

/** Negative, zero or positive; NaN if an operand is NaN. */
export function compareNumbers(a: Numeric, b: Numeric): number {
  if (a instanceof Decimal || b instanceof Decimal) {
    const [x, y] = [toDecimal(a), toDecimal(b)];
    if (x !== undefined && y !== undefined) return x.compare(y);
  }
  const x = typeof a === 'object' ? toDouble(a) : a;
  const y = typeof b === 'object' ? toDouble(b) : b;
  return x < y ? -1 : x > y ? 1 : x >= y ? 0 : NaN;
}

/**
 * Two INTs give an INT, and their division truncates toward zero. Otherwise the result is a DECIMAL if either operand
 * is one, and else a FLOAT.
 */
export function calculate(operator: ArithmeticOperator, a: Numeric, b: Numeric): Numeric {
  if ((operator === '/' || operator === '%') && (b instanceof Decimal ? b.isZero : toDouble(b) === 0))
    invalidData('Division by zero');
  if (isInteger(a) && isInteger(b)) {
    if (typeof a === 'number' && typeof b === 'number') {
      const result = operator === '/' ? (a - (a % b)) / b : onDoubles(operator, a, b);
      if (Number.isSafeInteger(result)) return result;
    }
    return checkedInteger(ON_BIGINTS[operator](BigInt(a), BigInt(b)));
  }
  if (a instanceof Decimal || b instanceof Decimal) {
    const [x, y] = [toDecimal(a), toDecimal(b)];
    if (x !== undefined && y !== undefined) return x[DECIMAL_METHODS[operator]](y);
  }
  return float(onDoubles(operator, toDouble(a), toDouble(b)));
}

function onDoubles(operator: ArithmeticOperator, a: number, b: number): number {
  switch (operator) {
    case '+':
      return a + b;
    case '-':
      return a - b;
    case '*':
      return a * b;
    case '/':
      return a / b;
    case '%':
      return a % b;
  }
}

const ON_BIGINTS: Readonly<Record<ArithmeticOperator, (a: bigint, b: bigint) => bigint>> = {
  '+': (a, b) => a + b,
  '-': (a, b) => a - b,
  '*': (a, b) => a * b,
  '/': (a, b) => a / b,
  '%': (a, b) => a % b,
};

const DECIMAL_METHODS = { '+': 'plus', '-': 'minus', '*': 'times', '/': 'dividedBy', '%': 'remainder' } as const;
