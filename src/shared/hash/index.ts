/**
 * hash: digests and checksums, and the worker threads that compute digests of large bodies. The module does no I/O,
 * except to load its own WebAssembly and native code.
 */
export * from './crc.js';
export * from './digest.js';
export type * from './digest-types.js';
export * from './file-hash.js';
export * from './highwayhash.js';
export * from './secret-digest.js';
export * from './siphash.js';
export * from './xxhash.js';
