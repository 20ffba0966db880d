/** The public URLs of the console and the S3 API behind a reverse proxy. */
import { UsageError } from '../../../shared/base/index.js';
import type { PublicUrls } from '../../console/index.js';
import type { Environment } from '../../../shared/service/index.js';

/** Throws a UsageError. */
export function publicUrls(environment: Environment): PublicUrls {
  return {
    consoleUrl: urlIn(environment, 'MINIO_BROWSER_REDIRECT_URL'),
    serverUrl: urlIn(environment, 'MINIO_SERVER_URL'),
  };
}

/**
 * True if the public URLs suggest that a reverse proxy serves the console and the S3 API on one origin, even if this
 * server has a separate port for each: the console's URL has a path, or the same origin as the S3 API's URL.
 */
export function sharesPublicOrigin(environment: Environment): boolean {
  const { consoleUrl, serverUrl } = publicUrls(environment);
  return consoleUrl !== undefined && (consoleUrl.pathname !== '/' || consoleUrl.origin === serverUrl?.origin);
}

function urlIn(environment: Environment, name: string): URL | undefined {
  const text = (environment[name] ?? '').trim();
  if (text === '') return undefined;
  const url = URL.canParse(text) ? new URL(text) : undefined;
  const isPlain = url !== undefined && url.username + url.password + url.search + url.hash === '';
  // Allow only plain characters in the path, because it is written into pages and cookies.
  if (!isPlain || !/^https?:$/.test(url.protocol) || !/^(\/[\w.~%-]+)*\/?$/.test(url.pathname))
    throw new UsageError(
      `${name} is not a valid URL`,
      'use http(s)://HOST[:PORT][/PATH] without credentials, query or fragment',
    );
  if (!url.pathname.endsWith('/')) url.pathname += '/';
  return url;
}
