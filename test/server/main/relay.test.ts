// @module-tag long
// @module-tag runtimes
import { randomBytes } from 'node:crypto';
import { request, type IncomingMessage } from 'node:http';
import { buffer, text } from 'node:stream/consumers';
import { expect, it, onTestFinished, vi } from 'vitest';

import { silentLog, SystemClock } from '../../../src/shared/base/index.js';
import { clientOf, listen, parseListenAddress, type RequestHandler } from '../../../src/shared/net/index.js';
import { NodeEndpoint } from '../../../src/server/main/workers/node-endpoint.js';
import { relayRequest } from '../../../src/server/main/workers/relay.js';
import { breakNextRequest, PARSER_FAULTS } from '../../support/doubles/faulty-parser.js';

async function open(handler: RequestHandler, key?: Uint8Array): Promise<string> {
  const node = await NodeEndpoint.open({ handler, clock: new SystemClock(), log: silentLog });
  const worker = await listen({
    address: parseListenAddress('127.0.0.1:0'),
    trustedProxies: ['127.0.0.1'],
    handler: (message, response) => relayRequest({ ...node.address, ...(key && { key }) }, message, response),
  });
  onTestFinished(async () => {
    await worker.close(0);
    await node.close();
  });
  return `http://127.0.0.1:${worker.port}/`;
}

it("a request worker passes the real client address on to the main process, whatever the client's headers claim", async () => {
  const url = await open((message, response) => response.end(JSON.stringify(clientOf(message))));
  const headers = {
    'x-forwarded-for': '203.0.113.9',
    'x-forwarded-proto': 'https',
    'x-mts-client': JSON.stringify({ address: '192.0.2.1' }),
  };
  const answer = await fetch(url, { headers });
  expect(await answer.json()).toMatchObject({ address: '203.0.113.9', isSecure: true });
});

it("the main process refuses a relayed request without the workers' key, and the worker responds with an S3 error", async () => {
  const handler = vi.fn();
  const answer = await fetch(await open(handler, randomBytes(32)));
  expect([answer.status, await answer.text()]).toEqual([503, expect.stringContaining('<Code>ServiceUnavailable')]);
  expect(handler).not.toHaveBeenCalled();
});

it.each([true, false])(
  'the relay from a request worker delivers a response that is sent before the request body has ended (keep-alive: %s)',
  async (keepAlive) => {
    const url = await open((_, response) => {
      response.shouldKeepAlive = keepAlive;
      response.end('early');
    });
    for (let round = 0; round < 20; round++) {
      const answer = await new Promise<IncomingMessage>((resolve, reject) => {
        const put = request(url, { method: 'PUT', agent: false, headers: { 'Content-Length': 1_000_000 } }, resolve);
        put.on('error', reject).write(Buffer.alloc(20_000));
      });
      expect([answer.statusCode, await text(answer)]).toEqual([200, 'early']);
    }
  },
);

it.each(PARSER_FAULTS)("the main process gets no complete body if the worker's HTTP parser %s chunk", async (fault) => {
  const onComplete = vi.fn();
  const url = await open((message, response) =>
    message
      .resume()
      .on('end', onComplete)
      .on('end', () => response.end()),
  );
  breakNextRequest(fault);
  expect((await fetch(url, { method: 'PUT', body: randomBytes(200_000) })).status).toBe(503);
  expect(onComplete).not.toHaveBeenCalled();
});

it.each(['close', 'keep-alive'])('relays large bodies and repeated headers (Connection: %s)', async (Connection) => {
  const [body, cookies] = [randomBytes(20_000_000), ['a=1', 'b=2']];
  const url = await open((message, response) => {
    response.writeHead(200, { Connection, 'Content-Length': body.length, 'Set-Cookie': cookies });
    void buffer(message).then((received) => response.end(received));
  });
  const answer = await fetch(url, { method: 'PUT', body });
  expect([answer.headers.getSetCookie(), answer.headers.get('connection')]).toEqual([cookies, Connection]);
  expect(Buffer.from(await answer.arrayBuffer())).toEqual(body);
});
