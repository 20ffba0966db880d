/** Turns a local name that is not UTF-8 into text, in the same way for a directory walk and for a list of names. */

/** Writes each byte outside ASCII as U+FFFD and two hex digits, so that different names stay different. */
export const escapeBytes = (name: Buffer): string =>
  name.toString('latin1').replace(/[\x80-\xff]/g, (byte) => `\uFFFD${byte.charCodeAt(0).toString(16)}`);
