/**
 * Detects from the first records of a CSV file that its layout differs from what the S3 Select request specifies, and
 * builds error messages that explain the difference.
 */
import { closest, shortened } from '../../../shared/base/index.js';
import { quoted } from '../errors.js';
import type { CsvInput } from '../request.js';
import { parseNumber } from '../values/numbers.js';
import type { CsvDialect } from './csv-scanner.js';

export interface SampleRecord {
  readonly line: number;
  readonly fields: readonly string[];
}

const DELIMITERS = { ';': 'semicolons', '\t': 'tabs', '|': 'vertical bars' } as const;
const LISTED_COLUMNS_MAX = 50;

/**
 * Overrides the request's delimiters where the file is unambiguous: if it starts with Excel's `sep=;` line, or uses a
 * different line ending than the request specifies.
 * @returns the dialect, and whether the first line is a `sep=` line
 */
export function detectDialect(input: CsvInput, sample: string, isWhole: boolean): readonly [CsvDialect, boolean] {
  let { fieldDelimiter, recordDelimiter } = input;
  const isLineBreak = ['\n', '\r\n', '\r'].includes(recordDelimiter);
  // A line feed at the very end of the file, or in a quoted value, is no evidence that line feeds separate the records.
  const unquoted = (isWhole ? sample.replace(/\r?\n$/, '') : sample).replace(/"[^"]*(?:"|$)/g, '');
  if (isLineBreak && !unquoted.includes(recordDelimiter)) {
    if (unquoted.includes('\n')) recordDelimiter = '\n';
    else if (/\r./s.test(unquoted)) recordDelimiter = '\r';
  } else if (recordDelimiter === '\r' && unquoted.includes('\r\n')) recordDelimiter = '\n';
  const declared = isLineBreak ? /^"?sep=([\t -~])"?[\r\n]/i.exec(sample)?.[1] : undefined;
  if (declared !== undefined) fieldDelimiter = declared;
  return [{ ...input, fieldDelimiter, recordDelimiter }, declared !== undefined];
}

const filledCount = (fields: readonly string[]): number => fields.filter((field) => field.trim() !== '').length;
const isNumber = (field: string | undefined): boolean => parseNumber(field ?? '') !== undefined;

/**
 * True if every header name, with at most one exception, has spaces before or after it, as in `id, name, age`. The
 * file's values are then assumed to be padded too.
 */
export function isPadded(names: readonly string[]): boolean {
  const paddedCount = names.filter((name) => name !== name.trim()).length;
  return names.length > 1 && paddedCount >= Math.max(1, names.length - 1);
}

/**
 * An error message if the file seems to use another delimiter than the comma: its first record is a single field, and a
 * common delimiter such as `;` splits that record and the next ones alike.
 */
export function wrongDelimiter(dialect: CsvDialect, sample: readonly SampleRecord[]): string | undefined {
  const [first] = sample;
  if (first?.fields.length !== 1 || dialect.fieldDelimiter !== ',') return undefined;
  for (const [delimiter, name] of Object.entries(DELIMITERS)) {
    const counts = sample.map(({ fields }) => fields.join().split(delimiter).length);
    const [count = 0] = counts;
    if (count > 1 && counts.every((other) => other >= count))
      return `Line ${first.line} is separated by ${name}, not commas; set FieldDelimiter to ${JSON.stringify(delimiter)}`;
  }
  return undefined;
}

/**
 * An error message if the first record seems to be a title and not the header, because a later record has more
 * non-empty fields and none of them is a number.
 */
export function misplacedHeader([first, ...rest]: readonly SampleRecord[]): string | undefined {
  if (first === undefined || first.fields[0]?.trim() === '') return undefined;
  const titleCount = filledCount(first.fields);
  const index = rest.findIndex(({ fields }) => filledCount(fields) >= (titleCount === 1 ? 2 : titleCount + 1));
  const header = rest[index];
  if (header === undefined || header.fields.some(isNumber)) return undefined;
  const hasGap = header.line > first.line + index + 1 || filledCount(rest[index - 1]?.fields ?? ['-']) === 0;
  const hasNumbersBelow = rest[index + 1]?.fields.some(isNumber) === true;
  const isMuchWider = filledCount(header.fields) >= 2 * titleCount;
  const isTitle = first.fields.length === 1 || hasGap || (hasNumbersBelow && isMuchWider);
  return isTitle ? titleMessage(first, header) : undefined;
}

const titleMessage = (title: SampleRecord, header: SampleRecord): string =>
  `Line ${title.line} (${quoted(title.fields[0] ?? '')}) looks like a title, and the header seems to be on line ${header.line}; ` +
  'remove the lines above it, skip them with Comments, or set FileHeaderInfo to NONE and select columns by position';

/** The error message for a column name that is not in the header. It lists the columns and names the likely cause. */
export function unknownColumn(
  name: string,
  names: readonly string[],
  sample: readonly SampleRecord[],
  problem: string | undefined,
): string {
  const listed = names.slice(0, LISTED_COLUMNS_MAX).map(quoted).join(', ');
  const more = names.length > LISTED_COLUMNS_MAX ? ` and ${names.length - LISTED_COLUMNS_MAX} more` : '';
  const [first, ...rest] = sample;
  const lowerName = name.toLowerCase();
  const later = rest.find(({ fields }) => fields.some((field) => field.trim().toLowerCase() === lowerName));
  const lowerNames = names.slice(0, 1000).map((each) => shortened(each).toLowerCase());
  const similar = names[lowerNames.indexOf(closest(shortened(lowerName), lowerNames) ?? '\0')];
  // A line that contains numbers is data, not a misplaced header.
  const laterHint = later?.fields.some(isNumber)
    ? `It is a value on line ${later.line}; write text in single quotes.`
    : first && later && titleMessage(first, later);
  const hint = problem ?? laterHint ?? (similar && `Did you mean ${quoted(similar)}?`);
  return `Unknown column ${quoted(name)}. The header on line ${first?.line ?? 1} has ${listed}${more}.${hint ? ` ${hint}` : ''}`;
}
