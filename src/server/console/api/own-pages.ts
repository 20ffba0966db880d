/** CSRF protection: other pages in the same browser can send requests with the console's cookie. */
import type { IncomingMessage } from 'node:http';
import type { Addresses } from '../addresses.js';
import { ConsoleError } from '../errors.js';

/** A cross-origin page needs a CORS preflight to send this header, and the preflight is denied. */
const MARK = 'x-mts-console';

/**
 * Throws OriginRefused if a page of another origin may have sent the request.
 *
 * @param isForm true for a form submission that changes nothing. It needs no MARK header, which a form cannot set.
 */
export function refuseOtherPages(message: IncomingMessage, addresses: Addresses, isForm: boolean): void {
  const { method, headers } = message;
  const site = headers['sec-fetch-site'];
  const isRead = method === 'GET' || method === 'HEAD';
  // Browsers send Sec-Fetch-Site only over TLS or to localhost, so it may be missing. They send Origin with every
  // write, so only a read may lack that header.
  const isOwnSite = site === undefined || site === 'same-origin' || (site === 'none' && isRead);
  const isOwnOrigin = headers.origin === undefined ? isRead : addresses.isOwnOrigin(headers.origin, message);
  if (!isOwnSite || !isOwnOrigin || (!isRead && !isForm && headers[MARK] === undefined))
    throw new ConsoleError('OriginRefused');
}
