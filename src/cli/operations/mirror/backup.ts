/**
 * `mirror --backup-dir`. An entry that will be overwritten is copied there first, so that the target never lacks it. An
 * entry that will be removed is moved there. If that fails, the entry stays as it is.
 */
import { lstat, mkdir, stat, unlink } from 'node:fs/promises';
import { errorMessage, isErrno, UsageError } from '../../../shared/base/index.js';
import { ConnectionError, isS3Error } from '../../../shared/client/index.js';
import { dirname, rename, resolve } from '../../../shared/platform/index.js';
import type { TransferContext } from '../transfer/context.js';
import { copyItem } from '../transfer/copy-item.js';
import type { CopyItem } from '../transfer/copy-plan.js';
import { requireBucket, type DryRun } from '../transfer/dry-run.js';
import { childLocation, locationName, type Location } from '../transfer/location.js';
import { syncParentDirectory } from '../transfer/move.js';
import { realDirectory } from '../transfer/real-path.js';
import { currentState, type ObjectState } from '../transfer/source/object-state.js';
import { directoryFilter, type MirrorOptions } from './plan.js';

/** Throws UsageError if the mirror could overwrite, remove or copy its own backups. */
export async function checkBackupDir(source: Location, target: Location, options: MirrorOptions): Promise<void> {
  const { backupDir, signal } = options;
  if (backupDir === undefined) return;
  const flag = `--backup-dir \`${locationName(backupDir)}\``;
  const aliasOf = (location: Location): string | undefined => (location.kind === 'remote' ? location.alias : undefined);
  if (aliasOf(backupDir) !== aliasOf(target) || (backupDir.kind === 'remote' && backupDir.bucket === ''))
    throw new UsageError(
      `${flag} must be ${target.kind === 'local' ? 'a local directory' : `in a bucket of \`${target.alias}\``}, like the target.`,
    );
  const own = await addressOf(backupDir);
  const { skipsDirectory } = directoryFilter(source, target, options);
  for (const [name, side] of Object.entries({ source, target })) {
    const other = await addressOf(side);
    if (other.startsWith(own) || (own.startsWith(other) && !skipsDirectory(own.slice(other.length))))
      throw new UsageError(
        `${flag} overlaps the ${name} \`${locationName(side)}\`.`,
        "Choose a directory beside it, or one inside it that is excluded, as with --filter '- /NAME/'.",
      );
  }
  if (backupDir.kind === 'remote') await requireBucket(backupDir, signal);
}

async function addressOf(location: Location): Promise<string> {
  if (location.kind === 'local') return realDirectory(location.text);
  const { s3, bucket, key } = location;
  return [new URL(s3.alias.url).origin, bucket, key].join('/').replace(/\/*$/, '/');
}

export class Backup {
  constructor(
    private readonly target: Location,
    private readonly directory: Location,
    private readonly context: TransferContext,
    private readonly dryRun: DryRun | undefined,
    private readonly onKept: () => void,
  ) {}

  /**
   * Keeps the current state of the target's entry, which may be newer than the listing. Resolves to false if there is no
   * content to keep.
   */
  async keep(name: string, how: 'copy' | 'move'): Promise<boolean> {
    const [source, target] = [childLocation(this.target, name), childLocation(this.directory, name)];
    try {
      const state = await this.#stateOf(source, how);
      if (state === undefined || (name.endsWith('/') && state.sizeBytes === 0)) return false;
      if (this.dryRun === undefined) await this.#store({ source, ...state, target }, how === 'move');
      else {
        await this.dryRun.checkTarget(target);
        if (how === 'move' && source.kind === 'local') this.dryRun.remove(source.text);
      }
    } catch (error) {
      if (error instanceof ConnectionError) throw error;
      throw new Error(
        `\`${locationName(source)}\` is unchanged, because its backup to \`${locationName(target)}\` failed: ${errorMessage(error)}`,
      );
    }
    this.onKept();
    return true;
  }

  /** An overwrite writes through a symbolic link, and a removal removes the link itself. */
  async #stateOf(location: Location, how: 'copy' | 'move'): Promise<ObjectState | undefined> {
    try {
      if (location.kind === 'remote') return await currentState(location, this.context.signal);
      const stats = await (how === 'copy' ? stat : lstat)(location.text);
      return stats.isFile() || stats.isSymbolicLink()
        ? { sizeBytes: stats.size, modifiedMs: stats.mtimeMs, etag: '' }
        : undefined;
    } catch (error) {
      // HEAD returns 405 for a delete marker.
      if (isS3Error(error) ? [404, 405].includes(error.status) : isErrno(error, 'ENOENT', 'ENOTDIR')) return undefined;
      throw error;
    }
  }

  async #store(item: CopyItem, isMove: boolean): Promise<void> {
    const path = item.target.kind === 'local' ? resolve(item.target.text) : undefined;
    if (path !== undefined) {
      const earlier = await lstat(path).catch(() => undefined);
      // A copy would write through a link, and a rename between two hard links does nothing.
      if (earlier?.isSymbolicLink() === true || (earlier?.isFile() === true && earlier.nlink > 1)) await unlink(path);
      if (isMove && (await renamed(item.source.text, path))) return;
    }
    await copyItem(item, { metadata: {}, isPreserving: true, isMove }, this.context, () => {});
    if (path !== undefined && !isMove) await syncParentDirectory(path);
  }
}

/** Resolves to false if the paths are on different file systems. */
async function renamed(from: string, to: string): Promise<boolean> {
  await mkdir(dirname(to), { recursive: true });
  try {
    await rename(from, to);
    return true;
  } catch (error) {
    if (isErrno(error, 'EXDEV')) return false;
    throw error;
  }
}
