/** `mts convert`: copies the objects of old drives to new drives or to a server. */
import { SystemClock, UsageError, type Log } from '../../../shared/base/index.js';
import { copyIam } from './iam.js';
import { openSource, openTarget, pathsOf } from './open-drives.js';
import type { RemoteLocation } from '../../operations/index.js';
import type { KeysFor } from '../content/keys.js';
import { driveFinder } from '../drive-finder.js';
import { expandLocations } from '../format/observation.js';
import { completionAt, completionOf, noteCompletion } from './done-marker.js';
import { drivesTarget } from './drives-target.js';
import { convert, countSource, type ConvertFailure, type ConvertListener, type ConvertTotals } from './run.js';
import { openServerTarget } from './server-target.js';
import type { ConvertTarget, Difference, SettingNote } from './target.js';

interface ConvertOptions {
  readonly log: Log;
  /** Drive arguments as `mts server` takes them. */
  readonly sources: readonly string[];
  /** Drive arguments, or a server. */
  readonly target: readonly string[] | RemoteLocation;
  /** Count what would be copied, and write nothing. */
  readonly isDryRun: boolean;
  /** Keys for decrypting objects that are sent to a server. */
  readonly keysFor: KeysFor;
  /** The old server's root credentials as `USER:PASSWORD`; its users and policies may be encrypted with them. */
  readonly rootCredential: string | undefined;
  readonly listener: ConvertListener;
  readonly signal: AbortSignal;
}

export interface ConvertReport extends ConvertTotals {
  readonly isDryRun: boolean;
  /** True if the target preserves version IDs, modification times and ETags. */
  readonly isExact: boolean;
  readonly failures: readonly ConvertFailure[];
  /** Number of versions that differ from the source, by attribute. */
  readonly differences: Readonly<Partial<Record<Difference, number>>>;
  /** Bucket settings and IAM files that were not copied, each with the reason. */
  readonly notes: readonly SettingNote[];
  /** When an earlier run completed the conversion (ISO 8601); if set, nothing was done. */
  readonly completed?: string;
}

/** Throws a UsageError if the drives do not form a deployment, and any error that affects more than one version. */
export async function convertDrives(options: ConvertOptions): Promise<ConvertReport> {
  const { sources, target, isDryRun, keysFor, rootCredential, log, listener, signal } = options;
  const isServer = 's3' in target;
  if (!isServer) {
    await refuseNested(target, sources);
    await refuseNested(sources, target);
  }
  const source = await openSource(sources, log);
  try {
    const { totals, fingerprint } = await countSource(source.store, signal);
    const common = { ...totals, isDryRun, isExact: true, failures: [], differences: {}, notes: [] };
    if (isServer) {
      const server = await openServerTarget(source.store, target, { keysFor, signal });
      const { isExact } = server;
      return isDryRun ? { ...common, isExact } : { ...common, isExact, ...(await brought(server)) };
    }
    if (isDryRun) {
      const earlier = await completionAt(await pathsOf(target), fingerprint);
      return { ...common, ...(earlier !== undefined && { completed: earlier.toISOString() }) };
    }
    const opened = await openTarget(target, log);
    try {
      const completed = await completionOf(opened.drives, fingerprint);
      if (completed !== undefined) return { ...common, completed: completed.toISOString() };
      const objects = await brought(drivesTarget(source.store, opened.store));
      const iam = await copyIam(source.system, opened.store, rootCredential);
      for (const failure of iam.failures) listener.onFailure(failure);
      const failures = [...objects.failures, ...iam.failures];
      const outcome = { ...objects, failures, notes: [...objects.notes, ...iam.notes] };
      if (failures.length === 0 && iam.notes.length === 0)
        await noteCompletion(opened.drives, fingerprint, new Date(new SystemClock().now()));
      return { ...common, ...outcome };
    } finally {
      await opened.close();
    }

    async function brought(to: ConvertTarget): Promise<Omit<ConvertReport, 'isDryRun' | 'isExact'>> {
      const { progress } = listener;
      [progress.itemCount, progress.sizeBytes] = [totals.versionCount, totals.sizeBytes];
      progress.endPlan();
      const { failures, differences, notes } = await convert(source.store, to, totals, listener, signal);
      return { ...totals, failures, differences: Object.fromEntries(differences), notes };
    }
  } finally {
    await source.close();
  }
}

/** Throws a UsageError if one of the directories is, or is inside, one of the drives. */
async function refuseNested(directories: readonly string[], drives: readonly string[]): Promise<void> {
  const driveAround = driveFinder(drives);
  for (const path of expandLocations(directories)) {
    const around = await driveAround(path);
    if (around !== undefined)
      throw new UsageError(
        `${path} is on drive ${around}, which cannot be both source and target`,
        'specify different drives as the target',
      );
  }
}
