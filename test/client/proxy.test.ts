import { afterEach, expect, test, vi } from 'vitest';
import { proxyFor } from '../../src/client/proxy.js';

afterEach(() => vi.unstubAllEnvs());
const server = new URL('https://s3.example.com');

test('an empty variable does not hide the one in small letters', () => {
  vi.stubEnv('HTTPS_PROXY', '');
  vi.stubEnv('https_proxy', 'proxy.example.com:3128');
  vi.stubEnv('NO_PROXY', '');
  expect(proxyFor(server)).toMatchObject({ hostname: 'proxy.example.com', port: '3128' });
});

test.each(['socks5://p:1080', 'https://p', 'http://'])('the proxy %s is refused, with what to do', (proxy) => {
  vi.stubEnv('HTTPS_PROXY', proxy);
  expect(() => proxyFor(server)).toThrow(/The proxy for https:\/\/s3.example.com must be an http:\/\/ URL/);
});
