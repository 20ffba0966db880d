/**
 * erasure: Reed-Solomon coding over GF(2^8) with MinIO's matrix, block and shard arithmetic, and the memory of
 * transfers, in which the SIMD kernel works. It opens no file except that kernel, and knows neither hashes nor drives.
 */
export { Arena, LARGE_SLAB_SIZE, SMALL_SLAB_SIZE, type Slab } from './arena.js';
export { arenaMemory, erasureBodyName, erasureCodec } from './codec.js';
export * from './geometry.js';
export type { BodyName, Codec } from './kernel.js';
export { transferMemory, type Lease } from './transfer-memory.js';
