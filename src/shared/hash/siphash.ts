/** SipHash-2-4 with a 64-bit result, which assigns object keys to erasure sets. */
import siphash from 'siphash';
import { assert } from '../base/index.js';

/** @param key 16 bytes: k0, then k1, little endian */
export function sipHash24(key: Uint8Array, data: Uint8Array): bigint {
  assert(key.length === 16, 'a SipHash key has 16 bytes');
  const view = new DataView(key.buffer, key.byteOffset);
  const words = [0, 4, 8, 12].map((offset) => view.getUint32(offset, true));
  const { h, l } = siphash.hash(words, data);
  return (BigInt(h) << 32n) | BigInt(l);
}
