/** The latest lines of a stream of the admin API. */
import { useEffect, useRef, useState } from 'preact/hooks';
import { stream } from '../base/admin.js';
import { CallError } from '../base/http.js';

const SHOWN_MAX = 300;
/** New events are drawn in batches at this interval, because a busy server sends them faster than a page can render. */
const DRAWN_EVERY_MS = 250;
const AGAIN_MS = 2000;

/** Newest first. Reconnects whenever the stream ends or breaks, unless the server responds with a client error. */
export function useLines<T>(
  name: string,
  query: Readonly<Record<string, string>>,
  isPaused: boolean,
): { readonly lines: readonly T[]; readonly error: Error | undefined } {
  const [lines, setLines] = useState<readonly T[]>([]);
  const [error, setError] = useState<Error>();
  const shown = useRef(lines);
  shown.current = lines;
  useEffect(() => {
    if (isPaused) return undefined;
    const closed = new AbortController();
    const waiting: T[] = [];
    const listen = async (): Promise<void> => {
      // The `log` stream starts each connection by sending its recent lines again. Skip the lines already received.
      const known = new Set([...shown.current, ...waiting].map((line) => JSON.stringify(line)));
      for await (const line of stream<T>(name, query, closed.signal, () => setError(undefined)))
        if (!known.has(JSON.stringify(line))) waiting.push(line);
    };
    const keepListening = async (): Promise<void> => {
      while (!closed.signal.aborted) {
        try {
          await listen();
        } catch (reason) {
          // Only a CallError (an error response) is shown here. Any other error is a broken connection: the next
          // attempt then waits until the server is reachable, and the console shows its own warning meanwhile.
          if (reason instanceof CallError) setError(reason);
          if (reason instanceof CallError && reason.status < 500) return;
        }
        await new Promise((resolve) => setTimeout(resolve, AGAIN_MS));
      }
    };
    void keepListening();
    const timer = setInterval(() => {
      if (waiting.length === 0) return;
      const fresh = waiting.splice(0).reverse();
      setLines((before) => [...fresh, ...before].slice(0, SHOWN_MAX));
    }, DRAWN_EVERY_MS);
    return () => {
      closed.abort();
      clearInterval(timer);
    };
  }, [name, JSON.stringify(query), isPaused]);
  return { lines, error };
}
