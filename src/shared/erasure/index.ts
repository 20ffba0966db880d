/**
 * erasure: Reed-Solomon coding over GF(2^8) with MinIO's matrix, block and shard arithmetic, and the memory arena of
 * the SIMD kernel. It opens no file except that kernel, and knows neither hashes nor drives.
 */
export { Arena, LARGE_SLAB_SIZE, SMALL_SLAB_SIZE, SPARE_THRESHOLD_SLOTS, type Slab } from './arena.js';
export {
  acquireSlab,
  arenaMemory,
  erasureBodyName,
  erasureCodec,
  tryAcquireSlab,
  tryLeaseSlab,
  trySpareSlab,
} from './codec.js';
export * from './geometry.js';
export type { BodyName, Codec } from './kernel.js';
