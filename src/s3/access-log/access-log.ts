/**
 * Who asked what of a bucket, written down where its settings want it: lines in Amazon's format, in objects of another bucket. A request is
 * answered first, and whatever goes wrong here is for the log of the server.
 */
import { isStorageError, type Clock, type Log, type Random } from '../../base/index.js';
import { bucketLogging, type BucketLogging } from '../../bucket/index.js';
import { S3Error } from '../errors.js';
import type { Exchange } from '../exchange.js';
import type { S3Context } from '../handler.js';
import { copySourceOf } from '../parameters/copy-source.js';
import type { RequestTarget } from '../request/query.js';
import { route } from '../router.js';
import { writeLogObject } from './log-object.js';
import { AccessLogBuffer, type AccessLogBatch } from './buffer.js';
import { accessLine, errorCodeOf, type LoggedOperation } from './line.js';
import { loggedName } from './operation-name.js';
import { mayReceive } from './permission.js';
import { placeOf, type LogPlace } from './place.js';

interface AccessLogTools {
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Log;
}

export class AccessLog {
  readonly #books: AccessLogBuffer<LogPlace>;
  #hasLost = false;

  constructor(
    private readonly context: S3Context,
    private readonly tools: AccessLogTools,
  ) {
    this.#books = new AccessLogBuffer({
      write: (book) => this.#write(book),
      clock: tools.clock,
      onLost: () => (this.#hasLost = true),
    });
  }

  /** Takes note of a request that has been answered, where one of its buckets wants that. Never throws, and nobody waits for it. */
  note(exchange: Exchange, target: RequestTarget): void {
    // Names that are no buckets are without end.
    if (target.bucket === '' || errorCodeOf(exchange.error) === 'NoSuchBucket') return;
    const endedMs = this.tools.clock.monotonicMs();
    this.#note(exchange, target, endedMs).catch((cause: unknown) => {
      // Settings that cannot be read are told of by who needs them for an answer.
      if (!isStorageError(cause))
        this.tools.log.error('a request could not be added to the access log', { bucket: target.bucket, cause });
    });
  }

  /** Writes what waits. */
  close(): Promise<void> {
    return this.#books.close();
  }

  async #note(exchange: Exchange, target: RequestTarget, endedMs: number): Promise<void> {
    const source = exchange.isCopy ? copySourceOf(exchange) : undefined;
    const logging = await this.#loggingOf(target.bucket);
    const ofSource = source && (source.bucket === target.bucket ? logging : await this.#loggingOf(source.bucket));
    if (logging === undefined && ofSource === undefined) return;
    const durationMs = endedMs - exchange.startedMs;
    const startedMs = this.tools.clock.now() - durationMs;
    const add = (where: BucketLogging, deed: LoggedOperation): void => {
      const place = placeOf(where, { source: deed.bucket, region: this.context.region, startedMs });
      const line = accessLine(exchange, target, deed, { startedMs, durationMs });
      this.#books.add(`${place.bucket}/${place.folder}`, place, deed.bucket, line);
    };
    const { status, error } = exchange;
    const outcome = { status, errorCode: errorCodeOf(error) };
    const operation = operationOf(exchange, target);
    if (source !== undefined && ofSource !== undefined)
      add(ofSource, { ...source, ...outcome, operation: `${operation}_GET` });
    if (logging === undefined) return;
    const { bucket, key, query } = target;
    add(logging, { bucket, key, ...outcome, operation, versionId: query.get('versionId') });
    for (const deletion of exchange.deletions) add(logging, { bucket, ...deletion, operation: 'BATCH.DELETE.OBJECT' });
  }

  async #loggingOf(bucket: string): Promise<BucketLogging | undefined> {
    return bucketLogging(await this.context.store.bucketSettings(bucket));
  }

  /** Never rejects. */
  async #write({ place, lines }: AccessLogBatch<LogPlace>): Promise<void> {
    const { log, clock, random } = this.tools;
    const about = { target: place.bucket, buckets: [...lines.keys()].join(' ') };
    if (this.#hasLost)
      log.warn('access log records were dropped: requests arrived faster than they could be written', about);
    this.#hasLost = false;
    try {
      const settings = await this.context.store.bucketSettings(place.bucket);
      const allowed = [...lines].filter(([source]) => mayReceive(settings, place.logging, source));
      if (allowed.length < lines.size)
        log.warn("an access log was not written: the target bucket's policy denies it", about);
      if (allowed.length === 0) return;
      const text = allowed.flatMap(([, ofSource]) => ofSource.map((line) => `${line}\n`)).join('');
      await writeLogObject(this.context, place, Buffer.from(text), { nowMs: clock.now(), random });
    } catch (cause) {
      log.warn('an access log could not be written', { ...about, cause });
    }
  }
}

/** Also of a request that was refused before it was looked at. */
function operationOf({ operation, message }: Exchange, target: RequestTarget): string {
  try {
    return loggedName(operation ?? route(message.method ?? '', target, message.headers));
  } catch (error) {
    if (error instanceof S3Error) return '-';
    throw error;
  }
}
