/** SelectObjectContent: rows of an object by SQL, as a stream of events. */
import { clientSize } from '../../content/index.js';
import { eventMessage } from '../../wire/index.js';
import { selectFrom, type Input, type Output, type Source } from '../../select/index.js';
import { child, childText, element, malformed, parseRoot, xmlDocument, type XmlElement } from '../../xml/index.js';
import { readable, readBytes } from '../answer/presented.js';
import { S3Error, toS3Error } from '../errors.js';
import type { Handler, S3Context } from '../handler.js';
import type { SelectParameters } from '../parameters/read.js';
import { readDocument } from '../request/document-body.js';
import { asMethodNotAllowed } from './delete-marker.js';

/** Rows are sent together up to this size; Amazon's messages have at most 1 MiB. */
const MESSAGE_LENGTH = 128 * 1024;

export const selectObjectContent: Handler<SelectParameters> = async (context, { bucket, key, body }, parameters) => {
  const wish = readWish(parseRoot(await readDocument(body, parameters.claims), 'SelectObjectContentRequest'));
  const source = await openSource(context, bucket, key, parameters);
  const rows = selectFrom(wish.expression, source, wish.input, wish.output);
  return {
    status: 200,
    headers: { 'Content-Type': 'application/octet-stream' },
    body: { stream: events(rows, source), length: undefined },
  };
};

/** Each reading opens the object anew, so that a file can be read here and there. */
async function openSource(
  context: S3Context,
  bucket: string,
  key: string,
  { versionId, customer }: SelectParameters,
): Promise<Source & { readonly readBytes: () => number }> {
  const version = versionId === undefined ? {} : { versionId };
  const info = await context.store.stat(bucket, key, version).catch(asMethodNotAllowed(versionId));
  const size = clientSize((await readable(context, bucket, info, customer?.key)).info);
  let count = 0;
  return {
    size,
    readBytes: () => count,
    async *read(start, length) {
      if (length === 0) return;
      const object = await context.store.open(bucket, key, { versionId: info.versionId });
      try {
        const { content } = await readable(context, bucket, object.info, customer?.key);
        for await (const chunk of readBytes(object, content, { start, length })) {
          count += chunk.length;
          yield chunk;
        }
      } finally {
        object.close();
      }
    },
  };
}

async function* events(
  rows: AsyncIterable<string>,
  source: { readonly readBytes: () => number },
): AsyncGenerator<Uint8Array, void> {
  let waiting = '';
  let returned = 0;
  const records = (): Buffer => {
    const payload = Buffer.from(waiting);
    waiting = '';
    returned += payload.length;
    return event('Records', 'application/octet-stream', payload);
  };
  try {
    for await (const row of rows) {
      waiting += row;
      if (waiting.length >= MESSAGE_LENGTH) yield records();
    }
  } catch (error) {
    // Before the first message a refusal has a status of its own.
    if (returned === 0) throw error;
    const { code, message } = toS3Error(error);
    yield eventMessage({ ':message-type': 'error', ':error-code': code, ':error-message': message });
    return;
  }
  if (waiting !== '') yield records();
  const read = source.readBytes();
  const stats = [
    ['BytesScanned', read],
    ['BytesProcessed', read],
    ['BytesReturned', returned],
  ] as const;
  const document = xmlDocument('Stats', stats.map(([name, count]) => element(name, String(count))).join(''));
  yield event('Stats', 'text/xml', Buffer.from(document));
  yield eventMessage({ ':message-type': 'event', ':event-type': 'End' });
}

const event = (type: string, contentType: string, payload: Uint8Array): Buffer =>
  eventMessage({ ':message-type': 'event', ':event-type': type, ':content-type': contentType }, payload);

interface SelectWish {
  readonly expression: string;
  readonly input: Input;
  readonly output: Output;
}

function readWish(request: XmlElement): SelectWish {
  const expression = childText(request, 'Expression') ?? '';
  if (expression === '' || childText(request, 'ExpressionType')?.toUpperCase() !== 'SQL')
    throw new S3Error('InvalidArgument', 'An expression of the type SQL is needed.');
  if (child(request, 'ScanRange') !== undefined)
    throw new S3Error('NotImplemented', 'Ranges of an object are not selected from: leave ScanRange out.');
  const input = child(request, 'InputSerialization');
  const output = child(request, 'OutputSerialization');
  if (input === undefined || output === undefined) throw malformed();
  return { expression, input: inputOf(input), output: outputOf(output) };
}

function inputOf(of: XmlElement): Input {
  const compression = childText(of, 'CompressionType')?.toUpperCase() || 'NONE';
  if (compression !== 'NONE' && compression !== 'GZIP')
    throw new S3Error('NotImplemented', `Objects compressed with ${compression} are not read: only NONE and GZIP.`);
  const isGzip = compression === 'GZIP';
  if (child(of, 'Parquet') !== undefined) {
    if (isGzip) throw new S3Error('InvalidArgument', 'Parquet files are compressed in themselves: use NONE.');
    return { kind: 'parquet', isGzip };
  }
  if (child(of, 'JSON') !== undefined) return { kind: 'json', isGzip };
  const csv = child(of, 'CSV');
  if (csv === undefined) throw malformed();
  const header = childText(csv, 'FileHeaderInfo')?.toUpperCase() || 'NONE';
  if (header !== 'USE' && header !== 'IGNORE' && header !== 'NONE')
    throw new S3Error('InvalidArgument', 'FileHeaderInfo is NONE, USE or IGNORE.');
  return { kind: 'csv', isGzip, header, comments: childText(csv, 'Comments') ?? '', ...signsOf(csv) };
}

function outputOf(of: XmlElement): Output {
  const json = child(of, 'JSON');
  if (json !== undefined) return { kind: 'json', recordDelimiter: childText(json, 'RecordDelimiter') || '\n' };
  const csv = child(of, 'CSV');
  if (csv === undefined) throw malformed();
  return { kind: 'csv', quotesAll: childText(csv, 'QuoteFields')?.toUpperCase() === 'ALWAYS', ...signsOf(csv) };
}

/** What stands between and around the fields of a CSV file. */
const signsOf = (csv: XmlElement) => ({
  fieldDelimiter: childText(csv, 'FieldDelimiter') || ',',
  recordDelimiter: childText(csv, 'RecordDelimiter') || '\n',
  quote: childText(csv, 'QuoteCharacter') ?? '"',
  escape: childText(csv, 'QuoteEscapeCharacter') || '"',
});
