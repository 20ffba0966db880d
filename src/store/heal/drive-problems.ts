/** What keeps drives from being given all that they should have: files that the server may not change, too little room. Said once, and known until it is over. */
import type { Log } from '../../base/index.js';
import type { ErasureSet } from '../../cluster/index.js';
import type { Drive } from '../../drive/index.js';
import type { DriveProblem, HealDrive, HealItem } from './types.js';

/** Names that are remembered of each drive; the others are met again. */
const NAMES_MAX = 1000;
/** Anything may fail once, and go well a moment later. */
const TIMES_MIN = 3;

type Trouble = Pick<DriveProblem, 'kind' | 'reason'>;

interface Refusal extends Trouble {
  readonly times: number;
}

export class DriveProblems {
  /** Objects and buckets that the drive did not take. */
  readonly #refused = new WeakMap<Drive, Map<string, Refusal>>();
  /** What stops the heal of the whole drive, or will. */
  readonly #blocked = new WeakMap<Drive, Trouble>();

  constructor(private readonly log: Log) {}

  of(drive: Drive): DriveProblem | undefined {
    const refusals = [...(this.#refused.get(drive)?.values() ?? [])];
    const trouble =
      this.#blocked.get(drive) ?? refusals.find(({ kind, times }) => kind === 'denied' || times >= TIMES_MIN);
    return trouble && { endpoint: drive.endpoint, driveId: drive.id ?? '', kind: trouble.kind, reason: trouble.reason };
  }

  /** What the heal of an object, or of a bucket's folder, says of the drives. */
  learn(set: ErasureSet, name: string, items: readonly HealItem[]): void {
    for (const [slot, drive] of set.drives.entries()) {
      if (drive?.state !== 'online') continue;
      const own = items.flatMap((item) => driveOf(item, set, slot) ?? []);
      const failed = own.find(({ code }) => code !== undefined);
      if (failed !== undefined || own.every(isAnswer)) this.tried(drive, name, failed);
    }
  }

  /** Something was to be brought to the drive: it failed so, or went well. */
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

  /** True where its heal as a whole cannot go on. */
  isBlocked(drive: Drive): boolean {
    const trouble = this.#blocked.get(drive);
    return trouble !== undefined && trouble.kind !== 'small';
  }

  /** The heal of the whole drive cannot go on, or will not come to its end; undefined: it can. */
  block(drive: Drive, trouble: Trouble | undefined): void {
    const isKnown = this.#blocked.has(drive);
    if (trouble === undefined) this.#blocked.delete(drive);
    else this.#blocked.set(drive, trouble);
    if (trouble !== undefined && !isKnown) this.log.warn(trouble.reason, { drive: drive.endpoint });
  }
}

/** What an item says of the drive in a slot: that of a bucket has the drives of all sets. */
export function driveOf({ drives }: HealItem, set: ErasureSet, slot: number): HealDrive | undefined {
  return drives.find((one) => one.slot === slot && one.setIndex === set.setIndex && one.poolIndex === set.poolIndex);
}

const isAnswer = ({ after }: HealDrive): boolean => after !== 'offline' && after !== 'unknown';
