/**
 * Predicts the failures of copies and removals without changing anything. Whether a server permits a write, and whether
 * there is enough space, shows only in a real run.
 */
import { accessSync, constants, readdirSync, statSync } from 'node:fs';
import { getOrInsert, isErrno } from '../../../shared/base/index.js';
import { isS3Error } from '../../../shared/client/index.js';
import { dirname, join, resolve } from '../../../shared/platform/index.js';
import { objectAt } from './copy-item.js';
import type { CopyItem } from './copy-plan.js';
import { isLink, pathOf, type Location, type RemoteLocation } from './location.js';
import { METADATA_DIRECTORY } from './metadata-files.js';
import { refuseMoveOntoItself } from './move.js';
import { lstatOf } from './quick-files.js';
import { FileSource } from './source/file-source.js';

const failure = (code: string, message: string): Error => Object.assign(new Error(message), { code });

export class DryRun {
  readonly #buckets = new Map<string, Promise<void>>();
  /** The local paths that a real run would have removed by this point. */
  readonly #removed = new Set<string>();

  constructor(private readonly signal: AbortSignal) {}

  /** Records a bucket that the real run would create. */
  addBucket(alias: string, bucket: string): void {
    this.#buckets.set(`${alias}/${bucket}`, Promise.resolve());
  }

  /** Rejects as the copy would. */
  async checkCopy(item: CopyItem, isMove: boolean): Promise<void> {
    const { source, target } = item;
    const isFile = source.kind === 'local' && !source.text.endsWith('/') && !isLink(source);
    const file = isFile ? await FileSource.open(resolve(source.text), false) : undefined;
    await file?.close();
    if (isMove) await refuseMoveOntoItself(item, file);
    await item.place?.tree.prepare(item.place.name).catch((error: unknown) => {
      const path = `${pathOf(target)}/`;
      if (![...path.matchAll(/\//g)].some(({ index }) => this.#removed.has(path.slice(0, index)))) throw error;
    });
    await this.checkTarget(target, item.place === undefined);
    if (isMove && file !== undefined) accessSync(dirname(file.name), constants.W_OK);
  }

  async checkTarget(target: Location, followsLink = true): Promise<void> {
    if (target.kind === 'local') {
      const path = pathOf(target);
      const isReplaced = !followsLink && (await lstatOf(path).catch(() => undefined))?.isSymbolicLink();
      return isReplaced ? this.#checkPath(dirname(path), true) : this.#checkPath(path, target.text.endsWith('/'));
    }
    objectAt(target);
    await getOrInsert(this.#buckets, `${target.alias}/${target.bucket}`, () => requireBucket(target, this.signal));
  }

  /** Throws as `unlink` would, or `rmdir` if the path ends with a slash. */
  remove(location: Location): void {
    const path = pathOf(location);
    if (
      location.text.endsWith('/') &&
      readdirSync(path).some((name) => name !== METADATA_DIRECTORY && !this.#removed.has(join(path, name)))
    )
      throw failure('ENOTEMPTY', `\`${path}\` is not empty.`);
    accessSync(dirname(path), constants.W_OK);
    this.#removed.add(path);
  }

  #checkPath(path: string, needsDirectory: boolean): void {
    const kind = this.#kindOf(path);
    if (kind === 'directory') {
      if (needsDirectory) return accessSync(path, constants.W_OK);
      throw failure('EISDIR', `\`${path}\` is a directory and cannot be overwritten with a file.`);
    }
    if (kind !== undefined && needsDirectory) throw failure('ENOTDIR', `\`${path}\` is not a directory.`);
    if (kind !== 'stream' && dirname(path) !== path) this.#checkPath(dirname(path), true);
  }

  #kindOf(path: string): 'file' | 'directory' | 'stream' | undefined {
    try {
      const stats = this.#removed.has(path) ? undefined : statSync(path, { throwIfNoEntry: false });
      return stats && (stats.isFile() ? 'file' : stats.isDirectory() ? 'directory' : 'stream');
    } catch (error) {
      if (isErrno(error, 'ENOTDIR')) return undefined;
      throw error;
    }
  }
}

/**
 * Rejects if the bucket is missing or the credentials are wrong. AccessDenied is ignored, because a user who may not
 * list the bucket may still be allowed to write to it.
 */
export async function requireBucket({ s3, bucket }: RemoteLocation, signal: AbortSignal): Promise<void> {
  await s3.listObjects(bucket, { maxKeys: 1, delimiter: '/', signal }).catch((error: unknown) => {
    if (!isS3Error(error, 'AccessDenied')) throw error;
  });
}
