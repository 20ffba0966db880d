/**
 * Amazon S3 requires a checksum for every upload to a bucket with a default retention, and for most configuration
 * requests. A checksum costs an extra read of the data, so the client adds one only after the server has refused a
 * request to that bucket for lacking it.
 */
import { createHash } from 'node:crypto';
import type { S3Error } from './errors.js';

type Chunks = AsyncIterable<Uint8Array>;

export const isChecksumRequired = ({ status, code, message }: S3Error): boolean =>
  status === 400 &&
  (code === 'MissingContentMD5' || /content-md5|object lock.*checksum|checksum.*(required|object lock)/i.test(message));

/** The value of a Content-MD5 header. */
export async function contentMd5(
  body: Uint8Array | { open(): Chunks; read?(): Chunks },
  signal: AbortSignal | undefined,
): Promise<string> {
  const md5 = createHash('md5');
  for await (const chunk of body instanceof Uint8Array ? [body] : (body.read?.() ?? body.open())) {
    signal?.throwIfAborted();
    md5.update(chunk);
  }
  return md5.digest('base64');
}
