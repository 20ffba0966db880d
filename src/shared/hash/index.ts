/** hash: digests and checksums, one file each, and the threads that compute the slow ones. It does no I/O. */
export * from './crc.js';
export * from './digest.js';
export type * from './digest-types.js';
export * from './file-hash.js';
export * from './highwayhash.js';
export * from './secret-digest.js';
export * from './siphash.js';
export * from './xxhash.js';
