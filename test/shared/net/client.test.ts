import type { IncomingHttpHeaders } from 'node:http';
import type { Socket } from 'node:net';
import { describe, expect, it } from 'vitest';

import { clientOf, TrustedProxies, trustProxies, type ClientInfo } from '../../../src/shared/net/client.js';

function client(peer: string, headers: IncomingHttpHeaders, proxies?: readonly string[]): ClientInfo {
  const socket = { remoteAddress: peer } as Socket;
  if (proxies !== undefined) trustProxies(socket, new TrustedProxies(proxies));
  return clientOf({ headers, socket });
}

const FORGED = { 'x-forwarded-for': '192.0.2.1', 'x-real-ip': '192.0.2.2', 'x-forwarded-proto': 'https' };

it('the server treats forwarded headers as unverified while no proxies are configured', () => {
  expect(client('::ffff:203.0.113.9', FORGED)).toEqual({
    address: '203.0.113.9',
    unverifiedAddresses: ['192.0.2.1', '192.0.2.2'],
    isLocal: false,
    isSecure: false,
    scheme: 'https',
  });
});

it.each([[[]], [['10.0.0.0/8']]])(
  'the server ignores the forwarding headers of a peer that is not among the trusted proxies %j',
  (proxies) => {
    expect(client('203.0.113.9', FORGED, proxies)).toEqual({
      address: '203.0.113.9',
      unverifiedAddresses: [],
      isLocal: false,
      isSecure: false,
      scheme: 'http',
    });
  },
);

describe('behind a trusted proxy', () => {
  const behind = (headers: IncomingHttpHeaders): ClientInfo => client('::ffff:10.0.0.1', headers, ['10.0.0.0/24']);

  it.each([
    [{}, '10.0.0.1'],
    [{ 'x-forwarded-for': '192.0.2.1, 203.0.113.9' }, '203.0.113.9'],
    [{ 'x-forwarded-for': '192.0.2.1, 203.0.113.9:4711, 10.0.0.2', 'x-real-ip': '10.0.0.2' }, '203.0.113.9'],
    [{ 'x-forwarded-for': '10.0.0.7, 10.0.0.2' }, '10.0.0.7'],
    [{ 'x-forwarded-for': '10.0.0.7', 'x-real-ip': '203.0.113.9' }, '203.0.113.9'],
    [{ 'x-forwarded-for': '192.0.2.1, unknown' }, ''],
    [{ 'x-forwarded-for': `${'192.0.2.1,'.repeat(500)}203.0.113.9` }, '203.0.113.9'],
    [{ forwarded: 'for=192.0.2.1, For="[2001:db8::1]:4711";proto=https' }, '2001:db8::1'],
  ])('the client address is the last forwarded address that is not a trusted proxy (case %#)', (headers, address) => {
    expect(behind(headers)).toMatchObject({ address, unverifiedAddresses: [] });
  });

  it('if X-Forwarded-For and X-Real-IP disagree, the first gives the client address and the second is kept as an unverified one', () => {
    const { address, unverifiedAddresses } = behind({ 'x-forwarded-for': '192.0.2.1', 'x-real-ip': '203.0.113.9' });
    expect([address, ...unverifiedAddresses]).toEqual(['192.0.2.1', '203.0.113.9']);
  });

  it.each([
    ['203.0.113.9', 'https', true],
    ['203.0.113.9', 'https, http', false],
    ['203.0.113.9, 10.0.0.2', 'https, http', true],
    ['203.0.113.9', 'gopher', false],
  ])(
    'the scheme is the one in X-Forwarded-Proto that the outermost trusted proxy saw: X-Forwarded-For %s, X-Forwarded-Proto %s',
    (chain, proto, isSecure) => {
      expect(behind({ 'x-forwarded-for': chain, 'x-forwarded-proto': proto }).isSecure).toBe(isSecure);
    },
  );
});

it.each(['proxy.example.com', '10.0.0.0/33', '10.0.0.0/', '::/129'])(
  'a trusted proxy must be an IP address or a CIDR range: %s is refused',
  (network) => {
    expect(() => new TrustedProxies([network])).toThrow('is not an IP address or a CIDR range');
  },
);
