/** Writes a staged change into the work area, so that a crash leaves either all of it or none (see transactions.ts for the files). */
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
import { namedMeta, namedRemoval, type StagedState } from './staged-state.js';
import type { ChangePlan } from './version-change.js';

/** In removal order: the members that mark a transaction as staged go first, so a crash leaves no partial one. */
export const STAGED = ['target', 'removal', 'replaced', 'xl.meta'];

export class StagedFiles {
  constructor(
    private readonly root: DriveRoot,
    private readonly area: WorkArea,
    private readonly spares: SpareFiles,
  ) {}

  /**
   * Writes the object's next xl.meta. On a full drive, a change with a `spareUse` takes a spare file: the replaced
   * data dir is then recorded only in memory, and a crash right after the commit orphans it.
   */
  writeMeta(
    transaction: string,
    link: string,
    plan: ChangePlan,
    change: VersionChange,
    spareUse: SpareUse | undefined,
  ): Pick<StagedState, 'metaMember' | 'hasLink' | 'usesSpareFile'> & { readonly file: number } {
    const { area } = this;
    const isFromUpload = change.kind === 'put' && change.dataFrom !== undefined;
    // After the commit such a change needs no trace: nothing is left to do.
    const named = plan.replaced !== undefined || isFromUpload ? undefined : namedMeta(link);
    try {
      return named === undefined
        ? { file: this.#writeLinked(transaction, link, plan, change), metaMember: 'xl.meta', hasLink: true }
        : { file: createFile(area.path(transaction, named), plan.bytes), metaMember: named, hasLink: false };
    } catch (error) {
      if (!isFull(error)) throw error;
      // The change may be staged again once there is space.
      area.unlink(transaction, [...STAGED, named ?? 'xl.meta']);
      const spare = spareUse === undefined ? undefined : this.#writeSpare(transaction, link, plan, spareUse);
      if (spare === undefined) throw error;
      return { ...spare, usesSpareFile: true };
    }
  }

  /** Leaves no file behind if the spare files do not suffice. */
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
  #writeLinked(transaction: string, target: string, plan: ChangePlan, change: VersionChange): number {
    const link = (member: string, content: string): void => createLink(content, this.area.path(transaction, member));
    const file = createFile(this.area.path(transaction, 'xl.meta'), plan.bytes);
    try {
      if (change.kind === 'put' && change.dataFrom !== undefined)
        link(dataDirOf(change), linkTo(SYSTEM_VOLUME, change.dataFrom));
      if (plan.replaced !== undefined) link('replaced', plan.replaced);
      link('target', target);
      return file;
    } catch (error) {
      closeSync(file);
      throw error;
    }
  }

  /**
   * Returns the member that records the removal. It needs no sync: only the commit's rename must be durable, and
   * without that the staged change is dropped. A hard link needs no inode, and a drive that deletes a lot has few
   * readily available. On a full drive nothing records the removal until its commit: freeing space must not require
   * space.
   */
  writeRemoval(transaction: string, target: string, objectDirectory: string, replaced: string | undefined): string {
    const { area } = this;
    try {
      if (replaced !== undefined) createLink(replaced, area.path(transaction, 'replaced'));
      // Recovery recognizes the hard link by its inode number.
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
