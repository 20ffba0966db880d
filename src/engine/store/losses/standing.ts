/**
 * Compares the stored record of a lost version, one that no heal could restore, with what its key holds now. The result
 * is the version's `Standing`. The remains of a lost version are the files that some drives still have.
 */
import { groupBy, sum, unlessStorageError } from '../../../shared/base/index.js';
import {
  decodeVersion,
  encodeObjectPath,
  isHidden,
  nsToMs,
  NULL_VERSION_ID,
  parseXlMeta,
  SYSTEM_VOLUME,
  type XlVersionEntry,
} from '../../../shared/format/index.js';
import { halfOf, majorityOf } from '../../cluster/index.js';
import { setsOf, type StoreContext } from '../context.js';
import { survey, type HealSubject, type Survey, type SurveyedVersion } from '../repair/survey.js';
import { isMarkedDeleted } from './deletion-marks.js';
import type { LossRecord } from './records.js';
import { DOUBT, isDeletableByMinio, isSilent, lacksBucket, mayHaveSettings } from '../repair/diagnosis.js';
import { onEachDrive } from '../outcomes.js';
import { DIRECTORY } from '../repair/quarantine-entry.js';
import { tierLocationOf } from './tier-check.js';

/**
 * `repaired`: the version is readable again. `replaced`: it was overwritten or deleted, or its content was written
 * again, or its bucket was deleted. Otherwise it is still lost, and is the `current` version of its key, a `noncurrent`
 * one, or `unknown` while drives are offline.
 */
export type Standing = 'repaired' | 'replaced' | 'current' | 'noncurrent' | 'unknown';

/**
 * Only objects up to this size are read in full to see whether their bitrot is gone. Larger ones stay listed until they
 * are replaced or acknowledged.
 */
const VERIFIED_BYTES_MAX = 16 * 1024 ** 2;

type Content = Pick<LossRecord, 'size' | 'etag' | 'isDeleteMarker'>;

/** The size and ETag that a client's copy of the version has. The ETag is empty unless it is the MD5 of the content. */
export function contentOf(entry: XlVersionEntry | undefined): Content {
  const version = entry && unlessStorageError(() => decodeVersion(entry), 'metadata-corrupt');
  if (version?.kind !== 'object') return { size: 0, etag: '', isDeleteMarker: version !== undefined };
  const size = sum(version.parts.map((part) => (part.actualSize > 0 ? part.actualSize : part.size)));
  return { size, etag: /^[0-9a-f]{32}$/.exec(version.metaUser.get('etag') ?? '')?.[0] ?? '', isDeleteMarker: false };
}

/** What the drives hold of one key, in every pool. */
export interface KeyState {
  readonly subjects: readonly HealSubject[];
  readonly looks: readonly Survey[];
  /** Newest first, and without hidden versions. */
  readonly versions: readonly SurveyedVersion[];
  /** The same versions by ID. Several pools can have one. */
  readonly byId: ReadonlyMap<string, readonly SurveyedVersion[]>;
  /** The newest intact version with each content. */
  readonly byContent: ReadonlyMap<string, SurveyedVersion>;
}

export async function keyStateOf(context: StoreContext, { bucket: volume, key }: LossRecord): Promise<KeyState> {
  const path = encodeObjectPath(key);
  const subjects = setsOf(context, { bucket: volume, key, path }).map((set) => ({ context, set, volume, path }));
  const looks = await Promise.all(subjects.map((subject) => survey(subject, 'normal')));
  const versions = looks
    .flatMap((look) => look.versions)
    .filter((one) => !isHidden(entryIn(one)))
    .sort((a, b) => Number(timeOf(b) - timeOf(a)));
  const byId = groupBy(versions, ({ state }) => state.versionId);
  return { subjects, looks, versions, byId, byContent: newestByContent(versions) };
}

/**
 * The key's state must have been read after the record. An earlier state may show the version before its loss, and the
 * version would then count as repaired.
 */
export async function standingOf(
  context: StoreContext,
  record: LossRecord,
  { subjects, looks, versions, byId, byContent }: KeyState,
): Promise<{ readonly standing: Standing; readonly hasRemains: boolean }> {
  const { bucket: volume, versionId, isBitrot, size } = record;
  const lostNs = BigInt(record.modTimeNs);
  const isUnknown = looks.some(({ responses }) => responses.filter(isSilent).length >= halfOf(responses.length));
  const same = (byId.get(versionId) ?? []).filter((one) => timeOf(one) <= lostNs);
  const hasRemains =
    same.length > 0 ||
    looks.some(({ responses }) => responses.some(({ kind }) => kind !== 'meta' && kind !== 'absent'));

  const isBucketGone = looks.every(
    ({ responses }) =>
      responses.every((one) => lacksBucket(one) || isSilent(one)) &&
      responses.filter(lacksBucket).length >= majorityOf(responses.length),
  );
  if (isBucketGone && !(await mayHaveSettings({ context, volume }))) return { standing: 'replaced', hasRemains };
  // Each drive notes in a file when a client deletes a lost version. Trust that only if no quorum has the version any
  // more, because a deletion that failed is noted too.
  if (!same.some(({ state }) => state.kind === 'agreed') && (await isMarkedDeleted(context, record)))
    return { standing: 'replaced', hasRemains };
  // Only the data on the tier was lost, and the version's metadata on the drives was intact. If that metadata is gone
  // now, the version was deleted.
  if (record.isOnTier === true && !hasRemains) return { standing: 'replaced', hasRemains };
  // A later version makes up for the lost one if it has the same ID, or the same content written since the loss. A new
  // version with other content does not, because a versioned bucket would have kept both.
  const isLater = (one: SurveyedVersion): boolean => timeOf(one) > lostNs;
  const isRewritten = contentsLike(record).some((content) => {
    const one = byContent.get(content);
    return one !== undefined && isLater(one) && nsToMs(timeOf(one)) >= record.foundMs;
  });
  const isOverwritten = byId.get(versionId || NULL_VERSION_ID)?.some((one) => isLater(one) && isIntact(one)) === true;
  if (isRewritten || isOverwritten) return { standing: 'replaced', hasRemains };
  const needsTier = record.isOnTier === true && same.some((one) => tierLocationOf(one) !== undefined);
  if (!needsTier && same.some((one) => isIntact(one) && timeOf(one) === lostNs)) {
    const verify = async (subject: HealSubject): Promise<boolean> =>
      (await survey(subject, 'deep', versionId)).versions.some(isIntact);
    if (!isBitrot || (size <= VERIFIED_BYTES_MAX && (await Promise.all(subjects.map(verify))).includes(true)))
      return { standing: 'repaired', hasRemains };
  }
  const hasLater = versions[0] !== undefined && isLater(versions[0]);
  return { standing: hasLater ? 'noncurrent' : isUnknown ? 'unknown' : 'current', hasRemains };
}

/**
 * True if mts 0.5, which did not distinguish losses from probable deletions, recorded this version as lost although
 * MinIO probably deleted it. Decides by the version's remains: in its bucket, or in the quarantine directory if a heal
 * has moved them.
 */
export async function isMisfiledDeletion(context: StoreContext, record: LossRecord): Promise<boolean> {
  if (record.isProbablyDeleted !== undefined || !record.reason.endsWith(DOUBT)) return false;
  const { bucket, key, id } = record;
  const path = encodeObjectPath(key);
  const reads = setsOf(context, { bucket, key, path }).flatMap((set) => [
    onEachDrive(set, (drive) => drive.readXlMeta(bucket, path, { inline: false }).then(parseXlMeta)),
    onEachDrive(set, (drive) => drive.readFile(SYSTEM_VOLUME, `${DIRECTORY}/${id}/xl.meta`).then(parseXlMeta)),
  ]);
  return (await Promise.all(reads))
    .flatMap((outcomes) => outcomes.flatMap(({ value }) => value?.versions ?? []))
    .some((entry) => String(entry.header.modTimeNs) === record.modTimeNs && isDeletableByMinio(bucket, path, entry));
}

const entryIn = ({ state }: SurveyedVersion): XlVersionEntry =>
  state.kind === 'agreed' ? state.agreed.entry : state.entry;

const timeOf = (version: SurveyedVersion): bigint => entryIn(version).header.modTimeNs;

const isIntact = ({ state, intactCount }: SurveyedVersion): boolean =>
  state.kind === 'agreed' && intactCount === undefined;

const ANY_ETAG = '*';
const contentKey = ({ isDeleteMarker, size }: Content, etag: string): string => `${isDeleteMarker} ${size} ${etag}`;

/** The keys in `KeyState.byContent` that may stand for the same content. An empty ETag is unknown, and matches all. */
function contentsLike(content: Content): string[] {
  return (content.etag === '' ? [ANY_ETAG] : [content.etag, '']).map((etag) => contentKey(content, etag));
}

function newestByContent(newestFirst: readonly SurveyedVersion[]): Map<string, SurveyedVersion> {
  const newest = new Map<string, SurveyedVersion>();
  for (const version of newestFirst.filter(isIntact).reverse()) {
    const content = contentOf(entryIn(version));
    for (const etag of [content.etag, ANY_ETAG]) newest.set(contentKey(content, etag), version);
  }
  return newest;
}
