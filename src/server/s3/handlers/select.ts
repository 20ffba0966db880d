/** SelectObjectContent: runs SQL over an object and streams the result as event messages. */
import { clientSize } from '../../../engine/content/index.js';
import { select, SelectError, type SelectProgress, type Source } from '../../select/index.js';
import { element, eventMessage, xmlDocument } from '../../../shared/encoding/index.js';
import { readable, readBytes } from '../response/presented.js';
import { S3Error, toS3Error } from '../errors.js';
import type { Handler, S3Context, S3Request } from '../handler.js';
import type { SelectParameters } from '../parameters/read.js';
import { parseSelectDocument } from '../parameters/select.js';
import { readDocument } from '../request/document-body.js';
import { statVersion } from './delete-marker.js';

/** Clients reject very large messages; those of Amazon S3 have at most 1 MiB. */
const PAYLOAD_BYTES_MAX = 1000 * 1024;

export const selectObjectContent: Handler<SelectParameters> = async (context, request, parameters) => {
  const document = parseSelectDocument(await readDocument(request.body, parameters.claims));
  const source = await openSource(context, request, parameters);
  const results = select(document.requestFor(source.size), source, { signal: request.signal });
  return {
    status: 200,
    headers: { 'Content-Type': 'application/octet-stream' },
    body: { stream: eventStream(results, document.reportsProgress), length: undefined },
  };
};

/** Each read opens the object again, so a query that waits for a free worker thread does not hold the object open. */
async function openSource(
  context: S3Context,
  { bucket, key, permission }: S3Request,
  { versionId, customer }: SelectParameters,
): Promise<Source> {
  const info = await statVersion(context, { bucket, key }, versionId);
  await permission.confirm(bucket, info);
  return {
    size: clientSize((await readable(context, bucket, info, customer?.key)).info),
    async *read(start, length) {
      const object = await context.store.open(bucket, key, { versionId: info.versionId });
      try {
        if (object.info.modTimeNs !== info.modTimeNs)
          throw new S3Error('ServiceUnavailable', 'The object was overwritten during the query. Retry the request.');
        const { content } = await readable(context, bucket, object.info, customer?.key);
        yield* readBytes(object, content, { start, length });
      } finally {
        object.close();
      }
    },
  };
}

async function* eventStream(
  results: AsyncIterable<SelectProgress>,
  reportsProgress: boolean,
): AsyncGenerator<Uint8Array, void> {
  let returnedBytes = 0;
  let hasStarted = false;
  try {
    for await (const progress of results) {
      const { records, isLast } = progress;
      hasStarted = true;
      returnedBytes += records.length;
      for (const payload of split(records)) yield event('Records', 'application/octet-stream', payload);
      if (records.length === 0 && !isLast) yield event('Cont');
      if (reportsProgress) yield statistics('Progress', progress, returnedBytes);
      if (isLast) yield Buffer.concat([statistics('Stats', progress, returnedBytes), event('End')]);
    }
  } catch (cause) {
    const error = cause instanceof SelectError ? new S3Error(cause.code, cause.message) : cause;
    // Until the first message, an error can still be sent with its own HTTP status.
    if (!hasStarted) throw error;
    const { code, message } = toS3Error(error);
    yield eventMessage({ ':message-type': 'error', ':error-code': code, ':error-message': message });
  }
}

/** Splits between characters, because many clients decode each payload on its own. */
function* split(records: Uint8Array): Generator<Uint8Array, void> {
  for (let start = 0; start < records.length;) {
    let end = Math.min(records.length, start + PAYLOAD_BYTES_MAX);
    while (((records[end] ?? 0) & 0xc0) === 0x80) end--;
    yield records.subarray(start, end);
    start = end;
  }
}

function statistics(type: 'Progress' | 'Stats', progress: SelectProgress, returnedBytes: number): Buffer {
  const counts = {
    BytesScanned: progress.scannedBytes,
    BytesProcessed: progress.processedBytes,
    BytesReturned: returnedBytes,
  };
  const elements = Object.entries(counts).map(([name, count]) => element(name, String(count)));
  return event(type, 'text/xml', Buffer.from(xmlDocument(type, elements.join(''))));
}

function event(type: string, contentType?: string, payload?: Uint8Array): Buffer {
  const headers = { ':message-type': 'event', ':event-type': type };
  return eventMessage(contentType === undefined ? headers : { ...headers, ':content-type': contentType }, payload);
}
