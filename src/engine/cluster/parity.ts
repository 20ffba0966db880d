/** Chooses the number of parity shards for each storage class and for each new object. */
import { UsageError } from '../../shared/base/index.js';
import { majorityOf } from './quorum.js';

export interface StorageClasses {
  /** Parity shards of new objects. */
  readonly standard: number;
  /** Parity shards of new objects with `x-amz-storage-class: REDUCED_REDUNDANCY`. */
  readonly reduced: number;
}

/** `EC:n`, or undefined or empty for the default. */
export interface StorageClassOptions {
  readonly standard?: string | undefined;
  readonly reduced?: string | undefined;
}

interface StorageClassRequest extends StorageClassOptions {
  /** Set size of each pool, first pool first. */
  readonly setSizes: readonly number[];
}

/** Default parity of new objects in a set of this size, as in MinIO since 2021. */
export function defaultParity(setSize: number): number {
  if (setSize < 2) return 0;
  if (setSize < 8) return Math.floor(setSize / 2);
  return 4;
}

/** Parity of system objects (settings, users): the maximum. */
export function systemParity(setSize: number): number {
  return Math.floor(setSize / 2);
}

/** The parity of both storage classes, for all pools of a layout. Throws a UsageError if it is too high for a set. */
export function storageClasses(request: StorageClassRequest): StorageClasses {
  const smallest = Math.min(...request.setSizes);
  const largestParity = Math.floor(smallest / 2);
  const standard =
    parityOf('MINIO_STORAGE_CLASS_STANDARD', request.standard) ?? defaultParity(request.setSizes[0] ?? 1);
  if (standard > largestParity) {
    throw new UsageError(
      `parity ${standard} of the STANDARD storage class is too high for an erasure set of ${smallest} drives ` +
        `(at most ${largestParity})`,
      `choose EC:${largestParity} or less, or use larger sets`,
    );
  }
  const reduced = parityOf('MINIO_STORAGE_CLASS_RRS', request.reduced) ?? Math.min(1, standard);
  if (reduced > standard) {
    throw new UsageError(
      `parity ${reduced} of the REDUCED_REDUNDANCY storage class exceeds parity ${standard} of STANDARD`,
      `choose EC:${standard} or less for REDUCED_REDUNDANCY`,
    );
  }
  return { standard, reduced };
}

interface PoolShape {
  readonly setSize: number;
  readonly isAdded?: boolean | undefined;
}

/**
 * The parity of both storage classes in `pool`. During a resize (a move to other drives), `pools` has two layouts: the
 * current pools and the new ones (`isAdded`). Each layout gets the parities that it would have alone. A setting that is
 * too high for only one layout is lowered for that layout. Throws a UsageError if the setting suits no layout.
 */
export function poolClasses(pools: readonly PoolShape[], wanted: StorageClassOptions, pool = pools[0]): StorageClasses {
  const sizesOf = (isOwn: boolean): number[] =>
    pools.flatMap(({ isAdded, setSize }) => ((isAdded === pool?.isAdded) === isOwn ? setSize : []));
  const [own, others] = [sizesOf(true), sizesOf(false)];
  try {
    return storageClasses({ ...wanted, setSizes: own });
  } catch (error) {
    if (others.length === 0) throw error;
    const other = storageClasses({ ...wanted, setSizes: others });
    const standard = Math.min(other.standard, systemParity(Math.min(...own)));
    return { standard, reduced: Math.min(other.reduced, standard) };
  }
}

function parityOf(variable: string, text: string | undefined): number | undefined {
  if (text === undefined || text === '') return undefined;
  const match = /^EC:(\d{1,2})$/.exec(text);
  if (match === null)
    throw new UsageError(
      `${variable} is "${text}", which is not a valid parity`,
      'use EC: followed by the number of parity drives, for example EC:2',
    );
  return Number(match[1]);
}

interface WriteShape {
  readonly dataShards: number;
  readonly parityShards: number;
  /** The original parity, if it was raised because drives are offline. */
  readonly upgradedFrom?: number;
}

/**
 * The shard counts of a new object. Each offline drive adds one parity shard, up to half of the set, so that the object
 * tolerates as many further drive losses as one written with all drives online. Returns undefined if more than half of
 * the drives are offline.
 */
export function writeShape(setSize: number, parity: number, offlineCount: number): WriteShape | undefined {
  if (offlineCount >= majorityOf(setSize)) return undefined;
  const raised = Math.max(parity, Math.min(parity + offlineCount, Math.floor(setSize / 2)));
  const shape = { dataShards: setSize - raised, parityShards: raised };
  return raised === parity ? shape : { ...shape, upgradedFrom: parity };
}
