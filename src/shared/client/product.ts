/** Recognizes the software of a server by its responses, also behind a reverse proxy that replaces the Server header. */
import type { IncomingHttpHeaders } from 'node:http';

/** `other` is a service that has shown itself to be none of the first three. `unknown` can be any of them. */
export type Product = 'mts' | 'minio' | 'amazon' | 'other' | 'unknown';

/** True for servers that behave as S3 documents. Other services need more checks, such as of the tags of a copy. */
export const isStandard = ({ product }: { readonly product: Product }): boolean =>
  product === 'mts' || product === 'minio' || product === 'amazon';

/**
 * An admin call that no server implements. MinIO and mts both report that even to an unsigned request, but with
 * different messages, which tells them apart.
 */
export const PROBE_PATH = '/minio/admin/v3/identify';

const DAY_MS = 24 * 3600 * 1000;

export function productOfHeaders(headers: IncomingHttpHeaders): Product {
  const text = (name: string): string => headers[name]?.toString() ?? '';
  const [server, requestId] = [text('server'), text('x-amz-request-id')];
  if ('x-mts-server' in headers || /^mts\b/.test(server)) return 'mts';
  if (/^minio/i.test(server)) return 'minio';
  if (/^AmazonS3\b/.test(server)) return 'amazon';
  if (!/^[0-9A-F]{16}$/.test(requestId)) return requestId === '' ? 'unknown' : 'other';
  if (!/^[0-9a-f]{64}$/.test(text('x-amz-id-2'))) return 'unknown';
  // MinIO's request ID is its time in nanoseconds.
  return Math.abs(Number.parseInt(requestId, 16) / 1e6 - Date.now()) < DAY_MS ? 'minio' : 'unknown';
}

/**
 * Recognizes the server by its error response to `PROBE_PATH`. The result is `unknown` for what may be a proxy's error
 * page, which says nothing about the server behind the proxy.
 */
export function productOfProbe(status: number, body: string): Product {
  if (body.includes('"XMinioAdminVersionMismatch"')) return body.includes('admin call') ? 'mts' : 'minio';
  return status < 500 && status !== 429 && /<Error[ >].*<Code>/s.test(body) ? 'other' : 'unknown';
}
