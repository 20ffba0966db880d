/**
 * Non-ASCII text in headers. Node maps each byte to one character. Servers accept UTF-8 and return either UTF-8 or RFC
 * 2047 encoded words, as Amazon and MinIO do for metadata.
 */
import type { IncomingHttpHeaders } from 'node:http';

/** Encodes the text so that Node sends its UTF-8 bytes, which are what was signed. */
export function toHeader(text: string): string {
  return isAscii(text) ? text : Buffer.from(text, 'utf8').toString('latin1');
}

const strict = new TextDecoder('utf-8', { fatal: true });
const WORDS = /=\?([\w-]+)\?([bq])\?([^?\s]*)\?=(?:\s+(?==\?[\w-]+\?[bq]\?[^?\s]*\?=))?/gi;

/** Decodes a header value from UTF-8 or from RFC 2047 encoded words. What cannot be decoded stays unchanged. */
export function fromHeader(value: string): string {
  if (!isAscii(value)) {
    const bytes = Buffer.from(value, 'latin1');
    try {
      return strict.decode(bytes);
    } catch {
      return value;
    }
  }
  return value.includes('=?') ? value.replace(WORDS, decodeWord) : value;
}

/** The headers of an object with its metadata as text. */
export function readableHeaders(headers: IncomingHttpHeaders): IncomingHttpHeaders {
  const readable = { ...headers };
  for (const name in headers) {
    const value = /^(?:x-(?:amz|minio)-meta|content|cache)-/.test(name) ? headers[name] : undefined;
    if (typeof value === 'string') readable[name] = fromHeader(value);
  }
  return readable;
}

function decodeWord(word: string, charset: string, encoding: string, text: string): string {
  const bytes =
    encoding.toLowerCase() === 'b'
      ? Buffer.from(text, 'base64')
      : Buffer.from(
          text
            .replaceAll('_', ' ')
            .replace(/=([0-9a-f]{2})/gi, (_all, hex: string) => String.fromCharCode(parseInt(hex, 16))),
          'latin1',
        );
  try {
    return new TextDecoder(charset, { fatal: true }).decode(bytes);
  } catch {
    return word;
  }
}

export const isAscii = (text: string): boolean => /^[\u0000-\u007f]*$/.test(text);
