/** Applies a change to an object's xl.meta in memory, before anything is written. */
import { StorageError } from '../../../../shared/base/index.js';
import {
  entryDataDir,
  freeVersionOf,
  insertVersion,
  LEGACY_DATA_DIR,
  parseXlMeta,
  removeVersion,
  serializeXlMeta,
  SpliceableMeta,
  tieredObject,
  withoutContradiction,
  type XlMeta,
  type XlVersionEntry,
} from '../../../../shared/format/index.js';
import type { VersionChange } from '../../drive.js';

export interface ChangePlan {
  /** The xl.meta as it will be, in a buffer of its own; empty if the object is deleted. */
  readonly bytes: Uint8Array;
  readonly removesObject: boolean;
  /** Data dir that nothing uses after the change. */
  readonly replaced: string | undefined;
}

const EMPTY: XlMeta = { versions: [], inline: new Map() };
const NO_BYTES = new Uint8Array(0);

/** The object's state before a change, and the plan for the change. */
export interface PlannedChange {
  readonly isNew: boolean;
  /** The newest version that was there. */
  readonly newest: XlVersionEntry['header'] | undefined;
  /** undefined if a `remove` finds nothing to remove. */
  readonly plan: ChangePlan | undefined;
}

/** Plans a change of an object's xl.meta. A `put` starts a new xl.meta if it is missing or corrupted. */
export function planChange(bytes: Uint8Array | undefined, change: VersionChange): PlannedChange {
  const spliced = bytes && planSplice(bytes, change);
  if (spliced !== undefined) return spliced;
  const current = currentMeta(bytes, change);
  return {
    isNew: current === undefined,
    newest: current?.versions[0]?.header,
    plan: planRewrite(current, change),
  };
}

/** The fast path for nearly all changes; undefined if other versions must be parsed. */
function planSplice(bytes: Uint8Array, change: VersionChange): PlannedChange | undefined {
  const meta = SpliceableMeta.open(bytes);
  const next = change.kind === 'put' ? change : undefined;
  if (meta === undefined || next?.entry.header.isFreeVersion === true) return undefined;
  const { newest } = meta;
  const versionId = change.kind === 'put' ? change.entry.header.versionId : change.versionId;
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
    replaced: isKept ? undefined : dataDir,
  };
  return { isNew: false, newest, plan };
}

function currentMeta(bytes: Uint8Array | undefined, change: VersionChange): XlMeta | undefined {
  if (bytes === undefined) return undefined;
  try {
    return parseXlMeta(bytes);
  } catch (error) {
    if (change.kind === 'put' && error instanceof StorageError) return undefined;
    throw error;
  }
}

function planRewrite(current: XlMeta | undefined, change: VersionChange): ChangePlan | undefined {
  if (change.kind === 'put') {
    const meta = current ?? EMPTY;
    const before = meta.versions.find((entry) => entry.header.versionId === change.entry.header.versionId);
    const next = withFreeVersion(
      withoutContradiction(insertVersion(meta, change.entry, change.inline)),
      before,
      change,
    );
    return { bytes: serializeXlMeta(next), removesObject: false, replaced: unusedDataDir(before, meta, next) };
  }
  const entry = current?.versions.find((version) => version.header.versionId === change.versionId);
  if (current === undefined || entry === undefined) return undefined;
  const next = withFreeVersion(removeVersion(current, change.versionId), entry, change);
  const removesObject = next.versions.length === 0;
  return {
    bytes: removesObject ? NO_BYTES : serializeXlMeta(next),
    removesObject,
    replaced: unusedDataDir(entry, current, next),
  };
}

function withFreeVersion(next: XlMeta, gone: XlVersionEntry | undefined, { freeVersionId }: VersionChange): XlMeta {
  const free = gone && freeVersionId !== undefined ? freeVersionOf(gone, freeVersionId, next) : undefined;
  return free === undefined ? next : insertVersion(next, free);
}

/** The data dirs that an xl.meta names: all that may have part files, whether or not its inline data was read. */
export function dataDirsOf(meta: XlMeta): Set<string> {
  const names = new Set<string>();
  for (const entry of meta.versions) {
    const name = partFilesOf(entry, false);
    if (name !== undefined) names.add(name);
  }
  return names;
}

/** Ignores the record's inline flag: MinIO's copies of small objects set it but have part files. */
function partFilesOf(entry: XlVersionEntry, hasInline: boolean): string | undefined {
  if (entry.header.type === 'legacy') return LEGACY_DATA_DIR;
  return entry.header.usesDataDir && !hasInline ? entryDataDir(entry) : undefined;
}

/** The data dir of a removed version, unless another version (a metadata copy) shares it. */
function unusedDataDir(gone: XlVersionEntry | undefined, before: XlMeta, next: XlMeta): string | undefined {
  const name = gone === undefined ? undefined : partFilesOf(gone, before.inline.has(gone.header.versionId));
  return name === undefined || dataDirsOf(next).has(name) ? undefined : name;
}
