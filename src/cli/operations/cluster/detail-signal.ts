/**
 * Aborts the optional admin requests that are sent in parallel with the server info request, if they cannot succeed.
 */
import type { ServerInfo } from '../../../shared/client/index.js';

/**
 * Returns a signal for the optional requests. It aborts when `signal` does, when `info` fails, or when `info` shows
 * that the server is still starting. A starting server leaves all other requests waiting, so the caller would hang.
 */
export function detailSignal(info: Promise<ServerInfo>, signal: AbortSignal): AbortSignal {
  const useless = new AbortController();
  info.then(
    ({ mode }) => mode === 'initializing' && useless.abort(),
    () => useless.abort(),
  );
  return AbortSignal.any([signal, useless.signal]);
}
