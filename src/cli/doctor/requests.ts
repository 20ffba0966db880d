/** Requests that the checks share. */
import { TLSSocket } from 'node:tls';
import { errorMessage, mapParallel } from '../../shared/base/index.js';
import { isS3Error, isUnknownAdminCall, readText, type S3 } from '../../shared/client/index.js';
import type { Finding } from './finding.js';

const REQUESTS_AT_ONCE = 16;

/** Maps the items with limited concurrency, and returns the results in their order. Stops at the first failure. */
export function mapLimited<T, R>(
  items: readonly T[],
  signal: AbortSignal,
  work: (item: T) => Promise<R>,
): Promise<R[]> {
  return mapParallel(items, REQUESTS_AT_ONCE, (item) => {
    signal.throwIfAborted();
    return work(item);
  });
}

/** A check that failed for some of its subjects, with the findings for the others. */
export class IncompleteCheck extends Error {
  constructor(
    message: string,
    readonly findings: readonly Finding[],
    cause: unknown,
  ) {
    super(message, { cause });
  }
}

/**
 * Runs `check` for every subject, such as each bucket, even if it fails or hangs for some of them. If it failed for
 * any, throws an IncompleteCheck that carries the findings for the remaining subjects.
 */
export async function checkEach(
  subjects: readonly string[],
  signal: AbortSignal,
  check: (subject: string) => Promise<Finding[]>,
): Promise<Finding[]> {
  const failures: { subject: string; error: unknown }[] = [];
  const results = await mapParallel(subjects, REQUESTS_AT_ONCE, async (subject) => {
    try {
      signal.throwIfAborted();
      return await check(subject);
    } catch (error) {
      failures.push({ subject, error });
      return [];
    }
  });
  const [first] = failures;
  if (first === undefined) return results.flat();
  const more = failures.length > 1 ? ` and ${failures.length - 1} more` : '';
  throw new IncompleteCheck(`${first.subject}${more}: ${errorMessage(first.error)}`, results.flat(), first.error);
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
 * Requests the liveness endpoint. The request is unsigned, so it also works if the clocks differ. It must be the first
 * request on its transport: later connections resume the TLS session, and then do not show the certificate. Throws a
 * ConnectionError if the server cannot be reached.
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

/**
 * Resolves to null if the server does not know the admin call. Callers treat the feature as unused, because a release
 * without the call does not have the feature either.
 */
export function orNone<T>(response: Promise<T>): Promise<T | null> {
  return response.catch((error: unknown) => {
    if (isUnknownAdminCall(error)) return null;
    throw error;
  });
}

/** Makes an admin call that only mts has. Returns undefined for MinIO and for mts releases that lack the call. */
export async function mtsReport<T>(s3: S3, name: string, signal: AbortSignal): Promise<T | undefined> {
  try {
    const { body } = await s3.request({ method: 'GET', plainPath: `/minio/admin/v3/mts/${name}`, signal });
    return JSON.parse(await readText(body)) as T;
  } catch (error) {
    const isOfKms = isS3Error(error) && error.code.startsWith('kms:');
    if (isS3Error(error) && !isOfKms && [400, 404, 426, 501].includes(error.status)) return undefined;
    throw error;
  }
}
