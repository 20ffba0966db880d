/** Which requests are for the console. On the S3 port, a browser is recognized by its headers. */
import type { IncomingMessage } from 'node:http';

export const ROOT = '/minio/console/';
/** The path of the console's API, relative to the console's root. */
export const API = 'api/';

/** The OpenID redirect path. MinIO's console uses the same one, so a provider set up for MinIO needs no change. */
export const RETURN = '/oauth_callback';

/** Paths that users type to reach the console. */
const ENTRANCES = new Set(['/', '/minio', '/minio/', '/minio/console']);

/**
 * True for paths below `ROOT`, and for a browser's request to one of `ENTRANCES` or to `RETURN`. A browser is
 * recognized by a GET or HEAD that accepts HTML and has no Authorization header. S3 clients sign their requests and do
 * not ask for HTML.
 */
export function isForConsole({ url = '', method, headers }: IncomingMessage): boolean {
  if (url.startsWith(ROOT)) return true;
  return (
    (ENTRANCES.has(url) || url.startsWith(`${RETURN}?`)) &&
    (method === 'GET' || method === 'HEAD') &&
    headers.authorization === undefined &&
    headers.accept?.includes('text/html') === true
  );
}
