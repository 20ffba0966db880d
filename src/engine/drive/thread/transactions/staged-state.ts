/**
 * Reads back the transactions that an earlier process left in `.minio.sys/tmp`. That directory is called the work area.
 * A transaction is one write, and consists of files named `<transaction>.<member>`; see transactions.ts. It is staged
 * (made durable, but invisible), committed (made visible), and settled (cleaned up). A data dir is the directory that
 * holds a version's part files.
 *
 * A spare file is a preallocated file that lets a full drive still delete; see files/spare-files.ts.
 */
import { lstatSync, statSync } from 'node:fs';

import { unlessStorageError } from '../../../../shared/base/index.js';
import { parseXlMeta, SYSTEM_VOLUME, xlMetaIndexLength, type XlMeta } from '../../../../shared/format/index.js';
import { readLink } from '../files/links.js';
import type { StagedTransaction } from '../../drive.js';
import { unlessErrno } from '../../failures.js';
import { pathExists, namesIn } from '../files/file-steps.js';
import { linkTarget } from '../files/object-folder.js';
import type { StagedSelection } from '../../messages.js';
import type { Removals } from '../files/removals.js';
import { WHOLE_FILE_BYTES, type DriveRoot } from '../files/root.js';
import type { SpareUse } from '../files/spare-files.js';
import type { WorkArea } from '../files/work-area.js';
import { readObjectMeta } from '../old/old-objects.js';
import { digestOfVersions } from './current-meta.js';
import { dataDirsOf } from './version-change.js';

/** Name prefix of a staged xl.meta whose name identifies its object. */
const NAMED_META = 'put.';
/** Name prefix of the hard link to the xl.meta of an object that is to be deleted. */
const NAMED_REMOVAL = 'removal.';
/** A file's name has at most 255 bytes, of which the transaction's UUID and a dot take 37. */
const NAME_LENGTH_MAX = 200;

/**
 * A file name for a staged xl.meta that encodes its object, so that no separate link is needed; undefined if too long.
 */
export function namedMeta(link: string): string | undefined {
  return named(NAMED_META, link);
}

/** Like `namedMeta`, for the file that records a removal. */
export function namedRemoval(link: string): string | undefined {
  return named(NAMED_REMOVAL, link);
}

function named(start: string, link: string): string | undefined {
  // FAT and SMB forbid an asterisk, and may drop a final period.
  const name = start + encodeURIComponent(link).replaceAll('*', '%2A').replace(/\.$/, '%2E');
  return name.length <= NAME_LENGTH_MAX ? name : undefined;
}

function linkIn(start: string, name: string): string | undefined {
  try {
    return decodeURIComponent(name.slice(start.length));
  } catch {
    return undefined;
  }
}

/** Name prefix of the members that were moved out of the way from an object's directory. */
export const DISPLACED = 'displaced-';

/** Name prefix of the links that each name a replaced data dir. */
export const REPLACED = 'replaced';
/** The link that holds a digest of the object's versions, as they were when a change of several versions was staged. */
export const BASE = 'base';

const isNote = (member: string): boolean => member === BASE || member.startsWith(REPLACED);

/** A staged change. Its commit sets `isVisible` after the renames, and `isDurable` after the sync. */
export interface StagedState {
  readonly volume: string;
  readonly path: string;
  readonly objectDirectory: string;
  /**
   * The transaction's member that is the staged xl.meta or, if the object is to be deleted, the file that records the
   * removal.
   */
  readonly metaMember: string;
  /** Data dirs to move into the object's directory: name -> where they are until then. */
  readonly dataDirs: ReadonlyMap<string, string>;
  readonly removesObject: boolean;
  /** Data dirs that nothing uses after the commit. */
  readonly replaced: readonly string[];
  /** The links `base` and `replaced…`, which are removed with the transaction. */
  readonly notes: readonly string[];
  /**
   * Members that the commit moved out of the object's directory because they had the name of a new data dir. They are
   * removed when the transaction is settled.
   */
  readonly displaced: Set<string>;
  /** True if the transaction has the link `target`, which names the object's directory. */
  hasLink: boolean;
  /** Set if the change may take spare files. */
  readonly spareUse?: SpareUse | undefined;
  /** True if the staged xl.meta was written into a spare file. The drive was then too full for the links in `notes`. */
  readonly usesSpareFile?: boolean;
  /** The object did not exist, so its directory probably does not either. */
  readonly isNew: boolean;
  /** True once the empty directories of a removed object are gone. */
  isPruned?: boolean;
  isVisible: boolean;
  isDurable: boolean;
}

/** The members of a transaction: the names of its files in the work area, without the prefix `<transaction>.`. */
export function membersOf(root: DriveRoot, transaction: string): string[] {
  const start = `${transaction}.`;
  return namesIn(root.tmp).flatMap((name) => (name.startsWith(start) ? [name.slice(start.length)] : []));
}

/**
 * The data dirs for which the work area has only a link, because their part files are in a multipart upload's
 * directory.
 */
export function linkedDataDirs(area: WorkArea, transaction: string, state: StagedState): string[] {
  return [...state.dataDirs].flatMap(([name, source]) => (source === area.path(transaction, name) ? [] : [name]));
}

/** The state of a transaction with these members; undefined if it has no completely staged change. */
export function readStagedState(
  root: DriveRoot,
  area: WorkArea,
  transaction: string,
  members: ReadonlySet<string>,
): StagedState | undefined {
  const path = (member: string): string => area.path(transaction, member);
  const removal = [...members].find((member) => member === 'removal' || member.startsWith(NAMED_REMOVAL));
  const removesObject = removal !== undefined;
  const metaMember = removal ?? [...members].find((member) => member.startsWith(NAMED_META)) ?? 'xl.meta';
  const link = linkOf(path, metaMember);
  const target = link === undefined ? undefined : linkTarget(root, link);
  if (target === undefined) return undefined;
  const objectDirectory = root.resolve(target.volume, target.path);
  const notes = [...members].filter(isNote);
  const replaced = notes.flatMap((member) => (member === BASE ? [] : (readLink(path(member)) ?? [])));
  const hasOtherBase = (): boolean =>
    members.has(BASE) && readLink(path(BASE)) !== digestOfVersions(currentMeta(root, objectDirectory));
  const displaced = new Set([...members].filter((member) => member.startsWith(DISPLACED)));
  const common = {
    ...target,
    objectDirectory,
    metaMember,
    replaced,
    notes,
    removesObject,
    displaced,
    isNew: false,
    hasLink: members.has('target'),
    isDurable: false,
  };
  if (removesObject) {
    const isVisible = members.has('removed');
    if (
      !isVisible &&
      (isOutdated(path(removal), objectDirectory) ||
        hasOtherBase() ||
        (removal !== 'removal' && isAnotherFile(path(removal), objectDirectory)))
    )
      return undefined;
    return { ...common, dataDirs: new Map(), isVisible };
  }
  const dataDirs = heldDataDirs(root, path, members);
  if (!members.has(metaMember)) return { ...common, dataDirs, isVisible: true };
  if (hasOtherBase()) return undefined;
  const meta = readMeta(root, path(metaMember));
  if (meta === undefined || isOutdated(path(metaMember), objectDirectory)) return undefined;
  // Data dirs that an interrupted commit had already moved are in the object's directory.
  for (const name of dataDirsOf(meta))
    if (!dataDirs.has(name) && pathExists(`${objectDirectory}/${name}`)) dataDirs.set(name, path(name));
  return { ...common, dataDirs, isVisible: false };
}

/** The link to the object's directory, from a member's name or from a symlink member. */
function linkOf(path: (member: string) => string, metaMember: string): string | undefined {
  for (const start of [NAMED_META, NAMED_REMOVAL]) if (metaMember.startsWith(start)) return linkIn(start, metaMember);
  return readLink(path(metaMember === 'removal' ? 'removal' : 'target'));
}

/**
 * Implements `Drive.listStaged`. In the background, removes the work area's files that belong neither to a listed
 * transaction nor to a running one, including those that MinIO left.
 */
export function listStaged(
  root: DriveRoot,
  area: WorkArea,
  removals: Removals,
  { only, running = [] }: StagedSelection,
): StagedTransaction[] {
  const staged: StagedTransaction[] = [];
  for (const [id, members] of root.inVolume(SYSTEM_VOLUME, 'list transactions', () =>
    byTransaction(namesIn(root.tmp).filter((name) => only === undefined || name.startsWith(`${only}.`))),
  )) {
    if (area.isLive(id) && !running.includes(id)) continue;
    const state =
      id === ''
        ? undefined
        : root.inVolume(SYSTEM_VOLUME, `read transaction ${id}`, () => readStagedState(root, area, id, members));
    if (state === undefined) {
      // Ignore errors. The next start removes whatever is left.
      for (const member of area.isLive(id) ? [] : members)
        removals.tree(`${root.tmp}/${id === '' ? '' : `${id}.`}${member}`).catch(() => undefined);
      continue;
    }
    const { volume, path } = state;
    if (state.isVisible) staged.push({ id, volume, path, state: 'committed' });
    else
      staged.push({
        id,
        volume,
        path,
        state: 'staged',
        ...(state.notes.includes(BASE) && { isBaseCurrent: true }),
        xlMeta: state.removesObject ? new Uint8Array(0) : readIndex(root, area.path(id, state.metaMember)),
      });
  }
  return staged;
}

/** Uncommitted transactions of an earlier process, by object directory. Unreadable ones are left to `listStaged`. */
export function stagedBefore(root: DriveRoot, area: WorkArea): Map<string, string[]> {
  const staged = new Map<string, string[]>();
  for (const [id, members] of byTransaction(namesIn(root.tmp))) {
    if (id === '' || area.isLive(id)) continue;
    const state = readStagedState(root, area, id, members);
    if (state !== undefined && !state.isVisible)
      staged.set(state.objectDirectory, [...(staged.get(state.objectDirectory) ?? []), id]);
  }
  return staged;
}

/** True if a transaction of any process has staged or committed a change of the object, and is not settled. */
export function hasTransaction(root: DriveRoot, area: WorkArea, objectDirectory: string): boolean {
  return [...byTransaction(namesIn(root.tmp))].some(
    ([id, members]) => id !== '' && readStagedState(root, area, id, members)?.objectDirectory === objectDirectory,
  );
}

/** Members by transaction; names without a transaction are under the empty key. */
function byTransaction(names: readonly string[]): Map<string, Set<string>> {
  const transactions = new Map<string, Set<string>>();
  for (const name of names) {
    const end = name.indexOf('.');
    const [id, member] = end <= 0 ? ['', name] : [name.slice(0, end), name.slice(end + 1)];
    transactions.set(id, (transactions.get(id) ?? new Set()).add(member));
  }
  return transactions;
}

/** Data dirs in the work area: name -> where the part files are. */
function heldDataDirs(
  root: DriveRoot,
  path: (member: string) => string,
  members: ReadonlySet<string>,
): Map<string, string> {
  const dataDirs = new Map<string, string>();
  for (const name of members) {
    if (name === 'target' || isNote(name) || name.startsWith(DISPLACED) || name.startsWith(NAMED_META)) continue;
    const stat = lstatSync(path(name));
    if (stat.isDirectory()) dataDirs.set(name, path(name));
    const link = readLink(path(name));
    const source = link === undefined ? undefined : linkTarget(root, link);
    if (source !== undefined) dataDirs.set(name, root.resolve(source.volume, source.path));
  }
  return dataDirs;
}

/** A copy of an xl.meta up to its inline data. */
function readIndex(root: DriveRoot, file: string): Uint8Array {
  const bytes = root.read(file, WHOLE_FILE_BYTES, xlMetaIndexLength);
  return new Uint8Array(bytes.subarray(0, xlMetaIndexLength(bytes)));
}

/** Undefined for a staged xl.meta that a crash truncated. Its change was never acknowledged, so it can be dropped. */
function readMeta(root: DriveRoot, file: string): XlMeta | undefined {
  return unlessStorageError(() => parseXlMeta(root.read(file, WHOLE_FILE_BYTES)));
}

function currentMeta(root: DriveRoot, objectDirectory: string): Uint8Array | undefined {
  return unlessErrno(() => readObjectMeta(root, objectDirectory, WHOLE_FILE_BYTES), 'ENOENT', 'ENOTDIR', 'EISDIR');
}

/** True if the object's xl.meta is newer than the staged file: committing would undo that later change. */
function isOutdated(file: string, objectDirectory: string): boolean {
  const staged = lstatSync(file, { bigint: true });
  const current = statSync(`${objectDirectory}/xl.meta`, { bigint: true, throwIfNoEntry: false });
  return current !== undefined && current.mtimeNs > staged.mtimeNs;
}

/** True if the object's xl.meta is not the one that was staged for removal. */
function isAnotherFile(file: string, objectDirectory: string): boolean {
  const current = statSync(`${objectDirectory}/xl.meta`, { bigint: true, throwIfNoEntry: false });
  return current !== undefined && current.ino !== lstatSync(file, { bigint: true }).ino;
}
