/** Decodes header values to the text that the uploader wrote. */

/**
 * Matches an RFC 2047 encoded word, such as `=?UTF-8?B?w6Q=?=`. S3 returns non-ASCII user metadata in this form. The
 * match includes any whitespace up to a following encoded word, because that whitespace is not part of the text.
 */
const ENCODED_WORD = /=\?utf-8\?([bq])\?([^?\s]*)\?=(?:\s+(?==\?))?/gi;

/** Returns the value unchanged if it is not valid UTF-8. */
export function decodeHeader(value: string): string {
  try {
    // Browsers decode headers as Latin-1, so each character is one byte.
    const bytes = value.replace(ENCODED_WORD, (_, encoding: string, text: string) =>
      encoding.toLowerCase() === 'b' ? atob(text) : unquote(text),
    );
    return new TextDecoder('utf-8', { fatal: true }).decode(Uint8Array.from(bytes, (byte) => byte.charCodeAt(0)));
  } catch {
    return value;
  }
}

const unquote = (text: string): string =>
  text.replaceAll('_', ' ').replace(/=([\da-f]{2})/gi, (_, hex: string) => String.fromCharCode(parseInt(hex, 16)));
