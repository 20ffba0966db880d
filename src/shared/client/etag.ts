/**
 * Relates ETags to content. In S3, the ETag is the MD5 of a single-part object that is unencrypted or uses SSE-S3.
 * An ETag with a dash is not an MD5. Servers return such ETags for multipart objects, and MinIO with --no-compat does
 * so for other objects too.
 */
import { createHash } from 'node:crypto';
import type { IncomingHttpHeaders } from 'node:http';

const PLAIN = /^[0-9a-f]{32}$/i;

/** Returns the ETag in lower case if it is an MD5, otherwise undefined. */
export function md5OfEtag(etag: string, headers: IncomingHttpHeaders): string | undefined {
  return PLAIN.test(etag) && isEtagMd5(headers) ? etag.toLowerCase() : undefined;
}

/** False if the object uses SSE-C or SSE-KMS, whose ETags are not derived from MD5s. */
export function isEtagMd5(headers: IncomingHttpHeaders): boolean {
  const encryption = headers['x-amz-server-side-encryption'];
  const isCustomerKey = headers['x-amz-server-side-encryption-customer-algorithm'] !== undefined;
  return (encryption === undefined || encryption === 'AES256') && !isCustomerKey;
}

/** The ETag that MinIO, Amazon and most others give to a multipart object: MD5 of its parts' MD5s, and their count. */
export function compositeEtag(etags: readonly string[]): string {
  const hash = createHash('md5');
  for (const etag of etags) hash.update(Buffer.from(etag, 'hex'));
  return `${hash.digest('hex')}-${etags.length}`;
}
