/**
 * Resolves a website request to a redirect or an object. This module never reads objects from the store directly: each
 * read is an anonymous GetObject or HeadObject that goes through normal S3 request handling (the `pipeline`).
 */
import type { IncomingHttpHeaders } from 'node:http';
import { bucketWebsite, type HostedWebsite } from '../../../shared/bucket/index.js';
import type { ObjectStore } from '../../../engine/store/index.js';
import { S3Error, toS3Error } from '../errors.js';
import type { S3Response } from '../handler.js';
import { REDIRECT_KEY } from '../parameters/metadata.js';
import { checkBucketName, checkKey, trimKey } from '../parameters/values.js';
import { Query } from '../request/query.js';
import { header, type RawRequest } from '../request/request.js';
import { asPage, discard } from './page.js';
import { folderRedirect, redirectTo, ruleRedirect } from './redirects.js';

type Pipeline = (request: RawRequest) => Promise<S3Response> | S3Response;

/**
 * The request headers that are passed to the pipeline so that policy conditions can test them. Credentials, x-amz-
 * headers and the query are never passed.
 */
const CONTEXT_HEADERS = /^(?:host|user-agent|referer|forwarded|x-forwarded-.+|x-real-ip)$/;
const CONDITIONS = ['if-match', 'if-none-match', 'if-modified-since', 'if-unmodified-since'];

/** @throws S3Error and storage errors for which the website has no rule and no error document */
export async function serveWebsite(
  store: Pick<ObjectStore, 'bucketSettings'>,
  request: RawRequest,
  pipeline: Pipeline,
): Promise<S3Response> {
  const { target } = request;
  checkBucketName(target.bucket);
  const website = bucketWebsite(await store.bucketSettings(target.bucket));
  if (website === undefined) throw new S3Error('NoSuchWebsiteConfiguration');
  if ('redirectAll' in website) return ruleRedirect(request, { redirect: website.redirectAll });
  return new PageRequest(website, request, pipeline).respond();
}

class PageRequest {
  readonly #key: string;

  constructor(
    private readonly website: HostedWebsite,
    private readonly request: RawRequest,
    private readonly pipeline: Pipeline,
  ) {
    this.#key = trimKey(request.target.key);
  }

  async respond(): Promise<S3Response> {
    const key = this.#key;
    const { indexSuffix } = this.website;
    const isFolder = key === '' || key.endsWith('/');
    try {
      return this.#routed(undefined) ?? (await this.#page(isFolder ? key + indexSuffix : key));
    } catch (cause) {
      const error = toS3Error(cause);
      if (isAbsent(error) && !isFolder && (await this.#readIfPublic(`${key}/${indexSuffix}`, 'HEAD')) !== undefined)
        return folderRedirect(this.request);
      const response = this.#routed(error.status) ?? (isAbsent(error) ? await this.#errorDocument(error) : undefined);
      if (response === undefined) throw error;
      return response;
    }
  }

  #routed(status: number | undefined): S3Response | undefined {
    const rule = this.website.rules.find(
      ({ keyPrefix = '', errorStatus }) => errorStatus === status && this.#key.startsWith(keyPrefix),
    );
    return rule && ruleRedirect(this.request, rule);
  }

  async #page(key: string): Promise<S3Response> {
    const names = (await this.#isRangeCurrent(key)) ? [...CONDITIONS, 'range'] : CONDITIONS;
    const passed = this.#headers((name) => names.includes(name));
    const response = await this.#read(key, this.request.method, passed).catch(async (error: unknown) => {
      // A failed condition or range does not matter if the object is a redirect, so look at it again without them.
      const head = [412, 416].includes(toS3Error(error).status) ? await this.#read(key, 'HEAD') : undefined;
      if (head?.headers?.[REDIRECT_KEY] === undefined) throw error;
      return head;
    });
    // Start over if the object was replaced after If-Range was checked, or the client would get a range of another
    // file.
    if (response.status === 206 && !this.#matchesIfRange(response))
      return discard(response).then(() => this.#page(key));
    const location = response.headers?.[REDIRECT_KEY];
    if (location === undefined) return this.#asPage(key, response);
    await discard(response);
    return redirectTo(location);
  }

  #asPage(key: string, object: S3Response): Promise<S3Response> {
    return asPage(object, (range) => this.#read(key, 'GET', { range }));
  }

  /**
   * True if the Range header applies: the request has no If-Range, or its If-Range matches the object. Browsers resume
   * downloads with If-Range, which the S3 API does not support, so it is checked here.
   */
  async #isRangeCurrent(key: string): Promise<boolean> {
    return header(this.request, 'if-range') === undefined || this.#matchesIfRange(await this.#read(key, 'HEAD'));
  }

  #matchesIfRange({ headers = {} }: S3Response): boolean {
    return [undefined, headers['ETag'], headers['Last-Modified']].includes(header(this.request, 'if-range'));
  }

  async #errorDocument({ status, code }: S3Error): Promise<S3Response | undefined> {
    const key = trimKey(this.website.errorKey ?? '');
    const object = await this.#readIfPublic(key, this.request.method);
    if (object === undefined) return undefined;
    const page = await this.#asPage(key, object);
    // Drop the error document's ETag and cache headers, which a browser would apply to the missing page.
    const headers = Object.entries(page.headers ?? {}).filter(([name]) => name.startsWith('Content-'));
    return { ...page, status, headers: { ...Object.fromEntries(headers), 'x-amz-error-code': code } };
  }

  async #readIfPublic(key: string, method: string): Promise<S3Response | undefined> {
    try {
      return await this.#read(key, method);
    } catch (error) {
      if (toS3Error(error).status < 500) return undefined;
      throw error;
    }
  }

  #headers(isWanted: (name: string) => boolean): IncomingHttpHeaders {
    return Object.fromEntries(Object.entries(this.request.message.headers).filter(([name]) => isWanted(name)));
  }

  async #read(key: string, method: string, passed: IncomingHttpHeaders = {}): Promise<S3Response> {
    try {
      // This also keeps an empty key from being routed as a listing.
      checkKey(key);
    } catch {
      throw new S3Error('NoSuchKey');
    }
    const { message, target } = this.request;
    const headers = { ...this.#headers((name) => CONTEXT_HEADERS.test(name)), ...passed };
    return this.pipeline({
      method,
      message: { headers, rawHeaders: [], socket: message.socket },
      target: { ...target, key, rawQuery: '', query: Query.EMPTY },
    });
  }
}

const isAbsent = ({ status }: S3Error): boolean => status === 403 || status === 404;
