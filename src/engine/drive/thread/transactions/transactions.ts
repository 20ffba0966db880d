/**
 * Carries out object changes. Each is a transaction that is staged (made durable, but invisible), committed (made
 * visible), and settled (cleaned up). A data dir is the directory that holds a version's part files.
 *
 * A transaction T has these files in the work area, `.minio.sys/tmp`, which survive a crash:
 *
 *   T.<dataDir>            directory of part files, until the commit renames it into the object's directory; a link if
 *                          the part files are in an upload's directory, to be renamed from there
 *   T.put.<object>         the object's next xl.meta, until the commit renames it; used if no cleanup follows
 *   T.xl.meta              used instead of T.put.<object> if cleanup follows or that name would be too long; the link
 *                          T.target then identifies the object
 *   T.replaced[-<n>]       links naming the data dirs that nothing uses after the commit
 *   T.base                 for a change of several versions: link with a digest of the versions before the change
 *   T.target               link to the object's directory, written last: it marks the transaction as staged
 *   T.removal.<object>     hard link to the xl.meta of an object to be deleted
 *   T.removal              link to the object's directory; used instead of T.removal.<object> if that name would be
 *                          too long or hard links are not used
 *   T.removed              the xl.meta of a deleted object; its presence means that the removal is committed
 *   T.displaced-<dataDir>  an existing directory that the commit moved away because it had the new data dir's name
 *
 * The one rename that makes a change visible also records that it did, so whatever a crash leaves is either staged or
 * committed.
 */

import {
  assert,
  freeMemory,
  isStorageError,
  LARGE_BUFFER_BYTES,
  pause,
  StorageError,
} from '../../../../shared/base/index.js';
import { LEGACY_DATA_DIR, SYSTEM_VOLUME } from '../../../../shared/format/index.js';
import { createLink } from '../files/links.js';
import type { StageResult, VersionChange } from '../../drive.js';
import { syncAndClose } from '../files/file-steps.js';
import { checkName } from '../files/names.js';
import { linkTo } from '../files/object-folder.js';
import { spareUseOf, type SpareFiles } from '../files/spare-files.js';
import { removeLegacyParts } from '../old/old-objects.js';
import type { DataReaders } from '../parts/data-readers.js';
import type { PartWriters } from '../parts/part-writers.js';
import { digestOfVersions, readCurrent, usedDataDirs } from './current-meta.js';
import { checkHistoryLimit } from './history-limit.js';
import { markDeleted } from './lost-marks.js';
import { ObjectMoves, type MoveTools } from './object-moves.js';
import { dataDirOf, notesOf, STAGED, StagedFiles } from './staged-files.js';
import { linkedDataDirs, membersOf, readStagedState, stagedBefore, type StagedState } from './staged-state.js';
import { planChange } from './version-change.js';

interface TransactionDependencies extends MoveTools {
  readonly readers: DataReaders;
  readonly writers: PartWriters;
  readonly spares: SpareFiles;
}

/**
 * Limits the wait for a spare file, a preallocated file that lets a full drive still delete. Two transactions could
 * otherwise wait forever, each holding a spare file on the drive where the other needs one.
 */
const SPARE_WAIT_MS = 5000;

export class Transactions {
  readonly #files: StagedFiles;
  readonly #moves: ObjectMoves;
  readonly #states = new Map<string, StagedState>();
  /** Uncommitted transactions of an earlier process, by object directory; if undefined, the next `stage` reads them. */
  #before: Map<string, string[]> | undefined;
  /** The changes that wait for a spare file, in the order of their arrival. */
  readonly #waiting = new Set<AbortController>();

  constructor(private readonly tools: TransactionDependencies) {
    this.#files = new StagedFiles(tools.root, tools.area, tools.spares);
    this.#moves = new ObjectMoves(tools);
  }

  async stage(transaction: string, volume: string, path: string, change: VersionChange): Promise<StageResult> {
    for (let untilMs: number | undefined; ;) {
      try {
        return await this.#stage(transaction, volume, path, change);
      } catch (error) {
        // A bulk delete has more changes in progress than there are spare files, so wait for another change to free
        // one.
        const mayWait = isStorageError(error, 'drive-full') && spareUseOf(volume, path, change, false) !== undefined;
        if (!mayWait || ![...this.#states.values()].some(({ usesSpareFile }) => usesSpareFile)) throw error;
        const leftMs = (untilMs ??= performance.now() + SPARE_WAIT_MS) - performance.now();
        if (leftMs <= 0) throw error;
        const woken = new AbortController();
        this.#waiting.add(woken);
        await pause(leftMs, woken.signal);
        this.#waiting.delete(woken);
      }
    }
  }

  async #stage(transaction: string, volume: string, path: string, change: VersionChange): Promise<StageResult> {
    const { root, area, writers, spares } = this.tools;
    // Check the drive's ID first: a disk that was swapped in meanwhile would get this drive's shard.
    root.check();
    const objectDirectory = root.resolveForWriting(volume, path);
    const action = `stage a change of ${volume}/${path}`;
    const current = readCurrent(root, volume, objectDirectory, change, action);
    checkHistoryLimit(current, change);
    const { isNew, newest, plan } = planChange(current, change);
    // Compute this now: `current` is in scratch memory, which the next read overwrites.
    const base = change.kind === 'several' ? digestOfVersions(current) : undefined;
    const result = {
      changed: plan !== undefined,
      ...(newest && { newestModTimeNs: newest.modTimeNs }),
      ...(newest?.type === 'delete-marker' && !newest.isFreeVersion && { newestMarker: newest.versionId }),
    };
    markDeleted(root, { volume, path }, change);
    await this.#guarded(SYSTEM_VOLUME, action, async () => {
      this.#unstage(transaction);
      await this.#dropEarlier(transaction, objectDirectory);
      if (plan === undefined) return;
      // Fail now if the volume is on another device. The commit's rename would fail, and recovery could not commit it
      // either.
      root.checkSameDevice(volume);
      spares.fill();
      const spareUse = spareUseOf(volume, path, change, isNew);
      const dataDirs = this.#dataDirs(transaction, change);
      const { removesObject, replaced } = plan;
      const link = linkTo(volume, path);
      const notes = notesOf(plan, base);
      const common = {
        volume,
        path,
        objectDirectory,
        dataDirs,
        removesObject,
        replaced,
        notes: [...notes.keys()],
        displaced: new Set<string>(),
        isNew,
        spareUse,
        isVisible: false,
        isDurable: false,
      };
      if (removesObject) {
        const metaMember = area.create(transaction, () =>
          this.#files.writeRemoval(transaction, link, objectDirectory, notes),
        );
        this.#states.set(transaction, { metaMember, hasLink: false, ...common });
        return;
      }
      const { file, ...form } = area.create(transaction, () =>
        this.#files.writeMeta(transaction, link, plan, { change, notes }, spareUse),
      );
      if (plan.bytes.length >= LARGE_BUFFER_BYTES) freeMemory(new Uint8Array(plan.bytes.buffer));
      this.#states.set(transaction, Object.assign(common, form));
      await Promise.all([syncAndClose(file, this.tools.syncs), writers.sync(transaction)]);
    });
    return result;
  }

  /**
   * Drops other transactions' staged changes of the object, which remain if a server died or lost the object's lock.
   * They must be removed now: after a crash, recovery would not know that they are older, and might commit one. This
   * includes the changes of an earlier process, because other servers can write before recovery has handled them.
   */
  async #dropEarlier(transaction: string, objectDirectory: string): Promise<void> {
    this.#before ??= stagedBefore(this.tools.root, this.tools.area);
    for (const left of this.#before.get(objectDirectory) ?? []) this.#state(left);
    this.#before.delete(objectDirectory);
    const earlier: (readonly [string, StagedState])[] = [];
    this.#states.forEach((state, other) => {
      if (state.objectDirectory === objectDirectory && other !== transaction && !state.isVisible)
        earlier.push([other, state]);
    });
    if (earlier.length === 0) return;
    for (const [other, state] of earlier) {
      await this.#moves.rollBack(other, state);
      await this.#drop(other, state);
    }
    await this.tools.syncs.folder(this.tools.root.tmp);
  }

  /** Discards the staged change so that the transaction can stage another. */
  #unstage(transaction: string): void {
    const state = this.#states.get(transaction);
    if (state === undefined) return;
    const { area } = this.tools;
    assert(!state.isVisible, 'a transaction is staged again only before its commit');
    area.unlink(transaction, [
      ...STAGED,
      state.metaMember,
      ...state.notes,
      ...linkedDataDirs(area, transaction, state),
    ]);
    this.#states.delete(transaction);
  }

  /**
   * Makes a staged change visible and durable. Returns true if it has also left nothing for `settle` to clean up. With
   * `leavesTrace`, a file of the transaction stays until `settle`, so that recovery finds the object after a crash.
   * That file is skipped if the drive was so full that the change took a spare file.
   */
  async commit(transaction: string, leavesTrace: boolean): Promise<boolean> {
    const { root, syncs, area, spares } = this.tools;
    root.check();
    const state = this.#state(transaction);
    if (state === undefined || state.isDurable) return false;
    await this.#guarded(state.volume, `commit a change of ${state.volume}/${state.path}`, async () => {
      if (leavesTrace) spares.withSpace(state.spareUse, () => this.#leaveTrace(transaction, state));
      if (state.removesObject) {
        this.#moves.moveToWorkArea(transaction, state);
        state.isVisible = true;
        await this.#moves.finishRemoval(state);
      } else {
        spares.withSpace(state.spareUse, () => this.#moves.moveIntoPlace(transaction, state));
        state.isVisible = true;
        spares.refill();
        await syncs.renames(state.objectDirectory);
      }
      state.isDurable = true;
    }).catch((error: unknown) => {
      // Treat the transaction like one that a crash left, so that `listStaged` reports it for recovery.
      area.forget(transaction);
      throw error;
    });
    // A removal always leaves its files until `settle`. It is staged without a sync, so a slower drive that loses power
    // keeps the object and no record of the removal. Without these files, its copy would look like a lost object.
    const hasFiles = state.removesObject || state.notes.length > 0 || state.hasLink || state.displaced.size > 0;
    const isSettled = !leavesTrace && !hasFiles;
    if (isSettled) this.#forget(transaction);
    return isSettled;
  }

  async settle(transaction: string): Promise<void> {
    await this.#guarded(SYSTEM_VOLUME, `finalize transaction ${transaction}`, async () => {
      try {
        this.tools.root.check();
        const state = this.#state(transaction);
        if (state?.isVisible === true) await this.#settleVisible(transaction, state);
        else {
          if (state !== undefined) await this.#moves.rollBack(transaction, state);
          await this.#drop(transaction, state);
        }
      } catch (error) {
        // Treat the transaction's files like those of an earlier process, which recovery or the next `stage` handles.
        this.#forget(transaction);
        this.#before = undefined;
        throw error;
      }
    });
  }

  /**
   * Removes the data dirs that a committed change replaced, and the transaction's own files. If a replaced data dir is
   * being read, returns at once and does this after its last reader closes.
   */
  async #settleVisible(transaction: string, state: StagedState): Promise<void> {
    const { root, area, readers } = this.tools;
    const pathOf = (name: string): string => `${state.objectDirectory}/${checkName(name)}`;
    const finish = async (): Promise<void> => {
      if (state.replaced.some((name) => readers.isOpen(pathOf(name), () => void finishLater()))) return;
      // Read the xl.meta again before removing the replaced data dirs: a later change may have restored a version that
      // uses one of them.
      const used = state.replaced.length === 0 ? undefined : usedDataDirs(root, state.objectDirectory);
      const unused = state.replaced.filter((name) => used?.has(name) === false);
      if (unused.includes(LEGACY_DATA_DIR)) removeLegacyParts(state.objectDirectory);
      await Promise.all(
        unused.flatMap((name) => (name === LEGACY_DATA_DIR ? [] : this.#moves.removeTree(pathOf(name)))),
      );
      for (const member of state.displaced) await this.#moves.removeTree(area.path(transaction, member));
      // Remove the transaction's links last, so that recovery can finish the cleanup after a crash.
      area.unlink(transaction, state.notes);
      if (state.removesObject) await this.#moves.clearRemoval(transaction, state);
      else if (state.hasLink) area.unlink(transaction, [...linkedDataDirs(area, transaction, state), 'target']);
      this.#forget(transaction);
    };
    const driveId = root.id;
    const finishLater = async (): Promise<void> => {
      try {
        root.checkIs(driveId);
        await finish();
      } catch {
        // No caller is waiting; listStaged finds the transaction again.
        this.#forget(transaction);
      }
    };
    await finish();
  }

  /** Removes all files of an aborted transaction from the work area. */
  async #drop(transaction: string, state: StagedState | undefined): Promise<void> {
    const { area, writers, root } = this.tools;
    writers.drop(transaction);
    area.unlink(transaction, [
      ...STAGED,
      ...(state === undefined ? [] : [state.metaMember, ...state.notes, ...linkedDataDirs(area, transaction, state)]),
    ]);
    const members = area.isLive(transaction) ? area.dataDirs(transaction) : membersOf(root, transaction);
    for (const member of members) await this.#moves.removeTree(area.path(transaction, member));
    this.#forget(transaction);
  }

  #leaveTrace(transaction: string, state: StagedState): void {
    if (state.hasLink || state.removesObject || state.usesSpareFile === true) return;
    // Create the link without `area.create`, which would mark the transaction as belonging to this process. If an
    // earlier process left the transaction, listStaged would then no longer report it.
    createLink(linkTo(state.volume, state.path), this.tools.area.path(transaction, 'target'));
    state.hasLink = true;
  }

  /** Data dirs that the commit moves into the object's directory: name -> where they are now. */
  #dataDirs(transaction: string, change: VersionChange): Map<string, string> {
    const { root, area } = this.tools;
    const dataDirs = new Map<string, string>();
    for (const name of area.dataDirs(transaction)) dataDirs.set(name, area.path(transaction, name));
    if (change.kind === 'put' && change.dataFrom !== undefined)
      dataDirs.set(dataDirOf(change), root.resolve(SYSTEM_VOLUME, change.dataFrom));
    return dataDirs;
  }

  #state(transaction: string): StagedState | undefined {
    const known = this.#states.get(transaction);
    const { root, area } = this.tools;
    if (known !== undefined || area.isLive(transaction)) return known;
    const found = readStagedState(root, area, transaction, new Set(membersOf(root, transaction)));
    if (found !== undefined) this.#states.set(transaction, found);
    return found;
  }

  #forget(transaction: string): void {
    this.#states.delete(transaction);
    this.tools.area.forget(transaction);
    // Use any space that the transaction has freed to recreate the spare files, before other writes can take it.
    if (this.tools.root.state === 'online') this.tools.spares.refill();
    for (const waiting of this.#waiting) waiting.abort();
  }

  async #guarded(volume: string, action: string, calls: () => Promise<void>): Promise<void> {
    try {
      await calls();
    } catch (error) {
      const { root } = this.tools;
      const failure = root.failureIn(volume, action, error);
      if (!(failure instanceof StorageError) || failure.code !== 'file-not-found') throw failure;
      // The staged files are missing, not the object: something emptied the work area.
      throw new StorageError(
        'drive-faulty',
        `cannot ${action} on drive ${root.path}: its files in ${root.tmp} no longer exist`,
        { drive: root.path, cause: error },
      );
    }
  }
}
