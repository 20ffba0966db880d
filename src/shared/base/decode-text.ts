/**
 * Decodes a text file as editors save it: UTF-8 with or without a byte-order mark, or UTF-16 (Windows), detected by its
 * mark or by the zero byte of an ASCII first character. The decoders of libraries detect only the mark, but the manual
 * promises UTF-16 in general, and `iconv -t UTF-16LE` writes no mark.
 */
export function decodeText(bytes: Uint8Array, options: { readonly fatal?: boolean } = {}): string {
  const [first, second] = bytes;
  const isBigEndian = (first === 0xfe && second === 0xff) || (first === 0 && second !== 0);
  const isLittleEndian = (first === 0xff && second === 0xfe) || (second === 0 && first !== 0);
  const encoding = isBigEndian ? 'utf-16be' : isLittleEndian ? 'utf-16le' : 'utf-8';
  return new TextDecoder(encoding, options).decode(bytes);
}
