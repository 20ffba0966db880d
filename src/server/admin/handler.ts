/**
 * The admin API: everything below `/minio/admin/`, `/minio/kms/` and the metrics paths. Each request is routed,
 * authenticated and passed to the function that implements the admin call. Errors are returned as JSON.
 */
import { promisify } from 'node:util';
import { gzip } from 'node:zlib';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { isStorageError } from '../../shared/base/index.js';
import { auditRecord } from '../events/index.js';
import type { Requester } from '../iam/index.js';
import { clientOf, endResponse } from '../../shared/net/index.js';
import {
  abortedOnHangUp,
  Access,
  createAuthenticator,
  decodeComponent,
  parseTarget,
  recordedText,
  requestedBy,
  S3Error,
} from '../s3/index.js';
import { CallAuthorization } from './authorization.js';
import type { AdminResponse, AdminRequest, AdminContext } from './context.js';
import { AdminError, describeError } from './errors.js';
import { PendingChange } from './history/changes.js';
import { checkMetricsToken } from './prometheus/token.js';
import { ADMIN_CALLS, KMS_CALLS, routeCall } from './routes.js';

export interface AdminHandlerOptions {
  readonly context: AdminContext;
  /** MINIO_PROMETHEUS_AUTH_TYPE is `public`: metrics without a token. */
  readonly arePublicMetrics: boolean;
  readonly serverName: string;
  /** Aborted when the server closes, which ends the streams. */
  readonly closing: AbortSignal;
}

const ADMIN = '/minio/admin/';
const KMS = '/minio/kms/';
/** The path prefix, routes and policy action namespace of each API. */
const VERSIONS = [
  { start: `${ADMIN}v3/`, rows: ADMIN_CALLS, family: 'admin' },
  { start: `${KMS}v1/`, rows: KMS_CALLS, family: 'kms' },
] as const;
const METRICS_V2 = '/minio/v2/metrics/';
const METRICS_V3 = '/minio/metrics/v3';
/** Smaller responses gain nothing from compression. */
const GZIP_SIZE_MIN = 1024;
/**
 * While more bytes than this are buffered for a slow client, `write` of a streamed response drops its text and returns
 * false.
 */
const STREAM_BUFFER_MAX = 4 * 1024 * 1024;
/** How long the rest of a rejected request's body is drained. */
const LINGER_MS = 1000;
const hangUp = (): Error => new Error('the client disconnected');

/** True if the path belongs to the admin API. */
export function isAdminPath(url: string): boolean {
  return [ADMIN, KMS, METRICS_V2, METRICS_V3].some((start) => url.startsWith(start));
}

/**
 * Bodies that contain secrets are normally encrypted with the caller's secret key. `isUnsealed` turns that off for the
 * web console, because the browser holds no secret key.
 */
export type AdminHandler = (
  message: IncomingMessage,
  response: ServerResponse,
  how?: { readonly isUnsealed: boolean },
) => void;

export function createAdminHandler(options: AdminHandlerOptions): AdminHandler {
  const handler = new AdminApi(options);
  return (message, response, { isUnsealed } = { isUnsealed: false }) =>
    void handler.answer(message, response, isUnsealed);
}

/** One call in progress. */
interface Exchange {
  readonly message: IncomingMessage;
  readonly response: ServerResponse;
  readonly isUnsealed: boolean;
  /** Aborted when the client disconnects or its access is revoked. */
  readonly ended: AbortController;
  /** Set once the request is authenticated. */
  requester?: Requester;
  authorization?: CallAuthorization;
}

class AdminApi {
  readonly #options: AdminHandlerOptions;
  readonly #authenticate: ReturnType<typeof createAuthenticator>;
  readonly #hostId: string;

  constructor(options: AdminHandlerOptions) {
    this.#options = options;
    this.#authenticate = createAuthenticator(options.context.authority, options.context.clock);
    this.#hostId = Buffer.from(options.context.random.bytes(32)).toString('hex');
  }

  /** Never rejects. */
  async answer(message: IncomingMessage, response: ServerResponse, isUnsealed: boolean): Promise<void> {
    const { context } = this.#options;
    message.on('error', ignore);
    response.on('error', ignore);
    // Node.js's `getHeader` returns the headers given to `writeHead` only if `setHeader` was called before. The audit
    // record reads the response's headers that way.
    response.setHeader('Server', this.#options.serverName);
    const startedMs = context.clock.monotonicMs();
    let name = 'Unknown';
    let failure: unknown;
    const exchange: Exchange = { message, response, isUnsealed, ended: abortedOnHangUp(response, hangUp) };
    try {
      const { name: found, run } = this.#route(exchange);
      name = found;
      await this.#send(exchange, await run());
    } catch (error) {
      failure = error;
      this.#fail(message, response, error);
    }
    const durationMs = context.clock.monotonicMs() - startedMs;
    if (context.tracer.wants('request')) this.#record(name, exchange, durationMs, failure);
    if (!context.tracer.wants('internal')) return;
    const path = (message.url ?? '').split('?')[0] ?? '';
    const error = recordedText(failure);
    context.tracer.publish({
      kind: 'internal',
      name: `admin.${name}`,
      startedMs: context.clock.now() - durationMs,
      durationMs,
      path,
      ...(error !== undefined && { error }),
    });
  }

  #record(name: string, { message, response, requester }: Exchange, durationMs: number, failure: unknown): void {
    const { clock, tracer } = this.#options.context;
    const startedMs = clock.now() - durationMs;
    const record = auditRecord({
      name,
      id: String(response.getHeader('x-amz-request-id') ?? ''),
      url: message.url ?? '',
      headers: message.headers,
      address: clientOf(message).address,
      requester,
      status: response.statusCode,
      answerHeaders: {},
      receivedBytes: Number(message.headers['content-length'] ?? 0),
      sentBytes: Number(response.getHeader('content-length') ?? 0),
      startedMs,
      durationMs,
      firstByteMs: undefined,
      error: recordedText(failure),
    });
    tracer.publish({ kind: 'request', name, startedMs, durationMs, path: '', record });
  }

  #route(exchange: Exchange): { readonly name: string; readonly run: () => Promise<AdminResponse> } {
    const { message, response, isUnsealed, ended } = exchange;
    const target = parseTarget(message.url ?? '/');
    const path = decodeComponent(target.rawPath, false);
    const method = message.method ?? '';
    if (path.startsWith(METRICS_V2) || path.startsWith(METRICS_V3))
      return { name: 'Prometheus', run: () => this.#metrics(exchange, path, target.query.has('list')) };
    const version = VERSIONS.find(({ start }) => path.startsWith(start));
    const route = version && routeCall(version.rows, method, path.slice(version.start.length));
    if (version === undefined || route === undefined) throw unknownCall(path.replace(/^\/minio\/(?:admin|kms)\//, ''));
    const { name, needs, isAboutKey, isAboutBucket, call } = route.row;
    return {
      name,
      run: async () => {
        const signed = await this.#authenticate(message, response);
        const { context } = this.#options;
        // The resource of a KMS policy statement is a KMS key, so the key's name is checked in place of a bucket name.
        const key = isAboutKey === true ? target.query.get('key-id') || context.kms?.defaultKey : undefined;
        const authorization = new CallAuthorization(
          signed,
          version.family,
          isAboutBucket ? target.query.get('bucket') : key,
        );
        const confirm = (): void => authorization.confirm();
        exchange.requester = signed.who;
        exchange.authorization = authorization;
        if (needs.length > 0) authorization.demand(needs);
        if (!response.destroyed)
          response.once(
            'close',
            authorization.watch((reason) => ended.abort(reason)),
          );
        const access = new Access(context.authority, context.store, context.clock);
        const by = requestedBy(context.authority, signed.who, message);
        const change = new PendingChange({ name, method, query: target.query, rest: route.rest, by }, context.recorder);
        const request: AdminRequest = {
          message,
          method,
          rest: route.rest,
          query: target.query,
          get who() {
            return signed.who;
          },
          secretKey: isUnsealed ? undefined : signed.secretKey,
          demand: (actions, options) => authorization.demand(actions, options),
          demandForKeysOf: (user, action) => authorization.demandForKeysOf(user, action),
          confirm,
          evaluate: (action, bucket) => signed.evaluate(action, { bucket }),
          may: (action, bucket) => signed.evaluate(action, { bucket }).decision === 'allowed',
          get permission() {
            return access.of({ message, method, target }, undefined, signed.who);
          },
          signal: AbortSignal.any([ended.signal, this.#options.closing]),
          note: (details) => change.note(details),
          record: (details) => change.record(details),
          async body(sizeMax) {
            const bytes = await signed.body.readAll(sizeMax);
            confirm();
            return bytes;
          },
        };
        const answer = await call({ ...context, changes: context.changes.authorizedBy(confirm) }, request);
        return change.succeeded(answer);
      },
    };
  }

  async #metrics(exchange: Exchange, path: string, isList: boolean): Promise<AdminResponse> {
    const { message } = exchange;
    const { context, arePublicMetrics } = this.#options;
    if (message.method !== 'GET') throw new S3Error('MethodNotAllowed');
    if (!arePublicMetrics)
      await checkMetricsToken(message, context.authority, context.clock, (who) => (exchange.requester = who));
    const { metricsV2, metricsV3 } = await import('./prometheus/metrics.js');
    if (path.startsWith(METRICS_V3)) {
      const format = message.headers['content-type'] === 'application/json' ? 'json' : 'table';
      return metricsV3(context, path.slice(METRICS_V3.length), isList ? format : undefined);
    }
    const name = path.slice(METRICS_V2.length);
    const metrics = metricsV2(context, name);
    if (metrics === undefined) throw unknownCall(name);
    return metrics;
  }

  async #send({ message, response, authorization, ended }: Exchange, answer: AdminResponse): Promise<void> {
    if ('stream' in answer) {
      response.writeHead(200, {
        ...this.#headers(),
        'Content-Type': answer.contentType,
        'Cache-Control': 'no-cache',
        'X-Accel-Buffering': 'no',
      });
      response.flushHeaders();
      const write = (text: string): boolean => {
        try {
          authorization?.confirm();
        } catch (error) {
          ended.abort(error);
        }
        if (ended.signal.aborted || response.destroyed || response.writableLength > STREAM_BUFFER_MAX) return false;
        response.write(text);
        return true;
      };
      await answer.stream(write, AbortSignal.any([ended.signal, this.#options.closing]));
      // If the client's access was revoked, throw so that the connection is destroyed. After a normal end, the client
      // would take the response for complete.
      if (!response.destroyed) ended.signal.throwIfAborted();
      endResponse(response);
      return;
    }
    if ('empty' in answer) {
      response.writeHead(answer.empty, { ...this.#headers(), ...answer.headers, 'Content-Length': '0' });
      response.end();
      return;
    }
    const isJson = 'json' in answer;
    const bytes = isJson ? Buffer.from(JSON.stringify(answer.json)) : answer.bytes;
    const isSmall =
      bytes.length < GZIP_SIZE_MIN ||
      !/\bgzip\b/.test(String(message.headers['accept-encoding'] ?? '')) ||
      (!isJson && answer.contentType === 'application/octet-stream');
    const body = isSmall ? bytes : await promisify(gzip)(bytes);
    response.writeHead(200, {
      ...this.#headers(),
      'Content-Type': isJson ? 'application/json' : answer.contentType,
      ...(!isSmall && { 'Content-Encoding': 'gzip' }),
      'Content-Length': String(body.length),
    });
    endResponse(response, body, () => {
      if (isJson) answer.afterwards?.();
    });
  }

  #fail(message: IncomingMessage, response: ServerResponse, error: unknown): void {
    const { context } = this.#options;
    if (response.headersSent || response.destroyed) {
      response.destroy();
      return;
    }
    const { code, status, text } = describeError(error, message.method);
    if (status >= 500 && status !== 501)
      context.log.error(`admin call ${message.method ?? ''} ${message.url ?? ''} failed: ${code}`, {
        cause: isStorageError(error) ? error.message : error instanceof Error ? error.stack : error,
      });
    const resource = (message.url ?? '').split('?')[0] ?? '';
    const isUnknown = code === 'XMinioAdminVersionMismatch';
    const headers = this.#headers();
    const body = Buffer.from(
      JSON.stringify({
        Code: code,
        Message: text,
        Resource: resource,
        RequestId: isUnknown ? '' : headers['X-Amz-Request-Id'],
        HostId: isUnknown ? '' : this.#hostId,
      }),
    );
    response.writeHead(status, {
      ...headers,
      'Content-Type': 'application/json',
      'Content-Length': String(body.length),
      ...(!message.complete && { Connection: 'close' }),
    });
    response.end(body);
    // The client may still be sending, and sees the response only if the body is drained.
    message.resume();
    if (!message.complete) setTimeout(() => message.destroy(), LINGER_MS).unref();
  }

  #headers(): Record<string, string> {
    return {
      Server: this.#options.serverName,
      'x-mts-server': 'true',
      'X-Amz-Request-Id': Buffer.from(this.#options.context.random.bytes(8)).toString('hex').toUpperCase(),
      'X-Amz-Id-2': this.#hostId,
      Vary: 'Origin,Accept-Encoding',
      'X-Content-Type-Options': 'nosniff',
    };
  }
}

function unknownCall(path: string): AdminError {
  const call = path.replace(/^v[13]\//, '').slice(0, 100);
  return new AdminError(
    'XMinioAdminVersionMismatch',
    'This server does not support the admin call ' +
      `"${call}"${call === path ? '; only API version v3 is supported' : ''}.`,
  );
}

function ignore(): void {
  // An `error` event without a listener would end the process.
}
