/** Ends the optional requests that accompany `info` when they cannot succeed. */
import type { ServerInfo } from '../../../shared/client/index.js';

/** Also aborts if `info` fails or comes from a server that has not started, which holds all other requests. */
export function detailSignal(info: Promise<ServerInfo>, signal: AbortSignal): AbortSignal {
  const useless = new AbortController();
  info.then(
    ({ mode }) => mode === 'initializing' && useless.abort(),
    () => useless.abort(),
  );
  return AbortSignal.any([signal, useless.signal]);
}
