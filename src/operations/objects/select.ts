/** Asks a server for rows of an object by SQL (S3 Select). */
import { UsageError } from '../../base/index.js';
import { readEventMessages } from '../../wire/index.js';
import { escapeXml, S3Error } from '../../client/index.js';
import type { RemotePlace } from '../transfer/place.js';

export interface SelectOptions {
  readonly query: string;
  /** `rd=\n,fh=USE,fd=;`, as people write them; undefined: what the object's name says. */
  readonly csvInput?: string | undefined;
  readonly jsonInput?: string | undefined;
  readonly csvOutput?: string | undefined;
  readonly jsonOutput?: string | undefined;
  readonly compression?: string | undefined;
  readonly isJson: boolean;
  readonly signal?: AbortSignal | undefined;
}

/** By their short and their long names. */
const CSV_KEYS: Readonly<Record<string, string>> = {
  fd: 'FieldDelimiter',
  rd: 'RecordDelimiter',
  qc: 'QuoteCharacter',
  quotechar: 'QuoteCharacter',
  qec: 'QuoteEscapeCharacter',
  quoteescchar: 'QuoteEscapeCharacter',
};
const CSV_INPUT_KEYS = {
  ...CSV_KEYS,
  cc: 'Comments',
  fh: 'FileHeaderInfo',
  fileheader: 'FileHeaderInfo',
  qrd: 'AllowQuotedRecordDelimiter',
  quotedrecorddelimiter: 'AllowQuotedRecordDelimiter',
};

/** Text of rows as they come. Throws UsageError for options that nobody knows, and what the server answers. */
export async function* selectRows(
  { s3, bucket, key }: RemotePlace,
  options: SelectOptions,
): AsyncGenerator<Uint8Array, void> {
  const answer = await s3.request({
    method: 'POST',
    bucket,
    key,
    query: { select: '', 'select-type': '2' },
    headers: { 'content-type': 'application/xml' },
    body: Buffer.from(requestDocument(key, options)),
    signal: options.signal,
    isSlow: true,
  });
  for await (const { headers, payload } of readEventMessages(answer.body)) {
    if (headers[':message-type'] === 'error') throw refusal(bucket, key, headers);
    if (headers[':event-type'] === 'Records') yield payload;
  }
}

function requestDocument(key: string, options: SelectOptions): string {
  const { query, csvInput, jsonInput, csvOutput, jsonOutput, isJson } = options;
  if (csvInput !== undefined && jsonInput !== undefined)
    throw new UsageError('Only one of --csv-input and --json-input can be given.');
  if (csvOutput !== undefined && (jsonOutput !== undefined || isJson))
    throw new UsageError('Only one of --csv-output and --json-output can be given.');
  const name = key.toLowerCase().replace(/\.(?:gz|bz2)$/, '');
  const kind = csvInput !== undefined ? 'CSV' : jsonInput !== undefined ? 'JSON' : kindOfName(name);
  const input = { CSV: csvElement(csvInput), JSON: jsonElement(jsonInput), Parquet: '<Parquet/>' }[kind];
  const isJsonOutput = jsonOutput !== undefined || isJson || (kind === 'JSON' && csvOutput === undefined);
  const output = isJsonOutput
    ? wrap('JSON', fields(jsonOutput ?? '', { rd: 'RecordDelimiter' }, { RecordDelimiter: '\n' }, '--json-output'))
    : wrap('CSV', fields(csvOutput ?? '', { ...CSV_KEYS, qf: 'QuoteFields' }, {}, '--csv-output'));
  const compression = options.compression?.toUpperCase() ?? compressionOf(key, kind);
  return wrap(
    'SelectObjectContentRequest',
    wrap('Expression', escaped(query)) +
      wrap('ExpressionType', 'SQL') +
      wrap('InputSerialization', wrap('CompressionType', escaped(compression)) + input) +
      wrap('OutputSerialization', output),
  );
}

const kindOfName = (name: string): 'CSV' | 'JSON' | 'Parquet' =>
  name.includes('.parquet') ? 'Parquet' : /\.\w*json\w*$/.test(name) ? 'JSON' : 'CSV';

const compressionOf = (key: string, kind: string): string =>
  kind === 'Parquet' ? 'NONE' : /\.gz$/i.test(key) ? 'GZIP' : /\.bz2$/i.test(key) ? 'BZIP2' : 'NONE';

/** Without options the first line names the columns. */
const csvElement = (text: string | undefined): string =>
  wrap('CSV', fields(text ?? 'fh=USE', CSV_INPUT_KEYS, { RecordDelimiter: '\n' }, '--csv-input'));

const jsonElement = (text = ''): string => wrap('JSON', fields(text, {}, { Type: 'LINES' }, '--json-input'));

/** `key=value,key=value`; `\n`, `\r` and `\t` are what they are in programs. */
function fields(
  text: string,
  short: Readonly<Record<string, string>>,
  defaults: Readonly<Record<string, string>>,
  flag: string,
): string {
  const known = new Map([...Object.values(short), ...Object.keys(defaults)].map((name) => [name.toLowerCase(), name]));
  const values = new Map(Object.entries(defaults));
  for (const [, key = '', value = ''] of text.matchAll(/(?:^|,)\s*(\w+)=((?:,(?!\w+=)|[^,])*)/g)) {
    const name = short[key.toLowerCase()] ?? known.get(key.toLowerCase());
    if (name === undefined)
      throw new UsageError(
        `Invalid serialization option \`${key}\` for ${flag}.`,
        `It knows ${[...new Set([...Object.values(short), ...Object.keys(defaults)])].join(', ')}.`,
      );
    values.set(
      name,
      value.replace(/\\([nrt\\])/g, (_, letter: string) => ({ n: '\n', r: '\r', t: '\t' })[letter] ?? letter),
    );
  }
  return [...values].map(([name, value]) => wrap(name, escaped(value))).join('');
}

const wrap = (name: string, content: string): string => `<${name}>${content}</${name}>`;
/** Readers take a plain carriage return for the end of a line. */
const escaped = (text: string): string => escapeXml(text).replaceAll('\r', '&#13;');

function refusal(bucket: string, key: string, headers: Readonly<Record<string, string>>): S3Error {
  const [Code = '', Message = ''] = [headers[':error-code'], headers[':error-message']];
  const unknown = { Resource: '', RequestID: '', HostID: '', Region: '', Server: '' };
  return new S3Error(400, { Code, Message, BucketName: bucket, Key: key, ...unknown });
}
