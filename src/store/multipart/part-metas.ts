/** The parts of an upload, as the `part.N.meta` files of a quorum of drives have them. */
import { StorageError, isStorageError } from '../../base/index.js';
import { readQuorum, writeQuorum } from '../../cluster/index.js';
import type { Drive } from '../../drive/index.js';
import { SYSTEM_VOLUME, decodePartMeta, type PartMeta } from '../../format/index.js';
import type { StoreContext } from '../context.js';
import { LONG_GRACE, decideInTime, outcomeOf } from '../outcomes.js';
import type { Outcome } from '../quorum.js';
import type { PartInfo } from '../types.js';
import type { Upload } from './upload.js';

const ALL_PARTS: PartRange = { first: 1, last: Infinity };

/** Files read at once on each drive. */
const READS_MAX = 256;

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
type HeldParts = ReadonlyMap<number, PartMeta | undefined | 'silent'>;

/**
 * The parts that a read quorum of drives agrees on, by number. Throws read-quorum if too few drives respond, or if the
 * unresponsive drives could complete a part's write quorum.
 */
export async function readParts(
  context: StoreContext,
  upload: Upload,
  range: PartRange = ALL_PARTS,
): Promise<Map<number, AgreedPart>> {
  const { set, folder, version } = upload;
  const questions = set.drives.map(async (drive): Promise<Outcome<HeldParts>> => {
    const refusal = context.lanes.refuse(drive);
    if (drive === undefined || refusal !== undefined) return { ok: false, error: refusal };
    return outcomeOf(partsOn(drive, `${folder}/${version.dataDir}`, range));
  });
  // A drive that is left out here gets no part of the object.
  const agreed = await decideInTime(questions, readQuorum(version.erasure.dataShards), LONG_GRACE, (answers) =>
    agreeOnParts(
      upload,
      answers.map((answer) => (answer?.ok === true ? answer.value : undefined)),
    ),
  );
  return new Map([...[...partsOfRecord(upload)].filter(([number]) => isIn(range, number)), ...agreed]);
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
  const numbers = [...new Set(held.flatMap((parts) => [...(parts?.keys() ?? [])]))].sort((a, b) => a - b);
  for (const number of numbers) {
    const answers = held.map((parts) => (parts === undefined ? 'silent' : parts.get(number)));
    const metas = answers.map((answer) => (answer === 'silent' ? undefined : answer));
    const part = agreeOnPart(metas, quorum);
    if (part !== undefined) agreed.set(number, part);
    else if (
      agreeOnPart(
        metas,
        writeQuorum(dataShards, parityShards) - answers.filter((answer) => answer === 'silent').length,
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

async function partsOn(drive: Drive, dataFolder: string, range: PartRange): Promise<HeldParts> {
  const names = await outcomeOf(drive.listDir(SYSTEM_VOLUME, dataFolder));
  if (!names.ok && !isStorageError(names.error, 'file-not-found')) throw names.error;
  const numbers = names.ok ? partNumbersOf(names.value).filter((number) => isIn(range, number)) : [];
  const held = new Map<number, PartMeta | undefined | 'silent'>();
  for (let start = 0; start < numbers.length; start += READS_MAX) {
    const read = async (number: number): Promise<void> =>
      void held.set(number, await readMeta(drive, `${dataFolder}/part.${number}.meta`));
    await Promise.all(numbers.slice(start, start + READS_MAX).map(read));
  }
  return held;
}

function isIn({ first, last }: PartRange, number: number): boolean {
  return number >= first && number <= last;
}

function partNumbersOf(names: readonly string[]): number[] {
  return names.flatMap((name) => {
    const number = /^part\.([1-9]\d{0,4})\.meta$/.exec(name)?.[1];
    return number === undefined ? [] : [Number(number)];
  });
}

async function readMeta(drive: Drive, path: string): Promise<PartMeta | undefined | 'silent'> {
  const file = await outcomeOf(drive.readFile(SYSTEM_VOLUME, path).then(decodePartMeta));
  if (file.ok) return file.value;
  return isStorageError(file.error, 'file-not-found', 'metadata-corrupt') ? undefined : 'silent';
}

/** The part that most drives have, by slot; undefined below the quorum. */
export function agreeOnPart(metas: readonly (PartMeta | undefined)[], quorum: number): AgreedPart | undefined {
  const groups = new Map<string, { readonly meta: PartMeta; readonly slots: number[] }>();
  metas.forEach((meta, slot) => {
    if (meta === undefined) return;
    const name = `${meta.etag} ${meta.size} ${meta.actualSize}`;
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

/** Uploads that servers of 2020 and 2021 began keep their parts in the record itself. */
function partsOfRecord({ version, set }: Upload): Map<number, AgreedPart> {
  const parts = new Map<number, AgreedPart>();
  for (const { number, size, actualSize, etag } of version.parts) {
    if (etag === undefined || etag === '') continue;
    // Releases before 2018 did not record the client's size, because they encrypted nothing.
    const meta: PartMeta = {
      number,
      etag,
      size,
      actualSize: actualSize < 0 ? size : actualSize,
      modTimeNs: version.modTimeNs,
      checksums: new Map(),
    };
    parts.set(number, { meta, info: partInfo(meta), slots: set.drives.map((_, slot) => slot) });
  }
  return parts;
}
