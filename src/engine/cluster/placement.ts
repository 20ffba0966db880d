/**
 * Where an object goes: the set that its key hashes to, the order of its shards over the drives of that set, and the
 * pool that takes a new object. The set and the shard order match MinIO's (test vectors in
 * test/engine/cluster/placement.test.ts).
 */
import { crc32 } from 'node:zlib';

import type { DriveInfo } from '../drive/index.js';
import type { FormatAlgorithm } from '../../shared/format/index.js';
import { sipHash24 } from '../../shared/hash/index.js';
import { exhausted, setTolerance } from '../../shared/health/index.js';
import { writeShape } from './parity.js';
import { halfOf, writeQuorum } from './quorum.js';

/** Key (object name on the drive, without the bucket) -> set index. */
export type SetChooser = (key: string) => number;

/** How a pool finds the set of a key. `deploymentId` is the SipHash key of the SIPMOD algorithms. */
export function setChooser(algorithm: FormatAlgorithm, deploymentId: string, setCount: number): SetChooser {
  if (setCount === 1) return () => 0;
  if (algorithm === 'CRCMOD') return (key) => crc32(key) % setCount;
  const hashKey = Buffer.from(deploymentId.replaceAll('-', ''), 'hex');
  const count = BigInt(setCount);
  return (key) => Number(sipHash24(hashKey, Buffer.from(key)) % count);
}

/**
 * For each drive of the set, in order, the 1-based index of the shard that it gets. For a new object, `name` is
 * `bucket/key`. Readers use the order that is stored in the object's metadata instead.
 */
export function hashOrder(name: string, driveCount: number): number[] {
  const start = crc32(name) % driveCount;
  return Array.from({ length: driveCount }, (_, slot) => 1 + ((start + slot + 1) % driveCount));
}

/** The state of a pool that is used to place a new object. */
export interface PoolSpace {
  readonly index: number;
  readonly setCount: number;
  /** Drives of the set that the object's key hashes to; undefined for a drive that did not respond. */
  readonly drives: readonly (DriveInfo | undefined)[];
  /** Parity shards of the STANDARD storage class. */
  readonly parity: number;
  /** Reject the pool if any of its drives is full, so that moving a version there does not reduce its redundancy. */
  readonly needsEveryDrive?: boolean;
}

export const UNKNOWN_SIZE_BYTES = 1024 ** 3;
/** A pool with a drive that is fuller than this fraction is avoided, if another candidate pool has no such drive. */
const USED_FRACTION_PREFERRED = 0.85;

/**
 * Index of the pool for a new object. Among the pools with space, those that pass the tests below are preferred, and
 * one of them is chosen at random, weighted by free space. Returns undefined if no pool has space.
 * `size` is undefined if the client did not send it; `fraction` is a random number in [0, 1).
 */
export function choosePool(
  pools: readonly PoolSpace[],
  size: number | undefined,
  fraction: number,
): number | undefined {
  const roomy = pools.filter((pool) => hasSpace(pool, size ?? 0));
  // Each test narrows the choice only if some pool passes it, because a drive that did not respond may only be slow.
  const candidates = [
    // First prefer pools that have a write quorum even with the highest parity, half of the set: offline drives raise
    // the parity of a new object up to that.
    (pool: PoolSpace) => takesWrites(pool, size, Math.floor(pool.drives.length / 2)),
    (pool: PoolSpace) => takesWrites(pool, size),
    (pool: PoolSpace) => hasSpace(pool, size ?? UNKNOWN_SIZE_BYTES),
    (pool: PoolSpace) => known(pool).every((drive) => fits(drive, pool, size ?? UNKNOWN_SIZE_BYTES)),
    (pool: PoolSpace) => known(pool).every((drive) => usedFraction(drive) <= USED_FRACTION_PREFERRED),
  ].reduce((left, isPreferred) => (left.some(isPreferred) ? left.filter(isPreferred) : left), roomy);
  const weights = candidates.map(
    (pool) => known(pool).reduce((sum, drive) => sum + drive.freeBytes, 0) * pool.setCount,
  );
  let ticket = weights.reduce((sum, weight) => sum + weight, 0) * fraction;
  const winner = candidates.find((_, index) => (ticket -= weights[index] ?? 0) < 0);
  return (winner ?? candidates.at(-1))?.index;
}

/**
 * True if some drives are full, and the pool has a write quorum only if drives that have not responded yet have space.
 * The caller should then wait for their responses.
 */
export function dependsOnLateDrives(pool: PoolSpace, size = 0): boolean {
  const full = known(pool).filter((drive) => !fits(drive, pool, size)).length;
  const { length } = pool.drives;
  return full > 0 && length - full >= writeQuorum(length - pool.parity, pool.parity) && !takesWrites(pool, size);
}

/** True if the set has write quorum for an object of this size and parity. */
function takesWrites(pool: PoolSpace, size = 0, parity = pool.parity): boolean {
  const drives = pool.drives.map((info) => ({
    endpoint: '',
    node: '',
    isOnline: info !== undefined,
    refusesWrites: info && (fits(info, pool, size) ? info.refusesWrites : ('full' as const)),
  }));
  return setTolerance({ parity, drives }).writeFailuresLeft >= 0;
}

/** True if the pool has space for the object. Full drives are tolerated while the others still form a write quorum. */
function hasSpace(pool: PoolSpace, size: number): boolean {
  const drives = known(pool);
  if (drives.length === 0 || drives.length < halfOf(pool.drives.length)) return false;
  return drives.every((drive) => fits(drive, pool, size)) || (pool.needsEveryDrive !== true && takesWrites(pool, size));
}

function fits({ usedBytes, freeBytes, totalInodes, freeInodes }: DriveInfo, pool: PoolSpace, size: number): boolean {
  const { drives, parity } = pool;
  const shape = writeShape(drives.length, parity, drives.length - known(pool).length);
  const shardBytes = size / (shape?.dataShards ?? 1);
  const after = { usedBytes: usedBytes + shardBytes, freeBytes: freeBytes - shardBytes };
  return after.freeBytes >= 0 && !exhausted({ ...after, usedInodes: totalInodes - freeInodes, freeInodes }, true);
}

function known(pool: PoolSpace): DriveInfo[] {
  return pool.drives.filter((drive) => drive !== undefined);
}

function usedFraction(drive: DriveInfo): number {
  return drive.totalBytes === 0 ? 0 : (drive.totalBytes - drive.freeBytes) / drive.totalBytes;
}
