/** Selects the proxy for a URL from HTTP_PROXY, HTTPS_PROXY and NO_PROXY, by the same rules as mc and MinIO. */
import { BlockList, isIP } from 'node:net';
import { unescape } from 'node:querystring';
import { UsageError } from '../base/index.js';

export interface Proxy {
  readonly protocol: 'http' | 'https' | 'socks5';
  /** An IPv6 address has no brackets. */
  readonly hostname: string;
  readonly port: number;
  readonly credentials: { readonly user: string; readonly password: string } | undefined;
  /** Headers to add to each request that an HTTP proxy reads: `Proxy-Authorization`, if there are credentials. */
  readonly headers: Readonly<Record<string, string>>;
}

const PROTOCOLS: Readonly<Record<string, Proxy['protocol']>> = {
  'http:': 'http',
  'https:': 'https',
  'socks:': 'socks5',
  'socks5:': 'socks5',
  'socks5h:': 'socks5',
};
const LOOPBACK = /^(?:localhost|127(?:\.\d+){3}|\[::1\]|\[::ffff:7f[\da-f]{2}:[\da-f]+\])$/;

const variable = (name: string): string => (process.env[name] || process.env[name.toLowerCase()] || '').trim();

export const bareHost = ({ hostname }: URL): string => hostname.replace(/^\[|\]$/g, '');

export const portOf = ({ port, protocol }: URL): number =>
  port !== '' ? Number(port) : protocol === 'https:' ? 443 : protocol === 'http:' ? 80 : 1080;

/** True if the proxy reads and forwards the request, which then names the whole URL. Otherwise it opens a tunnel. */
export const isForwarded = (proxy: Proxy, url: URL): boolean => url.protocol === 'http:' && proxy.protocol !== 'socks5';

/** Undefined for a direct connection, which loopback addresses always get. Throws a UsageError for an invalid proxy. */
export function proxyFor(url: URL): Proxy | undefined {
  const name = url.protocol === 'https:' ? 'HTTPS_PROXY' : 'HTTP_PROXY';
  const value = variable(name);
  if (value === '' || LOOPBACK.test(url.hostname)) return undefined;
  const exceptions = variable('NO_PROXY').toLowerCase();
  if (exceptions.split(/[\s,]+/).some((entry) => matches(entry, url))) return undefined;
  const address = URL.parse(value.includes('://') ? value : `http://${value}`);
  const protocol = PROTOCOLS[address?.protocol ?? ''];
  if (address === null || protocol === undefined || address.hostname === '')
    throw new UsageError(
      `The proxy for ${url.origin} must be an http://, https:// or socks5:// URL.`,
      `Correct ${name}, or add ${bareHost(url)} to NO_PROXY.`,
    );
  const [user, password] = [unescape(address.username), unescape(address.password)];
  const isAnonymous = user === '' && password === '';
  return {
    protocol,
    hostname: bareHost(address),
    port: portOf(address),
    credentials: isAnonymous ? undefined : { user, password },
    headers: isAnonymous
      ? {}
      : { 'proxy-authorization': `Basic ${Buffer.from(`${user}:${password}`).toString('base64')}` },
  };
}

/** An entry of NO_PROXY is `*`, a CIDR range, or an address or domain with an optional port. */
function matches(entry: string, url: URL): boolean {
  if (entry === '*') return true;
  const host = bareHost(url);
  const [, network, bits] = /^(.+)\/(\d{1,3})$/.exec(entry) ?? [];
  if (network !== undefined) return isInRange(host, network, Number(bits));
  const [, name = entry, port] = /^\[(.+)\](?::(\d+))?$/.exec(entry) ?? /^([^:]+):(\d+)$/.exec(entry) ?? [];
  if (name === '' || (port !== undefined && Number(port) !== portOf(url))) return false;
  if (isIP(name) !== 0 || isIP(host) !== 0) return isInRange(host, name, isIP(name) === 4 ? 32 : 128);
  const domain = name.replace(/^\*\./, '.');
  return domain.startsWith('.') ? host.endsWith(domain) : host === domain || host.endsWith(`.${domain}`);
}

function isInRange(address: string, network: string, bits: number): boolean {
  const version = isIP(network);
  if (version === 0 || version !== isIP(address) || bits > (version === 4 ? 32 : 128)) return false;
  const family = version === 4 ? 'ipv4' : 'ipv6';
  const range = new BlockList();
  range.addSubnet(network, bits, family);
  return range.check(address, family);
}
