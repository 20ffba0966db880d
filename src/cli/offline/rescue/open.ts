/** Opens drive directories read-only and groups them into erasure sets. */
import { stat } from 'node:fs/promises';
import { UsageError } from '../../../shared/base/index.js';
import { DriveThreads, LocalDrive, type Drive } from '../../../engine/drive/index.js';
import type { SalvageSet } from '../../../engine/store/index.js';
import { expandLocations, lookAt } from '../format/observation.js';
import { identify, type Identified, type IdentifiedDrive, type IdentifiedSet } from './identify.js';

export interface RescueSet extends IdentifiedSet {
  /** The name for messages, such as `pool 1, set 2`. A set whose number is unknown gets a letter, as in `set A`. */
  readonly name: string;
  readonly salvage: SalvageSet;
}

export interface Rescue {
  readonly sets: readonly RescueSet[];
  readonly strays: readonly IdentifiedDrive[];
  readonly deploymentId: string;
  /** All given directories, in argument order. */
  readonly drives: readonly Drive[];
  close(): Promise<void>;
}

/**
 * The time limit for one drive operation. It is long, because a bad sector can stall a disk for minutes, and a drive
 * that exceeds the limit is taken offline.
 */
const DEADLINE_MS = 300_000;

/** The drives share this many worker threads. More would be no faster, and sixteen would use 300 MB at startup. */
const THREADS_MAX = 4;

/** Expands ranges such as `/data{1...4}`. Throws a UsageError if a directory does not exist or is given twice. */
export async function openRescue(locations: readonly string[]): Promise<Rescue> {
  const paths = expandLocations(locations);
  if (paths.length === 0)
    throw new UsageError('no drive was specified', 'specify the directories of all surviving drives, in any order');
  if (new Set(paths).size < paths.length)
    throw new UsageError('the same directory was specified twice', 'specify each drive once');
  for (const path of paths) {
    if ((await stat(path).catch(() => undefined))?.isDirectory() !== true)
      throw new UsageError(
        `directory ${path} does not exist`,
        'mount the drive, or omit it to recover from the remaining drives',
      );
  }
  const threads = new DriveThreads(THREADS_MAX);
  const drives = paths.map(
    (path) =>
      new LocalDrive(path, { isReadOnly: true, deadlineMs: DEADLINE_MS, startThread: (data) => threads.start(data) }),
  );
  const close = async (): Promise<void> => void (await Promise.all(drives.map((drive) => drive.close())));
  try {
    const found = await identify(
      await Promise.all(
        drives.map(async (drive) => ({ path: drive.endpoint, drive, observation: await lookAt(drive.endpoint) })),
      ),
    );
    return { ...found, drives, sets: named(found), close };
  } catch (error) {
    await close();
    throw error;
  }
}

function named({ sets }: Identified): RescueSet[] {
  let unknown = 0;
  return sets.map((set) => ({
    ...set,
    name:
      set.pool === undefined || set.set === undefined
        ? `set ${letters(unknown++)}`
        : `pool ${set.pool + 1}, set ${set.set + 1}`,
    salvage: {
      size: set.size,
      sources: set.drives.map(({ drive, slot, sampled, observation }) => ({
        drive,
        homeSlot: slot,
        isComplete: sampled > 0 && !observation.isHealing,
      })),
    },
  }));
}

/** A ... Z, AA, AB ... */
function letters(index: number): string {
  return (index >= 26 ? letters(Math.floor(index / 26) - 1) : '') + String.fromCharCode(65 + (index % 26));
}
