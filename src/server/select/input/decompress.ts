import { pipeline, Readable } from 'node:stream';
import { createGunzip } from 'node:zlib';
import { invalidData } from '../errors.js';
import type { Compression } from '../request.js';

export async function* decompress(
  chunks: AsyncIterable<Uint8Array>,
  compression: Compression,
): AsyncGenerator<Uint8Array, void> {
  if (compression === 'NONE') yield* chunks;
  else if (compression === 'GZIP') yield* gunzip(chunks);
  else yield* (await import('./bzip2.js')).bunzip2(chunks);
}

async function* gunzip(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array, void> {
  const output = createGunzip({ chunkSize: 256 * 1024 });
  // A failure of either stream destroys the output, and reading the output reports it.
  pipeline(Readable.from(chunks, { objectMode: false }), output, () => undefined);
  try {
    yield* output;
  } catch (error) {
    if (error instanceof Error && 'code' in error && String(error.code).startsWith('Z_'))
      invalidData(`The object is not valid gzip data: ${error.message}`);
    throw error;
  }
}
