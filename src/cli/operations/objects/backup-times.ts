/**
 * A file that is moved into a local `--backup-dir` keeps its modification time, but its age (as for `--older-than`)
 * must count from the time of its backup. This module stores and finds those times.
 *
 * A hidden subdirectory, called the mark, identifies a backup directory. The records file in the mark has one line per
 * backed-up file, with the time of its backup. A file without a record, as in the backups that mts 0.5.0 made, counts
 * from its ctime.
 */
import { hash } from 'node:crypto';
import { appendFile, constants, lstat, readFile, rm } from 'node:fs/promises';
import { dirname, join } from '../../../shared/platform/index.js';
import type { CopyItem } from '../transfer/copy-plan.js';
import { METADATA_DIRECTORY, pathOf, withoutLinkSuffix } from '../transfer/location.js';
import { lstatIfPresent } from '../transfer/quick-files.js';
import { realDirectory } from '../transfer/real-path.js';
import { TargetTree } from '../transfer/sink/target-tree.js';
import { walkTree } from '../transfer/walk.js';

const MARK = `${METADATA_DIRECTORY}/.mts-backup/`;
const RECORDS = `${MARK}times`;

/**
 * The ID of a record. It is a hash, so that the records do not reveal file names in private directories. It uses the
 * modification time in whole seconds, so that it still matches after `tar` has dropped the fraction.
 */
const idOf = (name: string, modifiedMs: number): string =>
  hash('sha256', `${Math.floor(modifiedMs / 1000)} ${name}`, 'base64url').slice(0, 22);

const append = (root: string, line: string): Promise<void> =>
  appendFile(join(root, RECORDS), `${line}\n`, {
    flag: constants.O_WRONLY | constants.O_CREAT | constants.O_APPEND | constants.O_NOFOLLOW,
  });

/**
 * Records the time of a backup. Call it before the file is put into the backup directory `root` as `name`. `modifiedMs`
 * is the modification time that the file will have there.
 */
export async function recordBackup(root: string, name: string, modifiedMs = NaN, atMs = Date.now()): Promise<void> {
  await new TargetTree(root).enter(MARK);
  await append(root, `${idOf(name, modifiedMs)} ${new Date(atMs).toISOString()}`);
}

async function readRecords(root: string): Promise<Map<string, number>> {
  const text = await readFile(join(root, RECORDS), 'latin1').catch(() => '');
  const records = new Map<string, number>();
  for (const [, id = '', time = ''] of text.matchAll(/^(\S+) (\S+Z)$/gm))
    if (Date.parse(time) > 0) records.set(id, Date.parse(time));
  return records;
}

export class BackupTimes {
  #place: { readonly directory: string; readonly real: string; readonly root: string | undefined } | undefined;
  #records: { readonly root: string; readonly times: Promise<ReadonlyMap<string, number>> } | undefined;
  readonly #roots = new Set<string>();

  /**
   * The time from which the age of a file counts, or that of a directory if `path` ends with a slash. It is the backup
   * time inside a backup directory, and `modifiedMs` anywhere else.
   */
  async of(path: string, modifiedMs: number): Promise<number> {
    return (await this.#find(path))?.atMs ?? modifiedMs;
  }

  /**
   * If a whole backup directory is copied or moved, records the backup time of this file at its new path. The file's
   * age would otherwise count from its preserved modification time, and it would be pruned early. Nothing is recorded
   * if only the directory's contents are copied, because that is a restore.
   */
  async carry({ source, target, place }: CopyItem, isMove: boolean): Promise<void> {
    if (source.kind !== 'local' || target.kind !== 'local' || place === undefined) return;
    const [found, name] = [await this.#find(pathOf(source)), withoutLinkSuffix(place.name)];
    if (found === undefined || !(isMove ? `/${name}` : name).endsWith(`/${found.name}`)) return;
    await place.tree.prepare(place.name);
    await recordBackup(pathOf(target).slice(0, -found.name.length), found.name, found.mtimeMs, found.atMs);
  }

  async #find(path: string): Promise<{ name: string; mtimeMs: number; atMs: number } | undefined> {
    const directory = path.slice(0, path.lastIndexOf('/') + 1);
    if (this.#place?.directory !== directory) {
      const real = await realDirectory(directory);
      this.#place = { directory, real, root: await markedRoot(real) };
    }
    const { real, root } = this.#place;
    if (root === undefined) return undefined;
    this.#roots.add(root);
    if (this.#records?.root !== root) this.#records = { root, times: readRecords(root) };
    const [times, { mtimeMs, ctimeMs }] = await Promise.all([this.#records.times, lstat(path)]);
    const name = real.slice(root.length) + path.slice(directory.length);
    return { name, mtimeMs, atMs: times.get(idOf(name, mtimeMs)) ?? ctimeMs };
  }

  /**
   * Removes the mark of each backup directory that this instance has seen, if the directory has no files and no record
   * at or after `beforeMs`. Every other mark gets a records file if it has none: mts 0.5.0 left its marks empty, so a
   * command that removes empty directories would delete them.
   */
  async tidy(beforeMs: number, signal: AbortSignal): Promise<void> {
    for (const root of this.#roots) {
      if (!(await hasFiles(root, signal)) && [...(await readRecords(root)).values()].every((ms) => ms < beforeMs))
        await rm(join(root, MARK), { recursive: true, force: true });
      // Ignore a failure: a user who may not create the file here cannot remove the empty mark by accident either.
      else if ((await lstatIfPresent(join(root, RECORDS))) === undefined) await append(root, '').catch(() => undefined);
    }
  }
}

async function markedRoot(directory: string): Promise<string | undefined> {
  if ((await lstatIfPresent(join(directory, MARK))) !== undefined) return directory;
  const parent = join(dirname(directory), '/');
  return parent === directory ? undefined : markedRoot(parent);
}

async function hasFiles(root: string, signal: AbortSignal): Promise<boolean> {
  for await (const { kind } of walkTree(root, signal)) if (kind !== 'folder') return true;
  return false;
}
