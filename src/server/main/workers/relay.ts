/** Relays requests from a worker to the node's main process, streaming both ways over the node's socket. */
import { timingSafeEqual } from 'node:crypto';
import { request as httpRequest, type ClientRequest, type IncomingMessage, type ServerResponse } from 'node:http';

import { discardBody, MessageReader } from '../../../shared/http/index.js';
import {
  actForClient,
  clientOf,
  flushResponse,
  type ClientInfo,
  type RequestHandler,
} from '../../../shared/net/index.js';
import { keepReadingAfterResponse } from '../../../shared/platform/index.js';
import type { NodeAddress } from './messages.js';

/** Carries the ClientInfo of the real client to the main process, which sees only the worker's connection. */
const CLIENT_HEADER = 'x-mts-client';
/** Proves that the request comes from a worker: other local processes may be able to connect to the socket. */
const KEY_HEADER = 'x-mts-relay-key';
/** Headers that are not relayed. With `Upgrade`, the main process would take the request for an internode handshake. */
const NOT_RELAYED = ['connection', 'expect', 'upgrade', 'http2-settings', CLIENT_HEADER, KEY_HEADER];

const UNAVAILABLE =
  '<?xml version="1.0" encoding="UTF-8"?>\n<Error><Code>ServiceUnavailable</Code><Message>The request worker cannot reach the main process of its node, please try again.</Message></Error>';

/**
 * The main process's side of `relayRequest`. It checks the key, and attaches the real client's ClientInfo to the
 * socket, which is safe because every relayed request has its own connection.
 */
export function acceptRelayed(key: Uint8Array, handler: RequestHandler): RequestHandler {
  return (message, response) => {
    const { socket, headers } = message;
    const sent = Buffer.from(String(headers[KEY_HEADER]), 'hex');
    if (sent.length !== key.length || !timingSafeEqual(sent, key)) return void socket.destroy();
    // Let the worker close the connection. If it found the connection closed while it was still sending the request
    // body, it would lose the response.
    keepReadingAfterResponse(socket);
    actForClient(socket, JSON.parse(String(headers[CLIENT_HEADER])) as ClientInfo);
    delete headers[CLIENT_HEADER];
    delete headers[KEY_HEADER];
    message.rawHeaders = headersWithout(message.rawHeaders, [CLIENT_HEADER, KEY_HEADER]);
    handler(message, response);
  };
}

/** Forwards a request to the main process. */
export function relayRequest(node: NodeAddress, message: IncomingMessage, response: ServerResponse): void {
  const { method, url, rawHeaders, headers } = message;
  if (headers.expect !== undefined) response.writeContinue();
  const relayed = [
    [CLIENT_HEADER, JSON.stringify(clientOf(message))],
    [KEY_HEADER, Buffer.from(node.key).toString('hex')],
    ['Connection', 'keep-alive'],
    headersWithout(rawHeaders, NOT_RELAYED),
  ].flat();
  const asked = httpRequest({
    socketPath: node.socketPath,
    agent: false,
    method,
    path: url,
    headers: relayed as unknown as NodeJS.Dict<string>,
  });
  asked.on('response', (answer) => {
    const passed = headersWithout(answer.rawHeaders, ['connection', 'keep-alive']);
    // Append the headers instead of passing them to `writeHead`. Once `setHeader` has been called, `writeHead` keeps
    // only one value of a repeated header, such as Set-Cookie.
    for (let at = 0; at < passed.length; at += 2) response.appendHeader(passed[at] ?? '', passed[at + 1] ?? '');
    if (answer.headers.connection === 'close') response.setHeader('Connection', 'close');
    response.writeHead(answer.statusCode ?? 502).flushHeaders();
    relayResponseBody(answer, response).catch(() => response.destroy());
  });
  asked.on('error', () => {
    // Once the response has begun, `relayResponseBody` fails too, and the response is destroyed there.
    if (response.headersSent) return;
    response.setHeader('Connection', 'close');
    response.writeHead(503, { 'Retry-After': '1', 'Content-Type': 'application/xml' }).end(UNAVAILABLE);
  });
  response.on('error', () => asked.destroy());
  response.on('close', () => {
    asked.destroy();
    // Discard the rest of a request body that the main process did not read.
    discardBody(message);
  });
  relayRequestBody(message, asked).catch(() => asked.destroy());
}

/** The main process gets the last bytes only after the reader has checked the body's length. */
async function relayRequestBody(message: IncomingMessage, relayed: ClientRequest): Promise<void> {
  for await (const chunk of new MessageReader(message, () => new Error('the client disconnected')))
    await new Promise((written) => relayed.write(chunk, written));
  relayed.end();
}

async function relayResponseBody(answer: IncomingMessage, response: ServerResponse): Promise<void> {
  let leftBytes = Number(answer.headers['content-length'] ?? Infinity);
  for await (const chunk of answer as AsyncIterable<Buffer>)
    await flushResponse(response, chunk, (leftBytes -= chunk.length) === 0);
  if (!response.writableEnded) response.end();
}

/** Removes the headers in `names` (lowercase) from a list of alternating names and values. */
function headersWithout(rawHeaders: readonly string[], names: readonly string[]): string[] {
  return rawHeaders.filter((_, index) => !names.includes(rawHeaders[index - (index % 2)]?.toLowerCase() ?? ''));
}
