import { afterEach, expect, test, vi } from 'vitest';
import { proxyFor } from '../../../src/shared/http/proxy.js';

afterEach(() => vi.unstubAllEnvs());
const server = new URL('https://s3.example.com');

test('https_proxy is used if HTTPS_PROXY is set but empty', () => {
  vi.stubEnv('HTTPS_PROXY', '');
  vi.stubEnv('https_proxy', 'proxy.example.com:3128');
  vi.stubEnv('NO_PROXY', '');
  expect(proxyFor(server)).toMatchObject({ hostname: 'proxy.example.com', port: 3128 });
});

test.each(['ftp://p:21', 'socks4://p', 'http://'])('the proxy %s is refused with a hint', (proxy) => {
  vi.stubEnv('HTTPS_PROXY', proxy);
  expect(() => proxyFor(server)).toThrow(/The proxy for https:\/\/s3.example.com must be an http:\/\/, https/);
});

test.each([
  ['*', 'https://s3.example.com', false],
  ['a.org, *', 'https://10.0.0.1', false],
  ['example.com', 'https://s3.example.com', false],
  ['EXAMPLE.com', 'https://example.com', false],
  ['example.com', 'https://notexample.com', true],
  ['.example.com', 'https://s3.example.com', false],
  ['*.example.com', 'https://example.com', true],
  ['example.com:443', 'https://s3.example.com', false],
  ['example.com:9000', 'https://s3.example.com', true],
  ['a.org 10.0.0.0/8', 'https://10.2.3.4:9000', false],
  ['10.0.0.0/8', 'https://11.2.3.4', true],
  ['10.0.0.0/33,::/0', 'https://10.0.0.0', true],
  ['3.4', 'https://10.2.3.4', true],
  ['10.2.3.4:9000', 'https://10.2.3.4:9000', false],
  ['fd00::/8', 'https://[fd12::1]', false],
  ['fd00:0::1', 'https://[fd00::1]', false],
  ['[fd00::1]:9000', 'https://[fd00::1]:9001', true],
  ['', 'https://127.8.9.1', false],
  ['', 'https://[::1]', false],
  ['', 'https://127.example.com', true],
])(
  'a request bypasses the proxy if its host matches NO_PROXY or is a loopback address: NO_PROXY="%s", %s',
  (exceptions, url, isProxied) => {
    vi.stubEnv('HTTPS_PROXY', 'proxy:3128');
    vi.stubEnv('NO_PROXY', exceptions);
    vi.stubEnv('no_proxy', '');
    expect(proxyFor(new URL(url)) !== undefined).toBe(isProxied);
  },
);
