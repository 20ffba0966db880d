/**
 * `mirror --backup-dir`. An entry that will be overwritten is copied there first, so that the target never lacks it. An
 * entry that will be removed is moved there. If that fails, the entry stays as it is.
 */
import { lstat, unlink } from 'node:fs/promises';
import { errorMessage, isErrno, UsageError } from '../../../shared/base/index.js';
import { ConnectionError, isS3Error } from '../../../shared/client/index.js';
import { join, rename } from '../../../shared/platform/index.js';
import { recordBackup } from '../objects/backup-times.js';
import type { TransferContext } from '../transfer/context.js';
import { copyItem } from '../transfer/copy-item.js';
import type { CopyItem } from '../transfer/copy-plan.js';
import { requireBucket, type DryRun } from '../transfer/dry-run.js';
import { childLocation, LINK_SUFFIX, locationName, pathOf, type Location } from '../transfer/location.js';
import { readMetadataFile, setMetadataFile } from '../transfer/metadata-files.js';
import { syncParentDirectory } from '../transfer/move.js';
import { addressOf } from '../transfer/real-path.js';
import { currentState } from '../transfer/source/object-state.js';
import { TreeCopy } from '../transfer/tree-copy.js';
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

export class Backup {
  readonly tree: TreeCopy;

  constructor(
    private readonly target: Location,
    private readonly directory: Location,
    private readonly context: TransferContext,
    private readonly dryRun: DryRun | undefined,
    private readonly onKept: () => void,
    isPreserving = false,
  ) {
    this.tree = new TreeCopy(
      target,
      directory,
      { isPreserving, isDryRun: false, overwrites: 'below-root', staysWritable: true },
      context,
    );
  }

  /**
   * Keeps the current state of the target's entry, which may be newer than the listing. Resolves to false if there is no
   * content to keep.
   */
  async keep(name: string, how: 'copy' | 'move'): Promise<boolean> {
    const [source, target] = [childLocation(this.target, name), childLocation(this.directory, name)];
    try {
      const item = await this.#itemOf(source, target);
      if (item === undefined || (name.endsWith('/') && item.sizeBytes === 0)) return false;
      if (this.dryRun === undefined) await this.#store({ ...item, place: { tree: this.tree, name } }, how === 'move');
      else {
        await this.dryRun.checkTarget(target, false);
        if (how === 'move' && source.kind === 'local') this.dryRun.remove(source);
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

  /** A symbolic link is kept as a link, because it is the link that is replaced or removed. */
  async #itemOf(source: Location, target: Location): Promise<CopyItem | undefined> {
    try {
      if (source.kind === 'remote') return { source, ...(await currentState(source, this.context.signal)), target };
      const stats = await lstat(pathOf(source));
      const keepsLinks = stats.isSymbolicLink();
      if (source.text.endsWith('/') || !(stats.isFile() || keepsLinks)) return undefined;
      const typed = (each: Location): Location => ({
        kind: 'local',
        keepsLinks,
        text: pathOf(each) + (keepsLinks ? LINK_SUFFIX : ''),
      });
      return {
        source: typed(source),
        sizeBytes: stats.size,
        modifiedMs: stats.mtimeMs,
        etag: '',
        target: typed(target),
      };
    } catch (error) {
      // HEAD returns 405 for a delete marker.
      if (isS3Error(error) ? [404, 405].includes(error.status) : isErrno(error, 'ENOENT', 'ENOTDIR')) return undefined;
      throw error;
    }
  }

  async #store(item: CopyItem, isMove: boolean): Promise<void> {
    const copy = (): Promise<unknown> =>
      copyItem(item, { metadata: {}, isPreserving: true, omitsLock: true, isMove }, this.context, () => {});
    if (item.target.kind === 'remote') return void (await copy());
    const path = pathOf(item.target);
    await item.place?.tree.prepare(item.place.name);
    await recordBackup(this.directory.text, path.slice(join(pathOf(this.directory), '/').length), item.modifiedMs);
    const earlier = await lstat(path).catch(() => undefined);
    // A move onto a link to its own source is refused, and a rename between two hard links does nothing.
    if (earlier?.isSymbolicLink() === true || (earlier?.isFile() === true && earlier.nlink > 1)) await unlink(path);
    if (!(isMove && (await renamed(pathOf(item.source), path)))) await copy();
    if (!isMove) await syncParentDirectory(item.target);
  }
}

/** Resolves to false if the file must be copied: to another file system, or with its metadata file. */
async function renamed(from: string, to: string): Promise<boolean> {
  if ((await readMetadataFile(from)) !== undefined) return false;
  try {
    await rename(from, to);
  } catch (error) {
    if (isErrno(error, 'EXDEV')) return false;
    throw error;
  }
  await setMetadataFile(to, undefined);
  return true;
}
