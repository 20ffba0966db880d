/**
 * RFC 2047 encoding of non-ASCII header text, as S3 returns user metadata ("Working with object metadata" in the S3
 * user guide). The output matches MinIO's exactly: most clients pass it on undecoded, and applications compare it.
 */

const PLAIN = /^[\t\u0020-\u007e]*$/;
/** Maximum length of an encoded word, including its delimiters. */
const WORD_LENGTH_MAX = 75;
const FRAME_LENGTH = '=?UTF-8?q?'.length + '?='.length;
/** A text that needs encoding uses base64 (`b`) if it has one of these characters, else the `q` encoding. */
const SPECIAL = /["#$%&'(),.:;<>@[\]^`{|}~]/;

/** The text itself if it is printable ASCII, else encoded words separated by spaces. */
export function encodeWords(text: string): string {
  if (PLAIN.test(text)) return text;
  return SPECIAL.test(text)
    ? words(text, 'b', (piece) => Buffer.from(piece).toString('base64'))
    : words(text, 'q', quote);
}

/** Never splits a character, so that each word can be decoded on its own. */
function words(text: string, letter: 'q' | 'b', encode: (piece: string) => string): string {
  const found: string[] = [];
  let piece = '';
  for (const character of text) {
    if (encode(piece + character).length > WORD_LENGTH_MAX - FRAME_LENGTH) {
      found.push(encode(piece));
      piece = '';
    }
    piece += character;
  }
  return [...found, encode(piece)].map((word) => `=?UTF-8?${letter}?${word}?=`).join(' ');
}

function quote(piece: string): string {
  let quoted = '';
  for (const byte of Buffer.from(piece)) {
    const character = String.fromCharCode(byte);
    if (/[!-<>@-^`-~]/.test(character)) quoted += character;
    else quoted += character === ' ' ? '_' : `=${byte.toString(16).toUpperCase().padStart(2, '0')}`;
  }
  return quoted;
}
