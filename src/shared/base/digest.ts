/** The SHA-256 of a stream, for comparing a copy with its source. */
import { createHash } from 'node:crypto';

export async function digestOf(stream: AsyncIterable<Uint8Array>): Promise<string> {
  const hash = createHash('sha256');
  for await (const chunk of stream) hash.update(chunk);
  return hash.digest('hex');
}
