/** The destination to which an object version is sent, and the headers and request helper for writing to it. */
import type { IncomingHttpHeaders } from 'node:http';
import { readText } from '../body.js';
import type { S3 } from '../s3.js';
import type { S3Request } from '../s3-request.js';

export interface Destination {
  readonly s3: S3;
  readonly bucket: string;
  /** The default is the version's own key. */
  readonly key?: string | undefined;
  /**
   * `replica`: MinIO's replication; the version keeps its ID, time and ETag, and gets the status REPLICA.
   * `copy`: the same without that status. `plain`: ordinary S3 requests; the server assigns ID and time.
   */
  readonly protocol: 'replica' | 'copy' | 'plain';
  /** With `copy`: the server assigns the version ID. */
  readonly assignsVersionId?: boolean | undefined;
  /** With `plain`: the server supports additional checksums. */
  readonly acceptsChecksums?: boolean | undefined;
  /** The default is the version's own. */
  readonly storageClass?: string | undefined;
  /** Extra headers for every write. They are ignored with the protocol `plain`. */
  readonly headers?: Headers | undefined;
  /** The SSE-C headers with which the server encrypts the version. */
  readonly customerKey?: Headers | undefined;
  readonly signal: AbortSignal;
  /** Called before each piece of a body is sent; the piece waits for the result. */
  readonly onBytes?: ((count: number) => Promise<void> | undefined) | undefined;
  /** Gives a PUT the client's default number of retries, even though a retry can create a second version. */
  readonly isRetried?: boolean | undefined;
  /** Streams bodies in small pieces, even for small objects, so that `onBytes` can keep the rate even. */
  readonly isThrottled?: boolean | undefined;
}

export interface Outcome {
  /** False where the destination had the version already. */
  readonly wasSent: boolean;
  /** The version's ID on the destination; undefined if the response has none. */
  readonly versionId: string | undefined;
}

export type Headers = Record<string, string | undefined>;

/** The headers that every write of a protocol has. */
export function protocolHeaders({ protocol, headers }: Destination): Headers {
  if (protocol === 'plain') return {};
  const status = protocol === 'replica' ? 'REPLICA' : undefined;
  return { ...headers, 'x-minio-source-replication-request': 'true', 'x-amz-replication-status': status };
}

/** The headers that make the destination keep a version's modification time (`modTime`, in RFC 3339) and ETag. */
export function originHeaders({ protocol }: Pick<Destination, 'protocol'>, modTime: string, etag = ''): Headers {
  return protocol === 'plain' ? {} : { 'x-minio-source-mtime': modTime, 'x-minio-source-etag': etag || undefined };
}

/**
 * Sends a request, reads the response and returns its headers. By default a failed request is retried once, because the
 * server may have closed a kept-alive connection.
 */
export async function exchange(
  { s3, bucket, key, signal }: Destination,
  ownKey: string,
  request: Omit<S3Request, 'bucket' | 'key' | 'signal'>,
): Promise<IncomingHttpHeaders> {
  const { headers, body } = await s3.request({ attempts: 2, ...request, bucket, key: key ?? ownKey, signal });
  // CopyObject can report an error in the body of a 200 response.
  const failure = /<Error>.*?<Code>(\w+)</s.exec(await readText(body));
  if (failure !== null) throw new Error(`the request failed with ${failure[1]}`);
  return headers;
}

/** The version cannot be sent as it is; repeating the attempt does not help. */
export class TransferRefusal extends Error {
  override readonly name = 'TransferRefusal';
}
