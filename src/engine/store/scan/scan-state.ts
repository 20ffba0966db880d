/** The scanner's state in `mts/scanner.json`: the cycles that have finished, and the one in progress. */
import type { Log } from '../../../shared/base/index.js';
import { jobStatusSchema, type JobStatus } from '../../jobs/index.js';
import { storedDocument } from '../../../shared/encoding/index.js';
import type { CyclePlan } from './drive-check.js';
import type { Held } from '../../cluster/index.js';
import type { Documents } from '../documents.js';

export interface RunningCycle {
  /** Identifies the checkpoints of this cycle. */
  readonly run: string;
  readonly startedMs: number;
  readonly plan: CyclePlan;
  /** `ScanState.deepMs` after this cycle. */
  readonly deepMs: number;
  readonly doubtMs?: number | undefined;
  /** The pools' drive arguments on the command line. If they change, the cycle's checkpoints cannot be used. */
  readonly layout: string;
  /**
   * The first entry in the history of the parity setting that can apply to versions written during this cycle. Absent
   * if a node of release 0.4 began the cycle.
   */
  readonly parityFrom?: number | undefined;
}

export interface ScanState {
  readonly cycle: number;
  /** 0 before the first cycle. */
  readonly finishedMs: number;
  /**
   * Bitrot checks cover one share of the keys per hour. `deepMs` is the time up to which they have been done, and
   * `deepStep` is the number of the next share.
   */
  readonly deepMs: number;
  readonly deepStep: number;
  /** Until this time the clock is not trusted. */
  readonly doubtMs?: number | undefined;
  readonly running?: RunningCycle | undefined;
  /** The result of the previous cycle. */
  readonly last?: JobStatus | undefined;
  /** When the last few cycles finished, oldest first. */
  readonly history?: readonly number[] | undefined;
}

export const NOTHING_SCANNED: ScanState = { cycle: 0, finishedMs: 0, deepMs: 0, deepStep: 0 };

/** Rewritten after every cycle. */
const STATE_PATH = 'mts/scanner.json';

const stateDocument = storedDocument<ScanState>({
  name: 'scanner state',
  version: 1,
  schema: (v) => {
    const count = v.pipe(v.number(), v.integer(), v.minValue(0));
    return v.openFields({
      cycle: count,
      finishedMs: v.number(),
      deepMs: v.number(),
      deepStep: count,
      doubtMs: v.optional(v.number()),
      running: v.optional(
        v.openFields({
          run: v.string(),
          startedMs: v.number(),
          plan: v.openFields({ cycle: count, firstDeep: count, deepCount: count }),
          deepMs: v.number(),
          doubtMs: v.optional(v.number()),
          layout: v.string(),
          parityFrom: v.optional(v.number()),
        }),
      ),
      last: v.optional(jobStatusSchema(v)),
      history: v.optional(v.array(v.number())),
    });
  },
});

/** Throws state-unreadable, read-quorum. */
export async function readScanState(objects: Documents): Promise<ScanState> {
  return (await objects.load(STATE_PATH, stateDocument)) ?? NOTHING_SCANNED;
}

/**
 * Throws state-unreadable if the stored state has become unreadable, instead of overwriting it. It is checked again
 * here because a cycle can last for days.
 */
export async function writeScanState(objects: Documents, state: ScanState, lock: Held): Promise<void> {
  await readScanState(objects);
  await objects.write(STATE_PATH, stateDocument.encode(state), lock);
}

export const DAY_MS = 24 * 3_600_000;
/** Cycles run twice a day, so the clock may be wrong if it shows a time more than this after the last cycle. */
const AHEAD_MAX_MS = 30 * DAY_MS;

export function isClockSuspect({ doubtMs, startedMs }: RunningCycle, nowMs: number): boolean {
  return doubtMs !== undefined || nowMs - startedMs > AHEAD_MAX_MS;
}

/** False if the pools have changed, or the clock has jumped, since the cycle began. */
export function canResume(cycle: RunningCycle, layout: string, nowMs: number): boolean {
  return cycle.layout === layout && Math.abs(nowMs - cycle.startedMs) <= AHEAD_MAX_MS;
}

/**
 * The time until which lifecycle expiration is paused; undefined if the clock is trusted. After the clock has jumped
 * ahead, the pause gives the operator a day to correct the clock.
 * @param lastMs the last time that the scanner saw; 0 if there is none
 */
export function clockSuspectUntil(
  lastMs: number,
  doubtMs: number | undefined,
  nowMs: number,
  log: Log,
): number | undefined {
  if (lastMs > 0 && nowMs - lastMs > AHEAD_MAX_MS) {
    log.warn(
      `the clock is ${Math.round((nowMs - lastMs) / DAY_MS)} days ahead of the last scan cycle: lifecycle ` +
        `expiration is paused until ${new Date(nowMs + DAY_MS).toISOString()}. Correct the clock if it is wrong`,
    );
    return nowMs + DAY_MS;
  }
  return doubtMs !== undefined && doubtMs > nowMs && doubtMs - nowMs <= DAY_MS ? doubtMs : undefined;
}
