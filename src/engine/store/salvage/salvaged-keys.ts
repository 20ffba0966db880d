/**
 * Assesses which versions of the keys in an erasure set can be recovered. The keys are assessed concurrently and
 * yielded in order.
 *
 * A free version is a hidden record of data on a tier that awaits deletion.
 */
import { mapInOrder } from '../../../shared/base/index.js';
import { encodeObjectPath } from '../../../shared/format/index.js';
import type { HealScan } from '../repair/types.js';
import { assessVersions } from './assess.js';
import { queryDirectly, heldKeys, type HeldKey, type HeldKeysOptions } from './keys.js';
import type { SalvageSet, SalvagedVersion } from './types.js';

export interface SalvagedKey {
  readonly key: string;
  /** The object's directory in the volume. */
  readonly path: string;
  /** Newest first. */
  readonly versions: readonly SalvagedVersion[];
  /**
   * For each drive in `SalvageSet.sources`: why its xl.meta of the object cannot be read; undefined if the file is
   * readable or absent.
   */
  readonly faults: readonly (string | undefined)[];
}

/** Objects in flight: enough to keep sixteen drives busy with little memory. */
const CONCURRENCY = 64;

/** Throws an `aborted` StorageError when `options.signal` is aborted. */
export async function* salvagedKeys(
  set: SalvageSet,
  volume: string,
  options: HeldKeysOptions & { readonly scan: HealScan },
): AsyncGenerator<SalvagedKey, void> {
  const drives = set.sources.map(({ drive }) => drive);
  const keys = mapInOrder(heldKeys(drives, volume, options), CONCURRENCY, (held) =>
    assessKey(set, volume, held, options.scan),
  );
  // Skip objects that have only free versions.
  for await (const key of keys)
    if (key.versions.length > 0 || key.faults.some((fault) => fault !== undefined)) yield key;
}

/** One key, by name. */
export async function salvagedKey(set: SalvageSet, volume: string, key: string, scan: HealScan): Promise<SalvagedKey> {
  const path = encodeObjectPath(key);
  const responses = await Promise.all(set.sources.map(({ drive }) => queryDirectly(drive, volume, path)));
  return assessKey(set, volume, { key, path, responses }, scan);
}

async function assessKey(set: SalvageSet, volume: string, held: HeldKey, scan: HealScan): Promise<SalvagedKey> {
  const versions = await assessVersions({ set, volume, held }, scan);
  const faults = held.responses.map((response) =>
    response.kind === 'meta' || response.kind === 'absent' ? undefined : response.reason,
  );
  return { key: held.key, path: held.path, versions, faults };
}
