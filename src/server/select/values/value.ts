/** The values of expressions and their conversion to text. */
import { append, reserveText } from '../memory.js';
import type { Decimal } from './decimal.js';
import { Timestamp } from './timestamp.js';

/**
 * A FLOAT whose value is a whole number. As a plain `number` it would count as an INT, and `7.0 / 2` would be an
 * integer division.
 */
export class WholeFloat {
  constructor(readonly value: number) {}

  toString(): string {
    return String(this.value);
  }
}

/**
 * An INT is a `number` if it is a safe integer, and otherwise a `bigint`. A FLOAT is a `number` that is not an integer,
 * or a WholeFloat.
 */
export type Numeric = number | bigint | WholeFloat | Decimal;

export type Struct = ReadonlyMap<string, Value>;

/** `undefined` is MISSING: the record has no such field. */
export type Value = undefined | null | boolean | string | Numeric | Timestamp | readonly Value[] | Struct;

export const isAbsent = (value: Value): value is null | undefined => value === null || value === undefined;
export const isList = (value: Value): value is readonly Value[] => Array.isArray(value);
export const isStruct = (value: Value): value is Struct => value instanceof Map;

/** NULL and MISSING are the empty string; lists and structs are JSON. */
export function toText(value: Value): string {
  if (typeof value === 'string') {
    // Reserve memory for the copies that callers make when they convert the text.
    reserveText(value.length);
    return value;
  }
  if (isAbsent(value)) return '';
  return isList(value) || isStruct(value) ? toJson(value) : value.toString();
}

export function toJson(value: Value): string {
  if (typeof value === 'string') return JSON.stringify(toText(value));
  if (isAbsent(value) || (typeof value === 'number' && !Number.isFinite(value))) return 'null';
  if (value instanceof Timestamp) return `"${value.toString()}"`;
  if (!isList(value) && !isStruct(value)) return value.toString();
  let text = '';
  for (const [key, item] of value.entries()) {
    if (item === undefined && typeof key === 'string') continue;
    text = append(text, `${text === '' ? '' : ','}${typeof key === 'string' ? `${toJson(key)}:` : ''}${toJson(item)}`);
  }
  return isList(value) ? `[${text}]` : `{${text}}`;
}
