import type { LookupAddress } from 'node:dns';
import { once } from 'node:events';
import { createServer, type AddressInfo } from 'node:net';
import { expect, test } from 'vitest';
import { addressOptions } from '../../../src/shared/http/index.js';

test('for a host with IPv4 and IPv6 addresses, the family that accepts connections is tried first, with enough time for a slow link', async () => {
  const server = createServer((socket) => socket.destroy()).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const found: LookupAddress[] = [
    { address: '::1', family: 6 },
    { address: '127.0.0.1', family: 4 },
  ];
  const options = addressOptions((server.address() as AddressInfo).port, (_host, _options, done) => done(null, found));
  const ordered = await new Promise((resolve) =>
    options.lookup('dual.test', { all: true }, (_error, all) => resolve(all)),
  );
  server.close();
  expect(ordered).toEqual(found.toReversed());
  expect(options.autoSelectFamilyAttemptTimeout).toBeGreaterThan(2000);
});
