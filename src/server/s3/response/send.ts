/** Writes a response: small bodies in one write with the headers, streams with backpressure. */
import type { ServerResponse } from 'node:http';
import { endResponse, flushResponse } from '../../../shared/net/index.js';
import type { S3Response, StreamedBody } from '../handler.js';

export interface SendOptions {
  /** True if `send` ends the response; false if the caller does. */
  readonly isLast: boolean;
  readonly monotonicMs: () => number;
}

export interface Sent {
  /** Body bytes. */
  readonly bytes: number;
  /** When the headers were written, by `monotonicMs`. */
  readonly firstByteMs: number;
}

/**
 * Sends a response. If `isLast` is false it is not ended, because the caller may have to drain the request first.
 *
 * @throws whatever the stream throws before its first buffer (nothing is sent then), ClientDisconnected
 */
export async function send(
  response: ServerResponse,
  answer: S3Response,
  headers: Record<string, string>,
  options: SendOptions,
): Promise<Sent> {
  const { body } = answer;
  const { isLast } = options;
  if (body === undefined) {
    // A 204 or 304 must not get a length of 0. The response to a HEAD keeps the length that its handler has set.
    if (answer.status !== 204 && answer.status !== 304 && headers['Content-Length'] === undefined)
      headers['Content-Length'] = '0';
    response.writeHead(answer.status, headers);
    if (isLast) response.end();
    else response.flushHeaders();
    return { bytes: 0, firstByteMs: options.monotonicMs() };
  }
  if (typeof body === 'string' || body instanceof Uint8Array) {
    const bytes = typeof body === 'string' ? Buffer.byteLength(body) : body.length;
    headers['Content-Length'] = String(bytes);
    response.writeHead(answer.status, headers);
    if (isLast) endResponse(response, body);
    else response.write(body);
    return { bytes, firstByteMs: options.monotonicMs() };
  }
  return sendStream(response, answer.status, headers, body, options);
}

async function sendStream(
  response: ServerResponse,
  status: number,
  headers: Record<string, string>,
  body: StreamedBody,
  options: SendOptions,
): Promise<Sent> {
  const iterator = body.stream[Symbol.asyncIterator]();
  try {
    // Until the first buffer arrives, a failure can still be sent with its own status.
    let step = await iterator.next();
    if (body.length === undefined) return await sendOpenEnd(response, status, headers, { iterator, step }, options);
    headers['Content-Length'] = String(body.length);
    response.writeHead(status, headers);
    const firstByteMs = options.monotonicMs();
    let sent = 0;
    while (!step.done) {
      const piece = step.value;
      sent += piece.length;
      if (sent > body.length) break;
      const isFinal = sent === body.length;
      await flushResponse(response, piece, options.isLast && isFinal);
      if (isFinal) break;
      step = await iterator.next();
    }
    if (sent !== body.length) throw new Error(`the store returned ${sent} of ${body.length} bytes`);
    return { bytes: sent, firstByteMs };
  } finally {
    await iterator.return?.();
  }
}

/**
 * Sends a body of unknown length. Node.js uses chunked transfer encoding, whose last chunk marks the body as complete.
 */
async function sendOpenEnd(
  response: ServerResponse,
  status: number,
  headers: Record<string, string>,
  body: { readonly iterator: AsyncIterator<Uint8Array>; readonly step: IteratorResult<Uint8Array> },
  options: SendOptions,
): Promise<Sent> {
  response.writeHead(status, headers);
  const firstByteMs = options.monotonicMs();
  let bytes = 0;
  for (let { step } = body; step.done !== true; step = await body.iterator.next()) {
    bytes += step.value.length;
    await flushResponse(response, step.value, false);
  }
  if (options.isLast) response.end();
  return { bytes, firstByteMs };
}
