/**
 * Keeps a connection active while a response takes long, so that the client's read timeout does not expire. Unlike an
 * early 200 followed by whitespace, `100 Continue` leaves the status open, and clients of PutObject read only the status.
 */
import type { IncomingMessage, ServerResponse } from 'node:http';

const INTERVAL_MS = 2000;

/**
 * RFC 9110 requires every client to skip interim responses, but Go before 1.24 fails at the sixth, OkHttp 4 at the second,
 * and undici at the first. So a client that names itself gets them only if its HTTP library is known to skip them all.
 */
const TOLERANT_AGENT = /^$|\b(?:botocore|boto3|aws-cli|minio-py|python-requests|python-urllib3?|curl|aws-sdk-js)\//i;
/** A proxy may take an interim response for the final one. */
const PROXY_HEADERS = ['via', 'forwarded', 'x-forwarded-for', 'x-forwarded-proto', 'x-forwarded-host', 'x-real-ip'];

function skipsInterimResponses({ httpVersion, headers }: IncomingMessage): boolean {
  return (
    httpVersion === '1.1' &&
    TOLERANT_AGENT.test(headers['user-agent'] ?? '') &&
    PROXY_HEADERS.every((name) => headers[name] === undefined)
  );
}

/** Call it once the body of the request has been read. `work` must not begin the response. */
export async function withInterimResponses<T>(
  { message, response }: { readonly message: IncomingMessage; readonly response: ServerResponse },
  work: () => Promise<T>,
): Promise<T> {
  if (!skipsInterimResponses(message)) return work();
  const timer = setInterval(() => response.writeContinue(), INTERVAL_MS);
  try {
    return await work();
  } finally {
    clearInterval(timer);
  }
}
