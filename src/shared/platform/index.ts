/** platform: the differences between file systems and between Linux, macOS and Windows, and workarounds for Node.js. */
export * from './directory-identity.js';
export * from './directory-modes.js';
export * from './disk-hardware.js';
export * from './file-names.js';
export * from './file-systems.js';
export * from './heap-limits.js';
export * from './libuv-pool.js';
export * from './node-internals.js';
export * from './paths.js';
export * from './private-file.js';
export * from './rename.js';
export * from './spelling.js';
export * from './spool.js';
export * from './standard-output.js';
export * from './sync.js';
export { readInputFile, sourceName } from './input-file.js';
