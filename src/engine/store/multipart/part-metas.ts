/**
 * Reads the parts of a multipart upload from the `part.N.meta` files that a quorum of drives agrees on. A slot is a
 * drive's position in its erasure set.
 */
import { forEachParallel, isStorageError, StorageError, unlessStorageError } from '../../../shared/base/index.js';
import { readQuorum, writeQuorum } from '../../cluster/index.js';
import type { Drive } from '../../drive/index.js';
import {
  LEGACY_DATA_DIR,
  SYSTEM_VOLUME,
  decodePartMeta,
  decodeVersion,
  parseXlMeta,
  type ObjectVersion,
  type PartMeta,
} from '../../../shared/format/index.js';
import type { StoreContext } from '../context.js';
import { LONG_GRACE, decideInTime, outcomeOf } from '../outcomes.js';
import type { Outcome } from '../quorum.js';
import { acrossCommits } from '../read/during-commit.js';
import { isEncoded } from '../read/etag-check.js';
import type { PartInfo } from '../types.js';
import type { Upload } from './upload.js';

const ALL_PARTS: PartRange = { first: 1, last: Infinity };

/** The most files in one call to a drive. Its other calls wait while it reads them. */
const FILES_PER_CALL = 128;
/** The most concurrent calls to one drive. */
const CALLS_MAX = 2;

export interface AgreedPart {
  readonly info: PartInfo;
  readonly meta: PartMeta;
  /** Slots whose drive has this part. */
  readonly slots: readonly number[];
}

/** Part numbers, both included. */
export interface PartRange {
  readonly first: number;
  readonly last: number;
}

/**
 * A drive's part metadata by part number; undefined for a corrupted file, so that the drive does not vote for the part.
 */
type HeldParts = ReadonlyMap<number, PartMeta | undefined | 'unresponsive'>;

/**
 * The parts that a read quorum of drives agrees on, by number. Throws read-quorum if too few drives respond. Also
 * throws it if a part lacks a read quorum but may have been written successfully, because the drives that have it and
 * the unresponsive drives together make up a write quorum.
 */
export function readParts(
  context: StoreContext,
  upload: Upload,
  range: PartRange = ALL_PARTS,
): Promise<Map<number, AgreedPart>> {
  return acrossCommits(async () => {
    const requests = upload.set.drives.map(async (drive): Promise<Outcome<HeldParts>> => {
      const refusal = context.driveQueues.refuse(drive);
      if (drive === undefined || refusal !== undefined) return { ok: false, error: refusal };
      return outcomeOf(partsOn(drive, upload, range));
    });
    let held: readonly (HeldParts | undefined)[] = [];
    // Wait long for slow drives: one that does not respond here counts as having no parts, so completing the upload
    // would leave it without the object's data.
    const agreed = await outcomeOf(
      decideInTime(requests, readQuorum(upload.version.erasure.dataShards), LONG_GRACE, (responses) => {
        held = responses.map((response) => (response?.ok === true ? response.value : undefined));
        return agreeOnParts(upload, held);
      }),
    );
    const conclude = (): Map<number, AgreedPart> => {
      if (!agreed.ok) throw agreed.error;
      return new Map([...partsOfOldUpload(upload, range), ...agreed.value]);
    };
    return { split: splitOfParts(upload, held, agreed.ok ? agreed.value : undefined), conclude };
  });
}

/**
 * Describes the parts that a read quorum of drives has without agreeing on them, because the drives have different
 * uploads of the same part number. Undefined if there is no such part. A client may be replacing the part right now, so
 * `acrossCommits` reads again, and compares the descriptions to see whether the drives are still changing.
 */
function splitOfParts(
  { version }: Upload,
  held: readonly (HeldParts | undefined)[],
  agreed: ReadonlyMap<number, AgreedPart> | undefined,
): string | undefined {
  const quorum = readQuorum(version.erasure.dataShards);
  const identify = partIdentity(version);
  const split = numbersIn(held).flatMap((number) => {
    if (agreed?.has(number) === true) return [];
    const metas = held.flatMap((parts) => (parts?.has(number) === true ? [parts.get(number)] : []));
    const states = metas.flatMap((meta) => (meta === 'unresponsive' ? [] : [meta && identify(meta)]));
    const isAgreed = states.some((state) => state && states.filter((other) => other === state).length >= quorum);
    return states.length >= quorum && !isAgreed ? [`${number}: ${states.join()}`] : [];
  });
  return split.length > 0 ? split.join(';') : undefined;
}

function numbersIn(held: readonly (HeldParts | undefined)[]): number[] {
  return [...new Set(held.flatMap((parts) => [...(parts?.keys() ?? [])]))].sort((a, b) => a - b);
}

/** @param held by slot; undefined if the drive did not respond */
function agreeOnParts({ ref, version }: Upload, held: readonly (HeldParts | undefined)[]): Map<number, AgreedPart> {
  const { dataShards, parityShards } = version.erasure;
  const quorum = readQuorum(dataShards);
  if (held.filter((parts) => parts !== undefined).length < quorum) {
    throw new StorageError(
      'read-quorum',
      `Too few drives responded to list the parts of the upload of ${ref.key}; ${quorum} are required`,
      ref,
    );
  }
  const agreed = new Map<number, AgreedPart>();
  const identify = partIdentity(version);
  for (const number of numbersIn(held)) {
    const responses = held.map((parts) => (parts === undefined ? 'unresponsive' : parts.get(number)));
    const metas = responses.map((response) => (response === 'unresponsive' ? undefined : response));
    const part = agreeOnPart(metas, quorum, identify);
    if (part !== undefined) agreed.set(number, part);
    else if (
      agreeOnPart(
        metas,
        writeQuorum(dataShards, parityShards) - responses.filter((response) => response === 'unresponsive').length,
        identify,
      ) !== undefined
    ) {
      throw new StorageError(
        'read-quorum',
        `Too few drives responded to determine whether part ${number} of the upload of ${ref.key} exists`,
        ref,
      );
    }
  }
  return agreed;
}

async function partsOn(drive: Drive, { directory, version }: Upload, range: PartRange): Promise<HeldParts> {
  const dataDirectory = `${directory}/${version.dataDir}`;
  const names = await outcomeOf(partFilesOn(drive, { directory, version }, range));
  if (!names.ok && !isStorageError(names.error, 'file-not-found')) throw names.error;
  const numbers = names.ok ? partNumbersOf(names.value).filter((number) => isIn(range, number)) : [];
  const recorded = await recordedOn(drive, { directory, version });
  const listed = new Set(names.ok ? names.value : []);
  const withMeta = numbers.filter((number) => listed.has(`part.${number}.meta`));
  const held = await readMetas(drive, SYSTEM_VOLUME, dataDirectory, withMeta);
  for (const number of numbers) if (!held.has(number)) held.set(number, recorded.get(number));
  return held;
}

/**
 * The part files on a drive. A small range is read without listing the directory: a heal asks for each part separately,
 * and listing each time would take quadratic time.
 */
async function partFilesOn(
  drive: Drive,
  { directory, version }: Pick<Upload, 'directory' | 'version'>,
  { first, last }: PartRange,
): Promise<string[]> {
  if (last - first >= FILES_PER_CALL || version.parts.length > 0)
    return drive.listDir(SYSTEM_VOLUME, `${directory}/${version.dataDir}`);
  const numbers = Array.from({ length: last - first + 1 }, (_, index) => first + index);
  const sizes = await drive.statParts(SYSTEM_VOLUME, directory, version.dataDir, numbers);
  return numbers.flatMap((number, index) =>
    (sizes[index] ?? -1) < 0 ? [] : [`part.${number}`, `part.${number}.meta`],
  );
}

function isIn({ first, last }: PartRange, number: number): boolean {
  return number >= first && number <= last;
}

/** Includes parts without a metadata file, because replacing a part removes that file for a moment. */
function partNumbersOf(names: readonly string[]): number[] {
  return names.flatMap((name) => {
    const number = /^part\.([1-9]\d{0,4})$/.exec(name)?.[1];
    return number === undefined ? [] : [Number(number)];
  });
}

/** Calls `work` with the items in groups that suit one call to a drive. */
export function inGroups<T>(items: readonly T[], work: (group: readonly T[]) => Promise<void>): Promise<void> {
  const groups = Array.from({ length: Math.ceil(items.length / FILES_PER_CALL) }, (_, index) =>
    items.slice(index * FILES_PER_CALL, (index + 1) * FILES_PER_CALL),
  );
  return forEachParallel(groups, CALLS_MAX, work);
}

/** By part number: undefined for a missing or corrupted file; `unresponsive` if the drive failed. */
export async function readMetas(
  drive: Drive,
  volume: string,
  directory: string,
  numbers: readonly number[],
): Promise<Map<number, PartMeta | undefined | 'unresponsive'>> {
  const metas = new Map<number, PartMeta | undefined | 'unresponsive'>();
  await inGroups(numbers, async (group) => {
    const files = await outcomeOf(
      drive.readFiles(
        volume,
        directory,
        group.map((number) => `part.${number}.meta`),
      ),
    );
    group.forEach((number, index) => {
      const file = (files.ok ? files.value[index] : undefined) ?? 'unreadable';
      if (typeof file === 'string') metas.set(number, file === 'absent' ? undefined : 'unresponsive');
      else
        metas.set(
          number,
          unlessStorageError(() => decodePartMeta(file), 'metadata-corrupt'),
        );
    });
  });
  return metas;
}

/** Equal for two uploads of a part only if they stored the same bytes. */
type PartIdentity = (meta: PartMeta) => string;

/**
 * Parts are compared by ETag and sizes. With encryption or compression, the same content can be stored as different
 * bytes, so the time at which the part was uploaded is compared too.
 */
export function partIdentity(upload: ObjectVersion): PartIdentity {
  return isEncoded(upload) ? (meta) => `${contentOf(meta)} ${meta.modTimeNs}` : contentOf;
}

function contentOf({ etag, size, actualSize }: PartMeta): string {
  return `${etag} ${size} ${actualSize}`;
}

/**
 * The upload of a part that the most drives have; undefined if fewer than `quorum` have it. `metas` is indexed by slot.
 */
export function agreeOnPart(
  metas: readonly (PartMeta | undefined)[],
  quorum: number,
  identify: PartIdentity = contentOf,
): AgreedPart | undefined {
  const groups = new Map<string, { readonly meta: PartMeta; readonly slots: number[] }>();
  metas.forEach((meta, slot) => {
    if (meta === undefined) return;
    const name = identify(meta);
    const group = groups.get(name);
    if (group === undefined) groups.set(name, { meta, slots: [slot] });
    else group.slots.push(slot);
  });
  const [largest] = [...groups.values()].sort(
    (a, b) => b.slots.length - a.slots.length || (b.meta.modTimeNs > a.meta.modTimeNs ? 1 : -1),
  );
  if (largest === undefined || largest.slots.length < quorum) return undefined;
  return { ...largest, info: partInfo(largest.meta) };
}

export function partInfo({ number, etag, size, actualSize, modTimeNs, checksums }: PartMeta): PartInfo {
  return { number, etag, size, actualSize, modTimeNs, checksums };
}

/**
 * The parts that the upload's xl.meta on this drive lists. MinIO releases of 2020 to 2022 added each part to that file
 * instead of writing `part.N.meta`. Empty for other uploads.
 */
async function recordedOn(
  drive: Drive,
  { directory, version }: Pick<Upload, 'directory' | 'version'>,
): Promise<ReadonlyMap<number, PartMeta>> {
  if (version.parts.length === 0 || version.dataDir === LEGACY_DATA_DIR) return new Map();
  const read = await outcomeOf(
    drive
      .readXlMeta(SYSTEM_VOLUME, directory, { inline: false })
      .then((bytes) => parseXlMeta(bytes).versions.map((entry) => decodeVersion(entry))),
  );
  if (!read.ok && !isStorageError(read.error, 'file-not-found', 'metadata-corrupt')) throw read.error;
  const own = read.ok ? read.value[0] : undefined;
  return recordedParts(own?.kind === 'object' ? own.parts : [], version.modTimeNs);
}

/**
 * The parts of an upload that MinIO began before 2021. All drives are reported as having them, without a check: each
 * part is verified by its ETag later, when it is rewritten in the current format (resume.ts).
 */
function partsOfOldUpload({ version, set }: Upload, range: PartRange): [number, AgreedPart][] {
  if (version.dataDir !== LEGACY_DATA_DIR) return [];
  return [...recordedParts(version.parts, version.modTimeNs)]
    .filter(([number]) => isIn(range, number))
    .map(([number, meta]) => [number, { meta, info: partInfo(meta), slots: set.drives.map((_, slot) => slot) }]);
}

function recordedParts(parts: ObjectVersion['parts'], modTimeNs: bigint): Map<number, PartMeta> {
  const metas = new Map<number, PartMeta>();
  for (const { number, size, actualSize, etag } of parts) {
    if (etag === undefined || etag === '') continue;
    // MinIO releases before 2018 did not record `actualSize`, the size that the client sent. They encrypted nothing, so
    // it equals the stored size.
    const clientSize = actualSize < 0 ? size : actualSize;
    metas.set(number, { number, etag, size, actualSize: clientSize, modTimeNs, checksums: new Map() });
  }
  return metas;
}
