/** Streams a response that takes long to produce as JSON lines. */
import { setMaxListeners } from 'node:events';
import { pause } from '../../shared/base/index.js';
import type { AdminResponse } from './context.js';

const KEEP_ALIVE_MS = 5000;
const SLOW_CLIENT_PAUSE_MS = 20;

/** One JSON value per line, at the client's pace, with spaces that keep the connection open. */
export function jsonLines(values: (signal: AbortSignal) => AsyncIterable<object>): AdminResponse {
  return {
    contentType: 'application/json',
    async stream(write, signal) {
      // The producer may run many operations at once, each with a listener on the signal. Node.js would warn of that.
      setMaxListeners(0, signal);
      const keepAlive = setInterval(() => write(' '), KEEP_ALIVE_MS);
      try {
        for await (const value of values(signal)) {
          const line = `${JSON.stringify(value)}\n`;
          while (!signal.aborted && !write(line)) await pause(SLOW_CLIENT_PAUSE_MS, signal);
          if (signal.aborted) return;
        }
      } catch (error) {
        if (!signal.aborted) throw error;
      } finally {
        clearInterval(keepAlive);
      }
    },
  };
}
