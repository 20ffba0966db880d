/** Formats result rows as CSV or JSON. */
import { append, reserve } from './memory.js';
import type { Output } from './request.js';
import { toJson, toText, type Value } from './values/value.js';

/** Returns the row with its record delimiter. There may be more names than values. */
export type RowFormatter = (names: readonly string[], values: readonly Value[]) => string;

export function rowFormatter(output: Output): RowFormatter {
  return output.kind === 'json' ? jsonFormatter(output.recordDelimiter) : csvFormatter(output);
}

/** Every column keeps its position: NULL and MISSING are empty fields. */
function csvFormatter(output: Extract<Output, { kind: 'csv' }>): RowFormatter {
  const { fieldDelimiter, recordDelimiter, quote, escape, quotesAll } = output;
  const specials = [fieldDelimiter, recordDelimiter, quote, '\n', '\r'].filter((text) => text !== '');
  const special = new RegExp(specials.map((text) => text.replace(/[$()*+.?[\\\]^{|}]/g, '\\$&')).join('|'));
  return (_, values) => {
    let row = '';
    for (let i = 0; i < values.length; i++) {
      let text = toText(values[i]);
      if (quote !== '' && (quotesAll || special.test(text))) {
        if (text.includes(quote)) {
          reserve(text.length * 4 * (escape.length + quote.length + 2));
          text = text.split(quote).join(escape + quote);
        }
        text = quote + text + quote;
      }
      row = append(row, i === 0 ? text : fieldDelimiter + text);
    }
    return row + recordDelimiter;
  };
}

/** MISSING columns are left out. */
function jsonFormatter(recordDelimiter: string): RowFormatter {
  let lastNames: readonly string[] = [];
  let keys: readonly string[] = [];
  return (names, values) => {
    const isSame =
      names === lastNames || (names.length === lastNames.length && names.every((name, i) => name === lastNames[i]));
    if (!isSame) [lastNames, keys] = [names, uniqueNames(names).map((name) => `${toJson(name)}:`)];
    let row = '';
    for (let i = 0; i < values.length; i++) {
      if (values[i] === undefined) continue;
      row = append(row, `${row === '' ? '' : ','}${keys[i] as string}${toJson(values[i])}`);
    }
    return `{${row}}${recordDelimiter}`;
  };
}

/**
 * JSON parsers keep only one of two members with the same name. So a repeated name is replaced by a name for its
 * column's position, such as `_3`.
 */
function uniqueNames(names: readonly string[]): readonly string[] {
  reserve(names.length * 200);
  const taken = new Set(names);
  const seen = new Set<string>();
  return names.map((name, index) => {
    if (seen.size < seen.add(name).size) return name;
    let unique = `_${index + 1}`;
    while (taken.has(unique)) unique = `_${unique}`;
    taken.add(unique);
    return unique;
  });
}
