/**
 * Server access logging: for buckets that enable it, writes records in the AWS format to objects in another bucket. The
 * response is sent first, and failures here only go to the server log.
 */
import { isStorageError, type Clock, type Log, type Random } from '../../../shared/base/index.js';
import { bucketLogging, type BucketLogging } from '../../../shared/bucket/index.js';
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
import { destinationOf, type LogDestination } from './destination.js';

interface AccessLogTools {
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Log;
}

export class AccessLog {
  readonly #buffer: AccessLogBuffer<LogDestination>;
  #hasLost = false;

  constructor(
    private readonly context: S3Context,
    private readonly tools: AccessLogTools,
  ) {
    this.#buffer = new AccessLogBuffer({
      write: (batch) => this.#write(batch),
      clock: tools.clock,
      onLost: () => (this.#hasLost = true),
    });
  }

  /** Records a completed request in the background, if one of its buckets has logging enabled. Never throws. */
  note(exchange: Exchange, target: RequestTarget): void {
    // Skip buckets that do not exist: clients could otherwise cause a lookup for any number of invented names.
    if (target.bucket === '' || errorCodeOf(exchange.error) === 'NoSuchBucket') return;
    const endedMs = this.tools.clock.monotonicMs();
    this.#note(exchange, target, endedMs).catch((cause: unknown) => {
      // A storage error means that a bucket's settings cannot be read. It is not logged here, because the S3 requests
      // that need those settings report it.
      if (!isStorageError(cause))
        this.tools.log.error('a request could not be added to the access log', { bucket: target.bucket, cause });
    });
  }

  /** Flushes the buffered records. */
  close(): Promise<void> {
    return this.#buffer.close();
  }

  async #note(exchange: Exchange, target: RequestTarget, endedMs: number): Promise<void> {
    const source = exchange.isCopy ? copySourceOf(exchange) : undefined;
    const logging = await this.#loggingOf(target.bucket);
    const ofSource = source && (source.bucket === target.bucket ? logging : await this.#loggingOf(source.bucket));
    if (logging === undefined && ofSource === undefined) return;
    const durationMs = endedMs - exchange.startedMs;
    const startedMs = this.tools.clock.now() - durationMs;
    const add = (where: BucketLogging, loggedOperation: LoggedOperation): void => {
      const destination = destinationOf(where, {
        source: loggedOperation.bucket,
        region: this.context.region,
        startedMs,
      });
      const line = accessLine(exchange, target, loggedOperation, { startedMs, durationMs });
      this.#buffer.add(`${destination.bucket}/${destination.folder}`, destination, loggedOperation.bucket, line);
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
  async #write({ destination, lines }: AccessLogBatch<LogDestination>): Promise<void> {
    const { log, clock, random } = this.tools;
    const about = { target: destination.bucket, buckets: [...lines.keys()].join(' ') };
    if (this.#hasLost)
      log.warn('access log records were dropped: requests arrived faster than they could be written', about);
    this.#hasLost = false;
    try {
      const settings = await this.context.store.bucketSettings(destination.bucket);
      const allowed = [...lines].filter(([source]) => mayReceive(settings, destination.logging, source));
      if (allowed.length < lines.size)
        log.warn("an access log was not written: the target bucket's policy denies it", about);
      if (allowed.length === 0) return;
      const text = allowed.flatMap(([, ofSource]) => ofSource.map((line) => `${line}\n`)).join('');
      await writeLogObject(this.context, destination, Buffer.from(text), { nowMs: clock.now(), random });
    } catch (cause) {
      log.warn('an access log could not be written', { ...about, cause });
    }
  }
}

/** The operation's name for the log, also for a request that was rejected before routing. */
function operationOf({ operation, message }: Exchange, target: RequestTarget): string {
  try {
    return loggedName(operation ?? route(message.method ?? '', target, message.headers));
  } catch (error) {
    if (error instanceof S3Error) return '-';
    throw error;
  }
}
