/** Ends the optional requests that accompany `info` when they cannot succeed. */
import type { ServerInfo } from '../../../shared/client/index.js';

/**
 * Returns `signal`, extended to abort also if `info` fails or shows that the server is still starting. Such a server
 * leaves all other requests waiting, so the caller would hang.
 */
export function detailSignal(info: Promise<ServerInfo>, signal: AbortSignal): AbortSignal {
  const useless = new AbortController();
  info.then(
    ({ mode }) => mode === 'initializing' && useless.abort(),
    () => useless.abort(),
  );
  return AbortSignal.any([signal, useless.signal]);
}
