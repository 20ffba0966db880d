/** CSRF protection: other pages in the same browser can send requests with the console's cookie. */
import type { IncomingMessage } from 'node:http';
import type { Addresses } from '../addresses.js';
import { ConsoleError } from '../errors.js';

/** A cross-origin page needs a CORS preflight to send this header, and the preflight is denied. */
const MARK = 'x-mts-console';

/**
 * Throws OriginRefused.
 *
 * @param isForm the request is a form submission, which cannot set headers, and it changes nothing
 */
export function refuseOtherPages(message: IncomingMessage, addresses: Addresses, isForm: boolean): void {
  const { method, headers } = message;
  const site = headers['sec-fetch-site'];
  const isRead = method === 'GET' || method === 'HEAD';
  // Browsers send Sec-Fetch-Site only over TLS or to localhost, but Origin with every write.
  const isOwnSite = site === undefined || site === 'same-origin' || (site === 'none' && isRead);
  const isOwnOrigin = headers.origin === undefined ? isRead : addresses.isOwnOrigin(headers.origin, message);
  if (!isOwnSite || !isOwnOrigin || (!isRead && !isForm && headers[MARK] === undefined))
    throw new ConsoleError('OriginRefused');
}
