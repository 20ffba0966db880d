/**
 * Pure functions that derive an object's actual and expected state on each drive from the drives' responses. The
 * correct version is decided as for reads (quorum.ts).
 *
 * A slot is a drive's position in the set.
 */
import { framedFileSize, shardFileSize, shardSize } from '../../../shared/erasure/index.js';
import type { FileHash, ObjectVersion, XlMeta, XlVersionEntry } from '../../../shared/format/index.js';
import { decideFreeVersion, decideVersion, type AgreedVersion, type DriveVersions } from '../quorum.js';
import { entriesWithId, sameHeader } from '../same-version.js';
import type { HealDriveState } from './types.js';

/** One drive's response for an object's xl.meta. */
export type MetaResponse =
  | { readonly kind: 'meta'; readonly meta: XlMeta }
  /** `isProof`: false for a drive that is being healed, where absence proves nothing. */
  | { readonly kind: 'absent'; readonly isProof: boolean; readonly lacksBucket?: boolean }
  | { readonly kind: 'corrupt' | 'offline' | 'unknown'; readonly reason: string; readonly isDenied?: boolean };

export type DataState = 'ok' | 'missing' | 'corrupt' | 'offline' | 'unknown';

/** A version that some drive holds, as the set has decided on it. */
export type VersionState = {
  readonly versionId: string;
  /** By slot, the state of the version's metadata on the drive. The data is not considered. */
  readonly metas: readonly HealDriveState[];
} & (
  | { readonly kind: 'agreed'; readonly agreed: AgreedVersion }
  /** Too few drives hold it, and all others are known to lack it. `entry` is the newest entry on those drives. */
  | { readonly kind: 'dangling'; readonly entry: XlVersionEntry }
  /** Undecided until more drives respond. */
  | { readonly kind: 'undecided'; readonly entry: XlVersionEntry; readonly reason: string }
);

const DISPUTED = 'the drives hold different metadata for it, and the offline drives are needed to choose';

/** Every version that some drive holds, newest first. */
export function* versionStates(responses: readonly MetaResponse[], onlyVersionId?: string): Generator<VersionState> {
  const reports = responses.map(versionsOfResponse);
  for (const versionId of versionIdsOf(responses)) {
    const state = (onlyVersionId ?? versionId) === versionId ? versionState(responses, reports, versionId) : undefined;
    if (state !== undefined) yield state;
  }
}

function versionState(
  responses: readonly MetaResponse[],
  reports: readonly DriveVersions[],
  versionId: string,
): VersionState | undefined {
  const holders = responses.map((response) => entryOf(response, versionId));
  const [entry] = holders
    .flatMap((held) => (held === undefined ? [] : [held]))
    .sort((a, b) => Number(b.header.modTimeNs - a.header.modTimeNs));
  if (entry === undefined) throw new Error('assertion failed: a version id comes from some drive');
  const agreedState = (agreed: AgreedVersion): VersionState => ({
    kind: 'agreed',
    versionId,
    agreed,
    metas: responses.map((response, slot) => metaState(response, holders[slot], agreed)),
  });
  if (entry.header.isFreeVersion) {
    const agreed = decideFreeVersion(reports, versionId);
    return agreed && agreedState(agreed);
  }
  const decision = decideVersion(reports, versionId);
  // Do not heal if the drives hold different metadata for the version, the choice between them is only a guess, and
  // some drives have not responded. A heal would overwrite metadata that may turn out to be right once those drives are
  // back.
  const isGuess = decision.kind === 'found' && decision.agreed.isDisputed === true && responses.some(isUnresponsive);
  if (decision.kind === 'found' && !isGuess) return agreedState(decision.agreed);
  const metas = responses.map((response, slot): HealDriveState =>
    holders[slot] !== undefined
      ? 'ok'
      : response.kind === 'meta' || response.kind === 'absent'
        ? 'missing'
        : response.kind,
  );
  return decision.kind === 'absent'
    ? { kind: 'dangling', versionId, entry, metas }
    : { kind: 'undecided', versionId, entry, metas, reason: decision.kind === 'found' ? DISPUTED : decision.reason };
}

function isUnresponsive({ kind }: MetaResponse): boolean {
  return kind === 'offline' || kind === 'unknown';
}

function versionsOfResponse(response: MetaResponse): DriveVersions {
  if (response.kind === 'meta') return response.meta.versions;
  return response.kind === 'absent' && response.isProof ? 'absent' : 'unknown';
}

function versionIdsOf(responses: readonly MetaResponse[]): string[] {
  const newest = new Map<string, bigint>();
  for (const response of responses) {
    if (response.kind !== 'meta') continue;
    for (const { header } of response.meta.versions) {
      const known = newest.get(header.versionId);
      if (known === undefined || header.modTimeNs > known) newest.set(header.versionId, header.modTimeNs);
    }
  }
  return [...newest].sort(([, a], [, b]) => (a === b ? 0 : a > b ? -1 : 1)).map(([versionId]) => versionId);
}

export function entryOf(response: MetaResponse, versionId: string): XlVersionEntry | undefined {
  return response.kind === 'meta' ? entriesWithId(response.meta.versions, versionId)[0] : undefined;
}

function metaState(response: MetaResponse, held: XlVersionEntry | undefined, { entry }: AgreedVersion): HealDriveState {
  if (held === undefined) return response.kind === 'meta' || response.kind === 'absent' ? 'missing' : response.kind;
  return sameHeader(held, entry) ? 'ok' : 'outdated';
}

/** A part file as it must be on a drive. */
export interface PartShape {
  readonly number: number;
  readonly fileSizeBytes: number;
  readonly pieceSizeBytes: number;
  /** The hash of the whole file, if it has no bitrot frames. */
  readonly fileHash?: FileHash | undefined;
}

export function partShapes({ parts, erasure }: ObjectVersion): PartShape[] {
  const pieceSizeBytes = shardSize(erasure.blockSizeBytes, erasure.dataShards);
  return parts.map(({ number, size, fileHash }) => ({
    number,
    fileSizeBytes: fileHash === undefined ? framedFileSize(size, erasure) : shardFileSize(size, erasure),
    pieceSizeBytes,
    fileHash,
  }));
}

/** What one drive's data state is, from the sizes of its part files (-1: missing). */
export function stateOfSizes(sizes: readonly number[], shapes: readonly PartShape[]): DataState {
  if (sizes.some((size) => size < 0)) return 'missing';
  return shapes.every(({ fileSizeBytes }, i) => sizes[i] === fileSizeBytes) ? 'ok' : 'corrupt';
}

/** A drive's combined metadata and data state. */
export function driveState(meta: HealDriveState, data: DataState | undefined): HealDriveState {
  return meta === 'ok' && data !== undefined ? data : meta;
}
