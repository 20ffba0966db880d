/**
 * The report of an object heal: an item for each version, which lists every drive of the set. A slot is a drive's
 * position in the set, and a survey is the state of the object as it was found on all drives.
 */
import { errorMessage, StorageError, unlessStorageError, type StorageErrorCode } from '../../../shared/base/index.js';
import {
  decodeObjectPath,
  decodeVersion,
  findName,
  isHidden,
  SYSTEM_VOLUME,
  tierAloneOf,
  type Version,
  type XlVersionEntry,
} from '../../../shared/format/index.js';
import { REDUCED_REDUNDANCY } from '../commit/shape.js';
import { driveState, type MetaResponse } from './object-state.js';
import type { HealSubject, Survey, SurveyedVersion } from './survey.js';
import type { HealDrive, HealItem, HealOutcome } from './types.js';

export interface VersionResult {
  readonly outcome: HealOutcome;
  readonly reason: string;
  /** Slots that were healed. */
  readonly healed?: ReadonlySet<number>;
  /** By slot: why the heal failed. */
  readonly failures?: ReadonlyMap<number, unknown>;
  /** True if bitrot was detected during the heal. */
  readonly isDamaged?: boolean;
  readonly isUndecided?: boolean;
}

/**
 * `before` is the survey at the start of the heal, and `now` is the latest one. `results` has one entry per version of
 * `now`, in order. If `now` has no readable version, its only entry is the result for the unreadable xl.meta.
 */
export function healItems(
  subject: HealSubject,
  before: Survey,
  results: readonly VersionResult[],
  now: Survey,
): HealItem[] {
  if (now.versions.length === 0) return unreadableItem(subject, before, now, results[0]);
  const initial = new Map(before.versions.map((version) => [version.state.versionId, version]));
  return now.versions.map((version, i) => {
    const { state } = version;
    const result = results[i] ?? { outcome: 'skipped', reason: '' };
    const first = initial.get(state.versionId) ?? version;
    const drives = subject.set.drives.map((_, slot): HealDrive => {
      const was = stateOn(first, slot);
      const isHealed = result.healed?.has(slot) === true;
      const failure = result.failures?.get(slot);
      return {
        ...locationOf(subject, slot),
        before: was,
        after: isHealed ? 'ok' : stateOn(version, slot),
        ...(failure !== undefined && failureReason(failure)),
      };
    });
    const entry = state.kind === 'agreed' ? state.agreed.entry : state.entry;
    const { header } = entry;
    return {
      ...named(subject),
      versionId: state.versionId,
      isDeleteMarker: header.type === 'delete-marker',
      ...(header.isFreeVersion && { isFreeVersion: true }),
      ...((state.kind === 'agreed' ? shapeOf(state.agreed.version) : storedAs(entry)) ?? {
        size: 0,
        dataShards: 0,
        parityShards: 0,
      }),
      ...(state.kind === 'agreed' &&
        state.agreed.version.kind === 'object' &&
        tierAloneOf(state.agreed.version) !== undefined && { isOnTier: true }),
      drives,
      outcome: result.outcome,
      reason: result.reason,
      ...(result.isUndecided === true && { isUndecided: true }),
      ...(state.kind === 'dangling' && isHidden(entry) && { isRemains: true }),
    };
  });
}

type StoredShape = Pick<HealItem, 'size' | 'dataShards' | 'parityShards' | 'isReduced'>;

/** Undefined for a delete marker and for an unreadable record. */
export function storedAs(entry: XlVersionEntry): StoredShape | undefined {
  if (entry.header.type === 'delete-marker') return undefined;
  return shapeOf(unlessStorageError(() => decodeVersion(entry), 'metadata-corrupt'));
}

function shapeOf(version: Version | undefined): StoredShape | undefined {
  if (version?.kind !== 'object') return undefined;
  const { dataShards, parityShards } = version.erasure;
  const isReduced = findName(version.metaUser, 'x-amz-storage-class') === REDUCED_REDUNDANCY;
  return { size: version.size, dataShards, parityShards, ...(isReduced && { isReduced }) };
}

/** The item fields for a bucket, or for an object whose versions are unknown. */
export const NO_VERSION = { versionId: '', isDeleteMarker: false, size: 0, dataShards: 0, parityShards: 0 } as const;

/** The item fields that describe a drive's failure. */
export function failureReason(error: unknown): { readonly reason: string; readonly code?: StorageErrorCode } {
  const reason = errorMessage(error);
  return error instanceof StorageError ? { reason, code: error.code } : { reason };
}

/** The only item for an object whose metadata is readable on no drive but is, or was, corrupted on some. */
function unreadableItem(
  subject: HealSubject,
  before: Survey,
  now: Survey,
  result: VersionResult | undefined,
): HealItem[] {
  if (isAbsentEverywhere(before)) return [];
  const drives = before.responses.map((response, slot): HealDrive => {
    const after = now.responses[slot] ?? response;
    return {
      ...locationOf(subject, slot),
      before: unversionedState(response),
      after: unversionedState(after),
      ...('reason' in after && { reason: after.reason }),
    };
  });
  const { outcome, reason } = result ?? { outcome: 'failed', reason: 'no drive has readable metadata for it' };
  return [{ ...named(subject), ...NO_VERSION, drives, outcome, reason }];
}

function isAbsentEverywhere({ responses }: Survey): boolean {
  return responses.every(({ kind }) => kind === 'absent' || kind === 'offline');
}

function unversionedState({ kind }: MetaResponse): HealDrive['before'] {
  return kind === 'absent' || kind === 'meta' ? 'missing' : kind;
}

function named({ volume, path }: HealSubject): Pick<HealItem, 'type' | 'bucket' | 'object'> {
  return { type: volume === SYSTEM_VOLUME ? 'metadata' : 'object', bucket: volume, object: decodeObjectPath(path) };
}

function locationOf(
  { set }: HealSubject,
  slot: number,
): Pick<HealDrive, 'poolIndex' | 'setIndex' | 'slot' | 'endpoint' | 'driveId'> {
  const drive = set.drives[slot];
  return {
    poolIndex: set.poolIndex,
    setIndex: set.setIndex,
    slot,
    endpoint: drive?.endpoint ?? '',
    driveId: drive?.id ?? '',
  };
}

function stateOn({ state, data }: SurveyedVersion, slot: number): HealDrive['before'] {
  return driveState(state.metas[slot] ?? 'unknown', data[slot]);
}

/** True if the heal could not check this drive's copy. */
export const isUnchecked = ({ before }: HealDrive): boolean => before === 'offline' || before === 'unknown';
