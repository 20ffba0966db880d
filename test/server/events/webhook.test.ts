import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { expect, it, onTestFinished } from 'vitest';

import { isOverload } from '../../../src/shared/base/index.js';
import { RejectedError } from '../../../src/server/events/receiver.js';
import { openWebhook } from '../../../src/server/events/targets/webhook.js';
import { describeEventTarget } from '../../support/contracts/event-target.js';
import { WebhookReceiver } from '../../support/services/webhook-receiver.js';

describeEventTarget('webhook', () => WebhookReceiver.start());

type Handler = (request: IncomingMessage, response: ServerResponse) => unknown;

/** `requests` holds the method, path, authorization and body of each request. */
async function connect(handle: Handler, { user = '', token = '', isTokenVerbatim = false } = {}) {
  const requests: string[] = [];
  const server = createServer((request, response) => {
    void text(request).then((body) => {
      requests.push([request.method, request.url, request.headers.authorization, body].filter(Boolean).join(' '));
      handle(request, response);
      response.end();
    });
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const endpoint = `http://${user}127.0.0.1:${(server.address() as AddressInfo).port}/in`;
  const values: Record<string, string> = { endpoint, auth_token: token };
  const receiver = await openWebhook({ text: (key) => values[key] ?? '' }, [], { isTokenVerbatim });
  onTestFinished(async () => {
    await receiver.close();
    server.close();
  });
  return { requests, send: () => receiver.send('{}') };
}

it.each([
  [{ user: 'app:p%40ss%@' }, `Basic ${btoa('app:p@ss%')}`],
  [{ user: 'app:secret@', token: 'abc' }, 'Bearer abc'],
  [{ token: 'Splunk abc' }, 'Splunk abc'],
  [{ token: 'abc', isTokenVerbatim: true }, 'abc'],
])(
  "a webhook target sends a single POST, with an Authorization header from its token or else from the URL's credentials: %j",
  async (options, authorization) => {
    const { requests, send } = await connect(() => undefined, options);
    await send();
    expect(requests).toEqual([`POST /in ${authorization} {}`]);
  },
);

it('an audit webhook target adds "Bearer" before its token once the endpoint has rejected the bare token with 401', async () => {
  const { requests, send } = await connect(
    ({ headers }, response) => response.writeHead(headers.authorization === 'Bearer abc' ? 200 : 401),
    { token: 'abc', isTokenVerbatim: true },
  );
  await send();
  await send();
  expect(requests).toEqual(['POST /in abc {}', 'POST /in Bearer abc {}', 'POST /in Bearer abc {}']);
});

it.each([301, 302, 307, 308])('posts the event again after a %i redirect', async (status) => {
  const redirect: Handler = ({ url }, response) => url === '/in' && response.writeHead(status, { location: '/in/' });
  const { requests, send } = await connect(redirect, { token: 'abc' });
  await send();
  expect(requests).toEqual(['POST /in Bearer abc {}', 'POST /in/ Bearer abc {}']);
});

it.each([302, 303])(
  'a webhook target follows a %i redirect with GET if the new URL refuses POST, and counts the event as delivered',
  async (status) => {
    const { requests, send } = await connect(({ url, method }, response) =>
      url === '/in'
        ? response.writeHead(status, { location: '/done' })
        : response.writeHead(method === 'GET' ? 200 : 405),
    );
    await send();
    expect(requests.at(-1)).toBe('GET /done');
  },
);

it('a webhook target does not send credentials to another host', async () => {
  const { requests, send } = await connect(
    ({ url, socket }, response) =>
      url === '/in' && response.writeHead(307, { location: `http://localhost:${socket.localPort}/other` }),
    { token: 'abc' },
  );
  await send();
  expect(requests).toEqual(['POST /in Bearer abc {}', 'POST /other {}']);
});

it('a webhook target reports a redirect loop', async () => {
  const { send } = await connect((_, response) => response.writeHead(307, { location: '/in' }));
  await expect(send()).rejects.toThrow(/redirects more than 10 times/);
});

it.each<[string, Handler]>([
  ['a redirect loop', (_, response) => response.writeHead(307, { location: '/in' })],
  ['a response that is not HTTP', ({ socket }) => socket.end('oops\r\n\r\n')],
])(
  'a webhook target treats %s as a failure that may be caused by the event, not only by an outage',
  async (_, handle) => {
    const { send } = await connect(handle);
    await expect(send()).rejects.toMatchObject({ name: 'RejectedError', isAmbiguous: true });
  },
);

it('a webhook failure is classified by its status as a rejected event, an outage, or ambiguous', async () => {
  let status = 0;
  const { send } = await connect((request, response) =>
    status === 0 ? request.socket.destroy() : response.writeHead(status),
  );
  const classes: Record<string, number[]> = {};
  for (status of [0, 304, 400, 401, 403, 404, 413, 422, 429, 500, 502, 503]) {
    const error = await send().catch((failure: unknown) => failure);
    const name = error instanceof RejectedError ? (error.isAmbiguous ? 'ambiguous' : 'rejected') : 'outage';
    expect(error).toBeInstanceOf(Error);
    (classes[name] ??= []).push(status);
  }
  expect(classes).toEqual({
    rejected: [400, 413, 422],
    ambiguous: [0, 403, 404, 500],
    outage: [304, 401, 429, 502, 503],
  });
});

it.each([
  [429, {}, true],
  [503, { 'Retry-After': '1' }, true],
  [503, {}, false],
])(
  'a webhook counts as overloaded after a 429, or after a 503 with Retry-After: %d with %j',
  async (status, headers, expected) => {
    const { send } = await connect((_, response) => response.writeHead(status, headers));
    expect(await send().catch(isOverload)).toBe(expected);
  },
);
