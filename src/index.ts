/** The package entry point for `import ... from 'mts'` and `require('mts')`: a server for tests. */
import type { RunningServer, StartServerOptions } from './server/index.js';

export { UsageError, type Log } from './base/index.js';
export type { RunningServer, StartServerOptions } from './server/index.js';

/** Starts a server in this process. Throws a UsageError if it cannot start. */
export async function startServer(options: StartServerOptions = {}): Promise<RunningServer> {
  // `require` can't wait for what the server's modules load.
  const server = await import('./server/index.js');
  return server.startServer(options);
}
