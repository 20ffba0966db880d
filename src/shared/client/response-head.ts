/** Tolerates response headers that a proxy has repeated, as Go's HTTP client does. */
import type { IncomingMessage } from 'node:http';
import type { Socket } from 'node:net';
import { rewriteResponseHead } from '../platform/index.js';

/** Go's limit for the size of response headers. Metadata and a proxy's cookies can exceed Node.js's 16 KiB. */
export const HEAD_BYTES_MAX = 10 * 1024 * 1024;

/** Headers that have commas in every response, and whose repetition is harmless. */
const WITH_COMMAS = new Set(['date', 'last-modified', 'vary']);

/**
 * Reduces a header that is repeated with the same value to that one value. Node.js joins repeated values with commas,
 * which would corrupt a version ID or a checksum.
 */
export function dropRepeatedValues({ headers, rawHeaders }: IncomingMessage): void {
  const names = Object.keys(headers);
  if (rawHeaders.length === 2 * names.length) return;
  if (!names.some((name) => headers[name]?.includes(', ') === true && !WITH_COMMAS.has(name))) return;
  const values = new Map<string, Set<string>>();
  for (let at = 0; at < rawHeaders.length; at += 2) {
    const name = (rawHeaders[at] ?? '').toLowerCase();
    values.set(name, (values.get(name) ?? new Set<string>()).add(rawHeaders[at + 1] ?? ''));
  }
  for (const [name, [first, second]] of values)
    if (second === undefined && typeof headers[name] === 'string') headers[name] = first;
}

/** True if the parser of Node.js refused the headers that delimit the body. */
export const isFramingError = (error: unknown): boolean =>
  /^HPE_\w+_(?:CONTENT_LENGTH|TRANSFER_ENCODING)$/.test(String((error as { readonly code?: unknown }).code));

/**
 * Removes duplicate Content-Length and Transfer-Encoding lines, and any Content-Length of a chunked response. Otherwise
 * Content-Length lines with different values remain, so that the parser of Node.js refuses the response.
 */
function withSingleFraming(head: string): string {
  const isChunked = /^transfer-encoding:\s*chunked\s*$/im.test(head);
  const seen = new Set<string>();
  return head.replace(/^(content-length|transfer-encoding):(.*)\r\n/gim, (line, name: string, value: string) => {
    const field = `${name}:${value.trim()}`.toLowerCase();
    if (seen.has(field) || (isChunked && field.startsWith('content-length'))) return '';
    seen.add(field);
    return line;
  });
}

/** Corrects the framing headers of the next response before the parser sees them. Node.js has no option for this. */
export function repairFraming(socket: Socket): void {
  rewriteResponseHead(socket, HEAD_BYTES_MAX, withSingleFraming);
}
