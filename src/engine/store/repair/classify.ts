/**
 * Pure functions that decide the heal action for a version from its state on the drives.
 *
 * A version is dangling if too few drives have it, or too few of its shards are intact, to read it.
 */
import type { VersionResult } from './heal-items.js';
import { driveState } from './object-state.js';
import type { AgreedState, Survey, SurveyedVersion } from './survey.js';

export function isHealthy({ state, data, isContradictory }: SurveyedVersion, { responses }: Survey): boolean {
  return (
    state.kind === 'agreed' &&
    isContradictory !== true &&
    responses.every((_, slot) => needsNoAction(driveState(state.metas[slot] ?? 'unknown', data[slot])))
  );
}

/**
 * True if the drive's copy is fine, or if the drive cannot be healed now because it is offline or its state is unknown.
 */
export function needsNoAction(state: string): boolean {
  return state === 'ok' || state === 'offline' || state === 'unknown';
}

/** Classifies a version, without changing anything. */
export function classifyVersion(version: SurveyedVersion, look: Survey, size: number): VersionResult {
  const { state } = version;
  if (state.kind === 'undecided') return { outcome: 'failed', reason: state.reason };
  if (state.kind === 'dangling')
    return danglingOr(version, danglingReason(state.metas.filter((meta) => meta === 'ok').length, size));
  if (isHealthy(version, look)) return { outcome: 'ok', reason: '' };
  // Do not heal shards that contradict each other: a rebuild could overwrite a correct shard with one that is derived
  // from a wrong shard.
  if (version.isContradictory === true)
    return {
      outcome: 'failed',
      reason: 'its shards pass the bitrot check but are inconsistent; the incorrect shard cannot be identified',
    };
  const unrecoverable = unrecoverableReason(version, state);
  return unrecoverable === undefined ? { outcome: 'healable', reason: '' } : danglingOr(version, unrecoverable);
}

function danglingOr(version: SurveyedVersion, reason: string): VersionResult {
  return isCertain(version)
    ? { outcome: 'dangling', reason }
    : { outcome: 'failed', reason: `${reason}; it may exist on drives that are unreachable or have a corrupted copy` };
}

function danglingReason(holders: number, size: number): string {
  return `it exists on only ${holders} of ${size} drives, which is below read quorum`;
}

/** Why a version's data cannot be rebuilt; undefined where it can, or where there is none to rebuild. */
export function unrecoverableReason(
  { intactCount }: SurveyedVersion,
  { agreed: { version } }: AgreedState,
): string | undefined {
  if (version.kind !== 'object' || intactCount === undefined) return undefined;
  return `only ${intactCount} intact shards remain, ${version.erasure.dataShards} are required`;
}

/**
 * True if no drive can still have unseen metadata or shards that would make the version readable. A drive that is
 * offline or gave no clear response might have them. So might a drive with a corrupted copy, unless the other drives
 * already show that the version lacks a quorum.
 */
export function isCertain({ state, data }: SurveyedVersion): boolean {
  return state.metas.every((meta, slot) => {
    const found = driveState(meta, data[slot]);
    return (
      found === 'ok' ||
      found === 'missing' ||
      found === 'outdated' ||
      (found === 'corrupt' && state.kind === 'dangling')
    );
  });
}
