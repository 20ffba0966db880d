/**
 * Combines the responses of a set's drives into one outcome, by the thresholds of cluster/quorum.ts. Pure functions.
 *
 * A drive's slot is its position in the set. A version's record is its entry in a drive's xl.meta, and the signature is
 * a hash of that record. A free version is a hidden record of data on a tier that awaits deletion.
 */
import {
  errorMessage,
  getOrInsert,
  isStorageError,
  StorageError,
  unlessStorageError,
  type StorageErrorCode,
} from '../../shared/base/index.js';
import { deleteQuorum, halfOf, majorityOf, readQuorum, writeQuorum } from '../cluster/index.js';
import {
  NULL_VERSION_ID,
  decodeVersion,
  isHidden,
  isPurged,
  tierOf,
  tieredObject,
  type Version,
  type XlVersionEntry,
} from '../../shared/format/index.js';
import { latestRecord, type ChosenRecord } from './record-order.js';
import { entriesWithId, identityOf, sameBytes } from './same-version.js';

/** The outcome of one drive's call. */
export type Outcome<T> = { readonly ok: true; readonly value: T } | { readonly ok: false; readonly error: unknown };

/** One drive's response for a key: its versions (newest first), that it has none, or no usable response. */
export type DriveVersions = readonly XlVersionEntry[] | 'absent' | 'unknown';

export interface Named {
  readonly bucket: string;
  readonly key: string;
  readonly versionId?: string | undefined;
}

/** Throws if fewer than `quorum` drives succeeded. The error has the drives' errors as its cause. */
export function requireWriteQuorum(
  outcomes: readonly Outcome<unknown>[],
  quorum: number,
  what: string,
  named: Named,
): void {
  const failed = outcomes.flatMap((outcome): unknown[] => (outcome.ok ? [] : [outcome.error]));
  const succeeded = outcomes.length - failed.length;
  if (succeeded >= quorum) return;
  const count = (...codes: StorageErrorCode[]): number =>
    failed.filter((error) => isStorageError(error, ...codes)).length;
  const details = {
    bucket: named.bucket,
    key: named.key,
    versionId: named.versionId,
    cause: new AggregateError(failed),
  };
  const isBecauseOf = (...codes: StorageErrorCode[]): boolean => outcomes.length - count(...codes) < quorum;
  // If the write succeeded on half of the drives, the bucket exists, and healing will create it on the others. Report
  // bucket-not-found only below that; otherwise the client gets an error that it can retry.
  if (isBecauseOf('volume-not-found') && succeeded < halfOf(outcomes.length))
    throw new StorageError('bucket-not-found', `The bucket ${named.bucket} does not exist`, details);
  if (isBecauseOf('file-name-invalid')) {
    throw new StorageError(
      'object-name-invalid',
      `The drives cannot store the key ${named.key}: it is not a valid file name, or their file system ignores letter case and already stores it under another spelling`,
      details,
    );
  }
  if (isBecauseOf('file-access-denied', 'file-exists')) {
    throw new StorageError(
      'object-name-invalid',
      `The name ${named.key} conflicts with a file of another object; choose a different name`,
      details,
    );
  }
  if (isBecauseOf('file-cross-device')) {
    throw new StorageError(
      'bucket-cross-device',
      `${what} failed: the bucket ${named.bucket} is on another file system or subvolume than the rest of its drive; ` +
        'move its data into an ordinary directory of the drive',
      details,
    );
  }
  if (isBecauseOf('metadata-full')) {
    const reason = errorMessage(failed.find((error) => isStorageError(error, 'metadata-full')));
    throw new StorageError(
      'versions-too-many',
      `${what} failed: ${reason}; delete old versions, or expire them with a lifecycle rule`,
      details,
    );
  }
  if (isBecauseOf('drive-full')) {
    throw new StorageError(
      'storage-full',
      `${what} failed: only ${outcomes.length - count('drive-full')} of ${outcomes.length} drives have free ` +
        `space, ${quorum} are required; delete objects or add space`,
      details,
    );
  }
  throw new StorageError(
    'write-quorum',
    `${what} succeeded on only ${succeeded} of ${outcomes.length} drives, ${quorum} are required`,
    details,
  );
}

/** Classifies a drive's failed key lookup. An unformatted or foreign drive is `unknown`. */
export function versionsOfError(error: unknown): 'absent' | 'unknown' {
  return isStorageError(error, 'file-not-found', 'volume-not-found') ? 'absent' : 'unknown';
}

/** One version on the drives of a set that agree on it. */
export interface AgreedVersion extends ChosenRecord {
  /** Slots of the drives that hold it. */
  readonly slots: readonly number[];
}

export type Decision =
  | { readonly kind: 'found'; readonly agreed: AgreedVersion }
  /** Enough drives lack the version. `isFinal`: no outstanding response can change the decision. */
  | { readonly kind: 'absent'; readonly isFinal: boolean }
  /** Too few drives responded, or no version is on enough of them. */
  | { readonly kind: 'unknown'; readonly reason: string };

/**
 * Decides which version a set holds under an ID (undefined: the latest). A version that may yet prove to have been
 * acknowledged makes the result `unknown`; one that cannot have had a quorum is dangling and is ignored, as are free
 * versions.
 */
export function decideVersion(all: readonly DriveVersions[], versionId: string | undefined): Decision {
  const responses =
    versionId === undefined
      ? all
      : all.map((report) => (typeof report === 'string' ? report : entriesWithId(report, versionId)));
  const size = responses.length;
  const unknown = responses.filter((report) => report === 'unknown').length;
  let largest = 0;
  let deleted: Set<XlVersionEntry> | undefined;
  let previous: { readonly entry: XlVersionEntry; readonly count: number } | undefined;
  for (const group of groupVersions(responses, versionId)) {
    const count = group.holders.length;
    const needs = quorumsOf(group.entry, size, count);
    if (needs !== undefined && count >= needs.read) {
      const agreed = agreeOnRecord(group.holders, needs.read, size);
      if (agreed !== undefined) return { kind: 'found', agreed };
    }
    // Skip a version whose deletion awaits replication: it is gone for clients, however few drives have its record.
    // MinIO never heals such a record, so waiting for its quorum would block reads of the key.
    if (group.holders.some(({ entry }) => isHidden(entry))) {
      for (const { entry } of group.holders) (deleted ??= new Set()).add(entry);
      continue;
    }
    largest = Math.max(largest, count);
    if (needs === undefined) continue;
    // During a parity upgrade, one acknowledged version has the old layout on some drives and the new one on the
    // others. Count both groups together, so that the version is not ignored as dangling.
    const others = previous !== undefined && compareNewestFirst(previous.entry, group.entry) === 0 ? previous.count : 0;
    previous = { entry: group.entry, count: count + others };
    if (count + others + unknown >= (others > 0 ? majorityOf(size) : needs.write)) {
      return {
        kind: 'unknown',
        reason: `found on ${count} of ${size} drives, ${needs.read} required, ${unknown} unavailable`,
      };
    }
  }
  const isHeld = (entry: XlVersionEntry): boolean => isWanted(entry, versionId) && deleted?.has(entry) !== true;
  const absent = responses.filter(
    (report) => report === 'absent' || (report !== 'unknown' && !report.some(isHeld)),
  ).length;
  if (absent >= halfOf(size)) return { kind: 'absent', isFinal: largest + unknown < halfOf(size) };
  const holders = size - absent - unknown;
  return {
    kind: 'unknown',
    reason: `missing on ${absent} of ${size} drives, ${holders} have versions without quorum, ${unknown} unavailable`,
  };
}

/**
 * Decides on a free version, the hidden record of tier data that awaits deletion. It belongs on all drives if any has
 * it: deleting tier data twice is harmless, but forgetting it leaks it permanently. Undefined if some drive still has
 * the version that owns the data.
 */
export function decideFreeVersion(responses: readonly DriveVersions[], versionId: string): AgreedVersion | undefined {
  const holders = responses
    .flatMap((report, slot) =>
      typeof report === 'string' ? [] : entriesWithId(report, versionId).map((entry): Holder => ({ slot, entry })),
    )
    .filter(({ entry }) => entry.header.isFreeVersion);
  const [data] = holders.map(({ entry }) => tieredObject(entry));
  const isUsed = responses.some((report) => typeof report !== 'string' && usedTierData(report).has(data));
  return isUsed ? undefined : representative(holders);
}

/** Caches the tier objects that each response names, because a key can have thousands of free versions to decide. */
const tierDataOf = new WeakMap<readonly XlVersionEntry[], ReadonlySet<string | undefined>>();

function usedTierData(versions: readonly XlVersionEntry[]): ReadonlySet<string | undefined> {
  const used =
    tierDataOf.get(versions) ?? new Set(versions.filter(({ header }) => !header.isFreeVersion).map(tieredObject));
  tierDataOf.set(versions, used);
  return used;
}

/** True if some drive holds a version that is newer than the decided one, or that was decided to be absent. */
export function hasNewerVersion(
  responses: readonly DriveVersions[],
  versionId: string | undefined,
  decision: Decision,
): boolean {
  const [newest] = groupVersions(responses, versionId);
  if (newest === undefined || decision.kind === 'unknown') return false;
  return decision.kind === 'absent' || compareNewestFirst(newest.entry, decision.agreed.entry) < 0;
}

/**
 * True if the decision skips a version that half of the drives hold. Listings show such a version, and it is
 * usually about to reach its read quorum or to be removed.
 */
export function skipsListedVersion(
  responses: readonly DriveVersions[],
  versionId: string | undefined,
  decision: Decision,
): boolean {
  for (const { entry, holders } of groupVersions(responses, versionId)) {
    if (decision.kind === 'found' && compareNewestFirst(entry, decision.agreed.entry) >= 0) break;
    if (holders.length >= halfOf(responses.length) && !holders.some((held) => isHidden(held.entry))) return true;
  }
  return false;
}

/**
 * Describes how the drives disagree, so that the caller can query them again and see whether that has changed.
 * Undefined if no commit in progress could explain the responses: they are all the same, or fewer drives responded than
 * a write needs.
 */
export function splitOf(responses: readonly DriveVersions[], versionId: string | undefined): string | undefined {
  const states = responses.map((report) => {
    if (typeof report === 'string') return report;
    const entry = report.find((held) => isWanted(held, versionId));
    const version = entry && decodeOrUndefined(entry);
    return [report.length, entry && identityOf(entry), version && contentOf(version)].join(' ');
  });
  const known = states.filter((state) => state !== 'unknown');
  return known.length >= majorityOf(responses.length) && new Set(known).size > 1 ? states.join(';') : undefined;
}

interface Holder {
  readonly slot: number;
  readonly entry: XlVersionEntry;
}
interface Group {
  readonly entry: XlVersionEntry;
  readonly holders: Holder[];
}

function isWanted(entry: XlVersionEntry, versionId: string | undefined): boolean {
  if (entry.header.isFreeVersion) return false;
  return versionId === undefined || entry.header.versionId === versionId;
}

/**
 * Groups versions by identity, newest first. Older versions are grouped lazily: the newest nearly always decides, and
 * there may be thousands.
 */
function* groupVersions(responses: readonly DriveVersions[], versionId: string | undefined): Generator<Group> {
  let newestNs: bigint | undefined;
  for (const report of responses) {
    if (typeof report === 'string') continue;
    for (const entry of report) {
      const { modTimeNs } = entry.header;
      if ((newestNs === undefined || modTimeNs > newestNs) && isWanted(entry, versionId)) newestNs = modTimeNs;
    }
  }
  if (newestNs === undefined) return;
  yield* groupWhere(responses, (entry) => entry.header.modTimeNs === newestNs && isWanted(entry, versionId));
  yield* groupWhere(responses, (entry) => entry.header.modTimeNs !== newestNs && isWanted(entry, versionId));
}

function groupWhere(responses: readonly DriveVersions[], isMeant: (entry: XlVersionEntry) => boolean): Group[] {
  const groups = new Map<string, Group>();
  responses.forEach((report, slot) => {
    if (typeof report === 'string') return;
    for (const entry of report) {
      if (!isMeant(entry)) continue;
      const name = identityOf(entry);
      const group = groups.get(name);
      if (group === undefined) groups.set(name, { entry, holders: [{ slot, entry }] });
      else group.holders.push({ slot, entry });
    }
  });
  return [...groups.values()].sort((a, b) => compareNewestFirst(a.entry, b.entry));
}

function compareNewestFirst(a: XlVersionEntry, b: XlVersionEntry): number {
  if (a.header.modTimeNs !== b.header.modTimeNs) return a.header.modTimeNs > b.header.modTimeNs ? -1 : 1;
  return a.header.versionId === b.header.versionId ? 0 : a.header.versionId < b.header.versionId ? 1 : -1;
}

/** The read and write quorums of a version; undefined if its record cannot be decoded. */
function quorumsOf(
  entry: XlVersionEntry,
  setSize: number,
  count: number,
): { readonly read: number; readonly write: number } | undefined {
  const half = halfOf(setSize);
  const { header } = entry;
  if (header.type === 'delete-marker') return { read: half, write: deleteQuorum(setSize) };
  if (header.dataShards > 0 && count >= header.dataShards) {
    return { read: readQuorum(header.dataShards), write: writeQuorum(header.dataShards, header.parityShards) };
  }
  const version = decodeOrUndefined(entry);
  if (version?.kind !== 'object') return undefined;
  const { dataShards, parityShards } = version.erasure;
  const write = writeQuorum(dataShards, parityShards);
  if (version.size === 0) return { read: half, write };
  // Deleted and tiered versions need no shards, so fewer drives are enough to read them.
  const enough = isPurged(version.metaSys) ? half : tierOf(version) === undefined ? setSize : deleteQuorum(setSize);
  return { read: Math.min(readQuorum(dataShards), enough), write };
}

/**
 * Signatures differ if a drive missed a metadata update or an old release wrote the version. A quorum must then agree
 * on the fields that reads depend on, and the latest metadata wins.
 */
function agreeOnRecord(holders: readonly Holder[], quorum: number, setSize: number): AgreedVersion | undefined {
  if (haveOneSignature(holders)) return representative(holders);
  const group = sameContent(holders).find(({ length }) => length >= quorum);
  return group && withLatestRecord(group, setSize);
}

export function haveOneSignature(holders: readonly Pick<Holder, 'entry'>[]): boolean {
  const first = holders[0]?.entry.header.signature;
  return first === undefined || holders.every(({ entry }) => sameBytes(entry.header.signature, first));
}

/** Holders with decodable records, grouped by the fields that reads depend on. */
function sameContent(holders: readonly Holder[]): Holder[][] {
  const byContent = new Map<string, Holder[]>();
  for (const holder of holders) {
    const version = decodeOrUndefined(holder.entry);
    if (version !== undefined) getOrInsert(byContent, contentOf(version), () => []).push(holder);
  }
  return [...byContent.values()];
}

function withLatestRecord(group: readonly Holder[], setSize: number): AgreedVersion | undefined {
  const chosen = latestRecord(
    group.map(({ entry }) => entry),
    setSize,
  );
  return chosen && { ...chosen, slots: group.map(({ slot }) => slot) };
}

/**
 * For salvage without a quorum: every version on any drive, newest first, each with the drives that could serve it
 * together, however few. An ID appears several times if the drives hold different writes of it.
 */
export function heldVersions(responses: readonly DriveVersions[]): AgreedVersion[] {
  return [...groupVersions(responses, undefined)].flatMap(({ holders }) => {
    if (haveOneSignature(holders)) return representative(holders) ?? [];
    const groups = sameContent(holders).sort((a, b) => b.length - a.length);
    return groups.flatMap((group) => withLatestRecord(group, responses.length) ?? []);
  });
}

/** The first decodable record, representing all the holders. */
function representative(holders: readonly Holder[]): AgreedVersion | undefined {
  for (const { entry } of holders) {
    const version = decodeOrUndefined(entry);
    if (version !== undefined) return { entry, version, slots: holders.map(({ slot }) => slot) };
  }
  return undefined;
}

/** What two drives must have in common to serve one version together. */
function contentOf(version: Version): string {
  if (version.kind === 'delete-marker') return 'delete-marker';
  const { erasure, parts, metaSys } = version;
  const kinds = [...metaSys.keys()]
    .map((name) => name.toLowerCase())
    .filter((name) => /-compression$|-sealed-key$|-transition-(status|tier|transitioned-object)$/.test(name))
    .sort();
  const layout =
    version.size === 0 ? '' : `${erasure.dataShards}+${erasure.parityShards} ${erasure.distribution.join()}`;
  return `${layout} ${parts.map((part) => `${part.number}:${part.size}`).join()} ${kinds.join()}`;
}

function decodeOrUndefined(entry: XlVersionEntry): Version | undefined {
  return unlessStorageError(() => decodeVersion(entry), 'metadata-corrupt');
}

/** The error for a key that is proven absent. */
export function notFoundError({ bucket, key, versionId }: Named): StorageError {
  if (versionId === undefined)
    return new StorageError('object-not-found', `The object ${key} does not exist in ${bucket}`, { bucket, key });
  const name = versionId === NULL_VERSION_ID ? 'null version' : `version ${versionId}`;
  return new StorageError('version-not-found', `The ${name} of ${key} does not exist in ${bucket}`, {
    bucket,
    key,
    versionId,
  });
}
