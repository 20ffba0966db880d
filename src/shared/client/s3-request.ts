/** The requests and responses of the S3 connection. */
import type { IncomingHttpHeaders } from 'node:http';
import type { Readable } from 'node:stream';

import type { Query } from './sign.js';

/**
 * A request body: bytes, or a stream that can be opened again for another attempt. `sizeBytes` is exact. `isFast` says
 * that the stream never keeps the connection waiting for data, so a chunk-signed (`aws-chunked`) upload can use large
 * chunks. The stream may reuse a buffer once the next is requested. The connection closes the stream when the request
 * fails.
 *
 * If the server requires a checksum, the data is read a second time. `read` is used for that if given, so that the
 * progress count or rate limit of `open` does not apply twice.
 */
export type S3Body =
  | Uint8Array
  | {
      readonly sizeBytes: number;
      open(): AsyncIterable<Uint8Array>;
      read?(): AsyncIterable<Uint8Array>;
      readonly isFast?: boolean;
      /** Sign the chunks also over TLS. Over plain HTTP, they are always signed. */
      readonly isSigned?: boolean;
    };

export interface S3Request {
  readonly method: 'GET' | 'HEAD' | 'PUT' | 'POST' | 'DELETE';
  readonly bucket?: string | undefined;
  readonly key?: string | undefined;
  readonly query?: Query | undefined;
  /** Lower-case names; an undefined value is left out. */
  readonly headers?: Readonly<Record<string, string | undefined>> | undefined;
  readonly body?: S3Body | undefined;
  readonly signal?: AbortSignal | undefined;
  /** Path on the server instead of bucket and key; health checks (`/minio/health/...`) and metrics are sent unsigned. */
  readonly plainPath?: string | undefined;
  /**
   * The maximum number of attempts; 1 disables retries. If it is set, the request fails after these attempts instead of
   * waiting for an unreachable server to come back.
   */
  readonly attempts?: number | undefined;
  /** The server copies data before it responds, so a long silence is not a failure. */
  readonly isSlow?: boolean | undefined;
  /** Keeps a service from decompressing an object that is stored with `Content-Encoding: gzip`. */
  readonly acceptsGzip?: boolean | undefined;
  /**
   * Reads the response on a connection for large downloads, which saves CPU time but may have to be opened first. The
   * body of a successful response must then be read with `chunksOf` from body.ts.
   */
  readonly isLargeDownload?: boolean | undefined;
}

export interface S3ClientResponse<Body extends Readable = Readable> {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  readonly body: Body;
}
