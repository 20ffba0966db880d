/** Which requests are for the console. On the S3 port, a browser is recognized by its headers. */
import type { IncomingMessage } from 'node:http';

export const ROOT = '/minio/console/';
/** Below the root. */
export const API = 'api/';

/** Where OpenID providers send browsers back to: the address that they know of MinIO's console. */
export const RETURN = '/oauth_callback';

/** What people type. */
const ENTRANCES = new Set(['/', '/minio', '/minio/', '/minio/console']);

/** True for the console's own paths, and for a browser that asks for nothing in particular: S3 clients sign, and want no HTML. */
export function isForConsole({ url = '', method, headers }: IncomingMessage): boolean {
  if (url.startsWith(ROOT)) return true;
  return (
    (ENTRANCES.has(url) || url.startsWith(`${RETURN}?`)) &&
    (method === 'GET' || method === 'HEAD') &&
    headers.authorization === undefined &&
    headers.accept?.includes('text/html') === true
  );
}
