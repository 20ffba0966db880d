/**
 * The client behind a request: its address, whether it uses TLS, and whether it is on this machine. This is the only
 * code that reads forwarded headers (`X-Forwarded-*`, `X-Real-IP`, `Forwarded`). Anyone can send them, so they are
 * accepted only from a trusted proxy.
 */
import type { IncomingHttpHeaders, IncomingMessage } from 'node:http';
import { BlockList, isIP } from 'node:net';
import type { TLSSocket } from 'node:tls';

import { UsageError } from '../base/index.js';
import { isLoopbackHost } from './address.js';

export interface ClientInfo {
  /** The peer of the connection, or the address that a trusted proxy reports. Empty if that is not an IP address. */
  readonly address: string;
  /**
   * Other addresses that forwarded headers claim and that can be neither verified nor ruled out. Authorization must hold
   * for each of them too, so a header can restrict access but never grant it.
   */
  readonly unverifiedAddresses: readonly string[];
  /** The client is a program or a web page on this machine, and no proxy forwarded its request. */
  readonly isLocal: boolean;
  /** The client uses TLS, to this server or to a trusted proxy. */
  readonly isSecure: boolean;
  /** For URLs and cookies sent back to the client. Unverified while no trusted proxies are configured. */
  readonly scheme: 'http' | 'https';
}

/** `httpVersion` is optional, because the SFTP server also calls `clientOf`, with the socket of an SSH connection. */
type RequestHead = Pick<IncomingMessage, 'headers' | 'socket'> & Partial<Pick<IncomingMessage, 'httpVersion'>>;

/** Longer chains of forwarded addresses are cut to the hops nearest to this server. */
const HOPS_MAX = 16;

export class TrustedProxies {
  readonly #networks = new BlockList();

  /** @param networks IP addresses and CIDR ranges; an empty list trusts no proxy. Throws a UsageError. */
  constructor(networks: readonly string[]) {
    for (const network of networks) {
      const [, address = '', bits] = /^([^/]+)(?:\/(\d{1,3}))?$/.exec(network) ?? [];
      const width = isIP(address) === 4 ? 32 : 128;
      if (isIP(address) === 0 || Number(bits ?? width) > width)
        throw new UsageError(`${JSON.stringify(network)} is not an IP address or a CIDR range`);
      this.#networks.addSubnet(address, Number(bits ?? width), familyOf(address));
    }
  }

  has(address: string): boolean {
    return address !== '' && this.#networks.check(address, familyOf(address));
  }
}

const familyOf = (address: string): 'ipv4' | 'ipv6' => (isIP(address) === 4 ? 'ipv4' : 'ipv6');

/** Keyed by socket, so that request handlers need no configuration of their own. */
const proxiesOfSocket = new WeakMap<object, TrustedProxies>();
const clientOfSocket = new WeakMap<object, ClientInfo>();

export function trustProxies(socket: object, proxies: TrustedProxies): void {
  proxiesOfSocket.set(socket, proxies);
}

/**
 * Makes `clientOf` return `client` for all requests on this socket. It is for an internal connection that the server
 * has opened to itself on behalf of that client.
 */
export function actForClient(socket: object, client: ClientInfo): void {
  clientOfSocket.set(socket, client);
}

export function clientOf(request: RequestHead): ClientInfo {
  const { headers, socket } = request;
  const known = clientOfSocket.get(socket);
  if (known !== undefined) return known;
  const peer = normalAddress(socket.remoteAddress ?? '');
  const isSecure = (socket as Partial<TLSSocket>).encrypted === true;
  const direct: ClientInfo = {
    address: peer,
    unverifiedAddresses: [],
    isLocal: isLoopbackHost(peer) && !isForwarded(request) && isFromLocalPage(headers),
    isSecure,
    scheme: isSecure ? 'https' : 'http',
  };
  const proxies = proxiesOfSocket.get(socket);
  if (proxies === undefined) return withUnverifiedHeaders(direct, headers);
  return proxies.has(peer) ? behindProxy(direct, headers, proxies) : direct;
}

const FORWARDING_HEADER = /^(?:x-forwarded-|x-real-ip$|forwarded$|via$)/;

/**
 * True if the request shows that it has passed a proxy, trusted or not. Unless it is configured otherwise, nginx adds no
 * header, but speaks HTTP/1.0 to the server.
 */
export function isForwarded({ headers, httpVersion }: Omit<RequestHead, 'socket'>): boolean {
  return httpVersion === '1.0' || Object.keys(headers).some((name) => FORWARDING_HEADER.test(name));
}

/**
 * True unless the request may come from a foreign web page in a browser on this machine. Such a page names itself in
 * `Origin`. `Host` must be a loopback name too: a page sends no `Origin` to its own host name, and its owner can make
 * that name resolve to 127.0.0.1.
 */
function isFromLocalPage(headers: IncomingHttpHeaders): boolean {
  const { host, origin, referer = '' } = headers;
  // A browser sends no `Origin` for an image or a script that a page embeds, so `Referer` identifies that page.
  const isEmbedded = headers['sec-fetch-site'] === 'cross-site' && headers['sec-fetch-mode'] !== 'navigate';
  const page = origin ?? (isEmbedded ? referer : undefined);
  return (host === undefined || isLoopbackUrl(`http://${host}`)) && (page === undefined || isLoopbackUrl(page));
}

const isLoopbackUrl = (url: string): boolean => isLoopbackHost(URL.parse(url)?.hostname ?? '');

/**
 * For a server without trusted proxies. It cannot tell a client that forges forwarded headers from a real proxy, so it
 * keeps the connection's address and lists the addresses in the headers as unverified.
 */
function withUnverifiedHeaders(direct: ClientInfo, headers: IncomingHttpHeaders): ClientInfo {
  const claimed = addressChains(headers).flat();
  return {
    ...direct,
    unverifiedAddresses: without(claimed, direct.address),
    scheme: schemeNamed(schemeChain(headers)[0]) ?? direct.scheme,
  };
}

/**
 * For a request from a trusted proxy. Each proxy appends the address of its own peer to a forwarded header, so the
 * client is the last entry that is not a trusted proxy. A proxy may set one header and pass another through from the
 * client. If the headers name different clients, the first becomes `address` and the others `unverifiedAddresses`.
 */
function behindProxy(direct: ClientInfo, headers: IncomingHttpHeaders, proxies: TrustedProxies): ClientInfo {
  const chains = addressChains(headers);
  const outsiders = chains.flatMap((chain) => chain.findLast((hop) => !proxies.has(hop)) ?? []);
  const address = outsiders[0] ?? chains[0]?.[0] ?? direct.address;
  const [chain = []] = chains;
  const proxyCount = Math.max(1, chain.length - Math.max(0, chain.lastIndexOf(address)));
  const scheme = schemeNamed(schemeChain(headers).slice(-proxyCount)[0]) ?? direct.scheme;
  return {
    ...direct,
    address,
    unverifiedAddresses: without(outsiders, address),
    isSecure: scheme === 'https',
    scheme,
  };
}

const without = (addresses: readonly string[], known: string): readonly string[] =>
  [...new Set(addresses)].filter((address) => address !== known);

/** One chain for each header that is present, from the client to the nearest proxy. */
function addressChains(headers: IncomingHttpHeaders): readonly (readonly string[])[] {
  return [listIn(headers['x-forwarded-for']), listIn(headers['x-real-ip']), forwardedParameter(headers, 'for')]
    .filter((chain) => chain.length > 0)
    .map((chain) => chain.map(normalAddress));
}

function schemeChain(headers: IncomingHttpHeaders): readonly string[] {
  const chain = listIn(headers['x-forwarded-proto'] ?? headers['x-forwarded-scheme']);
  return chain.length > 0 ? chain : forwardedParameter(headers, 'proto');
}

function schemeNamed(text = ''): ClientInfo['scheme'] | undefined {
  const name = text.toLowerCase();
  return name === 'http' || name === 'https' ? name : undefined;
}

function listIn(value: string | readonly string[] | undefined): readonly string[] {
  if (value === undefined) return [];
  const items = String(value).split(',');
  return items.flatMap((item) => item.trim() || []).slice(-HOPS_MAX);
}

/** RFC 7239: `for=192.0.2.7;proto=https, for="[2001:db8::1]:4711"`. */
function forwardedParameter({ forwarded }: IncomingHttpHeaders, name: string): readonly string[] {
  return listIn(forwarded).flatMap((element) => {
    const pairs = element.split(';').map((pair) => pair.trim());
    const pair = pairs.find((text) => text.toLowerCase().startsWith(`${name}=`));
    return pair?.slice(name.length + 1).replaceAll('"', '') ?? [];
  });
}

/** Without port, brackets, zone and the IPv4-mapped prefix. Empty for text that is not an IP address. */
function normalAddress(text: string): string {
  const [, bracketed, plain] = /^(?:\[([^\]]+)\](?::\d+)?|([^:]+):\d+)$/.exec(text) ?? [];
  const address = (bracketed ?? plain ?? text).replace(/%.*/, '').replace(/^::ffff:(?=\d+\.)/i, '');
  return isIP(address) === 0 ? '' : address;
}
