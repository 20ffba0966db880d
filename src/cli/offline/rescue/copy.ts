/**
 * Copies objects from the drives of a stopped server: the newest readable version of each key, or all versions. A
 * leftover is a version of which only remains exist, because its write was incomplete or it was overwritten or deleted.
 * It does not count as lost. A hole is a byte range of an object that the drives cannot supply.
 */
import { isStorageError, mapInOrder, orUndefined, StorageError } from '../../../shared/base/index.js';
import { nsToMs, withoutTier, type ObjectVersion } from '../../../shared/format/index.js';
import { clientEtag, clientSize, isTransformed } from '../../../engine/content/index.js';
import type { TransferTotals } from '../../operations/index.js';
import {
  etagOf,
  lostCopyError,
  describeTier,
  type SalvagedVersion,
  type StoredVersion,
} from '../../../engine/store/index.js';
import { clientRead, type RescueRead } from './content.js';
import type { KeysFor } from '../content/keys.js';
import { currentOf, latestOf, rescuedKeys, type KeyInSet, type KeysOptions, type RescuedKey } from './keys.js';
import type { Rescue } from './open.js';
import { explainDamage } from './scan.js';

export interface Hole {
  readonly start: number;
  readonly length: number;
}

/** One version to be saved. */
export interface CopyJob {
  readonly bucket: string;
  readonly key: string;
  readonly isLatest: boolean;
  readonly modTime: Date;
  readonly read: RescueRead;
  readonly signal: AbortSignal | undefined;
}

/** The destination of a copy. */
export interface CopySink {
  /** How many times a large version is read, for the progress display. */
  readonly passCount: number;
  /**
   * Stores the whole version and returns its location and whether it already existed. Rejects with read-quorum or
   * checksum-mismatch if the drives cannot supply it.
   */
  write(job: CopyJob): Promise<{ readonly target: string; readonly isPresent: boolean }>;
  /** The result that `write` would have, without reading or writing any content. */
  predict(job: CopyJob): ReturnType<CopySink['write']>;
  /** Stores the readable ranges; absent if the sink accepts only whole objects. */
  writePartial?(job: CopyJob): Promise<{ readonly target: string; readonly holes: readonly Hole[] }>;
  /** Writes a delete marker, in order among the versions. */
  writeMarker?(bucket: string, key: string): Promise<string>;
}

/**
 * Wraps a sink so that nothing is written. A partial object is reported without its holes, which are not determined.
 */
export const dryRunSink = (sink: CopySink): CopySink => ({
  passCount: sink.passCount,
  write: (job) => sink.predict(job),
  predict: (job) => sink.predict(job),
  ...(sink.writePartial && {
    writePartial: async (job) => ({ target: `${(await sink.predict(job)).target}.partial`, holes: [] }),
  }),
  ...(sink.writeMarker && { writeMarker: () => Promise.resolve('') }),
});

export interface CopyResult {
  readonly bucket: string;
  readonly key: string;
  readonly versionId: string;
  /**
   * `older`: the newest version is lost, and an earlier one was saved. `partial`: saved with holes. `lost`: the drives
   * cannot supply it. `failed`: not saved for another reason. `present`: the target already had it.
   */
  readonly outcome: 'copied' | 'present' | 'older' | 'partial' | 'lost' | 'failed' | 'marker';
  readonly size: number;
  readonly modTime: Date;
  readonly etag: string;
  readonly metaUser: ReadonlyMap<string, string>;
  readonly target: string;
  readonly holes: readonly Hole[];
  /** The reason for the outcomes `older`, `partial`, `lost` and `failed`; otherwise empty. */
  readonly why: string;
}

export interface CopyOptions extends Omit<KeysOptions, 'scan'> {
  readonly allVersions: boolean;
  readonly isPartial: boolean;
  readonly sink: CopySink;
  readonly keysFor: KeysFor;
  /** Updated during the run. */
  readonly progress: TransferTotals;
}

/** The number of keys that are copied concurrently. */
const UNDER_WAY = 16;

/** Yields the results in the order of the keys. Throws the StorageError `aborted` if `options.signal` aborts. */
export async function* copyBucket(
  rescue: Rescue,
  bucket: string,
  options: CopyOptions,
): AsyncGenerator<CopyResult, void> {
  const { progress } = options;
  const copy = async (key: RescuedKey): Promise<CopyResult[]> => {
    const results = await (key.isNamesake ? refuseNamesake : options.allVersions ? copyVersions : copyBest)(
      key,
      options,
    );
    for (const { outcome, size } of results) {
      if (outcome === 'marker') continue;
      progress.plan(size);
      progress.settle(outcome === 'copied' ? 'done' : outcome === 'present' ? 'skipped' : 'failed', size);
      if (outcome === 'copied') progress.movedBytes += size;
    }
    return results;
  };
  for await (const results of mapInOrder(rescuedKeys(rescue, bucket, { ...options, scan: 'normal' }), UNDER_WAY, copy))
    yield* results;
}

/**
 * Yields the size of each version that `copyBucket` would set out to copy, for the totals of the progress display.
 * Older versions that it would fall back to are not included.
 */
export async function* plannedVersions(
  rescue: Rescue,
  buckets: readonly string[],
  options: CopyOptions,
): AsyncGenerator<{ readonly sizeBytes: number }> {
  for (const bucket of buckets) {
    for await (const key of rescuedKeys(rescue, bucket, { ...options, scan: 'normal', onFailure: undefined })) {
      if (!options.allVersions && isDeleted(key)) continue;
      const objects = objectsOf(key).filter((candidate) => !isLeftover(candidate));
      for (const { salvaged } of options.allVersions ? objects : objects.slice(0, 1))
        yield { sizeBytes: clientSize(salvaged.version as ObjectVersion) };
    }
  }
}

interface Candidate {
  readonly keyInSet: KeyInSet;
  readonly salvaged: SalvagedVersion;
}

/** A key's object versions, newest first. Leftovers come last: they are incomplete, overwritten or deleted. */
function objectsOf({ copies }: RescuedKey): Candidate[] {
  const all = copies.flatMap((keyInSet) =>
    keyInSet.versions.filter(({ version }) => version.kind === 'object').map((salvaged) => ({ keyInSet, salvaged })),
  );
  return all.sort(
    (a, b) =>
      Number(isLeftover(a)) - Number(isLeftover(b)) ||
      Number(b.salvaged.entry.header.modTimeNs - a.salvaged.entry.header.modTimeNs),
  );
}

function isLeftover({ salvaged }: Candidate): boolean {
  return salvaged.verdict === 'leftover';
}

const isDeleted = (key: RescuedKey): boolean => currentOf(key)?.version.kind === 'delete-marker';

async function copyBest(key: RescuedKey, options: CopyOptions): Promise<CopyResult[]> {
  if (isDeleted(key)) return [];
  const objects = objectsOf(key);
  const [newest] = objects;
  // There is nothing to copy. `unreadable` reports the key as lost if no drive can read its metadata, and returns no
  // result for a key that has only leftovers.
  if (newest === undefined || isLeftover(newest)) return unreadable(key);
  let first: CopyResult | undefined;
  // If the newest readable version is a delete marker, the readable objects were deleted, so do not fall back to them.
  const readable = latestOf(key)?.salvaged.version.kind === 'delete-marker' ? [] : objects;
  for (const candidate of readable) {
    if (candidate.salvaged.good < candidate.salvaged.needed) continue;
    const result = await copyOne(candidate, true, options);
    if (result.outcome === 'copied' || result.outcome === 'present') {
      return [
        candidate === newest
          ? result
          : {
              ...result,
              outcome: 'older',
              why:
                `the version from ${timeOf(newest.salvaged).toISOString()} is lost ` +
                `(${damageOf(newest)}); this is the previous version`,
            },
      ];
    }
    first ??= result;
    if (result.outcome === 'failed') break;
  }
  if (first?.outcome === 'failed') return [first];
  return [options.isPartial ? await copyPartial(newest, true, options) : (first ?? (await lost(newest, options)))];
}

async function copyVersions(key: RescuedKey, options: CopyOptions): Promise<CopyResult[]> {
  const latest = latestOf(key)?.salvaged;
  const results: CopyResult[] = [];
  const all = key.copies
    .flatMap((keyInSet) => keyInSet.versions.map((salvaged) => ({ keyInSet, salvaged })))
    .filter((candidate) => !isLeftover(candidate));
  if (all.length === 0) return unreadable(key);
  all.sort((a, b) => Number(a.salvaged.entry.header.modTimeNs - b.salvaged.entry.header.modTimeNs));
  for (const candidate of all) {
    const { salvaged } = candidate;
    if (salvaged.version.kind === 'delete-marker') {
      results.push(...(await copyMarker(candidate, options)));
      continue;
    }
    const isLatest = salvaged === latest;
    const result =
      salvaged.good < salvaged.needed ? await lost(candidate, options) : await copyOne(candidate, isLatest, options);
    results.push(
      result.outcome === 'lost' && options.isPartial ? await copyPartial(candidate, isLatest, options) : result,
    );
  }
  return results;
}

/** Copies a delete marker. Returns no result if the sink does not support delete markers. */
async function copyMarker(candidate: Candidate, options: CopyOptions): Promise<CopyResult[]> {
  const info = await infoOf(candidate, options);
  try {
    const target = await options.sink.writeMarker?.(info.bucket, info.key);
    return target === undefined ? [] : [{ ...info, outcome: 'marker', target, holes: [], why: '' }];
  } catch (error) {
    return [failed(info, error)];
  }
}

/**
 * Reports a key as failed instead of copying it. This is for drives of several deployments that were given together and
 * have the same key: the second object would overwrite the first in the target.
 */
async function refuseNamesake(key: RescuedKey, options: CopyOptions): Promise<CopyResult[]> {
  if (!options.allVersions && isDeleted(key)) return [];
  const objects = objectsOf(key).filter((candidate) => !isLeftover(candidate));
  if (objects.length === 0) return unreadable(key);
  return Promise.all(
    (options.allVersions ? objects.reverse() : objects.slice(0, 1)).map(async (candidate) =>
      candidate.salvaged.good < candidate.salvaged.needed
        ? lost(candidate, options)
        : unsaved(
            await infoOf(candidate, options),
            'failed',
            `the object is on ${candidate.keyInSet.set.drives.map(({ path }) => path).join(', ')}, from a ` +
              'different deployment than the majority of the drives, which have an object with the same name; ' +
              'copy it separately to another directory',
          ),
    ),
  );
}

async function copyOne(candidate: Candidate, isLatest: boolean, options: CopyOptions): Promise<CopyResult> {
  const info = await infoOf(candidate, options);
  const version = candidate.salvaged.version as ObjectVersion;
  const obstacle = describeTier(version);
  if (obstacle !== undefined) return unsaved(info, 'failed', obstacle);
  try {
    const { sink, progress } = options;
    const job = await jobOf(candidate, isLatest, options);
    const file = { name: `${info.bucket}/${info.key}`, sizeBytes: info.size };
    const { target, isPresent } = await progress.whileReading(file, sink.passCount, (onBytes) =>
      sink.write({ ...job, read: { ...job.read, onBytes } }),
    );
    return { ...info, outcome: isPresent ? 'present' : 'copied', target, holes: [], why: '' };
  } catch (error) {
    return failed(info, (isStorageError(error, 'read-quorum') ? lostCopyError(version) : undefined) ?? error);
  }
}

async function copyPartial(candidate: Candidate, isLatest: boolean, options: CopyOptions): Promise<CopyResult> {
  const { version } = readOf(candidate);
  const obstacle = describeTier(version);
  if (options.sink.writePartial === undefined || obstacle !== undefined)
    return {
      ...(await lost(candidate, options)),
      ...(obstacle !== undefined && { why: `${damageOf(candidate)}; ${obstacle}` }),
    };
  const info = await infoOf(candidate, options);
  try {
    const { target, holes } = await options.sink.writePartial(await jobOf(candidate, isLatest, options));
    return { ...info, outcome: 'partial', target, holes, why: damageOf(candidate) };
  } catch (error) {
    return failed(info, error);
  }
}

type CopyInfo = Omit<CopyResult, 'outcome' | 'target' | 'holes' | 'why'>;

/** The result for a version of which nothing was written. */
function unsaved(info: CopyInfo, outcome: 'lost' | 'failed', why: string): CopyResult {
  return { ...info, outcome, target: '', holes: [], why };
}

const damageOf = ({ keyInSet, salvaged }: Candidate): string => explainDamage(keyInSet.set, salvaged);

function failed(info: CopyInfo, error: unknown): CopyResult {
  if (!(error instanceof Error) || (error instanceof StorageError && error.code === 'aborted')) throw error;
  const isLost = error instanceof StorageError && (error.code === 'read-quorum' || error.code === 'checksum-mismatch');
  return unsaved(info, isLost ? 'lost' : 'failed', error.message);
}

async function lost(candidate: Candidate, options: CopyOptions): Promise<CopyResult> {
  return unsaved(await infoOf(candidate, options), 'lost', damageOf(candidate));
}

/** Returns a `lost` result if no drive can read the key's metadata, and otherwise no result. */
function unreadable({ bucket, key, copies }: RescuedKey): CopyResult[] {
  const faults = copies.flatMap(({ faults: all, versions, set }) =>
    versions.length > 0
      ? []
      : all.flatMap((fault, i) => (fault === undefined ? [] : [`${set.drives[i]?.path}: ${fault}`])),
  );
  if (faults.length === 0 || copies.some(({ versions }) => versions.length > 0)) return [];
  const info = {
    bucket,
    key,
    versionId: '',
    size: 0,
    modTime: new Date(0),
    etag: '',
    metaUser: new Map<string, string>(),
  };
  return [unsaved(info, 'lost', `no drive has readable metadata: ${faults.join('; ')}`)];
}

function readOf({ keyInSet: { bucket, path }, salvaged }: Candidate): StoredVersion {
  const { entry, version, shards } = salvaged;
  return { entry, version: withoutTier(version as ObjectVersion), volume: bucket, path, shards };
}

/** Throws if an encryption key is missing or wrong. */
async function jobOf(candidate: Candidate, isLatest: boolean, { signal, keysFor }: CopyOptions): Promise<CopyJob> {
  const { bucket, key } = candidate.keyInSet;
  return {
    bucket,
    key,
    isLatest,
    modTime: timeOf(candidate.salvaged),
    signal,
    read: await clientRead(readOf(candidate), { bucket, key }, keysFor),
  };
}

function timeOf({ entry }: SalvagedVersion): Date {
  return new Date(nsToMs(entry.header.modTimeNs));
}

/** The version's attributes as clients see them, as far as the available encryption keys allow. */
async function infoOf({ keyInSet: { bucket, key }, salvaged }: Candidate, { keysFor }: CopyOptions): Promise<CopyInfo> {
  const { version } = salvaged;
  const info = { bucket, key, versionId: version.versionId, modTime: timeOf(salvaged) };
  if (version.kind !== 'object') return { ...info, size: 0, etag: '', metaUser: new Map() };
  if (!isTransformed(version))
    return { ...info, size: version.size, etag: etagOf(version), metaUser: version.metaUser };
  return {
    ...info,
    size: clientSize(version),
    etag: await etagFor(version, { bucket, key }, keysFor),
    metaUser: version.metaUser,
  };
}

async function etagFor(
  version: ObjectVersion,
  name: { readonly bucket: string; readonly key: string },
  keysFor: KeysFor,
): Promise<string> {
  const read = async (): Promise<string> => clientEtag(version, name, keysFor(version, name));
  // Fall back to the stored ETag if the metadata is invalid. That error is reported when the content is read.
  return (await orUndefined(read(), 'content-unknown')) ?? etagOf(version);
}
