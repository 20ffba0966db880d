/** The request document of SelectObjectContent. */
import type { Compression, CsvSyntax, Input, Output, ScanRange, SelectRequest } from '../../select/index.js';
import { child, childText, malformed, parseXml, type XmlElement } from '../../../shared/encoding/index.js';
import { S3Error } from '../errors.js';

/** Maximum length of a delimiter, a quote or a comment prefix. */
const SYNTAX_LENGTH_MAX = 16;
const EXPRESSION_BYTES_MAX = 1024 * 1024;

export interface SelectDocument {
  readonly reportsProgress: boolean;
  /** A ScanRange may count from the end, so the request depends on the size of the object. */
  requestFor(size: number): SelectRequest;
}

export function parseSelectDocument(bytes: Uint8Array): SelectDocument {
  const root = parseXml(bytes, EXPRESSION_BYTES_MAX);
  if (root.name !== 'SelectObjectContentRequest' && root.name !== 'SelectRequest') throw malformed();
  const expression = childText(root, 'Expression') ?? '';
  if (expression === '' || childText(root, 'ExpressionType')?.trim().toUpperCase() !== 'SQL')
    throw new S3Error('InvalidArgument', 'The request needs an Expression, and ExpressionType must be SQL.');
  const inputElement = child(root, 'InputSerialization');
  const outputElement = child(root, 'OutputSerialization');
  if (inputElement === undefined || outputElement === undefined) throw malformed();
  const input = inputOf(inputElement);
  const compression = compressionOf(inputElement, input);
  const output = outputOf(outputElement);
  const rangeFor = scanRangeOf(child(root, 'ScanRange'));
  const progress = child(root, 'RequestProgress');
  return {
    reportsProgress: progress !== undefined && choice(progress, 'Enabled', ['FALSE', 'TRUE']) === 'TRUE',
    requestFor(size) {
      const range = rangeFor(size);
      if (range !== undefined) checkSplittable(inputElement, compression);
      return { expression, input, compression, range, output };
    },
  };
}

/** The upper-case text of the child `name`, which must be one of `values`. The first of `values` is the default. */
function choice<T extends string>(parent: XmlElement, name: string, values: readonly [T, ...T[]]): T {
  const value = (childText(parent, name)?.trim().toUpperCase() || values[0]) as T;
  if (!values.includes(value)) throw new S3Error('InvalidArgument', `${name} must be one of ${values.join(', ')}.`);
  return value;
}

function formatOf(serialization: XmlElement, names: readonly string[]): XmlElement {
  const [format, other] = names.flatMap((name) => child(serialization, name) ?? []);
  if (format === undefined) throw malformed();
  if (other !== undefined)
    throw new S3Error('InvalidRequestParameter', `${serialization.name} must have only one of ${names.join(', ')}.`);
  return format;
}

function inputOf(serialization: XmlElement): Input {
  const format = formatOf(serialization, ['CSV', 'JSON', 'Parquet']);
  if (format.name === 'Parquet') return { kind: 'parquet' };
  if (format.name === 'JSON') {
    choice(format, 'Type', ['LINES', 'DOCUMENT']);
    return { kind: 'json' };
  }
  const header = choice(format, 'FileHeaderInfo', ['NONE', 'USE', 'IGNORE']);
  const syntax = csvSyntaxOf(format);
  if (syntax.quote === syntax.fieldDelimiter || syntax.quote === syntax.recordDelimiter)
    throw new S3Error('InvalidRequestParameter', 'QuoteCharacter must differ from the delimiters.');
  return { kind: 'csv', header, comments: syntaxText(format, 'Comments') ?? '', ...syntax };
}

function compressionOf(serialization: XmlElement, input: Input): Compression {
  const compression = childText(serialization, 'CompressionType')?.trim().toUpperCase() || 'NONE';
  if (compression !== 'NONE' && compression !== 'GZIP' && compression !== 'BZIP2')
    throw new S3Error('NotImplemented', 'CompressionType must be NONE, GZIP or BZIP2.');
  if (input.kind === 'parquet' && compression !== 'NONE')
    throw new S3Error('InvalidArgument', 'CompressionType must be NONE for Parquet, which has its own compression.');
  return compression;
}

function outputOf(serialization: XmlElement): Output {
  const format = formatOf(serialization, ['CSV', 'JSON']);
  if (format.name === 'JSON') return { kind: 'json', recordDelimiter: syntaxText(format, 'RecordDelimiter') || '\n' };
  const quotesAll = choice(format, 'QuoteFields', ['ASNEEDED', 'ALWAYS']) === 'ALWAYS';
  return { kind: 'csv', quotesAll, ...csvSyntaxOf(format) };
}

function csvSyntaxOf(csv: XmlElement): CsvSyntax {
  const quote = syntaxText(csv, 'QuoteCharacter') ?? '"';
  return {
    fieldDelimiter: syntaxText(csv, 'FieldDelimiter') || ',',
    recordDelimiter: syntaxText(csv, 'RecordDelimiter') || '\n',
    quote,
    escape: syntaxText(csv, 'QuoteEscapeCharacter') || quote,
  };
}

function syntaxText(parent: XmlElement, name: string): string | undefined {
  const text = childText(parent, name);
  if (text !== undefined && text.length > SYNTAX_LENGTH_MAX)
    throw new S3Error('InvalidRequestParameter', `${name} must not be longer than ${SYNTAX_LENGTH_MAX} characters.`);
  return text;
}

/**
 * Returns a function that resolves the ScanRange for an object's size. An End without a Start selects the last End
 * bytes. The function returns undefined if the range covers the whole object.
 */
function scanRangeOf(element: XmlElement | undefined): (size: number) => ScanRange | undefined {
  if (element === undefined) return () => undefined;
  const [first, last] = ['Start', 'End'].map((name) => {
    const text = childText(element, name)?.trim() || undefined;
    if (text !== undefined && !/^\d{1,19}$/.test(text))
      throw new S3Error('InvalidRequestParameter', `ScanRange ${name} must be a non-negative integer.`);
    return text === undefined ? undefined : Number(text);
  });
  if (first === undefined && last === undefined)
    throw new S3Error('InvalidRequestParameter', 'ScanRange needs Start, End or both.');
  if (first !== undefined && last !== undefined && first > last)
    throw new S3Error('InvalidRequestParameter', 'ScanRange Start must not be greater than End.');
  return (size) => {
    const start = first ?? Math.max(0, size - (last ?? 0));
    const end = first === undefined ? size : Math.min(size, last ?? size);
    return start === 0 && end >= size - 1 ? undefined : { start, end };
  };
}

/**
 * Refuses a ScanRange for input in which a record boundary cannot be found from an arbitrary offset. Finding one needs
 * uncompressed data in which every record delimiter ends a record.
 */
function checkSplittable(serialization: XmlElement, compression: Compression): void {
  const refuse = (what: string): never => {
    throw new S3Error('UnsupportedScanRangeInput', `ScanRange is not supported for ${what}.`);
  };
  const [csv, json] = [child(serialization, 'CSV'), child(serialization, 'JSON')];
  if (compression !== 'NONE') refuse('compressed objects');
  if (json && choice(json, 'Type', ['LINES', 'DOCUMENT']) === 'DOCUMENT') refuse('JSON of type DOCUMENT');
  if (csv && choice(csv, 'AllowQuotedRecordDelimiter', ['FALSE', 'TRUE']) === 'TRUE')
    refuse('CSV with AllowQuotedRecordDelimiter');
}
