/** Requests that the checks share. */
import { TLSSocket } from 'node:tls';
import type { S3 } from '../client/index.js';

const REQUESTS_AT_ONCE = 16;

/** Results in order. Stops at the first failure. */
export async function mapLimited<T, R>(
  items: readonly T[],
  signal: AbortSignal,
  work: (item: T) => Promise<R>,
): Promise<R[]> {
  const results: R[] = [];
  for (let start = 0; start < items.length; start += REQUESTS_AT_ONCE) {
    signal.throwIfAborted();
    results.push(...(await Promise.all(items.slice(start, start + REQUESTS_AT_ONCE).map(work))));
  }
  return results;
}

export interface Probe {
  /** The server's clock minus ours; undefined without a Date header. */
  readonly offsetMs: number | undefined;
  readonly durationMs: number;
  /** undefined without TLS. */
  readonly certificateExpiresMs: number | undefined;
  /** The server listens, but still waits for other nodes or drives. */
  readonly isStarting: boolean;
}

/**
 * An unsigned request, which works whatever the clocks say. It must be the first on its transport, because a resumed
 * TLS session has no certificate. Throws a ConnectionError.
 */
export async function probe({ alias, transport }: S3, signal: AbortSignal): Promise<Probe> {
  const origin = new URL(alias.url);
  const startedMs = Date.now();
  const target = { origin, path: '/minio/health/live' };
  const { headers, body } = await transport.send({ method: 'GET', target, headers: { host: origin.host }, signal });
  const durationMs = Date.now() - startedMs;
  const validTo = body.socket instanceof TLSSocket ? body.socket.getPeerX509Certificate()?.validTo : undefined;
  body.resume();
  const serverMs = Date.parse(headers.date ?? '');
  return {
    offsetMs: Number.isNaN(serverMs) ? undefined : serverMs - startedMs,
    durationMs,
    certificateExpiresMs: validTo === undefined ? undefined : Date.parse(validTo),
    isStarting: headers['x-minio-server-status'] !== undefined,
  };
}
