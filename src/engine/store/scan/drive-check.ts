/**
 * The scanner's check of each object on the drives of a set. Keys on which the drives disagree are checked immediately,
 * and a share of the others in each cycle. This covers every object in CHECK_CYCLES cycles and every bitrot hash in
 * DEEP_STEPS hours.
 */
import { crc32 } from 'node:zlib';
import type { ErasureSet } from '../../cluster/index.js';
import { encodeObjectPath } from '../../../shared/format/index.js';
import type { HealQueue } from '../repair/heal-queue.js';
import type { HealItem, HealScan } from '../repair/types.js';
import type { SetKey } from '../list/set-keys.js';
import { isBehind } from '../read/missed-by.js';

/** Cycles needed to check every object on all drives. */
const CHECK_CYCLES = 16;
/** For bitrot checks, the keys are divided into this many shares by a hash of their name. One share is due per hour. */
export const DEEP_STEPS = 30 * 24;
/** Number of objects missing on a drive in one scan that triggers its rebuild. */
const LOSSES_MAX = 100;

/**
 * What a scan cycle checks. The number `cycle` selects the keys for the normal check. The bitrot check covers
 * `deepCount` of the DEEP_STEPS shares, starting with the share `firstDeep`.
 */
export interface CyclePlan {
  readonly cycle: number;
  readonly firstDeep: number;
  readonly deepCount: number;
}

export interface DriveCheckOptions {
  readonly queue: HealQueue;
  readonly heal: (
    set: ErasureSet,
    volume: string,
    path: string,
    scan: HealScan,
    signal: AbortSignal,
  ) => Promise<HealItem[]>;
  /** Starts the rebuild of a drive that lacks many objects although it is not known to have missed any writes. */
  readonly onLosses: (set: ErasureSet, slot: number) => Promise<void>;
}

export class DriveCheck {
  readonly #losses = new Map<number, number>();

  constructor(
    private readonly options: DriveCheckOptions,
    private readonly set: ErasureSet,
    private readonly plan: CyclePlan,
  ) {}

  /** The scan mode for a key in this cycle; undefined if the key is not due. */
  scanModeOf({ key, isSame, versions }: SetKey): HealScan | undefined {
    // Check no key while a drive of the set is being rebuilt: the rebuild already copies what that drive lacks.
    if (this.set.drives.some((drive) => drive !== undefined && this.set.isHealing(drive))) return undefined;
    if (this.isDeepDue(key)) return 'deep';
    const isDue = crc32(key) % CHECK_CYCLES === this.plan.cycle % CHECK_CYCLES;
    return !isSame || versions.length === 0 || isDue ? 'normal' : undefined;
  }

  /** True if the key's bitrot hashes are to be checked in this cycle. */
  isDeepDue(key: string): boolean {
    const { firstDeep, deepCount } = this.plan;
    return ((crc32(key) % DEEP_STEPS) - firstDeep + DEEP_STEPS) % DEEP_STEPS < deepCount;
  }

  /** Notes in each drive's health statistics that the bitrot hashes of every key that was due have been verified. */
  noteVerified(): void {
    const { firstDeep: first, deepCount: count } = this.plan;
    for (const drive of count === 0 ? [] : this.set.drives)
      if (drive?.state === 'online') drive.note?.({ kind: 'verified', first, count, stepCount: DEEP_STEPS });
  }

  check(volume: string, { key }: SetKey, scan: HealScan, signal: AbortSignal): Promise<HealItem[]> {
    const { queue, heal } = this.options;
    return queue.run(this.set, 'scanner', () => heal(this.set, volume, encodeObjectPath(key), scan, signal));
  }

  /** Starts the rebuild of a drive that lacks many objects. */
  async countLosses(items: readonly HealItem[]): Promise<void> {
    for (const slot of lackingSlots(items)) {
      const losses = (this.#losses.get(slot) ?? 0) + 1;
      this.#losses.set(slot, losses);
      const drive = this.set.drives[slot];
      if (losses === LOSSES_MAX && drive !== undefined && !isBehind(drive)) await this.options.onLosses(this.set, slot);
    }
  }
}

/** The positions in the set of the drives that lacked every version of an object until this heal restored them. */
function lackingSlots(items: readonly HealItem[]): number[] {
  const [first] = items;
  return (first?.drives ?? [])
    .filter(({ slot }) =>
      items.every(({ outcome, drives }) => outcome === 'healed' && drives[slot]?.before === 'missing'),
    )
    .map(({ slot }) => slot);
}
