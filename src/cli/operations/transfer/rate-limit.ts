/** The bandwidth limits of the command line. */
import { parseSize } from '../../../shared/base/index.js';
import { RateLimit } from '../../../shared/client/index.js';

export { RateLimit };

/** Parses a limit such as `10MiB`. Returns undefined for no limit. */
export function parseRateLimit(text: string | undefined, flag: string): RateLimit | undefined {
  if (text === undefined || text === '') return undefined;
  const bytesPerSecond = parseSize(text.replace(/\/s$/, ''), flag);
  return bytesPerSecond > 0 ? new RateLimit(bytesPerSecond) : undefined;
}

/** Under a rate limit, larger chunks would move in bursts. */
const LIMITED_CHUNK_BYTES = 64 * 1024;

/** Passes the chunks on at the rate of `limit`, if there is one. */
export const throttled = (
  chunks: AsyncIterable<Uint8Array>,
  limit: RateLimit | undefined,
  signal: AbortSignal,
): AsyncIterable<Uint8Array> => (limit === undefined ? chunks : paced(chunks, limit, signal));

async function* paced(
  chunks: AsyncIterable<Uint8Array>,
  limit: RateLimit,
  signal: AbortSignal,
): AsyncGenerator<Uint8Array> {
  for await (const chunk of chunks) {
    for (let at = 0; at < chunk.length; at += LIMITED_CHUNK_BYTES) {
      const piece = chunk.subarray(at, at + LIMITED_CHUNK_BYTES);
      await limit.take(piece.length, signal);
      yield piece;
    }
  }
}
