/** One request and its response, for metrics and tracing. */
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Clock, Tracer } from '../../shared/base/index.js';
import type { CorsRule } from '../../shared/bucket/index.js';
import { auditRecord } from '../events/index.js';
import type { Requester } from '../iam/index.js';
import { clientOf } from '../../shared/net/index.js';
import type { Ticket } from './admission.js';
import { OverloadError, recordedText, S3Error } from './errors.js';
import type { Deletion, S3Response } from './handler.js';
import type { OperationName } from './operations.js';
import { fileTransferOf } from './request/file-transfer.js';
import type { RequestTarget } from './request/query.js';
import type { Sent } from './response/send.js';
import { minioName, type BegunRequest, type Rejection, type Traffic } from './traffic.js';

export class Exchange {
  /** undefined if the request was rejected before routing. */
  operation: OperationName | undefined;
  #begun: BegunRequest | undefined;
  #status = 0;
  /** undefined if the client disconnected. */
  sent: Sent | undefined;
  responseHeaders: Readonly<Record<string, string>> = {};
  /** Set after authentication; undefined for an anonymous request. */
  requester: (Pick<Requester, 'accessKey' | 'user'> & Partial<Requester>) | undefined;
  /** The results of a multi-object delete. */
  deletions: readonly Deletion[] = [];
  /** The request's slot under the limit on concurrent requests, or its place in the queue. Set once it asks for one. */
  ticket: Ticket | undefined;
  /** What went wrong, if anything did. */
  error: unknown;
  /** The bucket's CORS rules, if it has any and the request has an Origin header. */
  corsRules: readonly CorsRule[] | undefined;

  constructor(
    readonly message: IncomingMessage,
    readonly response: ServerResponse,
    readonly requestId: string,
    /** Monotonic time. */
    readonly startedMs: number,
    readonly isWebsite = false,
  ) {}

  /**
   * Counts the request as started. Called when the request is authenticated and routed. Further calls are ignored, so a
   * website request counts once even if it reads several objects.
   */
  begin(operation: OperationName, bucket: string, traffic: Traffic): void {
    if (this.#begun !== undefined) return;
    this.operation = operation;
    this.#begun = { operation, bucket };
    traffic.begin(this.#begun);
  }

  recordResponse({ status, deletions = [] }: S3Response, headers: Readonly<Record<string, string>>, sent: Sent): void {
    this.#status = status;
    this.deletions = deletions;
    this.responseHeaders = headers;
    this.sent = sent;
  }

  /** Counts the request and publishes it to trace subscribers. Called once, whatever the outcome. */
  end(target: RequestTarget, clock: Clock, traffic: Traffic, tracer: Tracer): void {
    const operation = this.operation;
    if (this.#begun !== undefined) {
      traffic.end(this.#begun, {
        status: this.status,
        receivedBytes: this.#receivedBytes,
        sentBytes: this.sent?.bytes ?? 0,
        firstByteMs: this.sent === undefined ? undefined : this.sent.firstByteMs - this.startedMs,
        isCanceled: this.sent === undefined && !(this.error instanceof S3Error),
      });
    } else if (this.error instanceof S3Error) traffic.reject(rejectionOf(this.error));
    if (this.error instanceof OverloadError) traffic.overload(this.error.resource);
    if (tracer.wants('http')) this.#trace(operation, target, clock, tracer);
    if (tracer.wants('request')) this.#record(operation, target, clock, tracer);
  }

  get isCopy(): boolean {
    return this.operation === 'CopyObject' || this.operation === 'UploadPartCopy';
  }

  /** The status sent to the client, or 499 if it disconnected. */
  get status(): number {
    if (this.#status !== 0) return this.#status;
    return this.error instanceof S3Error ? this.error.status : 499;
  }

  /**
   * The error for traces. A multi-object delete has status 200 even if keys were denied, so denials are summarized
   * here.
   */
  get #errorText(): string | undefined {
    const reasons = this.deletions.flatMap(({ reason }) => reason ?? []);
    if (reasons.length === 0) return recordedText(this.error);
    return `Access was denied for ${reasons.length} of ${this.deletions.length} keys. ${reasons[0]}`;
  }

  get #receivedBytes(): number {
    return Number(this.message.headers['content-length'] ?? fileTransferOf(this.message)?.receivedBytes ?? 0);
  }

  #record(operation: OperationName | undefined, { bucket, key }: RequestTarget, clock: Clock, tracer: Tracer): void {
    const { message, requester, requestId } = this;
    const durationMs = clock.monotonicMs() - this.startedMs;
    const startedMs = clock.now() - durationMs;
    const name = operation === undefined ? 'Rejected' : minioName(operation);
    const record = auditRecord({
      name,
      bucket,
      key,
      objects: this.deletions,
      id: requestId,
      url: message.url ?? '',
      headers: message.headers,
      address: clientOf(message).address,
      requester,
      status: this.status,
      answerHeaders: this.responseHeaders,
      receivedBytes: this.#receivedBytes,
      sentBytes: this.sent?.bytes ?? 0,
      startedMs,
      durationMs,
      firstByteMs: this.sent && this.sent.firstByteMs - this.startedMs,
      error: this.#errorText,
    });
    tracer.publish({ kind: 'request', name, startedMs, durationMs, path: '', record });
  }

  #trace(operation: OperationName | undefined, target: RequestTarget, clock: Clock, tracer: Tracer): void {
    const { message } = this;
    const durationMs = clock.monotonicMs() - this.startedMs;
    const receivedBytes = this.#receivedBytes;
    const sentBytes = this.sent?.bytes ?? 0;
    const error = this.#errorText;
    tracer.publish({
      kind: 'http',
      name: `s3.${operation === undefined ? 'Rejected' : minioName(operation)}`,
      startedMs: clock.now() - durationMs,
      durationMs,
      path: target.rawPath,
      bytes: receivedBytes + sentBytes,
      ...(error !== undefined && { error }),
      http: {
        method: message.method ?? '',
        path: target.rawPath,
        rawQuery: target.rawQuery,
        protocol: `HTTP/${message.httpVersion}`,
        requestHeaders: { ...message.headers },
        client: clientOf(message).address,
        user: this.requester?.user,
        status: this.status,
        responseHeaders: this.responseHeaders,
        receivedBytes,
        sentBytes,
        firstByteMs: this.sent === undefined ? durationMs : this.sent.firstByteMs - this.startedMs,
      },
    });
  }
}

function rejectionOf(error: S3Error): Rejection {
  switch (error.code) {
    case 'RequestTimeTooSkewed':
      return 'timestamp';
    case 'AuthorizationHeaderMalformed':
    case 'AuthorizationQueryParametersError':
      return 'header';
    case 'AccessDenied':
    case 'InvalidAccessKeyId':
    case 'InvalidTokenId':
    case 'SignatureDoesNotMatch':
      return 'auth';
    default:
      return 'invalid';
  }
}
