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

/** True if a proxy may serve the console and objects on one origin, even though they have different ports here. */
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
