/**
 * A file in a local `--backup-dir` keeps its modification time, but like an object it must be pruned by the age of its
 * backup. An empty directory marks such a place, and the change time of a file shows when it arrived there.
 */
import { lstat } from 'node:fs/promises';
import { dirname, join } from '../../../shared/platform/index.js';
import { METADATA_DIRECTORY } from './metadata-files.js';
import { lstatIfPresent } from './quick-files.js';
import { realDirectory } from './real-path.js';
import { TargetTree } from './sink/target-tree.js';

const MARK = `${METADATA_DIRECTORY}/.mts-backup/`;

export async function markBackupDirectory(root: string): Promise<void> {
  await new TargetTree(root).enter(MARK);
}

export class BackupTimes {
  #last: { readonly directory: string; readonly isMarked: boolean } | undefined;

  /** The time from which the age of a file counts. */
  async of(path: string, modifiedMs: number): Promise<number> {
    const directory = dirname(path);
    if (this.#last?.directory !== directory)
      this.#last = { directory, isMarked: await isMarked(await realDirectory(directory)) };
    return this.#last.isMarked ? (await lstat(path)).ctimeMs : modifiedMs;
  }
}

async function isMarked(directory: string): Promise<boolean> {
  if ((await lstatIfPresent(join(directory, MARK))) !== undefined) return true;
  return dirname(directory) !== directory && isMarked(dirname(directory));
}
