/** Which failures are worth another attempt, and how long to wait before it. */

export interface Backoff {
  readonly firstMs: number;
  readonly maxMs: number;
}

/** The delay after the given number of consecutive failures, counted from 1. It doubles up to the maximum. */
export const backoffMs = (failures: number, { firstMs, maxMs }: Backoff): number =>
  Math.min(firstMs * 2 ** (failures - 1), maxMs);

/** Shortens a delay by up to half, so that clients that failed together do not return together. */
export const withJitter = (delayMs: number, fraction: number): number => delayMs * (0.5 + fraction / 2);

/** 499 and 520 come from proxies, when they close a request or get no valid response from the server behind them. */
const TRANSIENT_STATUSES: ReadonlySet<unknown> = new Set([408, 429, 499, 500, 502, 503, 504, 520]);

/**
 * The network and S3 error codes that are worth a retry. The S3 codes are needed because S3 can send them with a status
 * that is not retried otherwise: 400, 409, or in the body of a 200 response.
 */
const TRANSIENT_CODES: ReadonlyMap<unknown, 'unreachable' | 'interrupted' | 'other'> = new Map([
  ['ECONNREFUSED', 'unreachable'],
  ['EHOSTUNREACH', 'unreachable'],
  ['ENETUNREACH', 'unreachable'],
  ['ENETDOWN', 'unreachable'],
  ['ECONNRESET', 'interrupted'],
  ['ECONNABORTED', 'interrupted'],
  ['EPIPE', 'interrupted'],
  ['UND_ERR_SOCKET', 'interrupted'],
  ['HPE_INVALID_CONSTANT', 'interrupted'],
  ['ERR_STREAM_PREMATURE_CLOSE', 'interrupted'],
  ['ETIMEDOUT', 'other'],
  ['EAI_AGAIN', 'other'],
  ['BadDigest', 'other'],
  ['IncompleteBody', 'other'],
  ['RequestTimeout', 'other'],
  ['RequestTimeoutException', 'other'],
  ['RequestLimitExceeded', 'other'],
  ['RequestThrottled', 'other'],
  ['SlowDown', 'other'],
  ['Throttling', 'other'],
  ['ThrottlingException', 'other'],
  ['OperationAborted', 'other'],
  ['ConditionalRequestConflict', 'other'],
] as const);

export const isTransientStatus = (status: unknown): boolean => TRANSIENT_STATUSES.has(status);
export const isTransientCode = (code: unknown): boolean => TRANSIENT_CODES.has(code);

/** No connection could be opened. */
export const isUnreachableCode = (code: unknown): boolean => TRANSIENT_CODES.get(code) === 'unreachable';

/** The connection was closed before a complete response. */
export const isInterruptedCode = (code: unknown): boolean => TRANSIENT_CODES.get(code) === 'interrupted';

/**
 * True if the HTTP status and S3 error code mean that the server rejected this particular request. False if they mean
 * that the server is unavailable, overloaded or full.
 */
export const isRejectionStatus = (status: number, code?: unknown): boolean =>
  status === 501 || (status < 500 && !isTransientStatus(status) && !isTransientCode(code));
