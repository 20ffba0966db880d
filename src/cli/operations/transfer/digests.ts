/** Digests of whole bodies. The WebAssembly behind `body-digest.ts` is compiled only when a transfer needs it. */
import { hash } from 'node:crypto';
import { crc32 } from 'node:zlib';
import type { DigestName } from '../../../shared/hash/index.js';

/** The digest of all chunks, in hex. A chunk's memory may be reused once the next one is requested. */
export async function digestOf(
  name: DigestName,
  chunks: AsyncIterable<Uint8Array> | Iterable<Uint8Array>,
): Promise<string> {
  const { inlineDigestOf } = await import('./body-digest.js');
  return inlineDigestOf(name, chunks);
}

/** The digest of a small body, in hex. */
export function digestOfBytes(name: DigestName, bytes: Uint8Array): string | Promise<string> {
  if (name === 'crc32') return crc32(bytes).toString(16).padStart(8, '0');
  return name.startsWith('crc') ? digestOf(name, [bytes]) : hash(name, bytes);
}
