/** The console's URLs as a browser sees them. Behind a reverse proxy they differ from the ones this server receives. */
import type { IncomingMessage } from 'node:http';
import { RETURN, ROOT } from './paths.js';

export interface PublicUrls {
  /** MINIO_BROWSER_REDIRECT_URL. Its path ends with a slash, and the proxy removes that path from requests. */
  readonly consoleUrl?: URL | undefined;
  /** MINIO_SERVER_URL: the S3 endpoint that presigned URLs name. */
  readonly serverUrl?: URL | undefined;
}

export interface AddressOptions extends PublicUrls {
  /** True if the console's listener uses TLS. */
  readonly isSecure: boolean;
  /** The S3 port, if the console listens on a different one. */
  readonly s3Port?: number | undefined;
}

export class Addresses {
  /** The public path of the console's pages, with a trailing slash. */
  readonly root: string;
  /** The path that a proxy removes; `/` if there is none. */
  readonly #base: string;

  constructor(private readonly options: AddressOptions) {
    const path = options.consoleUrl?.pathname ?? '/';
    const hasOwnPort = options.s3Port !== undefined;
    // If the console shares the S3 port, its pages must stay below ROOT (`/minio/console/`), because every other path
    // names a bucket. A configured path such as `/minio/` is then the start of ROOT, not a path that a proxy removes.
    this.#base = !hasOwnPort && ROOT.startsWith(path) ? '/' : path;
    this.root = hasOwnPort && this.#base !== '/' ? this.#base : this.#base + ROOT.slice(1);
  }

  /** Where browsers are redirected to. */
  get home(): string {
    return (this.options.consoleUrl?.origin ?? '') + this.root;
  }

  /** The part of a request URL below the console's root; undefined if the URL is outside of it. */
  below(url: string): string | undefined {
    if (url.startsWith(ROOT)) return url.slice(ROOT.length);
    if (this.root !== this.#base) return undefined;
    // A proxy removes the root from the URL, but a browser that bypasses the proxy sends it. Accept both forms.
    const isWhole = url.startsWith(this.root) && !/^\/(api|assets)\//.test(url);
    return url.slice(isWhole ? this.root.length : 1);
  }

  /** True if an `Origin` header names the host of the request or the configured public URL. */
  isOwnOrigin(origin: string, { headers }: IncomingMessage): boolean {
    return (
      origin === this.options.consoleUrl?.origin || (URL.canParse(origin) && new URL(origin).host === headers.host)
    );
  }

  /**
   * The origin in the browser's address bar. Browsers send the `Origin` header with every request other than GET and
   * HEAD, so for those the result is correct even behind a proxy that terminates TLS and adds no forwarding headers.
   */
  originOf(message: IncomingMessage): string {
    const { origin, host = '' } = message.headers;
    return origin !== undefined && this.isOwnOrigin(origin, message)
      ? new URL(origin).origin
      : `${this.#scheme}://${host}`;
  }

  /** True if the browser uses HTTPS. */
  isSecure(message: IncomingMessage): boolean {
    return this.originOf(message).startsWith('https:');
  }

  /** The OpenID `redirect_uri`. If `isDynamic`, it has the browser's origin even if `consoleUrl` is configured. */
  callback(message: IncomingMessage, isDynamic: boolean): string {
    const origin = (isDynamic ? undefined : this.options.consoleUrl?.origin) ?? this.originOf(message);
    return origin + this.#base + RETURN.slice(1);
  }

  /** The origin of presigned URLs. */
  s3Origin(message: IncomingMessage): string {
    const { serverUrl, consoleUrl, s3Port } = this.options;
    if (serverUrl !== undefined) return serverUrl.origin;
    const origin = this.originOf(message);
    // A proxy that serves the console below a path, such as `/console/`, serves S3 at `/` of the same origin.
    if (s3Port === undefined || (this.#base !== '/' && origin === consoleUrl?.origin)) return origin;
    return `${this.#scheme}://${(message.headers.host ?? '').replace(/(:\d+)?$/, `:${s3Port}`)}`;
  }

  get #scheme(): string {
    return this.options.isSecure ? 'https' : 'http';
  }
}
