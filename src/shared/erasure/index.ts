/**
 * erasure: Reed-Solomon coding over GF(2^8) with MinIO's matrix, block and shard arithmetic, and the shared memory in
 * which the blocks of uploads and downloads are coded. The module reads no files except its WebAssembly binaries. It
 * computes no hashes and accesses no drives.
 */
export { Arena, LARGE_SLAB_SIZE, SMALL_SLAB_SIZE, type Slab } from './arena.js';
export { arenaMemory, erasureBodyName, erasureCodec } from './codec.js';
export * from './geometry.js';
export type { BodyName, Codec } from './kernel.js';
export { transferMemory, type Lease } from './transfer-memory.js';
