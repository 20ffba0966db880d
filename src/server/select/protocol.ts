/** The messages between the server and a query thread. Each query has its own channel, so none outlives its query. */
import type { MessagePort } from 'node:worker_threads';
import type { SelectErrorCode } from './errors.js';
import type { SelectRequest } from './request.js';

/** Sent to the thread itself; all other messages use `port`. */
export interface Job {
  readonly request: SelectRequest;
  readonly size: number;
  readonly port: MessagePort;
  /**
   * The bytes of memory that the query may use, in shared memory. The thread blocks until the server has raised them.
   */
  readonly grant: BigInt64Array;
  /** The most resident memory that the whole process may use. A query that would exceed it is refused. */
  readonly residentBytesMax: number;
}

export type ThreadMessage =
  /** Ends the previous read. */
  | { readonly kind: 'open'; readonly start: number; readonly length: number }
  /** Asks for the next chunk of the open read. Each pull gets one reply, in order. */
  | { readonly kind: 'pull' }
  /** The thread sends no further result until this one is acknowledged. */
  | { readonly kind: 'result'; readonly bytes: Uint8Array; readonly processedBytes: number; readonly isLast: boolean }
  /** Asks for this much memory in all. */
  | { readonly kind: 'grow'; readonly bytes: number }
  | { readonly kind: 'refusal'; readonly code: SelectErrorCode; readonly message: string };

export type ServerMessage =
  /** undefined at the end of the read. */
  { readonly kind: 'chunk'; readonly bytes: Uint8Array | undefined } | { readonly kind: 'acknowledge' };
