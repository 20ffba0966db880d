/** Relays requests from a worker to the node's main process, streaming both ways over the node's socket. */
import { request as httpRequest, type IncomingMessage, type ServerResponse } from 'node:http';
import { connect } from 'node:net';
import type { Duplex } from 'node:stream';

import {
  actForClient,
  channelOf,
  clientOf,
  isPeerUpgrade,
  isWorkerUpgrade,
  type ClientInfo,
  type UpgradeHandler,
} from '../../net/index.js';

/** The channel binding of another node's connection: only the worker knows its TLS session. */
export const CHANNEL_HEADER = 'x-mts-channel';

/** Carries the worker's ClientInfo to the node, which sees only the worker's connection. */
const CLIENT_HEADER = 'x-mts-client';

/** The node's side of `relayRequest`: restores the client. Every relayed request has its own connection. */
export function acceptRelayed(message: IncomingMessage): void {
  const client = message.headers[CLIENT_HEADER];
  if (typeof client === 'string') actForClient(message.socket, JSON.parse(client) as ClientInfo);
  delete message.headers[CLIENT_HEADER];
  message.rawHeaders = headersWithout(message.rawHeaders, CLIENT_HEADER);
}

/** Forwards a request to the main process. */
export function relayRequest(socketPath: string, message: IncomingMessage, response: ServerResponse): void {
  const { method, url, rawHeaders, headers } = message;
  if (headers.expect !== undefined) response.writeContinue();
  const relayed = [
    CLIENT_HEADER,
    JSON.stringify(clientOf(message)),
    // The node would take a request with `Upgrade` for an internode handshake.
    ...headersWithout(rawHeaders, 'expect', 'upgrade', 'http2-settings', CLIENT_HEADER),
  ];
  const asked = httpRequest({
    socketPath,
    agent: false,
    method,
    path: url,
    headers: relayed as unknown as NodeJS.Dict<string>,
  });
  asked.on('response', (answer) => {
    response.writeHead(answer.statusCode ?? 502, answer.rawHeaders);
    response.flushHeaders();
    answer.on('error', () => response.destroy());
    answer.pipe(response);
  });
  asked.on('error', () => {
    if (response.headersSent) response.destroy();
    else response.writeHead(503, { 'Retry-After': '1', 'Content-Length': '0', Connection: 'close' }).end();
  });
  response.on('error', () => asked.destroy());
  response.on('close', () => {
    if (!response.writableFinished) asked.destroy();
  });
  message.on('error', () => asked.destroy());
  message.pipe(asked);
}

/** Relays the connections of other nodes' main processes. Those of their workers go to `workers`. */
export function relayUpgrades(socketPath: string, workers: Pick<UpgradeHandler, 'upgrade'>): UpgradeHandler {
  return {
    isForPeers: isPeerUpgrade,
    upgrade: (request: IncomingMessage, socket: Duplex, early: Buffer) => {
      if (isWorkerUpgrade(request)) return workers.upgrade(request, socket, early);
      const { url, rawHeaders } = request;
      const node = connect(socketPath);
      const end = (): void => {
        socket.destroy();
        node.destroy();
      };
      for (const side of [socket, node]) side.on('error', end).on('close', end);
      if (socket.destroyed) return end();
      const pairs = headersWithout(rawHeaders, CHANNEL_HEADER);
      const lines = [`GET ${url ?? ''} HTTP/1.1`, `${CHANNEL_HEADER}: ${channelOf(socket)}`];
      for (let index = 0; index < pairs.length; index += 2)
        lines.push(`${pairs[index] ?? ''}: ${pairs[index + 1] ?? ''}`);
      node.write(Buffer.concat([Buffer.from(`${lines.join('\r\n')}\r\n\r\n`, 'latin1'), early]));
      node.pipe(socket);
      socket.pipe(node);
    },
  };
}

/** Alternating names and values, as received. */
function headersWithout(rawHeaders: readonly string[], ...names: readonly string[]): string[] {
  return rawHeaders.filter((_, index) => !names.includes(rawHeaders[index - (index % 2)]?.toLowerCase() ?? ''));
}
