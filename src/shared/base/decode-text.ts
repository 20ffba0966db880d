/**
 * Decodes a text file as editors save it: UTF-8 with or without a byte-order mark (BOM), or UTF-16, as on Windows.
 * UTF-16 is detected by its BOM, or by the zero byte in the first character if that is ASCII. Libraries detect only the
 * BOM, but the mts manual promises to read UTF-16 in general, and `iconv -t UTF-16LE` writes no BOM.
 */
export function decodeText(bytes: Uint8Array, options: { readonly fatal?: boolean } = {}): string {
  const [first, second] = bytes;
  const isBigEndian = (first === 0xfe && second === 0xff) || (first === 0 && second !== 0);
  const isLittleEndian = (first === 0xff && second === 0xfe) || (second === 0 && first !== 0);
  const encoding = isBigEndian ? 'utf-16be' : isLittleEndian ? 'utf-16le' : 'utf-8';
  return new TextDecoder(encoding, options).decode(bytes);
}
