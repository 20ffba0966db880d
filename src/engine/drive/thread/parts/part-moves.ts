/** Moves part files within the drive: into an upload's directory, or out of an object's. */
import { statSync } from 'node:fs';
import { basename, dirname } from 'node:path';

import { StorageError } from '../../../../shared/base/index.js';
import { LEGACY_DATA_DIR, SYSTEM_VOLUME } from '../../../../shared/format/index.js';
import { renameSync } from '../../../../shared/platform/index.js';
import { isErrno } from '../../failures.js';
import { createDurable, unlinkIfThere } from '../files/file-steps.js';
import { checkName } from '../files/names.js';
import { makeFolder, removeEmptyFolder, renameInto } from '../files/object-folder.js';
import type { SpareFiles } from '../files/spare-files.js';
import { gatherLegacyParts, moveLegacyParts } from '../old/old-objects.js';
import type { MoveTools } from '../transactions/object-moves.js';
import type { PartWriters } from './part-writers.js';

interface PartTools extends MoveTools {
  readonly writers: PartWriters;
  readonly spares: SpareFiles;
}

export class PartMoves {
  constructor(private readonly tools: PartTools) {}

  /** Moves a transaction's part file into an upload's directory, then its `part.N.meta`, which commits the part. */
  async commitPart(
    transaction: string,
    uploadPath: string,
    dataDir: string,
    partNumber: number,
    partMeta: Uint8Array,
  ): Promise<void> {
    const { root, area, syncs, removals, writers } = this.tools;
    // Another disk in its place would keep this drive's shard as its own.
    root.check();
    const upload = root.resolve(SYSTEM_VOLUME, uploadPath);
    const from = area.path(transaction, dataDir);
    const folder = `${upload}/${dataDir}`;
    const name = `part.${partNumber}`;
    try {
      this.tools.spares.refill();
      await Promise.all([this.#writePartMeta(`${from}/${name}.meta`, partMeta), writers.sync(transaction)]);
      makeFolder(folder, upload);
      // The meta of an earlier upload of this part must never stand beside the new data.
      unlinkIfThere(`${folder}/${name}.meta`);
      renameSync(`${from}/${name}`, `${folder}/${name}`);
      renameSync(`${from}/${name}.meta`, `${folder}/${name}.meta`);
      await syncs.withParents(folder);
      await removals.tree(from);
      area.forget(transaction);
    } catch (error) {
      throw root.failureIn(SYSTEM_VOLUME, `store part ${partNumber} of ${uploadPath}`, error);
    }
  }

  async moveData(volume: string, path: string, dataDir: string, to: string): Promise<void> {
    const { root, syncs } = this.tools;
    root.check();
    const folder = root.resolve(volume, path);
    const target = root.resolve(SYSTEM_VOLUME, to);
    try {
      const from = `${folder}/${checkName(dataDir)}`;
      if (dataDir === LEGACY_DATA_DIR) gatherLegacyParts(folder);
      // Stat first: renaming a missing source would create the target's parents for nothing.
      statSync(from);
      if (dataDir === LEGACY_DATA_DIR) {
        makeFolder(target, root.folderOf(SYSTEM_VOLUME));
        moveLegacyParts(from, target);
        removeEmptyFolder(from);
      } else renameInto(from, dirname(target), basename(target), root.folderOf(SYSTEM_VOLUME));
      await syncs.withParents(dirname(target));
      await syncs.folder(folder);
    } catch (error) {
      throw root.failureIn(volume, `move ${volume}/${path}/${dataDir}`, error);
    }
  }

  async #writePartMeta(file: string, partMeta: Uint8Array): Promise<void> {
    try {
      await createDurable(file, partMeta, this.tools.syncs);
    } catch (error) {
      if (!isErrno(error, 'ENOENT')) throw error;
      throw new StorageError('drive-faulty', `cannot write ${file}: the transaction's files no longer exist`, {
        drive: this.tools.root.path,
      });
    }
  }
}
