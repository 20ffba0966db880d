/** Requested heals of the deployment, a bucket, a prefix or one object. Each yields a result item per version. */
import { mapInOrder, StorageError } from '../../../shared/base/index.js';
import { allSets, setFor, type Deployment, type ErasureSet } from '../../cluster/index.js';
import { SYSTEM_VOLUME, encodeObjectPath } from '../../../shared/format/index.js';
import { keysOfSet } from '../list/set-keys.js';
import type { Healer } from './healer.js';
import { isUnchecked } from '../repair/heal-items.js';
import { DEEP_STEPS } from '../scan/drive-check.js';
import { isListingCache, systemPrefixes } from '../repair/system-prefixes.js';
import type { HealItem, HealOptions } from '../repair/types.js';
import type { HealTarget } from './types.js';

/** Objects healed concurrently per request: enough to keep the drives busy. */
const OBJECT_CONCURRENCY = 4;

export class RequestedHeals {
  constructor(
    private readonly healer: Healer,
    private readonly deployment: Deployment,
    /** Throws read-quorum. */
    private readonly listBuckets: () => Promise<readonly string[]>,
  ) {}

  async *heal(target: HealTarget, options: HealOptions): AsyncGenerator<HealItem, void> {
    const sets = allSets(this.deployment).filter((set) => isOf(target, set));
    const isDeepScan =
      target.bucket === undefined && (target.prefix ?? '') === '' && options.recursive && options.scan !== 'normal';
    const unchecked = new Set<string>();
    for await (const item of this.#items(sets, target, options)) {
      for (const { endpoint } of item.drives.filter(isUnchecked)) unchecked.add(endpoint);
      yield item;
    }
    if (!isDeepScan || options.isDryRun) return;
    for (const drive of sets.flatMap(({ drives }) => drives))
      if (drive?.state === 'online' && !unchecked.has(drive.endpoint))
        drive.note?.({ kind: 'verified', first: 0, count: DEEP_STEPS, stepCount: DEEP_STEPS });
  }

  async *#items(sets: readonly ErasureSet[], target: HealTarget, options: HealOptions): AsyncGenerator<HealItem, void> {
    const { bucket, prefix = '' } = target;
    if (bucket === undefined) for (const set of sets) yield* this.#system(set, options);
    const buckets = bucket === undefined ? await this.listBuckets() : [bucket];
    for (const name of buckets) {
      stopIfAborted(options);
      yield await this.healer.bucket(name, options);
      if (options.recursive) yield* this.#named(sets, name, prefix, options);
      else if (prefix !== '') yield* this.#one(target, name, prefix, options);
    }
  }

  async *#system(set: ErasureSet, options: HealOptions): AsyncGenerator<HealItem, void> {
    for (const prefix of await systemPrefixes(set)) yield* this.#below([set], SYSTEM_VOLUME, prefix, options);
    for await (const { directory, version } of this.healer.uploadsOf(set)) {
      stopIfAborted(options);
      if (version !== undefined) yield* await this.healer.upload(set, directory, options);
    }
  }

  /**
   * Heals the key `prefix` and the keys below `prefix/`. If there are none, heals all keys that start with `prefix`.
   */
  async *#named(
    sets: readonly ErasureSet[],
    bucket: string,
    prefix: string,
    options: HealOptions,
  ): AsyncGenerator<HealItem, void> {
    let exists = false;
    if (prefix !== '' && !prefix.endsWith('/')) {
      const isNamed = (key: string): boolean => key === prefix || key.startsWith(`${prefix}/`);
      for await (const item of this.#below(sets, bucket, prefix, options, isNamed)) {
        exists = true;
        yield item;
      }
    }
    if (!exists) yield* this.#below(sets, bucket, prefix, options);
  }

  async *#below(
    sets: readonly ErasureSet[],
    volume: string,
    prefix: string,
    options: HealOptions,
    isMeant: (key: string) => boolean = () => true,
  ): AsyncGenerator<HealItem, void> {
    for (const set of sets) {
      const keys = keysOfSet(set, volume, { prefix, from: '', drivesMin: 1, signal: options.signal });
      const heals = mapInOrder(keys, OBJECT_CONCURRENCY, async ({ key }) =>
        isMeant(key) && !isListingCache(volume, key) ? this.healer.onRequest(set, volume, key, options) : [],
      );
      for await (const items of heals) {
        yield* items;
        stopIfAborted(options);
      }
    }
  }

  async *#one(target: HealTarget, bucket: string, key: string, options: HealOptions): AsyncGenerator<HealItem, void> {
    for (const pool of this.deployment.pools) {
      const set = setFor(pool, encodeObjectPath(key));
      if (isOf(target, set)) yield* await this.healer.onRequest(set, bucket, key, options);
    }
  }
}

function isOf({ poolIndex, setIndex }: HealTarget, set: ErasureSet): boolean {
  return (
    (poolIndex === undefined || set.poolIndex === poolIndex) && (setIndex === undefined || set.setIndex === setIndex)
  );
}

function stopIfAborted({ signal }: HealOptions): void {
  if (signal?.aborted === true) throw new StorageError('aborted', 'The heal was stopped');
}
