/**
 * RFC 2047: text beyond ASCII in a header, as S3 answers it in user metadata ("Working with object metadata" of the S3 user guide).
 * Of the ways to write a text this is MinIO's, letter by letter: most clients hand it on undecoded, and programs compare it.
 */

const PLAIN = /^[\t\u0020-\u007e]*$/;
/** Of an encoded word, its frame included. */
const WORD_LENGTH_MAX = 75;
const FRAME_LENGTH = '=?UTF-8?q?'.length + '?='.length;
/** A text with one of these is written in base64, others are quoted. */
const SPECIAL = /["#$%&'(),.:;<>@[\]^`{|}~]/;

/** The text itself where it is printable ASCII, else encoded words separated by spaces. */
export function encodeWords(text: string): string {
  if (PLAIN.test(text)) return text;
  return SPECIAL.test(text)
    ? words(text, 'b', (piece) => Buffer.from(piece).toString('base64'))
    : words(text, 'q', quote);
}

/** No character is cut in two: each word can be decoded for itself. */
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
