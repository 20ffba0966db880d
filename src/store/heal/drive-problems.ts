/** Problems that keep a drive from being healed, such as permissions or space. Logged once, tracked until resolved. */
import type { Log } from '../../base/index.js';
import type { ErasureSet } from '../../cluster/index.js';
import type { Drive } from '../../drive/index.js';
import type { DriveProblem, HealDrive, HealItem } from './types.js';

/** The most names tracked per drive; the others are encountered again later. */
const NAMES_MAX = 1000;
/** Failures before a problem is reported, because a single one may be transient. */
const TIMES_MIN = 3;

type Trouble = Pick<DriveProblem, 'kind' | 'reason'>;

interface Refusal extends Trouble {
  readonly times: number;
}

export class DriveProblems {
  /** Objects and buckets that could not be healed on the drive. */
  readonly #refused = new WeakMap<Drive, Map<string, Refusal>>();
  /** The problem that blocks the drive's rebuild, or will. */
  readonly #blocked = new WeakMap<Drive, Trouble>();

  constructor(private readonly log: Log) {}

  of(drive: Drive): DriveProblem | undefined {
    const refusals = [...(this.#refused.get(drive)?.values() ?? [])];
    const trouble =
      this.#blocked.get(drive) ?? refusals.find(({ kind, times }) => kind === 'denied' || times >= TIMES_MIN);
    return trouble && { endpoint: drive.endpoint, driveId: drive.id ?? '', kind: trouble.kind, reason: trouble.reason };
  }

  /** Records the per-drive results of an object or bucket heal. */
  learn(set: ErasureSet, name: string, items: readonly HealItem[]): void {
    for (const [slot, drive] of set.drives.entries()) {
      if (drive?.state !== 'online') continue;
      const own = items.flatMap((item) => driveOf(item, set, slot) ?? []);
      const failed = own.find(({ code }) => code !== undefined);
      if (failed !== undefined || own.every(isAnswer)) this.tried(drive, name, failed);
    }
  }

  /** Records the result of one heal attempt on the drive. */
  tried(drive: Drive, name: string, failure: Pick<HealDrive, 'code' | 'reason'> | undefined): void {
    const refused = this.#refused.get(drive) ?? new Map<string, Refusal>();
    if (failure?.code === undefined) {
      refused.delete(name);
      return;
    }
    const before = this.of(drive);
    const times = (refused.get(name)?.times ?? 0) + 1;
    const kind = failure.code === 'file-access-denied' ? 'denied' : 'failing';
    if (times > 1 || refused.size < NAMES_MAX) refused.set(name, { kind, reason: failure.reason ?? '', times });
    this.#refused.set(drive, refused);
    const now = this.of(drive);
    if (before === undefined && now !== undefined)
      this.log.warn(`a drive cannot be healed: ${now.reason}`, { drive: drive.endpoint });
  }

  /** True if the drive's rebuild cannot continue. */
  isBlocked(drive: Drive): boolean {
    const trouble = this.#blocked.get(drive);
    return trouble !== undefined && trouble.kind !== 'small';
  }

  /** Sets the problem that keeps the drive's rebuild from continuing or finishing; undefined clears it. */
  block(drive: Drive, trouble: Trouble | undefined): void {
    const isKnown = this.#blocked.has(drive);
    if (trouble === undefined) this.#blocked.delete(drive);
    else this.#blocked.set(drive, trouble);
    if (trouble !== undefined && !isKnown) this.log.warn(trouble.reason, { drive: drive.endpoint });
  }
}

/** An item's entry for the drive in a slot. A bucket's item has the drives of all sets. */
export function driveOf({ drives }: HealItem, set: ErasureSet, slot: number): HealDrive | undefined {
  return drives.find((one) => one.slot === slot && one.setIndex === set.setIndex && one.poolIndex === set.poolIndex);
}

const isAnswer = ({ after }: HealDrive): boolean => after !== 'offline' && after !== 'unknown';
