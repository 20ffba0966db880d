/**
 * The S3 request pipeline: request ID, signature, routing, handler, response. Handlers return values; only
 * `response/responder.ts` and `response/send.ts` write the response.
 */
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Recorder, Requested } from '../../shared/history/index.js';
import { isStorageError, type Tracer } from '../../shared/base/index.js';
import type { CompressionRules } from '../../engine/content/index.js';
import type { EventSource, EventDispatcher } from '../events/index.js';
import { SITE_ACCESS_KEY, type Authority, type Requester } from '../iam/index.js';
import { ClientDisconnected, clientOf, connections } from '../../shared/net/index.js';
import { AccessLog } from './access-log/access-log.js';
import { Access } from './access/access.js';
import { bucketPolicyFor } from './access/bucket-policies.js';
import { neededFor } from './access/needed-actions.js';
import { requirePermissions, type Permission } from './access/permission.js';
import { RevocationWatch, type WatchedRequest } from './access/revocation.js';
import { requireMemberSite } from './access/site-sender.js';
import type { Admission, Ticket } from './admission.js';
import { corsRulesOf, isPreflight, preflight } from './response/cors.js';
import { publishEvent } from './response/events.js';
import type { S3Context, S3Response } from './handler.js';
import { Responder, type ResponderOptions } from './response/responder.js';
import { HandlerRequest, type Publisher } from './handler-request.js';
import { accessDenied, OverloadError, S3Error } from './errors.js';
import { Exchange } from './exchange.js';
import { readForm } from './form/reader.js';
import { acceptForm, isForm } from './form/upload.js';
import { handlers } from './handlers/index.js';
import { postObject } from './handlers/post-object.js';
import { actionsOf, BUCKET_CHANGES, type OperationName } from './operations.js';
import { checkBucketName, checkKey } from './parameters/values.js';
import { formParameters } from './parameters/write.js';
import { payloadKind, RequestBody } from './request/body.js';
import { fileTransferOf } from './request/file-transfer.js';
import { refuseRepeatedHeaders, restoreHoistedHeaders } from './request/headers.js';
import { parseTarget, Query, type RequestTarget } from './request/query.js';
import { header, type Identity, type RawRequest } from './request/request.js';
import { bucketOfHost } from './request/virtual-host.js';
import { requestedBy } from './requested.js';
import { route } from './router.js';
import { authenticate, isAnonymous, sessionToken } from './signature/auth.js';
import { identityLookup, lookForSigner, withSignerLookup } from './signature/signer.js';
import { SigningKeys } from './signature/sigv4/signing-key.js';
import type { AuthContext, Verified } from './signature/sigv4/verify.js';
import { handleSts, isStsRequest, STS_BODY_BYTES_MAX } from './sts/service.js';
import type { Traffic } from './traffic.js';
import { websiteTarget } from './website/host.js';
import { serveWebsite } from './website/serve.js';

interface S3HandlerOptions extends ResponderOptions, Omit<S3Context, 'encryptsAll' | 'compression' | 'events'> {
  /** Encrypts new objects even if encryption is not requested: MINIO_KMS_AUTO_ENCRYPTION. */
  readonly encryptsAll?: boolean | undefined;
  /** Returns the current compression rules for new objects. Default: none. */
  readonly compression?: (() => CompressionRules | undefined) | undefined;
  /** Receives the events that handlers publish. Default: none. */
  readonly events?: EventDispatcher | undefined;
  /** Authenticates and authorizes requesters. */
  readonly authority: Authority;
  /** Base domains for virtual-hosted-style requests: MINIO_DOMAIN. */
  readonly domains?: readonly string[] | undefined;
  /** Default: no limit on concurrent requests. */
  readonly admission?: Admission | undefined;
  /** Logs deletions and bucket changes, with their user, in the cluster's event history. Default: none. */
  readonly recorder?: Recorder | undefined;
  /** Request counters. */
  readonly traffic: Traffic;
  /** Receives a trace of each request, as long as a client is subscribed to traces. */
  readonly tracer: Tracer;
  /** Registers cleanup to run after all requests have completed and before the store closes. */
  readonly defer: (close: () => Promise<void>) => void;
}

/** @param websiteDomains the base domains of static websites; given only for a request to the website endpoint */
export type S3RequestHandler = (
  message: IncomingMessage,
  response: ServerResponse,
  websiteDomains?: readonly string[],
) => void;

/**
 * The S3 API. Register it for both `request` and `checkContinue`: a client that sends `Expect: 100-continue` receives
 * `100 Continue` only after its signature is verified and a handler reads the body.
 */
export function createS3Handler(options: S3HandlerOptions): S3RequestHandler {
  const handler = new S3Handler(options);
  return (message, response, websiteDomains) => void handler.answer(message, response, websiteDomains);
}

const NO_TARGET: RequestTarget = {
  rawPath: '/',
  rawQuery: '',
  hostBucket: '',
  bucket: '',
  key: '',
  query: Query.EMPTY,
};

class S3Handler {
  readonly #options: S3HandlerOptions;
  readonly #context: S3Context;
  readonly #keys = new SigningKeys();
  readonly #access: Access;
  readonly #accessLog: AccessLog;
  readonly #responder: Responder;
  readonly #idPrefix: string;
  #requestCount = 0;

  constructor(options: S3HandlerOptions) {
    this.#options = options;
    const { store, kms, encryptsAll = false, compression = () => undefined, events, clock, region } = options;
    const { replication, sites, proxy, deploymentId } = options;
    this.#context = {
      replication,
      sites,
      deploymentId,
      proxy,
      store,
      kms,
      encryptsAll,
      compression,
      events,
      clock,
      region,
      onPolicy: options.onPolicy,
    };
    this.#access = new Access(options.authority, options.store, options.clock, this.#context);
    this.#accessLog = new AccessLog(this.#context, options);
    options.defer(() => this.#accessLog.close());
    this.#responder = new Responder(options);
    this.#idPrefix = Buffer.from(options.random.bytes(4)).toString('hex').toUpperCase();
  }

  /** Never rejects. */
  async answer(message: IncomingMessage, response: ServerResponse, websiteDomains?: readonly string[]): Promise<void> {
    const { clock, traffic, tracer } = this.#options;
    const exchange = new Exchange(message, response, this.#nextId(), clock.monotonicMs(), websiteDomains !== undefined);
    // By default, a static website allows no cross-origin (CORS) requests. The S3 API allows all origins by default,
    // which is safe only because its requests need a signature.
    if (exchange.isWebsite) exchange.corsRules = [];
    // Connection errors are handled by the body reader or the response writer.
    message.on('error', ignore);
    response.on('error', ignore);
    let request: RawRequest = { message, method: message.method ?? '', target: NO_TARGET };
    try {
      if (message.method === 'OPTIONS' && !isPreflight(message)) {
        if (message.url !== '/' && message.url !== '*')
          throw new S3Error(
            'BadRequest',
            'A CORS preflight (OPTIONS) request requires the Origin and Access-Control-Request-Method headers.',
          );
        // A load balancer's health check.
        await this.#responder.send(exchange, { status: 200 });
        return;
      }
      request = { ...request, target: this.#targetOf(message, websiteDomains) };
      if (message.headers.origin !== undefined)
        exchange.corsRules = (await corsRulesOf(this.#context.store, request.target.bucket)) ?? exchange.corsRules;
      const answer = isPreflight(message)
        ? preflight(message, exchange.corsRules)
        : await (exchange.isWebsite ? this.#handleWebsite(request, exchange) : this.#handle(request, exchange));
      // Release the request's slot (see `#admit`): a Select query has its own queue, and starts only when its response
      // is read.
      if (exchange.operation === 'SelectObjectContent') exchange.ticket?.leave();
      await this.#responder.send(exchange, answer);
    } catch (error) {
      // A refused client must not keep its request slot while its body is discarded.
      exchange.ticket?.leave();
      await this.#responder.fail(request, exchange, error);
    } finally {
      exchange.ticket?.leave();
      exchange.end(request.target, clock, traffic, tracer);
      this.#accessLog.note(exchange, request.target);
    }
  }

  #targetOf({ url = '/', headers }: IncomingMessage, websiteDomains: readonly string[] | undefined): RequestTarget {
    return websiteDomains === undefined
      ? parseTarget(url, bucketOfHost(headers.host, this.#options.domains ?? []))
      : websiteTarget(url, headers.host, websiteDomains);
  }

  #handleWebsite(raw: RawRequest, exchange: Exchange): Promise<S3Response> {
    const { method, target } = raw;
    if (method !== 'GET' && method !== 'HEAD')
      throw new S3Error('MethodNotAllowed', 'A website supports only GET and HEAD.', {
        headers: { Allow: 'GET, HEAD' },
      });
    exchange.begin(method === 'GET' ? 'GetObject' : 'HeadObject', target.bucket, this.#options.traffic);
    return serveWebsite(this.#context.store, raw, (read) => this.#handle(read, exchange));
  }

  #handle(raw: RawRequest, exchange: Exchange): Promise<S3Response> | S3Response {
    const { target } = raw;
    const { message } = exchange;
    refuseRepeatedHeaders(raw);
    if (isForm(raw)) return this.#receiveForm(raw, exchange);
    if (isStsRequest(raw)) return this.#receiveSts(raw, exchange);
    let verified: Verified | undefined;
    try {
      const context = this.#authContext();
      verified = isAnonymous(raw)
        ? undefined
        : authenticate(raw, acceptsAnyRegion(raw) ? { ...context, region: '' } : context);
    } catch (error) {
      return lookForSigner(error, this.#options.authority).then(() => this.#handle(raw, exchange));
    }
    restoreHoistedHeaders(raw);
    const operation = route(raw.method, target, message.headers);
    exchange.begin(operation, raw.target.bucket, this.#options.traffic);
    if (target.bucket !== '') checkBucketName(target.bucket);
    const admitted = this.#admit(exchange);
    if (admitted === undefined) return this.#run(raw, exchange, operation, verified);
    return admitted.then(() => {
      // Check the credentials again, because they may have been replaced or revoked while the request waited for a
      // slot.
      const who = this.#requesterOf(raw, verified?.identity, exchange);
      if (who && verified) this.#options.authority.confirm(who, verified.identity.secretKey, sessionToken(raw));
      return this.#run(raw, exchange, operation, verified);
    });
  }

  /**
   * Takes a slot for the request: a place among the limited number of concurrent requests. Returns a promise if the
   * request must wait for one. Event listeners take no slot, because they would keep it forever. SFTP requests take
   * none either: SFTP has its own limits, and a client could wait for slots that its own open files hold. A website
   * request uses one slot for all of its reads.
   */
  #admit(exchange: Exchange): Promise<void> | undefined {
    const { operation, message, response } = exchange;
    const isListener = operation === 'ListenNotification' || operation === 'ListenBucketNotification';
    const { admission } = this.#options;
    if (admission === undefined || fileTransferOf(message) !== undefined) return undefined;
    if (exchange.ticket === undefined && connections.isOverloaded) throw new OverloadError('files');
    if (isListener) return undefined;
    const ticket = (exchange.ticket ??= admission.enter());
    return ticket.refusal === undefined ? undefined : this.#wait(ticket, response);
  }

  async #wait({ refusal, leave }: Ticket, response: ServerResponse): Promise<void> {
    const { traffic } = this.#options;
    traffic.queued++;
    response.once('close', leave);
    const resource = await refusal;
    response.off('close', leave);
    traffic.queued--;
    if (response.destroyed) throw new ClientDisconnected('The client disconnected while its request was queued');
    if (resource !== undefined) throw new OverloadError(resource);
  }

  #run(
    raw: RawRequest,
    exchange: Exchange,
    operation: OperationName,
    verified: Verified | undefined,
  ): Promise<S3Response> | S3Response {
    const { target } = raw;
    const { message, response } = exchange;
    const who = this.#requesterOf(raw, verified?.identity, exchange);
    exchange.requester = who;
    const permission = this.#access.of(raw, operation, who);
    const watch = this.#watch(raw, operation, who, verified?.identity);
    const payload = payloadKind(verified ?? { payloadHash: header(raw, 'x-amz-content-sha256') ?? 'UNSIGNED-PAYLOAD' });
    const body = new RequestBody(message, response, payload, watch);
    const { recorder, authority } = this.#options;
    // Determine the user and address for the event history (`by`) before the handler runs. The socket loses its address
    // if the client disconnects, which can happen before the client's deletions are complete.
    const isRecorded = BUCKET_CHANGES.has(operation) || operation === 'DeleteObject' || operation === 'DeleteObjects';
    const by = isRecorded ? requestedBy(authority, who, message) : undefined;
    const noteDeletion = by && ((key: string, isNew: boolean) => recorder?.deleted(by, target.bucket, key, isNew));
    const request = new HandlerRequest(
      raw,
      body,
      permission,
      response,
      this.#publisher(raw, who, exchange),
      noteDeletion,
    );
    const answer =
      watch === undefined
        ? handlers[operation](this.#context, request)
        : this.#authorized(request, operation, who, watch);
    const done =
      by && BUCKET_CHANGES.has(operation) ? this.#recordChange(answer, by, operation, target.bucket) : answer;
    return done instanceof Promise ? done.catch((error: unknown) => this.#explain(error, target.bucket)) : done;
  }

  async #recordChange(
    pending: Promise<S3Response> | S3Response,
    by: Requested,
    operation: OperationName,
    bucket: string,
  ): Promise<S3Response> {
    const answer = await pending;
    this.#options.recorder?.changed(by, operation, bucket, answer.details ?? {});
    return answer;
  }

  async #authorized(
    request: HandlerRequest<RequestBody>,
    operation: OperationName,
    who: Requester | undefined,
    watch: RevocationWatch,
  ): Promise<S3Response> {
    // If `actionsOf` is empty, the handler authorizes the request itself, after it has parsed the body. Refuse an
    // anonymous request before that if the bucket has no policy that could allow it.
    if (who === undefined && actionsOf(operation).length === 0) {
      const policy = await bucketPolicyFor(this.#options.authority, this.#context.store, who, request.bucket);
      if (policy.statements.length === 0) throw accessDenied('No bucket policy allows anonymous requests.');
    }
    if (who?.accessKey === SITE_ACCESS_KEY) await requireMemberSite(this.#context.sites, request.message);
    await requirePermissions(request.permission, neededFor(request, operation));
    const answer = await handlers[operation](this.#context, request);
    const { body } = answer;
    if (typeof body !== 'object' || body instanceof Uint8Array) return answer;
    return { ...answer, body: { length: body.length, stream: watch.guard(body.stream) } };
  }

  /**
   * Creates the watch that aborts a running request once its credentials or permissions are revoked. Returns undefined
   * for the root user's own credentials, which cannot be revoked.
   */
  #watch(
    raw: RawRequest,
    operation: OperationName,
    who: Requester | undefined,
    identity: Identity | undefined,
  ): RevocationWatch | undefined {
    if (who?.isOwner === true && who.accessKey === who.user) return undefined;
    const { authority, clock } = this.#options;
    const signer = who && identity && { who, secretKey: identity.secretKey };
    return new RevocationWatch({ authority, clock, permissionAt: this.#permissionAt }, { raw, operation, signer });
  }

  readonly #permissionAt = (
    { raw, operation }: WatchedRequest,
    who: Requester | undefined,
    nowMs: number,
  ): Permission =>
    new Access(this.#options.authority, this.#options.store, { now: () => nowMs }, this.#context).of(
      raw,
      operation,
      who,
    );

  /**
   * `identity` is undefined for an anonymous request. `clientOf` must read the original HTTP message in the `Exchange`,
   * because in the `raw` request of a form upload the form's fields have replaced the headers.
   */
  #requesterOf(raw: RawRequest, identity: Identity | undefined, { message }: Exchange): Requester | undefined {
    const token = sessionToken(raw);
    if (identity !== undefined) return this.#options.authority.requester(identity.accessKey, token, clientOf(message));
    if (token !== '') throw accessDenied('The request has a session token, but no signature.');
    if (raw.target.bucket === '') throw accessDenied('An anonymous request must name a bucket.');
    return undefined;
  }

  #publisher({ target }: RawRequest, who: Requester | undefined, exchange: Exchange): Publisher | undefined {
    const context = this.#context;
    const { events } = context;
    if (events === undefined || events.isIdle) return undefined;
    const { message, requestId } = exchange;
    const cause: EventSource = {
      principal: who?.user ?? '',
      address: clientOf(message).address,
      userAgent: message.headers['user-agent'] ?? '',
      range: message.headers.range,
      requestId,
      hostId: this.#responder.hostId,
    };
    return (name, about) => publishEvent(context, events, { bucket: target.bucket, name, about }, cause);
  }

  async #receiveSts(raw: RawRequest, exchange: Exchange): Promise<S3Response> {
    const { message, response } = exchange;
    const body = await new RequestBody(message, response, { kind: 'unsigned' }).readAll(STS_BODY_BYTES_MAX);
    return handleSts(raw, body, this.#authContext(), this.#options, (issued) => {
      const user = this.#options.authority.parentOf(issued);
      if (user !== undefined) exchange.requester = { accessKey: user, user };
    });
  }

  /** A form's credentials are in its fields, so those are read first. */
  async #receiveForm(raw: RawRequest, exchange: Exchange): Promise<S3Response> {
    const { message, response } = exchange;
    checkBucketName(raw.target.bucket);
    const form = await readForm(
      new RequestBody(message, response, { kind: 'unsigned' }),
      header(raw, 'content-type') ?? '',
    );
    try {
      const upload = await withSignerLookup(this.#options.authority, () => acceptForm(raw, form, this.#authContext()));
      exchange.begin('PostObject', raw.target.bucket, this.#options.traffic);
      await this.#admit(exchange);
      const who = this.#requesterOf(upload.raw, upload.identity, exchange);
      exchange.requester = who;
      const permission = this.#access.of(upload.raw, 'PostObject', who);
      const watch = this.#watch(upload.raw, 'PostObject', who, upload.identity);
      // Credentials may have been revoked since the signature was verified, while a small file was being buffered.
      await watch?.confirm();
      const body =
        watch === undefined ? upload.body : { ...upload.body, stream: () => watch.guard(upload.body.stream()) };
      const publisher = this.#publisher(upload.raw, who, exchange);
      const request = new HandlerRequest(upload.raw, body, permission, response, publisher);
      checkKey(request.key);
      return await postObject(this.#context, request, formParameters(request));
    } catch (error) {
      return await this.#explain(error, raw.target.bucket);
    } finally {
      await form.close();
    }
  }

  /**
   * Rethrows an error, as bucket-not-found if the bucket does not exist. The store looks up objects without checking
   * the bucket first, so it reports a missing bucket as a missing object.
   */
  async #explain(error: unknown, bucket: string): Promise<never> {
    if (isStorageError(error, 'object-not-found', 'version-not-found', 'upload-not-found', 'read-quorum')) {
      const name = error.bucket ?? bucket;
      // There is no bucket to check for ListBuckets (empty name) or for the server's internal data (`.minio.sys`).
      if (name === '' || name.startsWith('.')) throw error;
      await this.#context.store.bucketSettings(name).catch((settingsError: unknown) => {
        throw isStorageError(settingsError, 'bucket-not-found') ? settingsError : error;
      });
    }
    throw error;
  }

  #authContext(): AuthContext {
    const { clock, region, authority } = this.#options;
    return { nowMs: clock.now(), region, keys: this.#keys, lookup: identityLookup(authority) };
  }

  #nextId(): string {
    this.#requestCount = (this.#requestCount + 1) % 0x1_0000_0000;
    return this.#idPrefix + this.#requestCount.toString(16).toUpperCase().padStart(8, '0');
  }
}

/** Clients call ListBuckets and GetBucketLocation before they know the region. */
function acceptsAnyRegion({ method, target: { bucket, key, query } }: RawRequest): boolean {
  return bucket === '' || (method === 'GET' && key === '' && query.has('location'));
}

function ignore(): void {
  // Without a listener, an `error` event would crash the process.
}
