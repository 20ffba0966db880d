/** Validates setting values. A type with a bar is a choice (`on|off`); a type with dots is a range (`1..500`). */
import { parseGoDurationMs, switchOf } from '../base/index.js';

const matching = (pattern: RegExp, wanted: string) => ({ isRight: (text: string) => pattern.test(text), wanted });

const TYPES = {
  string: { isRight: () => true, wanted: '' },
  sentence: { isRight: () => true, wanted: '' },
  path: { isRight: () => true, wanted: '' },
  csv: {
    isRight: (text: string) => text.split(',').every((item) => item.trim() !== ''),
    wanted: 'a comma-separated list without empty items',
  },
  number: matching(/^\d{1,19}$/, 'a whole number of 0 or more'),
  count: matching(/^0*[1-9]\d{0,18}$/, 'a whole number of 1 or more'),
  duration: {
    isRight: (text: string) => parseGoDurationMs(text) !== undefined,
    wanted: 'a duration such as 30s, 10m or 1h30m',
  },
  url: {
    isRight: (text: string) => isUrl(text, /^https?:$/),
    wanted: 'a URL that begins with http:// or https://',
  },
  uri: { isRight: (text: string) => isUrl(text, /^[a-z][a-z0-9+.-]*:$/), wanted: 'an address such as tcp://HOST:PORT' },
  address: matching(/^(\[[\da-fA-F:.]+\]|[^\s:/?#@[\]]+)(:\d{1,5})?$/, 'HOST:PORT'),
  parity: matching(/^EC:\d{1,2}$/, 'EC: followed by a number of drives, such as EC:2'),
  region: matching(/^[a-zA-Z][a-zA-Z0-9_-]+$/, 'a letter followed by letters, digits, hyphens and underscores'),
  'site name': matching(/^[a-z][a-z0-9-]+$/, 'a lowercase letter followed by lowercase letters, digits and hyphens'),
  'on|off|months': matching(/^(on|off|0*[1-9]\d{0,3}m)$/, 'on, off or a number of months such as 6m'),
} as const;

export type ValueType = keyof typeof TYPES | `${string}|${string}` | `${number}..${number}`;

/** The value to store; undefined if it is invalid. An empty value means the default. */
export function normalizedValue(type: ValueType, text: string): string | undefined {
  if (text === '') return text;
  const known = typeOf(type);
  if (known !== undefined) return known.isRight(text) ? text : undefined;
  const range = rangeOf(type);
  if (range !== undefined)
    return /^\d{1,9}$/.test(text) && Number(text) >= range[0] && Number(text) <= range[1] ? text : undefined;
  if (type === 'on|off') return storedSwitch(text);
  return type.split('|').includes(text) ? text : undefined;
}

/** Normalizes a spelling such as `true` to `on` or `off`, because MinIO reads `true` as off in some settings. */
function storedSwitch(text: string): string | undefined {
  const isOn = switchOf(text);
  return isOn === undefined ? undefined : isOn ? 'on' : 'off';
}

/** Describes the valid values for messages: `on or off`. */
export function expectedValues(type: ValueType): string {
  const known = typeOf(type);
  if (known !== undefined) return known.wanted;
  const range = rangeOf(type);
  if (range !== undefined) return `a whole number from ${range[0]} to ${range[1]}`;
  const choices = type.split('|');
  return `${choices.slice(0, -1).join(', ')} or ${choices.at(-1) ?? ''}`;
}

function rangeOf(type: ValueType): readonly [number, number] | undefined {
  const [, first, last] = /^(\d+)\.\.(\d+)$/.exec(type) ?? [];
  return first === undefined ? undefined : [Number(first), Number(last)];
}

const typeOf = (type: ValueType): (typeof TYPES)[keyof typeof TYPES] | undefined =>
  Object.hasOwn(TYPES, type) ? TYPES[type as keyof typeof TYPES] : undefined;

function isUrl(text: string, scheme: RegExp): boolean {
  return URL.canParse(text) && scheme.test(new URL(text).protocol) && /^[^:]+:\/\/[^/]/.test(text);
}
