import { createServer } from 'node:http';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';

import { clientOf, listen, parseListenAddress } from '../../src/net/index.js';
import { acceptRelayed, relayRequest } from '../../src/server/workers/relay.js';

it('passes the client of a request worker on to its node, whatever the client claims', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'mts-relay-'));
  const socketPath = join(folder, 'socket');
  const node = createServer((request, response) => {
    acceptRelayed(request);
    response.end(JSON.stringify(clientOf(request)));
  });
  await new Promise<void>((resolve) => node.listen(socketPath, resolve));
  const worker = await listen({
    address: parseListenAddress('127.0.0.1:0'),
    trustedProxies: ['127.0.0.1'],
    handler: (request, response) => relayRequest(socketPath, request, response),
  });
  onTestFinished(async () => {
    await worker.close(0);
    node.close();
    await rm(folder, { recursive: true, force: true });
  });
  const headers = {
    'x-forwarded-for': '203.0.113.9',
    'x-forwarded-proto': 'https',
    'x-mts-client': JSON.stringify({ address: '192.0.2.1' }),
  };
  const answer = await fetch(`http://127.0.0.1:${worker.port}/`, { headers });
  expect(await answer.json()).toMatchObject({ address: '203.0.113.9', isSecure: true });
});
