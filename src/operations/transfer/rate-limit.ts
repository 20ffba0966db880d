/** The bandwidth limits of the command line. */
import { RateLimit } from '../../client/index.js';
import { parseSize } from './parts.js';

export { RateLimit };

/** Parses a limit such as `10MiB`. Returns undefined for no limit. */
export function parseRateLimit(text: string | undefined, flag: string): RateLimit | undefined {
  if (text === undefined || text === '') return undefined;
  const bytesPerSecond = parseSize(text.replace(/\/s$/, ''), flag);
  return bytesPerSecond > 0 ? new RateLimit(bytesPerSecond) : undefined;
}
