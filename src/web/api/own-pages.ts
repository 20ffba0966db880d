/** CSRF protection: other pages in the same browser can send requests with the console's cookie. */
import type { IncomingMessage } from 'node:http';
import type { Addresses } from '../addresses.js';
import { ConsoleError } from '../errors.js';

/** A page of another origin cannot send it without asking first, and is told no. */
const MARK = 'x-mts-console';

/**
 * Throws OriginRefused.
 *
 * @param isForm the browser sends it as a form, which has no headers of its own, and it changes nothing
 */
export function refuseOtherPages(message: IncomingMessage, addresses: Addresses, isForm: boolean): void {
  const { method, headers } = message;
  const site = headers['sec-fetch-site'];
  const isRead = method === 'GET' || method === 'HEAD';
  // Browsers tell where a request comes from only over TLS and on the same machine; an origin they send with every change.
  const isOwnSite = site === undefined || site === 'same-origin' || (site === 'none' && isRead);
  const isOwnOrigin = headers.origin === undefined ? isRead : addresses.isOwnOrigin(headers.origin, message);
  if (!isOwnSite || !isOwnOrigin || (!isRead && !isForm && headers[MARK] === undefined))
    throw new ConsoleError('OriginRefused');
}
