/**
 * Stages a change: writes it into the work area (`.minio.sys/tmp`), where it is durable but not yet visible. A crash
 * leaves either all of it or none. The files of a transaction (one write) are named `<transaction>.<member>`;
 * transactions.ts lists the members. A data dir is the directory that holds a version's part files.
 *
 * A spare file is a preallocated file that lets a full drive still delete; see files/spare-files.ts.
 */
import { closeSync } from 'node:fs';

import { entryDataDir, SYSTEM_VOLUME } from '../../../../shared/format/index.js';
import { createLink } from '../files/links.js';
import type { VersionChange } from '../../drive.js';
import { isFull } from '../../failures.js';
import { createFile, linkIfPossible } from '../files/file-steps.js';
import { checkName } from '../files/names.js';
import { linkTo } from '../files/object-folder.js';
import type { DriveRoot } from '../files/root.js';
import type { SpareFiles, SpareUse } from '../files/spare-files.js';
import type { WorkArea } from '../files/work-area.js';
import { BASE, REPLACED, namedMeta, namedRemoval, type StagedState } from './staged-state.js';
import type { ChangePlan } from './version-change.js';

/**
 * The main members of a staged transaction, in the order in which to remove them. `target` and `removal` mark it as
 * staged and go first, so that a crash during the removal cannot leave an incomplete transaction that looks staged.
 */
export const STAGED = ['target', 'removal', 'xl.meta'];

/** Extra links of a transaction that recovery reads: each link's content, by the suffix of its file name. */
export type Notes = ReadonlyMap<string, string>;

/**
 * @param base a digest of the object's versions before the change, from which recovery can tell whether the object has
 * changed since. Set only for a change of several versions.
 */
export function notesOf({ replaced }: ChangePlan, base: string | undefined): Notes {
  const notes = new Map(replaced.map((name, index) => [index === 0 ? REPLACED : `${REPLACED}-${index}`, name]));
  return base === undefined ? notes : notes.set(BASE, base);
}

export class StagedFiles {
  constructor(
    private readonly root: DriveRoot,
    private readonly area: WorkArea,
    private readonly spares: SpareFiles,
  ) {}

  /**
   * Writes the object's next xl.meta. On a full drive, a change with a `spareUse` takes a spare file. The data dirs
   * that the change replaces are then recorded only in memory, so a crash right after the commit leaves them on the
   * drive as orphans.
   */
  writeMeta(
    transaction: string,
    link: string,
    plan: ChangePlan,
    { change, notes }: { readonly change: VersionChange; readonly notes: Notes },
    spareUse: SpareUse | undefined,
  ): Pick<StagedState, 'metaMember' | 'hasLink' | 'usesSpareFile'> & { readonly file: number } {
    const { area } = this;
    const isFromUpload = change.kind === 'put' && change.dataFrom !== undefined;
    // If nothing is left to do after the commit, one file is enough: the staged xl.meta, with the object in its name.
    const named = notes.size > 0 || isFromUpload ? undefined : namedMeta(link);
    try {
      return named === undefined
        ? { file: this.#writeLinked(transaction, link, plan, change, notes), metaMember: 'xl.meta', hasLink: true }
        : { file: createFile(area.path(transaction, named), plan.bytes), metaMember: named, hasLink: false };
    } catch (error) {
      if (!isFull(error)) throw error;
      // Remove the partly written files, so that the change can be staged again, with a spare file or later.
      area.unlink(transaction, [...STAGED, named ?? 'xl.meta', ...notes.keys()]);
      const spare = spareUse === undefined ? undefined : this.#writeSpare(transaction, link, plan, spareUse);
      if (spare === undefined) throw error;
      return { ...spare, usesSpareFile: true };
    }
  }

  /** Writes the xl.meta into a spare file. Leaves no file behind if the spare files do not suffice. */
  #writeSpare(
    transaction: string,
    link: string,
    plan: ChangePlan,
    use: SpareUse,
  ): (Pick<StagedState, 'metaMember' | 'hasLink'> & { readonly file: number }) | undefined {
    const { area, spares } = this;
    const named = namedMeta(link);
    const metaMember = named ?? 'xl.meta';
    let file: number | undefined;
    try {
      file = spares.acquire(use, area.path(transaction, metaMember), plan.bytes);
      if (file === undefined) return undefined;
      if (named === undefined) spares.withSpace(use, () => createLink(link, area.path(transaction, 'target')));
      return { file, metaMember, hasLink: named === undefined };
    } catch (error) {
      if (file !== undefined) closeSync(file);
      area.unlink(transaction, [metaMember]);
      throw error;
    }
  }

  /** Writes the files that recovery needs, `target` last because it marks them as staged. Returns the open xl.meta. */
  #writeLinked(transaction: string, target: string, plan: ChangePlan, change: VersionChange, notes: Notes): number {
    const link = (member: string, content: string): void => createLink(content, this.area.path(transaction, member));
    const file = createFile(this.area.path(transaction, 'xl.meta'), plan.bytes);
    try {
      if (change.kind === 'put' && change.dataFrom !== undefined)
        link(dataDirOf(change), linkTo(SYSTEM_VOLUME, change.dataFrom));
      for (const [member, content] of notes) link(member, content);
      link('target', target);
      return file;
    } catch (error) {
      closeSync(file);
      throw error;
    }
  }

  /**
   * Stages the removal of an object, and returns the name of the file that records it. That file needs no sync: if a
   * crash loses it before the commit, the removal is simply dropped. A hard link is preferred because it needs no new
   * inode. On a full drive no file is written, because freeing space must not require space.
   */
  writeRemoval(transaction: string, target: string, objectDirectory: string, notes: Notes): string {
    const { area } = this;
    try {
      for (const [member, content] of notes) createLink(content, area.path(transaction, member));
      // Use a hard link only on a known file system, because recovery relies on its inode number.
      const named = this.root.fileSystem.isKnown ? namedRemoval(target) : undefined;
      if (named !== undefined && linkIfPossible(`${objectDirectory}/xl.meta`, area.path(transaction, named)))
        return named;
      createLink(target, area.path(transaction, 'removal'));
    } catch (error) {
      if (!isFull(error)) throw error;
    }
    return 'removal';
  }
}

/** The data dir that a new version has its part files in. */
export function dataDirOf(change: VersionChange & { readonly kind: 'put' }): string {
  return checkName(entryDataDir(change.entry) ?? '');
}
