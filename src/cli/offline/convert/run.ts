/**
 * Copies all buckets of one store to another, version by version, oldest first, with IDs, times, parts, metadata and
 * settings. Each version is read back and compared. Existing versions are only compared, so a second run resumes the
 * first.
 */
import type { BucketSettings } from '../../../shared/bucket/index.js';
import { createHash } from 'node:crypto';
import { errorMessage, forEachParallel, isStorageError, Slots, StorageError, sum } from '../../../shared/base/index.js';
import { ConnectionError } from '../../../shared/client/index.js';
import { withoutTier } from '../../../shared/format/index.js';
import type { TransferTotals } from '../../operations/index.js';
import type { VersionInfo } from '../../../engine/store/index.js';
import type { SourceStore } from './open-drives.js';
import { sizeOf, type ConvertTarget, type Difference, type SettingNote } from './target.js';

export interface ConvertTotals {
  bucketCount: number;
  /** Total versions and stored bytes; delete markers count as versions. */
  versionCount: number;
  sizeBytes: number;
  /** Versions copied or found at the target, and verified. */
  doneCount: number;
  doneBytes: number;
  /** How many of the `doneCount` versions already existed at the target. */
  foundCount: number;
}

export interface ConvertFailure {
  readonly bucket: string;
  readonly key: string;
  readonly versionId: string;
  readonly reason: string;
}

export interface ConvertDifference extends Omit<ConvertFailure, 'reason'> {
  readonly what: readonly Difference[];
}

export interface ConvertListener {
  /** Updated during the run. */
  readonly progress: TransferTotals;
  onFailure(failure: ConvertFailure): void;
  /** Called if the target has a version but could not preserve all its attributes. */
  onDifference(difference: ConvertDifference): void;
}

/**
 * Many small keys are copied concurrently, so that their writes share fsync calls and messages to the drives. Keys
 * whose versions total `LARGE_BYTES` or more gain nothing from that, so fewer of them are copied at once.
 */
const KEYS_AT_ONCE = 32;
const LARGE_KEYS_AT_ONCE = 4;
const LARGE_BYTES = 1024 * 1024;
const PAGE_SIZE = 1000;

interface Counted {
  readonly totals: ConvertTotals;
  /** Changes if any version is added, deleted or modified. */
  readonly fingerprint: string;
}

/** Counts the buckets, versions and bytes to copy. */
export async function countSource(source: SourceStore, signal: AbortSignal): Promise<Counted> {
  const totals = { bucketCount: 0, versionCount: 0, sizeBytes: 0, doneCount: 0, doneBytes: 0, foundCount: 0 };
  const hash = createHash('sha256');
  for (const { name } of await source.listBuckets()) {
    totals.bucketCount++;
    hash.update(`${JSON.stringify(name)}\n`);
    for await (const versions of keysOf(source, name, signal)) {
      totals.versionCount += versions.length;
      for (const version of versions) {
        const { key, versionId, kind, modTimeNs } = version;
        const size = sizeOf(version);
        totals.sizeBytes += size;
        hash.update(`${JSON.stringify([key, versionId, kind, String(modTimeNs), size])}\n`);
      }
    }
  }
  return { totals, fingerprint: hash.digest('hex') };
}

interface ConvertOutcome {
  readonly failures: readonly ConvertFailure[];
  /** Number of versions that differ from the source, by attribute. */
  readonly differences: ReadonlyMap<Difference, number>;
  readonly notes: readonly SettingNote[];
}

/**
 * Reports the failure of a single version and continues. Throws if an error affects a whole bucket or the connection,
 * and throws the StorageError `aborted` if `signal` aborts.
 */
export async function convert(
  source: SourceStore,
  target: ConvertTarget,
  totals: ConvertTotals,
  listener: ConvertListener,
  signal: AbortSignal,
): Promise<ConvertOutcome> {
  const outcome = {
    failures: [] as ConvertFailure[],
    differences: new Map<Difference, number>(),
    notes: [] as SettingNote[],
  };
  const largeKeys = new Slots(LARGE_KEYS_AT_ONCE);
  for (const { name } of await source.listBuckets()) {
    const settings = await source.bucketSettings(name);
    outcome.notes.push(...(await target.beginBucket(name, settings)));
    await forEachParallel(keysOf(source, name, signal), KEYS_AT_ONCE, (versions) => {
      const work = (): Promise<void> =>
        convertKey(versions, { target, bucket: name, settings, totals, listener, outcome }, signal);
      return sum(versions.map(sizeOf)) < LARGE_BYTES ? work() : largeKeys.run(work);
    });
    await target.endBucket(name);
  }
  return outcome;
}

interface KeyWork {
  readonly target: ConvertTarget;
  readonly bucket: string;
  readonly settings: BucketSettings;
  readonly totals: ConvertTotals;
  readonly listener: ConvertListener;
  readonly outcome: { readonly failures: ConvertFailure[]; readonly differences: Map<Difference, number> };
}

/**
 * Copies the versions of one key, oldest first.
 * @param versions newest first
 */
async function convertKey(
  versions: readonly VersionInfo[],
  { target, bucket, settings, totals, listener, outcome }: KeyWork,
  signal: AbortSignal,
): Promise<void> {
  stopIfAborted(signal);
  const { progress } = listener;
  const keyTarget = await target.key(bucket, settings, versions);
  for (const version of [...versions].reverse()) {
    const file = { name: `${bucket}/${version.key}`, sizeBytes: sizeOf(version) };
    try {
      const { isFound, differences } = await progress.whileReading(file, target.passCount, (onBytes) =>
        keyTarget.take(version, onBytes),
      );
      progress.settle(isFound ? 'skipped' : 'done', file.sizeBytes);
      if (!isFound) progress.movedBytes += file.sizeBytes;
      if (isFound) totals.foundCount++;
      totals.doneCount++;
      totals.doneBytes += file.sizeBytes;
      if (differences.length > 0)
        listener.onDifference({ bucket, key: version.key, versionId: version.versionId, what: differences });
      for (const difference of differences)
        outcome.differences.set(difference, (outcome.differences.get(difference) ?? 0) + 1);
    } catch (error) {
      if (error instanceof ConnectionError || isStorageError(error, 'aborted')) throw error;
      const failure = { bucket, key: version.key, versionId: version.versionId, reason: errorMessage(error) };
      progress.settle('failed', file.sizeBytes);
      outcome.failures.push(failure);
      listener.onFailure(failure);
    }
  }
}

function stopIfAborted(signal: AbortSignal): void {
  if (signal.aborted)
    throw new StorageError('aborted', 'The conversion was interrupted; run the same command again to resume');
}

/** Yields one array per key of the bucket, with all versions of that key, newest first. */
async function* keysOf(
  source: SourceStore,
  bucket: string,
  signal: AbortSignal,
): AsyncGenerator<readonly VersionInfo[], void> {
  let marker: { after: string; afterVersionId?: string } = { after: '' };
  let current: VersionInfo[] = [];
  for (;;) {
    stopIfAborted(signal);
    const page = await source.listVersions(bucket, { prefix: '', delimiter: '', limit: PAGE_SIZE, ...marker });
    for (const version of page.versions) {
      if (current.length > 0 && current[0]?.key !== version.key) {
        yield current;
        current = [];
      }
      current.push(version.kind === 'object' ? withoutTier(version) : version);
    }
    if (!page.isTruncated || page.nextKey === undefined) break;
    marker = { after: page.nextKey, ...(page.nextVersionId !== undefined && { afterVersionId: page.nextVersionId }) };
  }
  if (current.length > 0) yield current;
}
