/** The host, addressing style and signing region of each bucket of an alias, as corrected by the server's errors. */
import type { Alias } from './alias.js';
import { amazonEndpoint, regionalHost, type AmazonEndpoint } from './amazon.js';
import type { S3Error } from './errors.js';

export interface Route {
  readonly region: string;
  /** False while the region is only the default. */
  readonly isRegionKnown: boolean;
  readonly origin: URL;
  /** The bucket is in the host name instead of the path. */
  readonly isVirtual: boolean;
}

/** Services besides Amazon S3 that use virtual-hosted-style requests if the alias's `path` is `auto`. */
const VIRTUAL_HOSTS = /(^|\.)(storage\.googleapis\.com|aliyuncs\.com)$/;
/** Old buckets can have names that are not valid in a host name. */
const DNS_NAME = /^[a-z\d][a-z\d.-]{1,61}[a-z\d]$/;
/**
 * The error codes that can mean that a request was signed for the wrong region. `BadRequest` is the code that the
 * client gives to any status 400 in response to HEAD, because that response has no body with the real code.
 */
const WRONG_REGION = [
  'AuthorizationHeaderMalformed',
  'InvalidRegion',
  'IllegalLocationConstraintException',
  'BadRequest',
];

export class Routes {
  readonly #endpoint: URL;
  readonly #style: Alias['path'];
  readonly #amazon: AmazonEndpoint | undefined;
  readonly #defaultRegion: string;
  readonly #routes = new Map<string, Route>();

  constructor(endpoint: URL, style: Alias['path']) {
    this.#endpoint = endpoint;
    this.#style = style;
    this.#amazon = amazonEndpoint(endpoint.hostname);
    this.#defaultRegion = this.endpointRegion ?? (process.env['MC_REGION'] || process.env['AWS_REGION'] || 'us-east-1');
  }

  /** The region that the endpoint's host name implies. */
  get endpointRegion(): string | undefined {
    return this.#amazon?.region;
  }

  /** The bucket is empty for requests to the server itself. */
  of(bucket: string): Route {
    return this.#routes.get(bucket) ?? this.#set(bucket, undefined, undefined);
  }

  setRegion(bucket: string, region: string): void {
    if (this.#amazon !== undefined) this.#set(bucket, region, regionalHost(this.#amazon, region));
    else this.#routes.set(bucket, { ...this.of(bucket), region, isRegionKnown: true });
  }

  /** Applies the region or endpoint that an error names. True if the route now differs from the one that failed. */
  correct(bucket: string, failed: Route, error: S3Error): boolean {
    if (error.status !== 301 && error.status !== 307 && !WRONG_REGION.includes(error.code)) return false;
    const { endpoint } = error;
    const host = endpoint?.startsWith(`${bucket}.`) === true ? endpoint.slice(bucket.length + 1) : endpoint;
    const region = error.fields.Region || amazonEndpoint(host ?? '')?.region;
    // Use the host in the error only if the server is not Amazon. Amazon's redirects always name the public endpoint
    // without FIPS or dual-stack, so for Amazon `setRegion` derives the host from the region instead.
    if (this.#amazon === undefined && host !== undefined && URL.canParse(`http://${host}`))
      this.#set(bucket, region ?? (failed.isRegionKnown ? failed.region : undefined), host);
    else if (region !== undefined) this.setRegion(bucket, region);
    const route = this.of(bucket);
    return route.region !== failed.region || route.origin.host !== failed.origin.host;
  }

  #set(bucket: string, region: string | undefined, host = this.#endpoint.host): Route {
    const isVirtual = this.#isVirtual(bucket);
    const origin = new URL(`${this.#endpoint.protocol}//${isVirtual ? `${bucket}.` : ''}${host}`);
    const route = { region: region ?? this.#defaultRegion, isRegionKnown: region !== undefined, origin, isVirtual };
    this.#routes.set(bucket, route);
    return route;
  }

  #isVirtual(bucket: string): boolean {
    const { protocol, hostname } = this.#endpoint;
    // A wildcard certificate does not match a name with dots.
    if (this.#style === 'on' || !DNS_NAME.test(bucket) || (protocol === 'https:' && bucket.includes('.'))) return false;
    return this.#style !== 'auto' || this.#amazon?.isPublic === true || VIRTUAL_HOSTS.test(hostname);
  }
}
