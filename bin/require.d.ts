/** Types of `require('mts')` for resolvers that distinguish CommonJS from ES modules: the same as `import`. */
import type * as mts from '../dist/bundles/library.js' with { 'resolution-mode': 'import' };

export type { Log, RunningServer, StartServerOptions } from '../dist/bundles/library.js' with {
  'resolution-mode': 'import',
};
export declare const startServer: typeof mts.startServer;
export declare const UsageError: typeof mts.UsageError;
export type UsageError = mts.UsageError;
