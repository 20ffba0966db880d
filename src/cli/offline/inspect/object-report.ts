/**
 * `mts inspect` for an object on one drive: decodes its xl.meta, verifies inline data against the bitrot hashes, and
 * checks the sizes of its part files.
 */
import { existsSync, type Stats } from 'node:fs';
import { readdir, stat } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { isErrno, StorageError, unlessStorageError } from '../../../shared/base/index.js';
import { clientSize, isTransformed, transformations } from '../../../engine/content/index.js';
import { framedFileSize, shardFileSize, shardSize } from '../../../shared/erasure/index.js';
import {
  CHECKSUM_RECORD_KEY,
  decodeChecksumRecords,
  decodeVersion,
  decodeXlJson,
  entryShardIndex,
  findName,
  LEGACY_DATA_DIR,
  nsToMs,
  parseXlMeta,
  tierAloneOf,
  tierOf,
  unframeShard,
  xlMetaFileVersion,
  xlMetaIndexLength,
  type ChecksumRecord,
  type ObjectVersion,
  type XlMeta,
  type XlVersionEntry,
} from '../../../shared/format/index.js';
import { readIfThere } from '../read-file.js';

const XL_META = 'xl.meta';
/**
 * The size limit for reading an xl.meta. Only an extreme file exceeds it, such as 10,000 versions of 128 KiB inline.
 */
const XL_META_SIZE_MAX = 1024 * 1024 * 1024;

interface PartReport {
  readonly number: number;
  readonly size: number;
  readonly actualSize: number;
  /** Expected size of this drive's part file; undefined if the data is not in part files. */
  readonly fileSize?: number;
  /** Actual size; -1 if the file is missing. */
  readonly foundSize?: number;
}

export interface VersionReport {
  readonly versionId: string;
  readonly kind: 'object' | 'delete-marker' | 'free-version' | 'legacy';
  readonly isLatest: boolean;
  readonly modTime: Date;
  readonly modTimeNs: bigint;
  readonly signature: string;
  /** The error, if the version's record in xl.meta could not be decoded; `writtenBy` and `object` are then absent. */
  readonly fault?: string;
  /** The date of the server release that wrote this version's record in xl.meta. */
  readonly writtenBy?: Date | undefined;
  readonly object?: ObjectSummary;
  readonly metaSys: ReadonlyMap<string, Uint8Array>;
}

export interface ObjectSummary {
  readonly size: number;
  /** For an encrypted or compressed object: its encodings and original size. */
  readonly kept?: { readonly as: readonly string[]; readonly clientSize: number };
  readonly dataDir: string;
  readonly dataShards: number;
  readonly parityShards: number;
  readonly blockSizeBytes: number;
  readonly shardIndex: number;
  readonly distribution: readonly number[];
  readonly parts: readonly PartReport[];
  readonly metaUser: ReadonlyMap<string, string>;
  readonly checksums: readonly ChecksumRecord[];
  /** Where this drive's shard is: `inline` in xl.meta, `files` in part files, `remote` if only a tier has the data. */
  readonly place: 'inline' | 'files' | 'remote';
  /** The remote tier that has the data. If this is set and `place` is not `remote`, the drives hold a restored copy. */
  readonly tier?: string;
  readonly inline?: { readonly size: number; readonly frames: number };
  /** What is wrong with the data on this drive; empty where nothing is. */
  readonly faults: readonly string[];
}

export interface ObjectReport {
  /** The path of the xl.meta. */
  readonly path: string;
  readonly fileVersion: string;
  readonly size: number;
  /** Bytes before the inline data. */
  readonly indexSize: number;
  /** Newest first. */
  readonly versions: readonly VersionReport[];
  /** Directory entries that belong to no version: data of unfinished writes, or other objects below this one. */
  readonly others: readonly string[];
  /** True where nothing wrong was found. */
  readonly isSound: boolean;
}

/**
 * Inspects an xl.meta, given its path or the object's directory on a drive. Throws metadata-corrupt if it cannot be
 * decoded at all, file-not-found if it does not exist.
 */
export async function inspectObject(path: string): Promise<ObjectReport> {
  const file = (await statIfThere(path))?.isDirectory() === true ? await metaFileIn(path) : path;
  const bytes = await readIfThere(file, XL_META_SIZE_MAX);
  if (bytes === undefined) throw notThere(path, file);
  const meta = parseXlMeta(bytes);
  const inspected = await Promise.all(meta.versions.map((entry) => inspectVersion(entry, meta, dirname(file))));
  const fileVersion = xlMetaFileVersion(bytes);
  // `parseXlMeta` converts an xl.json to an xl.meta record, and that record does not name the release that wrote the
  // file. So take the release date from the xl.json itself.
  const versions = fileVersion.startsWith('xl.json')
    ? inspected.map((version) => ({ ...version, writtenBy: releaseDate(decodeXlJson(bytes).release) }))
    : inspected;
  const others = basename(file) === XL_META ? await strangers(dirname(file), versions) : [];
  const isSound = versions.every(
    ({ fault, object }) => fault === undefined && (object === undefined || object.faults.length === 0),
  );
  const indexSize = Math.min(bytes.length, xlMetaIndexLength(bytes));
  return { path: file, fileVersion, size: bytes.length, indexSize, versions, others, isSound };
}

/** The date in a name such as `RELEASE.2018-06-22T23-48-46Z`; undefined for builds that have no date. */
function releaseDate(release: string): Date | undefined {
  const [, day = '', time = ''] = /^RELEASE\.(\d{4}-\d\d-\d\d)T(\d\d-\d\d-\d\d)Z/.exec(release) ?? [];
  const date = new Date(`${day}T${time.replaceAll('-', ':')}Z`);
  return Number.isNaN(date.getTime()) ? undefined : date;
}

async function inspectVersion(entry: XlVersionEntry, meta: XlMeta, folder: string): Promise<VersionReport> {
  const { header } = entry;
  const latest = meta.versions.find((other) => !other.header.isFreeVersion);
  const known = {
    versionId: header.versionId,
    kind: header.isFreeVersion ? ('free-version' as const) : header.type,
    isLatest: entry === latest,
    modTime: new Date(nsToMs(header.modTimeNs)),
    modTimeNs: header.modTimeNs,
    signature: Buffer.from(header.signature).toString('hex'),
  };
  try {
    const version = decodeVersion(entry);
    const { metaSys, writtenBy } = version;
    const object =
      version.kind === 'object'
        ? await inspectData(version, entry, meta.inline.get(header.versionId), folder)
        : undefined;
    return {
      ...known,
      metaSys,
      ...(writtenBy !== undefined && writtenBy > 0 && { writtenBy: new Date(writtenBy * 1000) }),
      ...(object && { object }),
    };
  } catch (error) {
    if (!(error instanceof StorageError)) throw error;
    return { ...known, metaSys: new Map(), fault: error.message };
  }
}

async function inspectData(
  version: ObjectVersion,
  entry: XlVersionEntry,
  inline: Uint8Array | undefined,
  folder: string,
): Promise<ObjectSummary> {
  const { erasure, size, dataDir, metaUser, metaSys } = version;
  const faults: string[] = [];
  const shardIndex = entryShardIndex(entry);
  if (entry.header.type === 'object' && (shardIndex < 1 || shardIndex > erasure.distribution.length))
    faults.push(`shard index ${shardIndex} is out of range for ${erasure.distribution.length} shards`);
  const tier = tierOf(version);
  const location =
    tierAloneOf(version) !== undefined
      ? 'remote'
      : (inline?.length ?? 0) > 0 || (entry.header.isInline && !existsSync(join(folder, dataDir)))
        ? 'inline'
        : 'files';
  const parts = location === 'files' && size > 0 ? await inspectParts(version, folder, faults) : [...version.parts];
  const frames = location === 'inline' ? checkInline(version, inline, faults) : undefined;
  return {
    ...erasure,
    size,
    ...keptAs(version, faults),
    dataDir,
    shardIndex,
    parts,
    metaUser,
    checksums: checksumsOf(metaSys),
    place: location,
    ...(tier !== undefined && { tier }),
    ...(frames !== undefined && { inline: { size: inline?.length ?? 0, frames } }),
    faults,
  };
}

function keptAs(version: ObjectVersion, faults: string[]): Pick<ObjectSummary, 'kept'> {
  if (!isTransformed(version)) return {};
  try {
    return { kept: { as: transformations(version), clientSize: clientSize(version) } };
  } catch (error) {
    if (!(error instanceof StorageError)) throw error;
    faults.push(error.message);
    return {};
  }
}

/**
 * Compares actual and expected part file sizes. The part files of an object that was written with xl.json (the
 * predecessor of xl.meta) are in `legacy/` or directly in the object's directory. They may or may not contain bitrot
 * hashes, so both sizes are accepted for them.
 */
async function inspectParts(version: ObjectVersion, folder: string, faults: string[]): Promise<PartReport[]> {
  const { dataDir, erasure, parts } = version;
  const isLegacy = dataDir === LEGACY_DATA_DIR;
  return Promise.all(
    parts.map(async (part) => {
      const name = `part.${part.number}`;
      const inDataDir = await sizeOf(join(folder, dataDir, name));
      const foundSize = inDataDir === -1 && isLegacy ? await sizeOf(join(folder, name)) : inDataDir;
      const sizes = isLegacy
        ? [shardFileSize(part.size, erasure), framedFileSize(part.size, erasure)]
        : [framedFileSize(part.size, erasure)];
      const fileSize = sizes.find((size) => size === foundSize) ?? sizes[0] ?? 0;
      if (foundSize === -1) faults.push(`${name} is missing`);
      else if (foundSize !== fileSize) faults.push(`${name} has ${foundSize} bytes, expected ${fileSize}`);
      return { number: part.number, size: part.size, actualSize: part.actualSize, fileSize, foundSize };
    }),
  );
}

/**
 * Verifies the inline shard and returns its number of frames. A frame is one block of the shard with its bitrot hash.
 */
function checkInline({ size, erasure }: ObjectVersion, inline: Uint8Array | undefined, faults: string[]): number {
  if (inline === undefined) {
    faults.push('inline data is missing');
    return 0;
  }
  const wanted = framedFileSize(size, erasure);
  if (inline.length !== wanted) faults.push(`inline data has ${inline.length} bytes, expected ${wanted}`);
  try {
    return unframeShard(inline, shardSize(erasure.blockSizeBytes, erasure.dataShards)).length;
  } catch (error) {
    if (!(error instanceof StorageError)) throw error;
    faults.push(`inline data is corrupted: ${error.message}`);
    return 0;
  }
}

/** The object's checksums; empty if they are encrypted or corrupted. */
function checksumsOf(metaSys: ReadonlyMap<string, Uint8Array>): readonly ChecksumRecord[] {
  const record = findName(metaSys, CHECKSUM_RECORD_KEY);
  return (record && unlessStorageError(() => decodeChecksumRecords(record))) ?? [];
}

async function strangers(folder: string, versions: readonly VersionReport[]): Promise<string[]> {
  const known = new Set([XL_META, ...versions.map(({ object }) => object?.dataDir ?? '')]);
  const isLegacy = versions.some(({ kind }) => kind === 'legacy');
  const entries = await readdir(folder, { withFileTypes: true });
  return entries
    .filter(({ name }) => !known.has(name) && !(isLegacy && /^part\.\d+$/.test(name)))
    .map((entry) => (entry.isDirectory() ? `${entry.name}/` : entry.name))
    .sort();
}

/** xl.meta, or where there is none the xl.json of a release before 2021. */
async function metaFileIn(folder: string): Promise<string> {
  const [today, old] = [join(folder, XL_META), join(folder, 'xl.json')];
  return (await sizeOf(today)) === -1 && (await sizeOf(old)) !== -1 ? old : today;
}

function notThere(path: string, file: string): StorageError {
  const hint =
    file === path
      ? "specify a metadata file, or an object's directory on a drive"
      : 'specify the directory of a single object, <drive>/<bucket>/<key>; each object under a prefix has its ' +
        'own directory';
  return new StorageError('file-not-found', `${file} does not exist; ${hint}`);
}

/** Undefined if nothing is at the path. */
async function statIfThere(path: string): Promise<Stats | undefined> {
  try {
    return await stat(path);
  } catch (error) {
    if (isErrno(error, 'ENOENT', 'ENOTDIR')) return undefined;
    throw error;
  }
}

/** The size of a file in bytes; -1 if it does not exist. */
const sizeOf = async (path: string): Promise<number> => (await statIfThere(path))?.size ?? -1;
