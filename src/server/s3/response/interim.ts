/**
 * Keeps a connection active while a response takes long, so that the client's read timeout does not expire. It sends
 * the interim response `100 Continue`, after which the final status can still be an error. An early 200 followed by
 * whitespace would not do: clients of PutObject read only the status, so they would miss an error in the body.
 *
 * OkHttp fails if it receives a second interim response. So only one is sent, and it is kept unfinished: the value of
 * its `x-mts-progress` header grows by one byte at each interval until the final response is ready.
 */
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Socket } from 'node:net';

import { isForwarded } from '../../../shared/net/index.js';

const INTERVAL_MS = 2000;
const START = 'HTTP/1.1 100 Continue\r\nx-mts-progress: ';

/**
 * The user agents that get an interim response. RFC 9110 requires every client to skip one, but undici fails, so only
 * HTTP libraries that are known to comply are listed. Go's HTTP client is left out because it would gain nothing: its
 * timeout covers the whole wait for the final response, even if bytes arrive in the meantime.
 */
const TOLERANT_AGENT =
  /^$|\b(?:botocore|boto3|aws-cli|minio-(?:py|java)|python-requests|python-urllib3?|curl|aws-sdk-js)\/|\bhttp[#/]Apache\b/i;

function skipsInterimResponse(message: IncomingMessage): boolean {
  // A proxy may take an interim response for the final one.
  return (
    message.httpVersion === '1.1' && TOLERANT_AGENT.test(message.headers['user-agent'] ?? '') && !isForwarded(message)
  );
}

/** Call it once the body of the request has been read. `work` must not begin the response. */
export async function withInterimResponse<T>(
  { message, response }: { readonly message: IncomingMessage; readonly response: ServerResponse },
  work: () => Promise<T>,
): Promise<T> {
  if (!skipsInterimResponse(message)) return work();
  let begunOn: Socket | undefined;
  const timer = setInterval(() => {
    // A pipelined request has no socket until the responses before it are complete.
    const { socket } = response;
    if (socket?.writable !== true) return;
    socket.write(begunOn === undefined ? `${START}.` : '.');
    begunOn = socket;
  }, INTERVAL_MS);
  try {
    return await work();
  } finally {
    clearInterval(timer);
    if (begunOn?.writable === true) begunOn.write('\r\n\r\n');
  }
}
