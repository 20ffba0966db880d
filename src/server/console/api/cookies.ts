/** The console's cookies: scripts cannot read them, and browsers do not send them with cross-site requests. */
import type { IncomingMessage } from 'node:http';
import type { Addresses } from '../addresses.js';

export interface CookieKind {
  readonly name: string;
  readonly addresses: Addresses;
  /** The cookie's path, relative to the console's root. */
  readonly path: string;
}

/** The cookie's value; empty if the browser did not send the cookie. */
export function cookieOf(message: IncomingMessage, { name }: CookieKind): string {
  const cookies = (message.headers.cookie ?? '').split(/; */).map((pair) => pair.split('='));
  return cookies.find(([own]) => own === ownName(message, name))?.[1] ?? '';
}

/** A `Set-Cookie` header. A lifetime of 0 removes the cookie. */
export function setCookie(
  message: IncomingMessage,
  { name, addresses, path }: CookieKind,
  value: string,
  seconds: number,
): string {
  const secure = addresses.isSecure(message) ? '; Secure' : '';
  return `${ownName(message, name)}=${value}; Path=${addresses.root}${path}; Max-Age=${seconds}; HttpOnly; SameSite=Strict${secure}`;
}

/**
 * Adds the port to a cookie's name. Browsers share cookies between the ports of a host, so two servers on one host
 * would otherwise overwrite each other's session cookie.
 */
const ownName = ({ headers }: IncomingMessage, name: string): string =>
  `${name}${/:(\d+)$/.exec(headers.host ?? '')?.[1]?.padStart(6, '-') ?? ''}`;
