/** The settings, requests and responses of the transport. */
import type { IncomingHttpHeaders, IncomingMessage } from 'node:http';
import type { Duplex } from 'node:stream';

/** Connection settings from the global flags. */
export interface ConnectionOptions {
  /** Accept any certificate. */
  readonly insecure?: boolean;
  /** `host[:port]` -> address, from `--resolve`. */
  readonly resolve?: ReadonlyMap<string, string>;
  /** Sent with every request, from `--custom-header`. */
  readonly customHeaders?: Readonly<Record<string, string>>;
  /** Directories with certs/CAs, whose CAs are trusted in addition to Node's and the system's. */
  readonly settingsFolders?: readonly string[];
  /** Additional CA certificates, as PEM. */
  readonly authorities?: readonly string[];
  /** Opens the connection for each request, in place of the network. */
  readonly createConnection?: () => Duplex;
  /** A request fails if the server stays silent for this long. Overrides the default timeout. */
  readonly idleTimeoutMs?: number | undefined;
  /** Like `idleTimeoutMs`, for requests with `isSlow`, such as those that make the server copy or assemble data. */
  readonly slowTimeoutMs?: number | undefined;
  /** Includes the TLS handshake. For this timeout and the two above, 0 means no limit. */
  readonly connectTimeoutMs?: number | undefined;
  /** Receives the lines of the `--debug` trace. */
  readonly trace?: (text: string) => void;
}

/**
 * The path is kept separate, as signed, because URL normalizes "." and ".." segments (even encoded) that keys may
 * contain.
 */
export interface HttpTarget {
  readonly origin: URL;
  /** Path and query, encoded, beginning with `/`. */
  readonly path: string;
}

export interface HttpRequest {
  readonly method: string;
  readonly target: HttpTarget;
  readonly headers: Readonly<Record<string, string>>;
  /** The next chunk is requested once the previous one is sent, so the source may reuse its memory. */
  readonly body?: Uint8Array | AsyncIterable<Uint8Array> | undefined;
  readonly signal?: AbortSignal | undefined;
  /** The server may take a long time to respond. */
  readonly isSlow?: boolean | undefined;
  /**
   * Reads the response into reused buffers, which saves CPU time but may need a new connection. The body of a
   * successful response must then be read with `chunksOf` (body.ts).
   */
  readonly isLargeDownload?: boolean | undefined;
  /** Lets the server refuse the request before the body is sent. */
  readonly expectsContinue?: boolean;
}

export interface HttpResponse {
  readonly status: number;
  readonly statusText: string;
  readonly headers: IncomingHttpHeaders;
  readonly body: IncomingMessage;
}
