/**
 * Applies a change to an object's xl.meta in memory, before anything is written.
 *
 * A data dir is the directory that holds a version's part files.
 */
import { StorageError } from '../../../../shared/base/index.js';
import {
  changeVersions,
  entryDataDir,
  LEGACY_DATA_DIR,
  parseXlMeta,
  serializeXlMeta,
  SpliceableMeta,
  tieredObject,
  withFreeVersions,
  withoutContradiction,
  type XlMeta,
  type XlVersionEntry,
} from '../../../../shared/format/index.js';
import { addsVersion, partsOf, type OneChange, type VersionChange } from '../../drive.js';

export interface ChangePlan {
  /** The xl.meta as it will be, in a buffer of its own; empty if the object is deleted. */
  readonly bytes: Uint8Array;
  readonly removesObject: boolean;
  /** Data dirs that nothing uses after the change. */
  readonly replaced: readonly string[];
}

const EMPTY: XlMeta = { versions: [], inline: new Map() };
const NO_BYTES = new Uint8Array(0);

/** The object's state before a change, and the plan for the change. */
export interface PlannedChange {
  readonly isNew: boolean;
  /** The header of the object's newest version before the change. */
  readonly newest: XlVersionEntry['header'] | undefined;
  /** undefined if a `remove` finds nothing to remove. */
  readonly plan: ChangePlan | undefined;
}

/** Plans a change of an object's xl.meta. A `put` starts a new xl.meta if it is missing or corrupted. */
export function planChange(bytes: Uint8Array | undefined, change: VersionChange): PlannedChange {
  const spliced = bytes === undefined || change.kind === 'several' ? undefined : planSplice(bytes, change);
  if (spliced !== undefined) return spliced;
  const current = currentMeta(bytes, change);
  return {
    isNew: current === undefined,
    newest: current?.versions[0]?.header,
    plan: planRewrite(current, change),
  };
}

/**
 * The fast path for nearly all changes of one version: edits the bytes of the xl.meta without parsing the other
 * versions. Returns undefined if the change needs the full parse.
 */
function planSplice(bytes: Uint8Array, change: OneChange): PlannedChange | undefined {
  const meta = SpliceableMeta.open(bytes);
  const next = change.kind === 'put' ? change : undefined;
  if (meta === undefined || next?.entry.header.isFreeVersion === true) return undefined;
  const { newest } = meta;
  const versionId = versionIdOf(change);
  const gone = meta.find(versionId);
  if (gone === undefined && next === undefined) return { isNew: false, newest, plan: undefined };
  if (gone !== undefined && (gone.header.type === 'legacy' || tieredObject(gone) !== undefined)) return undefined;
  const dataDir = gone && partFilesOf(gone, meta.hasInline(versionId));
  if (dataDir !== undefined && meta.mayShare(dataDir, versionId)) return undefined;
  const isKept =
    dataDir !== undefined && next !== undefined && partFilesOf(next.entry, next.inline !== undefined) === dataDir;
  const removesObject = next === undefined && meta.count === 1;
  const plan = {
    bytes: removesObject ? NO_BYTES : meta.replace(versionId, next),
    removesObject,
    replaced: isKept || dataDir === undefined ? [] : [dataDir],
  };
  return { isNew: false, newest, plan };
}

function currentMeta(bytes: Uint8Array | undefined, change: VersionChange): XlMeta | undefined {
  if (bytes === undefined) return undefined;
  try {
    return parseXlMeta(bytes);
  } catch (error) {
    if (addsVersion(change) && error instanceof StorageError) return undefined;
    throw error;
  }
}

function planRewrite(current: XlMeta | undefined, change: VersionChange): ChangePlan | undefined {
  const meta = current ?? EMPTY;
  const changes = new Map(partsOf(change).map((one) => [versionIdOf(one), one]));
  const added = [...changes.values()].filter((one) => one.kind === 'put');
  const gone = meta.versions.filter(({ header }) => changes.has(header.versionId));
  if (added.length + gone.length === 0) return undefined;
  const changed = changeVersions(meta, added, changes.keys());
  const next = withFreeVersions(
    added.length > 0 ? withoutContradiction(changed) : changed,
    gone,
    ({ header }) => changes.get(header.versionId)?.freeVersionId,
  );
  const removesObject = next.versions.length === 0;
  return {
    bytes: removesObject ? NO_BYTES : serializeXlMeta(next),
    removesObject,
    replaced: unusedDataDirs(gone, meta, next),
  };
}

const versionIdOf = (change: OneChange): string =>
  change.kind === 'put' ? change.entry.header.versionId : change.versionId;

/**
 * The data dirs of all versions that may have part files. Inline data is ignored, so the result is the same whether or
 * not `meta` was read with it.
 */
export function dataDirsOf(meta: XlMeta): Set<string> {
  const names = new Set<string>();
  for (const entry of meta.versions) {
    const name = partFilesOf(entry, false);
    if (name !== undefined) names.add(name);
  }
  return names;
}

/**
 * Returns the data dir of a version that has part files. `hasInline` says whether the xl.meta holds inline data for the
 * version. The inline flag in the version's header is ignored, because MinIO sets it on copies of small objects
 * although they have part files.
 */
function partFilesOf(entry: XlVersionEntry, hasInline: boolean): string | undefined {
  if (entry.header.type === 'legacy') return LEGACY_DATA_DIR;
  return entry.header.usesDataDir && !hasInline ? entryDataDir(entry) : undefined;
}

/**
 * The data dirs of removed versions, except those that a remaining version still uses. Versions can share a data dir
 * after an object was copied onto itself to change its metadata.
 */
function unusedDataDirs(gone: readonly XlVersionEntry[], before: XlMeta, next: XlMeta): string[] {
  const names = new Set(gone.flatMap((entry) => partFilesOf(entry, before.inline.has(entry.header.versionId)) ?? []));
  const used = names.size === 0 ? names : dataDirsOf(next);
  return [...names].filter((name) => !used.has(name));
}
