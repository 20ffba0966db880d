/** Writes the bodies of responses that can be large. */
import type { ServerResponse } from 'node:http';

/** The client disconnected before the response was complete, so nothing more can be sent. */
export class ClientDisconnected extends Error {
  override readonly name = 'ClientDisconnected';
}

/**
 * Like `response.end`, for use after `writeHead`, but works around a bug in Node.js. If a request arrives on a TLS
 * socket that has not yet emitted `drain` for the previous response, Node.js pauses its parser and then fails on the
 * request's body. The last byte of a large response is therefore sent only after the other bytes were written, so that
 * the client cannot send its next request before the socket has drained.
 */
export function endResponse(response: ServerResponse, body: Uint8Array | string = '', onSent?: () => void): void {
  const { socket } = response;
  const mustDrain =
    socket !== null &&
    'encrypted' in socket &&
    // Compare with a quarter of the socket's buffer, because the headers may take the rest.
    (socket.writableNeedDrain || response.writableLength + Buffer.byteLength(body) > socket.writableHighWaterMark / 4);
  if (!mustDrain) return void response.end(body, onSent);
  const bytes = typeof body === 'string' ? Buffer.from(body) : body;
  response.write(bytes.subarray(0, -1), (error) => {
    if (error) response.destroy();
    else response.end(bytes.subarray(-1), onSent);
  });
}

/** Resolves when the kernel has the bytes: only then may their buffer be used again. Throws ClientDisconnected. */
export function flushResponse(response: ServerResponse, bytes: Uint8Array, isEnd: boolean): Promise<void> {
  return new Promise((resolve, reject) => {
    if (response.destroyed || response.socket === null) {
      reject(new ClientDisconnected());
      return;
    }
    const onClose = (): void => reject(new ClientDisconnected());
    response.once('close', onClose);
    const onFlushed = (error?: Error | null): void => {
      response.off('close', onClose);
      if (error) reject(new ClientDisconnected());
      else resolve();
    };
    if (isEnd) endResponse(response, bytes, onFlushed);
    else response.write(bytes, onFlushed);
  });
}
