/** The package entry point for `import ... from 'mts'` and `require('mts')`: a server for tests. */
import type { RunningServer, StartServerOptions } from './server/index.js';

export { UsageError, type Log } from './base/index.js';
export type { RunningServer, StartServerOptions } from './server/index.js';

/** Starts a server in a thread of this process. Throws a UsageError if it cannot start. */
export async function startServer(options: StartServerOptions = {}): Promise<RunningServer> {
  const { startInThread } = await import('./server/embedded/index.js');
  return startInThread(options);
}
