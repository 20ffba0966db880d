/** Generates random access keys and secret keys with MinIO's character sets. */
import { randomBytes } from 'node:crypto';

const LETTERS = 'ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789';

export function newAccessKey(): string {
  // With 36 characters, bytes from 252 up would bias the result toward the first ones.
  const bytes = [...randomBytes(80)].filter((byte) => byte < 252).slice(0, 20);
  return bytes.map((byte) => LETTERS[byte % LETTERS.length]).join('');
}

/** 40 characters. */
export const newSecretKey = (): string => randomBytes(30).toString('base64').replaceAll('/', '+');
