/**
 * The messages between the server and a thread that runs S3 Select queries. Each query has its own message channel, so
 * a late message cannot reach the next query on the same thread.
 */
import type { MessagePort } from 'node:worker_threads';
import type { SelectErrorCode } from './errors.js';
import type { SelectRequest } from './request.js';

/** Starts a query. The server posts it directly to the worker thread; all other messages use `port`. */
export interface Job {
  readonly request: SelectRequest;
  readonly size: number;
  readonly port: MessagePort;
  /**
   * Holds one number in a SharedArrayBuffer: the bytes of memory that the query may use. To get more, the thread sends
   * `grow` and blocks until the server has raised this number.
   */
  readonly grant: BigInt64Array;
  /** The most resident memory that the whole process may use. A query that would exceed it is refused. */
  readonly residentBytesMax: number;
}

export type ThreadMessage =
  /** Starts reading this range of the object, and ends the previous read. */
  | { readonly kind: 'open'; readonly start: number; readonly length: number }
  /** Asks for the next chunk of the open read. Each pull gets one reply, in order. */
  | { readonly kind: 'pull' }
  /** The thread sends no further result until this one is acknowledged. */
  | { readonly kind: 'result'; readonly bytes: Uint8Array; readonly processedBytes: number; readonly isLast: boolean }
  /** Asks the server to raise the query's `grant` to a total of `bytes`. */
  | { readonly kind: 'grow'; readonly bytes: number }
  | { readonly kind: 'refusal'; readonly code: SelectErrorCode; readonly message: string };

export type ServerMessage =
  /** The reply to a `pull`. `bytes` is undefined at the end of the read. */
  { readonly kind: 'chunk'; readonly bytes: Uint8Array | undefined } | { readonly kind: 'acknowledge' };
