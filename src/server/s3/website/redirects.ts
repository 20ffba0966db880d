/**
 * The redirects of a website. A location has the host that its rule names, or else the request's own host. The request's
 * key and query are encoded, so a key such as `/evil.example` cannot redirect to another host.
 */
import type { RoutingRule } from '../../../shared/bucket/index.js';
import { clientOf } from '../../../shared/net/index.js';
import type { S3Response } from '../handler.js';
import { trimKey } from '../parameters/values.js';
import { encodePath } from '../request/query.js';
import type { RawRequest } from '../request/request.js';

/**
 * URL-encodes the replacement key of a routing rule. It keeps `?`, `#` and existing percent escapes, because sites use
 * replacements such as `#!/`.
 */
const asUrl = (text: string): string => encodeURI(text).replace(/%25([\da-f]{2})/gi, '%$1');

/** The query as it was sent. Only bytes that a browser would have escaped are escaped. */
const queryOf = ({ target: { rawQuery } }: RawRequest): string =>
  rawQuery &&
  `?${rawQuery.replace(/[^!-~]|["#<>]/g, (byte) => `%${Buffer.from(byte, 'latin1').toString('hex').toUpperCase()}`)}`;

export const redirectTo = (location: string, status = 301): S3Response => ({ status, headers: { Location: location } });

/** From `/docs` to `/docs/`, so that relative links in the index document work. */
export const folderRedirect = (request: RawRequest): S3Response =>
  redirectTo(`/${encodePath(trimKey(request.target.key))}/${queryOf(request)}`, 302);

export function ruleRedirect(request: RawRequest, { keyPrefix = '', redirect }: RoutingRule): S3Response {
  const { message, target } = request;
  const { protocol = clientOf(message).scheme, hostName = message.headers.host ?? '' } = redirect;
  const key = trimKey(target.key);
  let path = encodePath(key);
  if (redirect.replaceKeyWith !== undefined) path = asUrl(redirect.replaceKeyWith);
  else if (redirect.replaceKeyPrefixWith !== undefined)
    path = asUrl(redirect.replaceKeyPrefixWith) + encodePath(key.slice(keyPrefix.length));
  const query = path.includes('?') ? '' : queryOf(request);
  return redirectTo(`${protocol}://${hostName.replace(/\/$/, '')}/${trimKey(path)}${query}`, redirect.status);
}
