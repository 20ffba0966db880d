/** Moves part files within the drive: into an upload's directory, or out of an object's. */
import { statSync } from 'node:fs';
import { basename, dirname } from 'node:path';

import { StorageError } from '../../../../shared/base/index.js';
import { LEGACY_DATA_DIR, SYSTEM_VOLUME } from '../../../../shared/format/index.js';
import { renameSync } from '../../../../shared/platform/index.js';
import { isErrno } from '../../failures.js';
import { createDurable, createFile, pathExists, syncAndClose, unlinkIfThere } from '../files/file-steps.js';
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

interface NewPart {
  readonly transaction: string;
  /** The part file's temporary directory in `.minio.sys/tmp`. */
  readonly from: string;
  readonly upload: string;
  /** The upload's data directory. */
  readonly folder: string;
  readonly name: string;
  readonly partMeta: Uint8Array;
}

/** A power failure leaves all of a sector or none of it, so a file up to this size cannot be half-written. */
const SECTOR_BYTES = 512;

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
    const { root, area, removals } = this.tools;
    // Check the drive's ID first: a disk that was swapped in meanwhile would store this drive's shard as its own.
    root.check();
    const upload = root.resolve(SYSTEM_VOLUME, uploadPath);
    const from = area.path(transaction, dataDir);
    const part = { transaction, from, upload, folder: `${upload}/${dataDir}`, name: `part.${partNumber}`, partMeta };
    try {
      this.tools.spares.refill();
      if (!(await this.#addWithTwoSyncs(part))) await this.#addOrReplace(part);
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

  /**
   * Adds a part with one sync less than `#addOrReplace`. It renames the part file and then creates `part.N.meta` in
   * place; syncing that file also makes the earlier rename durable. A power failure can leave the metadata empty, which
   * counts as a missing part.
   *
   * Returns false, with nothing moved, if the file system does not persist changes in order, if the metadata is larger
   * than a sector, if the part file is missing, or if the part was uploaded before.
   */
  async #addWithTwoSyncs({ transaction, from, upload, folder, name, partMeta }: NewPart): Promise<boolean> {
    const { root, syncs, writers } = this.tools;
    if (root.fileSystem.keepsOrder !== true || partMeta.length > SECTOR_BYTES) return false;
    await writers.sync(transaction);
    const [source, file, meta] = [`${from}/${name}`, `${folder}/${name}`, `${folder}/${name}.meta`];
    if (!pathExists(source) || pathExists(file) || pathExists(meta)) return false;
    makeFolder(folder, upload);
    renameSync(source, file);
    let fd: number;
    try {
      fd = createFile(meta, partMeta);
    } catch (error) {
      // Remove both files, so that a full drive gets its space back.
      for (const path of [meta, file]) unlinkIfThere(path);
      throw error;
    }
    await syncAndClose(fd, syncs);
    return true;
  }

  /** The part file and its `part.N.meta` are both durable before either is renamed into the upload. */
  async #addOrReplace({ transaction, from, upload, folder, name, partMeta }: NewPart): Promise<void> {
    const { syncs, writers } = this.tools;
    await Promise.all([this.#writePartMeta(`${from}/${name}.meta`, partMeta), writers.sync(transaction)]);
    makeFolder(folder, upload);
    // Remove the metadata of an earlier upload of this part first, so that it can never describe the new data.
    unlinkIfThere(`${folder}/${name}.meta`);
    renameSync(`${from}/${name}`, `${folder}/${name}`);
    renameSync(`${from}/${name}.meta`, `${folder}/${name}.meta`);
    await syncs.withParents(folder);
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
