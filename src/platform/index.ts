/**
 * platform: the differences between the file systems of Linux, macOS and Windows. On Linux, they add no system
 * call.
 */
export * from './file-names.js';
export * from './paths.js';
export * from './rename.js';
export * from './spelling.js';
export * from './sync.js';
