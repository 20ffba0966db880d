/** The package entry point for `import ... from 'mts'` and `require('mts')`: a server for tests. */
import type { RunningServer, StartServerOptions } from './server/main/index.js';

export { UsageError, type Log } from './shared/base/index.js';
export type { RunningServer, StartServerOptions } from './server/main/index.js';

/** Starts a server in a thread of this process. Throws a UsageError if it cannot start. */
export async function startServer(options: StartServerOptions = {}): Promise<RunningServer> {
  const { startInThread } = await import('./server/main/embedded/index.js');
  return startInThread(options);
}
