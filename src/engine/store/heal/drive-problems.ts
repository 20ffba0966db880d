/** Problems that keep a drive from being healed, such as permissions or space. Logged once, tracked until resolved. */
import type { Log } from '../../../shared/base/index.js';
import type { ErasureSet } from '../../cluster/index.js';
import type { Drive } from '../../drive/index.js';
import type { DriveProblem } from './types.js';
import type { HealDrive, HealItem } from '../repair/types.js';

/**
 * The most failed objects and buckets that are tracked per drive. Further ones are not recorded; later heals come
 * across them again.
 */
const NAMES_MAX = 1000;
/**
 * How often the heal of one object or bucket must fail on a drive before that is reported as a problem, because a
 * single failure may be transient. Denied access is reported at once.
 */
const FAILURES_MIN = 3;

type Problem = Pick<DriveProblem, 'kind' | 'reason'>;

interface ObjectFailure extends Problem {
  readonly times: number;
}

export class DriveProblems {
  /** Objects and buckets that could not be healed on the drive. */
  readonly #failed = new WeakMap<Drive, Map<string, ObjectFailure>>();
  /**
   * The problem that blocks the drive's rebuild. The kind `small` (the drive is too small) will block it only later.
   */
  readonly #blocked = new WeakMap<Drive, Problem>();

  constructor(private readonly log: Log) {}

  of(drive: Drive): DriveProblem | undefined {
    const failures = [...(this.#failed.get(drive)?.values() ?? [])];
    const problem =
      this.#blocked.get(drive) ?? failures.find(({ kind, times }) => kind === 'denied' || times >= FAILURES_MIN);
    return problem && { endpoint: drive.endpoint, driveId: drive.id ?? '', kind: problem.kind, reason: problem.reason };
  }

  /** Records the per-drive results of an object or bucket heal. */
  recordItems(set: ErasureSet, name: string, items: readonly HealItem[]): void {
    for (const [slot, drive] of set.drives.entries()) {
      if (drive?.state !== 'online') continue;
      const own = items.flatMap((item) => driveOf(item, set, slot) ?? []);
      const failed = own.find(({ code }) => code !== undefined);
      if (failed !== undefined || own.every(isConclusive)) this.recordAttempt(drive, name, failed);
    }
  }

  recordAttempt(drive: Drive, name: string, failure: Pick<HealDrive, 'code' | 'reason'> | undefined): void {
    const failed = this.#failed.get(drive) ?? new Map<string, ObjectFailure>();
    if (failure?.code === undefined) {
      failed.delete(name);
      return;
    }
    const before = this.of(drive);
    const times = (failed.get(name)?.times ?? 0) + 1;
    const kind = failure.code === 'file-access-denied' ? 'denied' : 'failing';
    if (times > 1 || failed.size < NAMES_MAX) failed.set(name, { kind, reason: failure.reason ?? '', times });
    this.#failed.set(drive, failed);
    const now = this.of(drive);
    if (before === undefined && now !== undefined)
      this.log.warn(`a drive cannot be healed: ${now.reason}`, { drive: drive.endpoint });
  }

  /** True if the drive's rebuild cannot continue. */
  isBlocked(drive: Drive): boolean {
    const problem = this.#blocked.get(drive);
    return problem !== undefined && problem.kind !== 'small';
  }

  /** Sets the problem that keeps the drive's rebuild from continuing or finishing; undefined clears it. */
  block(drive: Drive, problem: Problem | undefined): void {
    const isKnown = this.#blocked.has(drive);
    if (problem === undefined) this.#blocked.delete(drive);
    else this.#blocked.set(drive, problem);
    if (problem !== undefined && !isKnown) this.log.warn(problem.reason, { drive: drive.endpoint });
  }
}

/** An item's entry for the drive in a slot. A bucket's item has the drives of all sets. */
export function driveOf({ drives }: HealItem, set: ErasureSet, slot: number): HealDrive | undefined {
  return drives.find((one) => one.slot === slot && one.setIndex === set.setIndex && one.poolIndex === set.poolIndex);
}

const isConclusive = ({ after }: HealDrive): boolean => after !== 'offline' && after !== 'unknown';
