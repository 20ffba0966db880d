/** Runs an S3 Select query on an object. */
import { UsageError } from '../../../shared/base/index.js';
import { readEventMessages } from '../../../shared/encoding/index.js';
import { escapeXml, S3Error } from '../../../shared/client/index.js';
import type { RemoteLocation } from '../transfer/location.js';

export interface SelectOptions {
  readonly query: string;
  /**
   * The value of --csv-input, such as `rd=\n,fh=USE,fd=;`. If both this and `jsonInput` are undefined, the input format
   * follows from the name of the object.
   */
  readonly csvInput?: string | undefined;
  readonly jsonInput?: string | undefined;
  readonly csvOutput?: string | undefined;
  readonly jsonOutput?: string | undefined;
  readonly compression?: string | undefined;
  /**
   * A header line to print before the rows. An empty string stands for the object's own first line, and may be passed
   * only if `hasOwnHeader` is true.
   */
  readonly header?: string | undefined;
  readonly isJson: boolean;
  readonly signal?: AbortSignal | undefined;
}

/** Maps the short keys of the CSV options to XML element names. A full element name is accepted as a key too. */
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

type Format = 'CSV' | 'JSON' | 'Parquet';

/**
 * The extensions of media, documents, archives and checksum files, and the marker files that Hadoop and Spark write
 * beside their output, such as `_SUCCESS`.
 */
const NOT_A_TABLE =
  /\.(?:7z|aac|avif?|bmp|crc|css|deb|docx?|epub|exe|flac|gif|heic|html?|ico|iso|jar|jpe?g|js|m4[av]|md|mkv|mov|mp[34]|mpe?g|od[st]|og[gv]|[ot]tf|pdf|png|pptx?|rar|svg|tar|tgz|tiff?|wasm|wav|web[mp]|woff2?|xlsx?|xml|zip)$|(?:^|\/)_(?:success|metadata|common_metadata)$/;

const baseName = (key: string): string => key.toLowerCase().replace(/\.(?:gz|bz2)$/, '');

/**
 * False if the name shows that the object holds no records. True for all others, such as logs and names without an
 * extension.
 */
export const mayHoldRecords = (key: string): boolean => !NOT_A_TABLE.test(baseName(key));

/**
 * The output of a query as it arrives.
 * @throws UsageError for invalid options, and S3Error
 */
export async function* selectRows(location: RemoteLocation, given: SelectOptions): AsyncGenerator<Uint8Array, void> {
  let options = given;
  let rows = request(location, options);
  const first = await rows.next().catch(async (error: unknown) => {
    // With the default options, these errors may mean that the CSV file uses another delimiter. Detect it, and retry.
    const isLayoutError = error instanceof S3Error && LAYOUT_ERRORS.includes(error.code);
    const isDefault = given.csvInput === undefined && formatOf(location.key, given) === 'CSV';
    const delimiter =
      isLayoutError && isDefault ? await otherDelimiter(location, given).catch(() => undefined) : undefined;
    if (delimiter === undefined) throw error;
    options = { ...given, csvInput: `fh=USE,fd=${delimiter}` };
    rows = request(location, options);
    return rows.next();
  });
  try {
    if (options.header !== undefined) yield await headerLine(location, options);
    if (first.done === true) return;
    yield first.value;
    yield* rows;
  } finally {
    await rows.return();
  }
}

const LAYOUT_ERRORS: readonly string[] = ['MissingHeaders', 'EvaluatorInvalidArguments'];

async function* request({ s3, bucket, key }: RemoteLocation, options: SelectOptions): AsyncGenerator<Uint8Array, void> {
  const response = await s3.stream({
    method: 'POST',
    bucket,
    key,
    query: { select: '', 'select-type': '2' },
    headers: { 'content-type': 'application/xml' },
    body: Buffer.from(requestDocument(key, options)),
    signal: options.signal,
    isSlow: true,
  });
  let isComplete = false;
  for await (const { headers, payload } of readEventMessages(response.body)) {
    if (headers[':message-type'] === 'error') throw refusal(bucket, key, headers);
    if (headers[':event-type'] === 'Records') yield payload;
    isComplete ||= headers[':event-type'] === 'End';
  }
  if (!isComplete) throw new Error('The response ended before the result was complete.');
}

/** The first record of a CSV file, formatted like the output. */
async function firstRecord(location: RemoteLocation, options: SelectOptions): Promise<Buffer> {
  const csvInput = `${options.csvInput ?? defaultCsvInput(location.key)},fh=NONE`;
  const chunks: Uint8Array[] = [];
  for await (const chunk of request(location, { ...options, csvInput, query: 'select * from s3object limit 1' }))
    chunks.push(chunk);
  return Buffer.concat(chunks);
}

/**
 * Guesses the field delimiter from the object's first line. Undefined unless that line, outside quotes, has no comma
 * and exactly one of these kinds of character: `;`, tab and `|`.
 */
async function otherDelimiter(location: RemoteLocation, options: SelectOptions): Promise<string | undefined> {
  const raw = { csvInput: 'qc=', csvOutput: 'qc=', jsonOutput: undefined, isJson: false };
  const line = (await firstRecord(location, { ...options, ...raw })).toString().replace(/"[^"]*"/g, '');
  const found = [',', ';', '\t', '|'].filter((delimiter) => line.includes(delimiter));
  return found.length === 1 && found[0] !== ',' ? found[0] : undefined;
}

/** True if the first line of the object names the output columns. */
export const hasOwnHeader = (key: string, options: SelectOptions): boolean =>
  formatOf(key, options) === 'CSV' && /^\s*select\s*(?:\w+\.)?\*/i.test(options.query);

async function headerLine(location: RemoteLocation, options: SelectOptions): Promise<Uint8Array> {
  const { header = '', csvInput = defaultCsvInput(location.key), csvOutput = '' } = options;
  if (header !== '') return Buffer.from(header + (csvOutputOptions(csvOutput).get('RecordDelimiter') || '\n'));
  // With FileHeaderInfo USE or IGNORE, the server leaves the first line out of the result, so fetch it separately.
  // Otherwise it is an ordinary record, and the query decides whether it is printed.
  const isSkipped = /^(?:use|ignore)$/i.test(csvInputOptions(csvInput).get('FileHeaderInfo') ?? '');
  return isSkipped ? await firstRecord(location, options) : new Uint8Array(0);
}

function requestDocument(key: string, options: SelectOptions): string {
  const { query, csvInput, jsonInput, csvOutput, jsonOutput, isJson } = options;
  if (csvInput !== undefined && jsonInput !== undefined)
    throw new UsageError('Only one of --csv-input and --json-input can be given.');
  if (csvOutput !== undefined && (jsonOutput !== undefined || isJson))
    throw new UsageError('Only one of --csv-output and --json-output can be given.');
  const format = formatOf(key, options);
  const input = {
    CSV: csvInputOptions(csvInput ?? defaultCsvInput(key)),
    JSON: parseOptions(jsonInput ?? '', {}, { Type: 'LINES' }, '--json-input'),
    Parquet: new Map<string, string>(),
  }[format];
  const output =
    jsonOutput !== undefined || isJson || (format === 'JSON' && csvOutput === undefined)
      ? section(
          'JSON',
          parseOptions(jsonOutput ?? '', { rd: 'RecordDelimiter' }, { RecordDelimiter: '\n' }, '--json-output'),
        )
      : section('CSV', csvOutputOptions(csvOutput ?? ''));
  const compression = options.compression?.toUpperCase() ?? compressionOf(key, format);
  return wrap(
    'SelectObjectContentRequest',
    wrap('Expression', escaped(query)) +
      wrap('ExpressionType', 'SQL') +
      wrap('InputSerialization', wrap('CompressionType', escaped(compression)) + section(format, input)) +
      wrap('OutputSerialization', output),
  );
}

function formatOf(key: string, { csvInput, jsonInput }: SelectOptions): Format {
  if (csvInput !== undefined) return 'CSV';
  const name = baseName(key);
  if (jsonInput !== undefined || /\.\w*json\w*$/.test(name)) return 'JSON';
  return name.includes('.parquet') && !/\.[ct]sv$/.test(name) ? 'Parquet' : 'CSV';
}

const compressionOf = (key: string, format: Format): string =>
  format === 'Parquet' ? 'NONE' : /\.gz$/i.test(key) ? 'GZIP' : /\.bz2$/i.test(key) ? 'BZIP2' : 'NONE';

const defaultCsvInput = (key: string): string => (baseName(key).endsWith('.tsv') ? 'fh=USE,fd=\t' : 'fh=USE');

const csvInputOptions = (text: string): ReadonlyMap<string, string> =>
  parseOptions(text, CSV_INPUT_KEYS, { RecordDelimiter: '\n' }, '--csv-input');

const csvOutputOptions = (text: string): ReadonlyMap<string, string> =>
  parseOptions(text, { ...CSV_KEYS, qf: 'QuoteFields' }, {}, '--csv-output');

/** Parses `key=value,key=value` into XML element names and values. `\n`, `\r`, `\t` and `\\` are escape sequences. */
function parseOptions(
  text: string,
  short: Readonly<Record<string, string>>,
  defaults: Readonly<Record<string, string>>,
  flag: string,
): ReadonlyMap<string, string> {
  const names = [...new Set([...Object.values(short), ...Object.keys(defaults)])];
  const known = new Map([...names.map((name) => [name.toLowerCase(), name] as const), ...Object.entries(short)]);
  const hint = `Write key=value pairs separated by commas. The keys are ${names.join(', ')}.`;
  if (!/^[\s,]*(?:\w+=|$)/.test(text)) throw new UsageError(`Invalid value \`${text}\` for ${flag}.`, hint);
  const values = new Map(Object.entries(defaults));
  for (const [, key = '', value = ''] of text.matchAll(/(?:^|,)\s*(\w+)=((?:,(?!\s*\w+=)|[^,])*)/g)) {
    const name = known.get(key.toLowerCase());
    if (name === undefined) throw new UsageError(`Invalid serialization option \`${key}\` for ${flag}.`, hint);
    values.set(
      name,
      value.replace(/\\([nrt\\])/g, (_, letter: string) => ({ n: '\n', r: '\r', t: '\t' })[letter] ?? letter),
    );
  }
  return values;
}

const section = (name: string, values: ReadonlyMap<string, string>): string =>
  wrap(name, [...values].map(([key, value]) => wrap(key, escaped(value))).join(''));
const wrap = (name: string, content: string): string => `<${name}>${content}</${name}>`;
/** Escapes a carriage return too, because XML parsers turn a literal one into a line feed. */
const escaped = (text: string): string => escapeXml(text).replaceAll('\r', '&#13;');

function refusal(bucket: string, key: string, headers: Readonly<Record<string, string>>): S3Error {
  const [Code = '', Message = ''] = [headers[':error-code'], headers[':error-message']];
  const unknown = { Resource: '', RequestID: '', HostID: '', Region: '', Server: '' };
  return new S3Error(400, { Code, Message, BucketName: bucket, Key: key, ...unknown });
}
