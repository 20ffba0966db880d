/**
 * platform: the differences between Linux, macOS and Windows, which add no system call on Linux, and the workarounds
 * for Node.js.
 */
export * from './file-names.js';
export * from './node-internals.js';
export * from './paths.js';
export * from './rename.js';
export * from './spelling.js';
export * from './standard-output.js';
export * from './sync.js';
