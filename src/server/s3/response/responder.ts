/** Completes and sends every S3 response: common headers, CORS, error documents and the logging of server errors. */
import { createHash } from 'node:crypto';
import type { Clock, Log, Random } from '../../../shared/base/index.js';
import { ClientDisconnected, connections } from '../../../shared/net/index.js';
import { OverloadError, OVERLOADS, reasonsOf, toS3Error } from '../errors.js';
import type { Exchange } from '../exchange.js';
import type { S3Response } from '../handler.js';
import { drain, hasUnreadBody } from '../request/drain.js';
import type { RawRequest } from '../request/request.js';
import { errorPage } from '../website/error-page.js';
import { bucketCorsHeaders, corsHeaders } from './cors.js';
import { errorResponse } from './error-response.js';
import { send } from './send.js';

export interface ResponderOptions {
  /** Region that signatures must name and GetBucketLocation returns; empty accepts any. */
  readonly region: string;
  /**
   * True if the web console is served from the same origin as the S3 API. Objects that a browser displays are then
   * sandboxed, so that their scripts do not run in the console's origin.
   */
  readonly isBesideConsole?: boolean | undefined;
  /** Allowed CORS origins, with `*` wildcards: MINIO_API_CORS_ALLOW_ORIGIN. Default: all. */
  readonly origins?: (() => readonly string[]) | undefined;
  /** The Server header, e.g. `mts/0.7.0`. */
  readonly serverName: string;
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Log;
}

/** A CSP sandbox that lets a page from a bucket work as usual, but in an opaque origin. */
const WITHOUT_ORIGIN =
  'sandbox allow-downloads allow-forms allow-modals allow-popups allow-popups-to-escape-sandbox allow-presentation allow-scripts allow-top-navigation-by-user-activation';

export class Responder {
  readonly #options: ResponderOptions;
  /** The `x-amz-id-2` header. */
  readonly hostId: string;

  constructor(options: ResponderOptions) {
    this.#options = options;
    this.hostId = createHash('sha256').update(options.random.bytes(16)).digest('hex');
  }

  async send(exchange: Exchange, answer: S3Response): Promise<void> {
    const { message, response, requestId } = exchange;
    const headers: Record<string, string> = {
      Server: this.#options.serverName,
      // Clients recognize mts by this header, because reverse proxies replace Server.
      'x-mts-server': 'true',
      'x-amz-request-id': requestId,
      'x-amz-id-2': this.hostId,
      Vary: 'Origin',
      'X-Content-Type-Options': 'nosniff',
      ...answer.headers,
    };
    // The AWS SDKs read the region from any response, including an error.
    if (this.#options.region !== '' && !exchange.isWebsite) headers['x-amz-bucket-region'] = this.#options.region;
    if (exchange.corsRules === undefined) corsHeaders(message, headers, this.#options.origins);
    else Object.assign(headers, bucketCorsHeaders(message, exchange.corsRules));
    // The sandbox is needed only for pages that a browser navigates to, and a navigation has no Authorization header.
    // PDF files are exempt: their scripts cannot access the origin, and the browser's PDF viewer fails in a sandbox.
    if (
      this.#options.isBesideConsole === true &&
      !exchange.isWebsite &&
      message.headers.authorization === undefined &&
      headers['Content-Type'] !== 'application/pdf'
    )
      headers['Content-Security-Policy'] = WITHOUT_ORIGIN;
    const hasUnread = hasUnreadBody(message);
    if (hasUnread) headers['Connection'] = 'close';
    const { clock } = this.#options;
    const sent = await send(response, answer, headers, { isLast: !hasUnread, monotonicMs: () => clock.monotonicMs() });
    exchange.recordResponse(answer, headers, sent);
    if (!hasUnread) return;
    await drain(message);
    response.end();
  }

  /** Never rejects. */
  async fail(request: RawRequest, exchange: Exchange, error: unknown): Promise<void> {
    exchange.error = error;
    if (error instanceof ClientDisconnected) return;
    const { response, requestId } = exchange;
    const s3Error = toS3Error(error);
    exchange.error = s3Error;
    const { bucket, key, rawPath } = request.target;
    if (s3Error instanceof OverloadError) {
      const { resource, cause } = s3Error;
      connections.markIdle(exchange.message.socket);
      // The log rate-limits repeats of one message, so the request ID goes in a field and not in the message.
      this.#options.log.warn(`the server is overloaded and refuses requests: ${OVERLOADS[resource]}`, {
        resource,
        requestId,
        ...(cause instanceof Error && { cause: reasonsOf(cause) }),
      });
    } else if (s3Error.status >= 500 && s3Error.status !== 501) {
      const { cause: error } = s3Error;
      // Expected errors are explained by their messages; unexpected ones need a stack trace.
      const cause =
        error instanceof Error ? (s3Error.code !== 'InternalError' && reasonsOf(error)) || error.stack : error;
      this.#options.log.error(`${request.method} ${rawPath} failed: ${s3Error.code}`, {
        requestId,
        bucket,
        key,
        cause,
      });
    }
    if (response.headersSent || response.destroyed) {
      // The status was already sent: only a broken connection shows the client that the body is incomplete.
      response.destroy();
      return;
    }
    const context = { method: request.method, bucket, key, resource: rawPath, requestId, hostId: this.hostId };
    try {
      await this.send(exchange, (exchange.isWebsite ? errorPage : errorResponse)(s3Error, context));
    } catch (failure) {
      if (!(failure instanceof ClientDisconnected))
        this.#options.log.error('sending an error response failed', { requestId, cause: failure });
      response.destroy();
    }
  }
}
