/**
 * `mirror --backup-dir`. An entry that will be overwritten is copied there first, so that the target never lacks it. An
 * entry that will be removed is moved there. If that fails, the entry stays as it is. No backup replaces another.
 */
import { hash } from 'node:crypto';
import { lstat } from 'node:fs/promises';
import { errorMessage, getOrInsert, isErrno, UsageError } from '../../../shared/base/index.js';
import { ConnectionError } from '../../../shared/client/index.js';
import { join, rename } from '../../../shared/platform/index.js';
import { recordBackup } from '../objects/backup-times.js';
import type { TransferContext } from '../transfer/context.js';
import { copyItem } from '../transfer/copy-item.js';
import type { CopyItem } from '../transfer/copy-plan.js';
import { requireBucket, type DryRun } from '../transfer/dry-run.js';
import { childLocation, exists, hasPrefix, isAbsence, locationName, pathOf } from '../transfer/location.js';
import { LINK_SUFFIX, withoutLinkSuffix, type Location } from '../transfer/location.js';
import { readMetadataFile, setMetadataFile } from '../transfer/metadata-files.js';
import { syncParentDirectory } from '../transfer/move.js';
import { addressOf } from '../transfer/real-path.js';
import { directoryOf } from '../transfer/sink/target-tree.js';
import { stateOf } from '../transfer/source/file-source.js';
import { currentState } from '../transfer/source/object-state.js';
import { TreeCopy } from '../transfer/tree-copy.js';
import { MirrorFilter, type MirrorOptions } from './options.js';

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
  const { skipsDirectory } = new MirrorFilter({ source, target, options });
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

/** The limit of a file name, which MinIO and mts also apply to each part of a key. */
const NAME_BYTES_MAX = 255;

type Found = Omit<CopyItem, 'target'> & { readonly state: string };

/**
 * The name for another backup of `name`. It is derived from the entry's state, so a retry replaces only its own copy.
 */
function datedName(name: string, { modifiedMs = 0, state }: Found): string {
  const time = new Date(modifiedMs).toISOString().replace(/[-:]|\.\d+/g, '');
  const path = withoutLinkSuffix(name);
  const digest = hash('sha256', `${name} ${state || Date.now()}`).slice(0, 8);
  const suffix = `.~${time}-${digest}~${name.slice(path.length)}`;
  // The digest distinguishes names that are shortened to the same beginning.
  const start = path.lastIndexOf('/') + 1;
  const { read } = new TextEncoder().encodeInto(path.slice(start), new Uint8Array(NAME_BYTES_MAX - suffix.length));
  return path.slice(0, start + read) + suffix;
}

/** The local location as a link if `model` is one, and otherwise as a file. */
const typedLike = (model: Location, location: Location): Location =>
  model.kind === 'local' ? { ...model, text: pathOf(location) + (model.keepsLinks ? LINK_SUFFIX : '') } : location;

export class Backup {
  readonly tree: TreeCopy;
  readonly #directories = new Map<string, Promise<string>>();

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
    const source = childLocation(this.target, name);
    let target = childLocation(this.directory, name);
    try {
      const found = await this.#itemOf(source);
      if (found === undefined || (name.endsWith('/') && found.sizeBytes === 0)) return false;
      const own = (await this.#directoryFor(directoryOf(name))) + name.slice(directoryOf(name).length);
      const isFree = (await this.#kindAt(own)) === undefined;
      const place = { tree: this.tree, name: isFree ? own : datedName(own, found) };
      target = childLocation(this.directory, place.name);
      const item = { ...found, target: typedLike(found.source, target), place };
      if (this.dryRun === undefined)
        await this.#store({ ...item, finding: isFree ? 'missing' : undefined }, how === 'move');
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

  /**
   * Where the backups of the files in `directory` go. That is normally the same path in the backup directory, but if an
   * earlier backup is a file named `a`, the backups of `a/` go to `a.~dir~/`.
   */
  #directoryFor(directory: string): Promise<string> {
    if (directory === '') return Promise.resolve('');
    return getOrInsert(this.#directories, directory, async () => {
      const parent = directoryOf(directory.slice(0, -1));
      let name = (await this.#directoryFor(parent)) + directory.slice(parent.length, -1);
      while ((await this.#kindAt(name, false)) === 'file') name += '.~dir~';
      return `${name}/`;
    });
  }

  async #kindAt(name: string, seeksPrefix = true): Promise<'file' | 'directory' | undefined> {
    const [location, { signal }] = [childLocation(this.directory, name), this.context];
    if (location.kind === 'local') {
      const stats = await lstat(pathOf(location)).catch(() => undefined);
      return stats && (stats.isDirectory() ? 'directory' : 'file');
    }
    if (await exists(location, signal)) return 'file';
    return seeksPrefix && (await hasPrefix(location, `${location.key}/`, signal)) ? 'directory' : undefined;
  }

  /** A symbolic link is kept as a link, because it is the link that is replaced or removed. */
  async #itemOf(source: Location): Promise<Found | undefined> {
    try {
      if (source.kind === 'remote') {
        const current = await currentState(source, this.context.signal);
        return { source, ...current, state: current.etag };
      }
      const stats = await lstat(pathOf(source), { bigint: true });
      const keepsLinks = stats.isSymbolicLink();
      if (source.text.endsWith('/') || !(stats.isFile() || keepsLinks)) return undefined;
      const [sizeBytes, modifiedMs] = [Number(stats.size), Number(stats.mtimeNs) / 1e6];
      return {
        source: typedLike({ ...source, keepsLinks }, source),
        sizeBytes,
        modifiedMs,
        etag: '',
        state: stateOf(stats),
      };
    } catch (error) {
      if (isAbsence(error)) return undefined;
      throw error;
    }
  }

  async #store(item: CopyItem, isMove: boolean): Promise<void> {
    const copy = async (): Promise<void> => {
      const options = { metadata: {}, isPreserving: true, omitsLock: true, isMove };
      if (!(await copyItem(item, options, this.context, () => {})))
        throw new Error('another run has just taken that name.');
    };
    if (item.target.kind === 'remote') return copy();
    const path = pathOf(item.target);
    await item.place?.tree.prepare(item.place.name);
    await recordBackup(this.directory.text, path.slice(join(pathOf(this.directory), '/').length), item.modifiedMs);
    if (!(isMove && (await renamed(pathOf(item.source), path)))) await copy();
    if (!isMove) await syncParentDirectory(item.target);
  }
}

/**
 * Moves a file by renaming it. Resolves to false if the caller must copy it instead: the backup directory is on another
 * file system, or the file has a metadata file (the headers and tags that `--metadata-files` stores beside it).
 */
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
