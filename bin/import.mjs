// Entry point of `import ... from 'mts'`.
import mts from './require.js';

export const { startServer, UsageError } = mts;
