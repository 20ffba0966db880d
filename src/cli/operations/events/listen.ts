/** Events as they happen, from MinIO's notification stream. */
import { isS3Error, type S3 } from '../../../shared/client/index.js';

export interface ListenOptions {
  /** An empty name selects all buckets. */
  readonly bucket: string;
  readonly prefix: string;
  readonly suffix: string;
  readonly events: readonly string[];
}

/** The fields of an event record that commands use. */
export interface RemoteEvent {
  readonly name: string;
  readonly time: string;
  readonly bucket: string;
  readonly key: string;
  readonly sizeBytes: number;
  readonly source: { readonly host?: string; readonly port?: string; readonly userAgent?: string };
}

/**
 * How often the server is asked to send a keep-alive ping. MinIO holds its output, including the response headers, in a
 * buffer of several kilobytes. Frequent pings make it flush that buffer sooner.
 */
const PING_SECONDS = 1;
const LINE_LENGTH_MAX = 1024 * 1024;

/** An open notification stream. */
export class EventStream {
  private constructor(
    private readonly body: AsyncIterable<Buffer>,
    private readonly stop: AbortController,
  ) {}

  /**
   * Resolves when the server starts responding, or to undefined if it does not support notification streams.
   *
   * @param timeoutMs a server that is silent this long is treated as not supporting notification streams, because
   * some servers never respond to this request
   */
  static async open(
    s3: S3,
    options: ListenOptions,
    { signal, timeoutMs }: { readonly signal: AbortSignal; readonly timeoutMs?: number },
  ): Promise<EventStream | undefined> {
    const stop = new AbortController();
    const patience = timeoutMs === undefined ? undefined : setTimeout(() => stop.abort(), timeoutMs);
    const { bucket, ...query } = options;
    try {
      const { headers, body } = await s3.stream({
        method: 'GET',
        bucket,
        query: { ...query, ping: String(PING_SECONDS) },
        signal: AbortSignal.any([signal, stop.signal]),
        attempts: 1,
      });
      // Servers that do not support the query list the bucket instead.
      if (/event-stream|json/.test(headers['content-type'] ?? '')) return new EventStream(body, stop);
      stop.abort();
      return undefined;
    } catch (error) {
      signal.throwIfAborted();
      const isSilent = stop.signal.aborted;
      stop.abort();
      if (isSilent || isS3Error(error, 'NotImplemented')) return undefined;
      throw error;
    } finally {
      clearTimeout(patience);
    }
  }

  close(): void {
    this.stop.abort();
  }

  /** Calls `onEvent` for each event. Resolves when the stream ends, and rejects when it breaks. */
  async run(onEvent: (event: RemoteEvent) => void): Promise<void> {
    for await (const event of this.events()) onEvent(event);
  }

  async *events(): AsyncGenerator<RemoteEvent> {
    try {
      yield* readEvents(this.body);
    } finally {
      this.close();
    }
  }
}

/** The stream consists of JSON lines `{"Records":[...]}`. Pings are whitespace or `{"Records":null}`. */
async function* readEvents(body: AsyncIterable<Buffer>): AsyncGenerator<RemoteEvent> {
  let held = '';
  const decoder = new TextDecoder();
  for await (const chunk of body) {
    held += decoder.decode(chunk, { stream: true });
    const lines = held.split('\n');
    held = lines.pop() ?? '';
    if (held.length > LINE_LENGTH_MAX) throw new Error('The notification stream sent a line longer than 1 MiB.');
    for (const line of lines) yield* parseEvents(line);
  }
}

interface WireRecord {
  readonly eventName?: unknown;
  readonly eventTime?: unknown;
  readonly s3?: {
    readonly bucket?: { readonly name?: unknown };
    readonly object?: { readonly key?: unknown; readonly size?: unknown };
  };
  readonly source?: RemoteEvent['source'];
}

/** Returns the events in one line; none for pings and other lines. */
export function parseEvents(line: string): RemoteEvent[] {
  if (line.trim() === '') return [];
  let parsed: unknown;
  try {
    parsed = JSON.parse(line);
  } catch {
    return [];
  }
  const records = (parsed as { Records?: unknown } | null)?.Records;
  if (!Array.isArray(records)) return [];
  return (records as readonly WireRecord[]).flatMap(({ eventName, eventTime, s3, source }) => {
    const key = s3?.object?.key;
    if (typeof eventName !== 'string' || typeof key !== 'string') return [];
    return [
      {
        name: eventName,
        time: textOf(eventTime),
        bucket: textOf(s3?.bucket?.name),
        key: plainKey(key),
        sizeBytes: Number(s3?.object?.size ?? 0),
        source: source ?? {},
      },
    ];
  });
}

const textOf = (value: unknown): string => (typeof value === 'string' ? value : '');

/**
 * Decodes a key that an older server has form-encoded. Only a `%2F` in a key without any slash reveals the encoding, so
 * other keys are returned unchanged.
 */
function plainKey(key: string): string {
  if (!key.includes('%2F') || key.includes('/')) return key;
  try {
    return decodeURIComponent(key.replaceAll('+', ' '));
  } catch {
    return key;
  }
}
