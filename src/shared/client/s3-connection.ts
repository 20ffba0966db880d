/**
 * The connection to an alias's server: routes, signs and retries requests.
 * The operations themselves are in s3.ts.
 */
import type { IncomingHttpHeaders } from 'node:http';
import type { IncomingMessage } from 'node:http';
import { Readable } from 'node:stream';
import { setTimeout as sleep } from 'node:timers/promises';
import { isInterruptedCode, isTransientStatus, isUnreachableCode, UsageError } from '../base/index.js';
import type { Alias } from './alias.js';
import type { Encryption } from './encryption.js';
import { readDocument } from './body.js';
import { chunkBytesOf, chunkedSizeBytes, signChunks } from './chunk-signer.js';
import {
  ConnectionError,
  connectionError,
  errorFromResponse,
  isS3Error,
  lateError,
  S3Error,
  requiresTls,
} from './errors.js';
import type { ConnectionOptions, HttpResponse, HttpTarget } from './http-types.js';
import { OutageClock, type OutageOptions } from './outage.js';
import { PROBE_PATH, productOfHeaders, productOfProbe, type Product } from './product.js';
import { contentMd5, isChecksumRequired } from './required-checksum.js';
import { RETRY_DEFAULT, withRetry, type RetryPolicy } from './retry.js';
import { Routes, type Route } from './routes.js';
import type { S3Body, S3ClientResponse, S3Request } from './s3-request.js';
import {
  canonicalQuery,
  EMPTY_SHA256,
  encodeStrict,
  presignQuery,
  sha256Hex,
  signHeaders,
  STREAMING_PAYLOAD,
  UNSIGNED_PAYLOAD,
  type Credentials,
  type SignableRequest,
  type SigningContext,
} from './sign.js';
import { presignQueryV2, signHeadersV2 } from './sign-v2.js';
import { Support } from './support.js';
import { Transport } from './transport.js';
import { parseResponse, type XmlElement } from './xml.js';

/** How often a body is sent again after the server reports that it does not match its signature. */
const RESENDS_MAX = 2;
/**
 * The default retry policy: a request fails at once if the server cannot be reached. It is retried all the same if
 * `S3Options.attempts` is set, or while `S3Options.outage` makes it wait for a server that has become unavailable.
 */
const REQUEST_RETRY: RetryPolicy = {
  ...RETRY_DEFAULT,
  maxMs: 5_000,
  isRetried: (error) => !isUnreachable(error),
};
/** Redirects and corrected regions followed for one request. */
const REROUTES_MAX = 3;
/** Health checks and the request that `identify` sends need no signature, and metrics use a bearer token. */
const UNSIGNED_PATH = /^\/minio\/(health|v2\/metrics|metrics\/v3|admin\/v3\/identify)(\/|$)/;
/** From this body size on, a server that refuses the request may close the connection before the body is all sent. */
const LARGE_BODY_BYTES = 256 * 1024;
/** The servers that verify the signatures of chunks. Some other servers ignore those signatures. */
const CHECKS_CHUNKS: readonly Product[] = ['amazon', 'minio', 'mts'];
const THROTTLING_STATUS = new Set([429, 503]);
/**
 * The most times that a throttled request waits without using up an attempt, while the server serves other requests.
 */
const TURNS_MAX = 30;
const TURN_WAIT_MS_MAX = 400;

/** A fully read response. `root` is set if it is XML. */
interface FinishedAnswer {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  readonly text: string;
  readonly root: XmlElement | undefined;
}

export interface S3Options extends ConnectionOptions {
  /** Headers that are sent with every request. */
  readonly headers?: Readonly<Record<string, string>>;
  /** From `--enc-s3`, `--enc-kms` and `--enc-c`. */
  readonly encryption?: Encryption | undefined;
  /**
   * Makes S3 requests wait for a server that has become unavailable. The mts server omits it for its own requests, such
   * as those of replication, which it queues and repeats later.
   */
  readonly outage?: OutageOptions | undefined;
  /** Replaces the default number of attempts of a request. */
  readonly attempts?: number | undefined;
  readonly onRetry?: RetryPolicy['onRetry'];
}

export class S3Connection {
  readonly alias: Alias;
  readonly transport: Transport;
  readonly support = new Support();
  /** The number of throttling responses (429 or 503) so far, including those whose request was then retried. */
  throttledCount = 0;
  readonly #endpoint: URL;
  readonly #encryption: Encryption | undefined;
  readonly #routes: Routes;
  readonly #options: S3Options;
  readonly #outage: OutageClock | undefined;
  #provider: Promise<() => Promise<Credentials>> | undefined;
  #credentials: Credentials;
  /**
   * Set after a server closed the connection during an upload that it refused, so that its response was lost. Large
   * uploads then send `Expect: 100-continue` first.
   */
  #expectsContinue = false;
  #product: Product = 'unknown';
  #isProbed = false;
  #servedCount = 0;

  constructor(alias: Alias, options: S3Options = {}, transport?: Transport) {
    this.alias = alias;
    this.#credentials = alias;
    this.#options = options;
    this.#outage = options.outage && new OutageClock(alias.url, options.outage);
    this.#endpoint = new URL(alias.url);
    this.#routes = new Routes(this.#endpoint, alias.path);
    this.#encryption = options.encryption;
    this.transport = transport ?? new Transport(options);
  }

  /** The server's software, as far as its responses have shown it. Costs no request. */
  get product(): Product {
    return this.#product;
  }

  /** Like `product`, but asks a server whose responses have not shown it. Needs no permission. Throws ConnectionError. */
  async identify(signal?: AbortSignal, attempts?: number): Promise<Product> {
    if (this.#product !== 'unknown' || this.#isProbed) return this.#product;
    await this.request({ method: 'GET', plainPath: PROBE_PATH, signal, attempts }).catch((error: unknown) => {
      if (!isS3Error(error)) throw error;
      this.#isProbed = !isTransientStatus(error.status);
      if (this.#isProbed) this.#outage?.answered('GET');
    });
    return this.#product;
  }

  /**
   * True if the server runs one of `products`. Throws UsageError if its software cannot be identified, so use this for
   * decisions that have no safe default.
   */
  async runs(products: readonly Product[], signal?: AbortSignal): Promise<boolean> {
    const product = await this.identify(signal);
    if (product !== 'unknown') return products.includes(product);
    throw new UsageError(
      `Cannot determine whether ${this.alias.url} runs mts, MinIO or another S3 service.`,
      `Let its proxy pass on the Server header, or requests for ${PROBE_PATH}.`,
    );
  }

  #learn(product: Product): void {
    if (product !== 'unknown') this.#product = product;
  }

  /** The credentials in use. Those of a provider are empty until the first request or `refreshCredentials`. */
  get credentials(): Credentials {
    return this.#credentials;
  }

  /** Gets the current credentials from the alias's provider, if it has one. Throws UsageError. */
  async refreshCredentials(): Promise<Credentials> {
    if (this.alias.credentialProvider === undefined) return this.#credentials;
    this.#provider ??= import('./aws-credentials.js').then(({ awsCredentials }) =>
      awsCredentials(this.alias, this.regionFor(''), this.#options),
    );
    return (this.#credentials = await (await this.#provider)());
  }

  /** The signing region for this bucket, as far as it is known without a request. */
  regionFor(bucket: string): string {
    return this.#routes.of(bucket).region;
  }

  /** The region that the alias's host name implies. */
  protected get endpointRegion(): string | undefined {
    return this.#routes.endpointRegion;
  }

  /** True if all streamed bodies are signed in chunks, and the server is known to check each chunk's SHA-256. */
  get hasVerifiedChunks(): boolean {
    return this.#canSignChunks && this.#endpoint.protocol === 'http:' && CHECKS_CHUNKS.includes(this.#product);
  }

  /** True if the connection uses TLS, and the server is known to check the chunks of a body with `isSigned`. */
  async checksChunksOverTls(signal: AbortSignal): Promise<boolean> {
    if (!this.#canSignChunks || this.#endpoint.protocol === 'http:') return false;
    // One attempt that may fail: a proxy may close the connection for every admin path, and still pass uploads on.
    await this.identify(signal, 1).catch(() => signal.throwIfAborted());
    return CHECKS_CHUNKS.includes(this.#product);
  }

  get #canSignChunks(): boolean {
    return this.alias.api !== 's3v2' && this.#credentials.accessKey !== '';
  }

  #signsChunks(body: S3Body | undefined): boolean {
    if (body === undefined || body instanceof Uint8Array) return false;
    return this.#canSignChunks && (this.#endpoint.protocol === 'http:' || body.isSigned === true);
  }

  /** A hash of the encryption settings that `S3Options.encryption` has for this object; empty if it has none. */
  encryptionStamp(bucket: string, key: string): string {
    return this.#encryption?.stampOf(this.alias.name, bucket, key) ?? '';
  }

  /** Caches a bucket's region, such as the result of GetBucketLocation. */
  setRegion(bucket: string, region: string): void {
    this.#routes.setRegion(bucket, region);
  }

  /**
   * Sends a request and receives its whole response, retrying transient failures. The body is in memory, so the caller
   * may ignore it. Throws S3Error for a status of 300 or more, and ConnectionError.
   */
  async request(request: S3Request): Promise<S3ClientResponse> {
    const { status, headers, bytes } = await this.#repeat(request, (sent) => this.#receive(sent));
    return { status, headers, body: Readable.from([bytes], { objectMode: false }) };
  }

  /**
   * Like `request`, but streams the response, for objects and event streams. The response holds its connection until
   * the caller has read or destroyed the body.
   */
  stream(request: S3Request): Promise<S3ClientResponse<IncomingMessage>> {
    return this.#repeat(request, (sent) => this.#sendOnce(sent));
  }

  async #receive(request: S3Request): Promise<Omit<S3ClientResponse, 'body'> & { readonly bytes: Buffer }> {
    const response = await this.#sendOnce(request);
    return { status: response.status, headers: response.headers, bytes: await this.#read(response, request) };
  }

  #read({ headers, body }: S3ClientResponse, { plainPath }: S3Request): Promise<Buffer> {
    return readDocument(body, headers, plainPath !== undefined).catch((error: unknown) => {
      throw typeof (error as { code?: unknown }).code === 'string'
        ? connectionError(error, `The response from ${this.alias.url} was interrupted`)
        : error;
    });
  }

  /**
   * Sends a request and reads the whole response. Truncated responses and errors after a 200 are retried like other
   * errors. On a retry, the codes in `settled` count as success: the earlier attempt succeeded but its response was
   * lost.
   */
  protected finish(request: S3Request, settled: readonly string[] = []): Promise<FinishedAnswer> {
    return this.#repeat(request, async (sent, mayBeDone) => {
      try {
        const { status, headers, bytes } = await this.#receive(sent);
        const text = bytes.toString('utf8');
        // Servers send whitespace to keep the connection alive while they work.
        const root = parseResponse(text.trimStart());
        if (root?.name === 'Error') throw lateError(headers, text.trimStart(), request);
        return { status, headers, text, root };
      } catch (error) {
        if (mayBeDone && isS3Error(error, ...settled) && settled.length > 0)
          return { status: 204, headers: {}, text: '', root: undefined };
        throw error;
      }
    });
  }

  /**
   * Returns the XML document of the response. Throws UsageError if it is malformed or its root is not one of `names`.
   * If such a response passed for an empty listing, `mts mirror --remove` would delete everything in its target.
   */
  protected async document(request: S3Request, ...names: readonly string[]): Promise<XmlElement> {
    return (await this.answered(request, ...names)).root;
  }

  /** Like `document`, but also returns the headers. */
  protected async answered(
    request: S3Request,
    ...names: readonly string[]
  ): Promise<{ readonly headers: IncomingHttpHeaders; readonly root: XmlElement }> {
    const { root, text, headers } = await this.finish(request);
    if (root !== undefined && names.includes(root.name)) return { headers, root };
    throw new UsageError(
      'The response is not a valid S3 response: ' +
        `${
          root === undefined
            ? `it begins with ${JSON.stringify(text.slice(0, 40))}`
            : `expected <${names[0]}> but received <${root.name}>`
        }.`,
      `Check that ${this.alias.url} is the server's S3 endpoint.`,
    );
  }

  async #repeat<T>(request: S3Request, once: (sent: S3Request, mayBeDone: boolean) => Promise<T>): Promise<T> {
    const { attempts: stated, onRetry } = this.#options;
    const base = stated === undefined ? REQUEST_RETRY : RETRY_DEFAULT;
    const { method, bucket = '', body, attempts = stated ?? REQUEST_RETRY.attempts } = request;
    // Admin calls do not wait for a server. The request that identifies a server does, because transfers send it.
    const isAdminCall = request.plainPath !== undefined && request.plainPath !== PROBE_PATH;
    const outage = request.attempts === undefined && !isAdminCall ? this.#outage : undefined;
    const policy = { ...base, attempts, judge: outage?.watch(method), onRetry };
    let [reroutes, turns, resends, servedCount] = [0, 0, 0, this.#servedCount];
    let sent = request;
    const attempt = async (isRepeated: boolean): Promise<T> => {
      for (;;) {
        const needsMd5 = body !== undefined && this.support.lacks(bucket, 'bodies without Content-MD5');
        if (needsMd5 && sent.headers?.['content-md5'] === undefined)
          sent = { ...request, headers: { ...request.headers, 'content-md5': await contentMd5(body, request.signal) } };
        const route = this.#routes.of(bucket);
        try {
          return await once(sent, isRepeated);
        } catch (error) {
          if (isLarge(body) && error instanceof ConnectionError && isInterruptedCode(error.code))
            this.#expectsContinue = true;
          if (!(error instanceof S3Error)) throw error;
          if (THROTTLING_STATUS.has(error.status)) this.throttledCount += 1;
          const isQueued = this.#servedCount > servedCount && (error.status === 429 || error.code === 'SlowDown');
          servedCount = this.#servedCount;
          if (isQueued && request.attempts === undefined && !(outage && error.retryAfterMs) && turns++ < TURNS_MAX)
            await sleep(Math.random() * TURN_WAIT_MS_MAX, undefined, { signal: request.signal });
          else if (reroutes < REROUTES_MAX && (await this.#adapt(sent, route, error))) reroutes += 1;
          else if (resends < RESENDS_MAX && this.#mayBeCorrupted(request, error)) resends += 1;
          else throw error;
          if (isQueued || resends > 0) policy.onRetry?.(error);
        }
      }
    };
    try {
      const result = await withRetry(attempt, request.signal, policy);
      outage?.answered(method);
      return result;
    } catch (error) {
      throw (await this.#wantsTls(error)) ? requiresTls(this.#endpoint) : error;
    }
  }

  /**
   * True if a chunk may have been altered in transit. That gets the same error as a wrong secret key, but an earlier
   * successful request shows that the key is right.
   */
  #mayBeCorrupted({ body, attempts }: S3Request, { code }: S3Error): boolean {
    if (body === undefined || attempts !== undefined) return false;
    const isChunked = this.#signsChunks(body);
    return (
      code === 'XAmzContentSHA256Mismatch' || (code === 'SignatureDoesNotMatch' && isChunked && this.#servedCount > 0)
    );
  }

  /** Returns a presigned URL that is valid for `expirySeconds`. */
  presign(
    method: 'GET' | 'PUT' | 'HEAD',
    bucket: string,
    key: string,
    expirySeconds: number,
    query: S3Request['query'] = {},
  ): string {
    const now = new Date();
    const { target, signable, bucketInHost } = this.#address({ method, bucket, key, query }, undefined);
    const signed =
      this.alias.api === 's3v2'
        ? presignQueryV2(signable, this.#credentials, new Date(now.getTime() + expirySeconds * 1000), bucketInHost)
        : presignQuery(signable, this.signingContext(bucket, now), expirySeconds);
    return `${target.origin.origin}${signable.path}?${canonicalQuery(signed)}`;
  }

  /** The unencoded URL of a bucket or object for display, in path style or virtual-hosted style. */
  plainUrl(bucket: string, key: string): string {
    const base = this.#routes.of(bucket).isVirtual
      ? `${this.#endpoint.protocol}//${bucket}.${this.#endpoint.host}/`
      : `${this.#endpoint.origin}/${bucket}/`;
    return `${base}${key}`;
  }

  signingContext(bucket: string, date: Date): SigningContext {
    return { credentials: this.#credentials, region: this.regionFor(bucket), date };
  }

  async #sendOnce(request: S3Request): Promise<S3ClientResponse<IncomingMessage>> {
    if (this.alias.credentialProvider !== undefined) await this.refreshCredentials();
    const encryption = this.#encryption?.headers(this.alias.name, this.#endpoint.protocol === 'https:', request);
    const { target, signable, bucketInHost } = this.#address(request, encryption);
    const body = request.body;
    const isStream = body !== undefined && !(body instanceof Uint8Array);
    const { headers, seed, context, isChunked } = this.#authorise(request, signable, bucketInHost);
    const chunks = isStream ? body.open() : undefined;
    // A stream can fail before it is read; its iterator reports the error.
    if (chunks instanceof Readable) chunks.on('error', () => undefined);
    const signed =
      isStream && isChunked && chunks && signChunks(chunks, context, seed, chunkBytesOf(body.isFast === true));
    try {
      const answer = await this.transport.send({
        method: request.method,
        target,
        // Add Accept-Encoding after signing: Google Cloud Storage's front end changes it, which breaks a signature.
        headers: request.acceptsGzip === true ? { ...headers, 'accept-encoding': 'gzip' } : headers,
        signal: request.signal,
        isSlow: request.isSlow,
        isLargeDownload: request.isLargeDownload,
        expectsContinue: this.#expectsContinue && isLarge(body),
        body: isStream ? signed || chunks : body,
      });
      this.#learn(productOfHeaders(answer.headers));
      if (answer.status < 200 || answer.status >= 300) {
        const text = (await this.#read(answer, request)).toString();
        if (request.plainPath === PROBE_PATH && this.#product === 'unknown')
          this.#learn(productOfProbe(answer.status, text));
        throw refusal(answer, text, request);
      }
      this.#servedCount += 1;
      return { status: answer.status, headers: answer.headers, body: answer.body };
    } catch (error) {
      if (chunks instanceof Readable) chunks.destroy();
      throw error;
    }
  }

  /** True if the request failed because the server requires TLS, and so closed the plain HTTP connection. */
  async #wantsTls(error: unknown): Promise<boolean> {
    const isCutOff = error instanceof ConnectionError && isInterruptedCode(error.code);
    if (!isCutOff || this.#endpoint.protocol !== 'http:') return false;
    return this.transport.speaksTls(this.#endpoint);
  }

  #authorise(request: S3Request, signable: SignableRequest, bucketInHost: string) {
    const { body } = request;
    const context = this.signingContext(request.bucket ?? '', new Date());
    const isV2 = this.alias.api === 's3v2';
    const isAnonymous =
      this.#credentials.accessKey === '' || (request.plainPath !== undefined && UNSIGNED_PATH.test(request.plainPath));
    const isStream = body !== undefined && !(body instanceof Uint8Array);
    const isChunked = isStream && !isAnonymous && this.#signsChunks(body);
    const size = body === undefined ? undefined : body instanceof Uint8Array ? body.byteLength : body.sizeBytes;
    const length: Record<string, string> =
      size === undefined
        ? request.method === 'PUT' || request.method === 'POST'
          ? { 'content-length': '0' }
          : {}
        : { 'content-length': String(isChunked ? chunkedSizeBytes(size, chunkBytesOf(body.isFast === true)) : size) };
    if (isAnonymous) return { headers: { ...signable.headers, ...length }, seed: '', context, isChunked };
    if (isV2) {
      return {
        headers: { ...signHeadersV2(signable, this.#credentials, context.date, bucketInHost), ...length },
        seed: '',
        context,
        isChunked,
      };
    }
    const payloadHash = isChunked
      ? STREAMING_PAYLOAD
      : isStream
        ? UNSIGNED_PAYLOAD
        : body === undefined
          ? EMPTY_SHA256
          : sha256Hex(body);
    const signed = signHeaders(
      isChunked
        ? { ...signable, headers: { ...signable.headers, 'x-amz-decoded-content-length': String(size) } }
        : signable,
      context,
      payloadHash,
    );
    return { headers: { ...signed.headers, ...length }, seed: signed.signature, context, isChunked };
  }

  #address(request: S3Request, defaults: S3Request['headers']) {
    const { bucket = '', key = '', query = {} } = request;
    const { origin, isVirtual } = this.#routes.of(bucket);
    const inBucket = key === '' ? '' : encodeStrict(key, true);
    const path = request.plainPath ?? (isVirtual || bucket === '' ? `/${inBucket}` : `/${bucket}/${inBucket}`);
    const search = canonicalQuery(query);
    const target: HttpTarget = { origin, path: search === '' ? path : `${path}?${search}` };
    const given = defaults === undefined ? request.headers : { ...defaults, ...request.headers };
    const headers: Record<string, string> = { ...this.#options.headers };
    for (const name in given) if (given[name] !== undefined) headers[name] = given[name];
    const signable: SignableRequest = { method: request.method, host: origin.host, path, query, headers };
    return { target, signable, bucketInHost: isVirtual ? bucket : '' };
  }

  /** Learns what the server requires from its refusal. True if the next attempt will differ. */
  async #adapt({ method, bucket = '', body, headers }: S3Request, route: Route, error: S3Error): Promise<boolean> {
    if (body !== undefined && headers?.['content-md5'] === undefined && isChecksumRequired(error)) {
      this.support.learn(bucket, 'bodies without Content-MD5');
      return true;
    }
    if (this.#routes.correct(bucket, route, error)) return true;
    if (method !== 'HEAD' || error.status !== 400 || bucket === '' || this.#routes.of(bucket).isRegionKnown)
      return false;
    // A failed HEAD has no body that could name the region, so try a GET.
    const location = { method: 'GET', bucket, query: { location: '' }, attempts: 1 } as const;
    const text = await this.finish(location).then(
      ({ root }) => (root?.name === 'LocationConstraint' ? root.text.trim() : ''),
      () => '',
    );
    if (text !== '' && !this.#routes.of(bucket).isRegionKnown) this.setRegion(bucket, regionOfLocation(text));
    return this.regionFor(bucket) !== route.region;
  }
}

/** The region for the text of a LocationConstraint. */
export const regionOfLocation = (text: string): string =>
  text === '' ? 'us-east-1' : text === 'EU' ? 'eu-west-1' : text;

function isUnreachable(error: unknown): boolean {
  if (!(error instanceof ConnectionError)) return false;
  return isUnreachableCode(error.code) || (error.cause as NodeJS.ErrnoException | undefined)?.syscall === 'connect';
}

const isLarge = (body: S3Body | undefined): boolean =>
  body !== undefined && (body instanceof Uint8Array ? body.length : body.sizeBytes) >= LARGE_BODY_BYTES;

function refusal({ status, statusText, headers }: HttpResponse, body: string, request: S3Request): S3Error {
  return errorFromResponse({ status, statusText, headers, body, bucket: request.bucket ?? '', key: request.key ?? '' });
}
