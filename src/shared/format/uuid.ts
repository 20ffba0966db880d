/** Converts UUIDs between their stored form (16 bytes) and their text form (36 characters, lower case). */
import { corrupt } from './corrupt.js';
import { NULL_VERSION_ID } from './model.js';

const TEXT = /^[0-9a-f]{8}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{12}$/i;

/** True for the usual text form of a UUID, in either case. */
export function isUuid(text: string): boolean {
  return text.length === 36 && TEXT.test(text);
}

/** 16 bytes from the text form. Throws metadata-corrupt for anything else. */
export function uuidBytes(text: string): Uint8Array {
  if (!isUuid(text)) throw corrupt(`"${text.slice(0, 50)}" is not a UUID`);
  return Buffer.from(text.replaceAll('-', ''), 'hex');
}

/** Scratch buffer for building each UUID as one flat string, because thousands are held at a time. */
const offsets = Buffer.from('00000000-0000-0000-0000-000000000000');
const DASH = 0x2d;
const DIGITS = Buffer.from('0123456789abcdef');

/** Lower-case text form of the 16 bytes at `offset`. */
export function uuidText(bytes: Uint8Array, offset = 0): string {
  let at = 0;
  for (let i = offset; i < offset + 16; i++) {
    if (offsets[at] === DASH) at++;
    const byte = bytes[i] ?? 0;
    offsets[at++] = DIGITS[byte >> 4] ?? 0;
    offsets[at++] = DIGITS[byte & 15] ?? 0;
  }
  return offsets.toString('latin1');
}

/** A version id from its 16 bytes: all zero is the null version. */
export function versionIdText(bytes: Uint8Array, offset = 0): string {
  for (let i = offset; i < offset + 16; i++) if (bytes[i] !== 0) return uuidText(bytes, offset);
  return NULL_VERSION_ID;
}

/** The 16 bytes of a version id; zeros for the null version. */
export function versionIdBytes(versionId: string): Uint8Array {
  return versionId === NULL_VERSION_ID ? new Uint8Array(16) : uuidBytes(versionId);
}
