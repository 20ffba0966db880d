/**
 * Decides which unreadable versions of a key are lost, and which are the remains of a deletion or a failed write.
 *
 * Remains are the files of a version that too few drives have. A drive's slot is its position in the set. The heal
 * journal is each drive's list of the changes that other drives have missed.
 */
import { isStorageError, unlessStorageError } from '../../../shared/base/index.js';
import {
  decodeVersion,
  entryDataDir,
  isHidden,
  isWrittenByMts,
  SYSTEM_VOLUME,
  type XlVersionEntry,
} from '../../../shared/format/index.js';
import { deleteQuorum, halfOf, majorityOf, setFor, writeQuorum, type ErasureSet } from '../../cluster/index.js';
import { inUse, withLock } from '../context.js';
import { unrecoverableReason } from './classify.js';
import { storedAs } from './heal-items.js';
import { entryOf, type MetaResponse } from './object-state.js';
import { survey, type HealSubject, type Survey } from './survey.js';
import { onEachDrive } from '../outcomes.js';
import { entriesWithId, identityOf } from '../same-version.js';

export interface Diagnosis {
  /** Undefined if no drive has readable metadata. */
  readonly entry: XlVersionEntry | undefined;
  readonly isLost: boolean;
  readonly reason: string;
  /** Too few drives have the version, but it would look the same if MinIO had deleted it while they were offline. */
  readonly mayBeDeleted?: boolean;
  /** A deletion by MinIO is a likelier explanation than a loss. */
  readonly isProbablyDeleted?: boolean;
}

/** Appended to the `reason` of a loss that looks the same as a deletion by MinIO. */
export const DOUBT = ' (or MinIO deleted it while those were offline)';
export const PROBABLY_DELETED =
  'MinIO probably deleted it while the drives that still have it were offline, or its write failed';

/** The server cannot run without these, so MinIO never deletes them. */
const PERMANENT = /^(?:config\/config\.json|buckets\/[^/]+\/\.metadata\.bin)$/;

/** What the drives have recorded about a key, by slot. */
interface Evidence {
  /** The drives that missed a change of the key or of its bucket. */
  readonly behind: ReadonlySet<number>;
  /** The drives whose rebuild has not covered the key, so that what they lack proves nothing. */
  readonly blank: ReadonlySet<number>;
  /** True for a system document that nothing needs any more. */
  readonly isObsolete: boolean;
}

export const isSilent = (response: MetaResponse): boolean =>
  response.kind === 'offline' ||
  response.kind === 'unknown' ||
  (response.kind === 'corrupt' && response.isDenied === true);

export function hasUnreadable({ versions, responses }: Survey): boolean {
  if (versions.length === 0) return responses.some(({ kind }) => kind === 'corrupt');
  return versions.some(({ state, intactCount }) => state.kind !== 'agreed' || intactCount !== undefined);
}

/**
 * Returns a diagnosis for each unreadable version, except those whose fate depends on offline drives or on an
 * interrupted write. The caller holds the key's lock.
 */
export async function diagnose(subject: HealSubject, look: Survey): Promise<Diagnosis[]> {
  const evidence = await evidenceOf(subject, look);
  if (evidence === undefined) return [];
  const found = await diagnoseWith(subject, look, evidence);
  const showsDamage = found.some((one) => one.isProbablyDeleted) ? await damageTestOf(subject, look) : undefined;
  return found.map((one) =>
    one.isProbablyDeleted === true && showsDamage?.(one.entry) === false
      ? { ...one, reason: PROBABLY_DELETED }
      : { ...one, isProbablyDeleted: false },
  );
}

/**
 * True if MinIO may have deleted the version. mts records in the heal journal which drives miss a deletion, so only a
 * deletion by MinIO leaves remains that the journal does not explain.
 */
export function isDeletableByMinio(volume: string, path: string, entry: XlVersionEntry | undefined): boolean {
  if (entry === undefined) return volume !== SYSTEM_VOLUME;
  const version = unlessStorageError(() => decodeVersion(entry), 'metadata-corrupt');
  return version !== undefined && !isWrittenByMts(version) && !(volume === SYSTEM_VOLUME && PERMANENT.test(path));
}

/**
 * Returns a test for a version: true if a majority of the drives still has its data directory, or if half of them lack
 * the directory of a bucket that may still exist. Deleting the version causes neither, so its metadata must then be
 * missing through damage.
 */
async function damageTestOf(
  subject: HealSubject,
  { responses }: Survey,
): Promise<(entry: XlVersionEntry | undefined) => boolean> {
  const { set, volume, path } = subject;
  if (responses.filter(lacksBucket).length >= halfOf(set.size)) {
    const mayExist = await mayHaveSettings(subject);
    return () => mayExist;
  }
  const lists = (await onEachDrive(set, (drive) => drive.listDir(volume, path))).map(({ value }) => new Set(value));
  return (entry) => {
    const dataDir = entry && unlessStorageError(() => entryDataDir(entry), 'metadata-corrupt');
    return dataDir !== undefined && lists.filter((names) => names.has(`${dataDir}/`)).length >= majorityOf(set.size);
  };
}

export const lacksBucket = (response: MetaResponse): boolean =>
  response.kind === 'absent' && response.lacksBucket === true;

/** False if the drives prove that the subject's bucket has no settings, as after its deletion. */
export async function mayHaveSettings({ context, volume }: Pick<HealSubject, 'context' | 'volume'>): Promise<boolean> {
  const path = `buckets/${volume}/.metadata.bin`;
  const looks = await Promise.all(
    inUse(context).pools.map((pool) =>
      survey({ context, set: setFor(pool, path), volume: SYSTEM_VOLUME, path }, 'normal'),
    ),
  );
  return looks.some(
    ({ responses }) =>
      responses.filter((one) => one.kind === 'absent' && one.isProof).length < majorityOf(responses.length),
  );
}

async function diagnoseWith(subject: HealSubject, look: Survey, evidence: Evidence): Promise<Diagnosis[]> {
  const copies = await intactInOtherPools(subject);
  const withoutQuorum = (entry: XlVersionEntry | undefined): Diagnosis | [] => {
    const diagnosis = diagnoseRemains(subject, look.responses, entry, evidence);
    // The remains are no loss if another pool has the version intact. A power cut during a move can leave the source
    // copy on some drives, without a record of its removal.
    const hasMoved =
      entry &&
      entriesWithId(copies, entry.header.versionId).some(({ header }) => header.modTimeNs >= entry.header.modTimeNs);
    return diagnosis?.isLost && hasMoved
      ? { entry, isLost: false, reason: 'it has moved to another pool' }
      : (diagnosis ?? []);
  };
  if (look.versions.length === 0) return [undefined].flatMap(withoutQuorum);
  return look.versions.flatMap((surveyed) => {
    const { state, data, intactCount } = surveyed;
    if (state.kind !== 'agreed') return isHidden(state.entry) ? [] : withoutQuorum(state.entry);
    const { entry, version } = state.agreed;
    if (intactCount === undefined || version.kind !== 'object') return [];
    const silent = look.responses.filter(
      (one, slot) => isSilent(one) || data[slot] === 'offline' || data[slot] === 'unknown',
    );
    if (intactCount + silent.length >= version.erasure.dataShards) return [];
    return { entry, isLost: true, reason: unrecoverableReason(surveyed, state) ?? '' };
  });
}

async function intactInOtherPools(subject: HealSubject): Promise<XlVersionEntry[]> {
  const others = inUse(subject.context).pools.filter(({ index }) => index !== subject.set.poolIndex);
  const looks = await Promise.all(
    others.map((pool) => survey({ ...subject, set: setFor(pool, subject.path) }, 'normal')),
  );
  return looks
    .flatMap(({ versions }) => versions)
    .flatMap(({ state, intactCount }) =>
      state.kind === 'agreed' && intactCount === undefined ? state.agreed.entry : [],
    );
}

function diagnoseRemains(
  { set, volume, path }: HealSubject,
  responses: readonly MetaResponse[],
  entry: XlVersionEntry | undefined,
  { behind, blank, isObsolete }: Evidence,
): Diagnosis | undefined {
  const slotsWhere = (test: (response: MetaResponse, slot: number) => boolean): number[] =>
    responses.flatMap((response, slot) => (test(response, slot) ? slot : []));
  const held = responses.map((response) => entry && entryOf(response, entry.header.versionId));
  const holders = slotsWhere(({ kind }, slot) => (entry === undefined ? kind === 'corrupt' : held[slot] !== undefined));
  const lacking = slotsWhere(
    ({ kind }, slot) => (kind === 'meta' || kind === 'absent') && !holders.includes(slot) && !blank.has(slot),
  );
  // A witness is a drive that lacks the version although the heal journal lists no missed change for it. Unless the
  // version was deleted, its files have vanished from that drive, for example because an operator removed them.
  const witnesses = lacking.filter((slot) => !behind.has(slot)).length;
  const shape = entry && storedAs(entry);
  const quorum = shape === undefined ? deleteQuorum(set.size) : writeQuorum(shape.dataShards, shape.parityShards);
  const silent = responses.filter(isSilent).length;
  if (silent > 0 && lacking.length < halfOf(set.size)) return undefined;

  const isStale = holders.every((slot) => behind.has(slot) || blank.has(slot));
  if (witnesses > 0 && holders.length < halfOf(set.size) && (isStale || isObsolete) && !hasCorruptMajority(responses))
    return { entry, isLost: false, reason: 'the drives that still have it missed its deletion' };
  if (set.size - (lacking.length - witnesses) < quorum && lacking.length >= halfOf(set.size))
    return { entry, isLost: false, reason: 'its write did not reach a quorum' };

  const needed = shape === undefined || shape.size === 0 ? halfOf(set.size) : shape.dataShards;
  if (silent > 0 && holders.length + silent >= needed) return undefined;
  // Assume a deletion by MinIO only if the drives other than the witnesses are too few for a write quorum. Otherwise
  // the version may have been written to drives that have since been replaced or damaged, which is a real loss.
  const isProbablyDeleted =
    holders.length < halfOf(set.size) && set.size - witnesses < quorum && isDeletableByMinio(volume, path, entry);
  if (entry === undefined)
    return { entry, isLost: true, isProbablyDeleted, reason: 'no drive has readable metadata for it' };
  const count = held.filter((own) => own !== undefined && identityOf(own) === identityOf(entry)).length;
  // Give no diagnosis if half of the drives have the version, but with different parities. A job that rewrites versions
  // with more parity was then interrupted, and it restores the version from the copy that it made first.
  const inAnyLayout = held.filter((own) => own?.header.modTimeNs === entry.header.modTimeNs).length;
  if (inAnyLayout > count && inAnyLayout >= halfOf(set.size)) return undefined;
  const mayBeDeleted = witnesses > 0 && holders.length < halfOf(set.size);
  const doubt = mayBeDeleted ? DOUBT : '';
  return {
    entry,
    isLost: true,
    mayBeDeleted,
    isProbablyDeleted,
    reason: `it is on only ${count} of ${set.size} drives, ${needed} are required${doubt}`,
  };
}

const hasCorruptMajority = (responses: readonly MetaResponse[]): boolean =>
  responses.filter(({ kind }) => kind === 'corrupt').length >= halfOf(responses.length);

/**
 * Undefined if a change of the key is unfinished, or if a drive that responded when the `Survey` was made fails now.
 */
async function evidenceOf(
  { context, set, volume, path }: HealSubject,
  { responses }: Survey,
): Promise<Evidence | undefined> {
  // Wait for any running deletion of the bucket, because a forced deletion takes no object locks.
  if (volume !== SYSTEM_VOLUME && responses.some(lacksBucket))
    await withLock(context, `${SYSTEM_VOLUME}/buckets/${volume}`, () => Promise.resolve());
  const outcomes = await onEachDrive(set, async (drive) => {
    if (responses[set.drives.indexOf(drive)]?.kind === 'meta') await drive.readXlMeta(volume, path, { inline: false });
    // Check the unfinished transactions before the heal journal. A transaction stays in the drive's list until its
    // journal entries are written, so in this order a missed change shows in at least one of the two.
    const unsettled = await drive.listStaged({ committedOf: { volume, path } });
    if (unsettled.some((staged) => staged.volume === volume && staged.path === path)) return undefined;
    return { ofKey: await drive.missedBy({ volume, path }), ofBucket: await drive.missedBy({ volume, path: '' }) };
  });
  if (responses.some((response, slot) => !isSilent(response) && outcomes[slot]?.value === undefined)) return undefined;
  return {
    isObsolete: volume === SYSTEM_VOLUME && (await isObsoleteDocument(set, path)),
    behind: new Set(outcomes.flatMap(({ value }) => (value === undefined ? [] : [...value.ofKey, ...value.ofBucket]))),
    blank: new Set(
      outcomes.flatMap(({ drive, value }, slot) =>
        (drive && set.isHealing(drive)) || value?.ofKey.includes(slot) ? slot : [],
      ),
    ),
  };
}

/**
 * True for a system document whose remains are no loss: it belongs to a deleted bucket, or is neither lasting
 * configuration nor an entry in the list of lost versions. MinIO leaves such remains because it records no missed
 * deletions.
 */
async function isObsoleteDocument(set: ErasureSet, path: string): Promise<boolean> {
  const [, bucket] = /^buckets\/([^/]+)\//.exec(path) ?? [];
  if (bucket === undefined) return !/^(?:config\/(?!iam\/sts\/|history\/)|mts\/losses\/open\/)/.test(path);
  const looks = await onEachDrive(set, (drive) => drive.statVolume(bucket));
  return looks.filter(({ error }) => isStorageError(error, 'volume-not-found')).length >= majorityOf(set.size);
}
