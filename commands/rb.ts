import { lstat, readdir, rm, rmdir } from 'node:fs/promises';
import { Flags } from '@oclif/core';
import { isS3Error } from '../src/shared/client/index.js';
import {
  contentsOf,
  emptyBucket,
  isBucketEmpty,
  kindOf,
  list,
  loadTransfers,
  removeEmptiedBucket,
  type Location,
  type RemoteLocation,
} from '../src/cli/operations/index.js';
import {
  dryRunFlags,
  EXIT_HELP,
  Failure,
  networkFlags,
  ObjectCommand,
  targetArguments,
} from '../src/cli/framework/index.js';

export default class Rb extends ObjectCommand<typeof Rb> {
  static override summary = 'Remove buckets or local directories.';
  static override description =
    'Without --force, only empty buckets are removed. With --force, all objects and versions in the bucket are ' +
    `permanently deleted, and a bucket that does not exist is not an error. ${EXIT_HELP}`;
  static override args = targetArguments();
  static override flags = {
    force: Flags.boolean({ description: 'also delete all objects and versions' }),
    dangerous: Flags.boolean({ description: 'with --force, allow removing all buckets of a server' }),
    ...dryRunFlags,
    ...networkFlags,
  };
  static override examples = [
    { description: 'Remove an empty bucket.', command: '<%= config.bin %> rb local/photos' },
    { description: 'Remove a bucket and all of its contents.', command: '<%= config.bin %> rb --force local/photos' },
  ];

  async run(): Promise<void> {
    const { force, dangerous } = this.flags;
    const targets = await this.given();
    const locations = targets.map((target) => this.location(target, 'clear', force && dangerous));
    for (const location of locations) {
      if (location.kind === 'remote' && location.bucket === '') {
        for (const { name } of await location.s3.listBuckets(this.signal))
          await this.#remove(this.location(`${location.alias}/${name}`, 'clear'));
      } else {
        await this.#remove(location);
      }
    }
  }

  async #remove(location: Location): Promise<void> {
    const name = location.text.replace(/\/$/, '');
    try {
      if (!(await this.#check(location))) return;
      if (this.isDryRun) return await this.#sayContents(location, name);
      if (location.kind === 'remote') await this.#removeBucket(location);
      else if (this.flags.force) await rm(location.text, { recursive: true });
      else await rmdir(location.text);
      this.say({ status: 'success', bucket: name }, `Removed \`${name}\` successfully.`);
    } catch (error) {
      if (error instanceof Failure) this.itemFailed(error.message, error.cause);
      else this.itemFailed(`Failed to remove \`${name}\`.`, error);
    }
  }

  async #sayContents(location: Location, name: string): Promise<void> {
    const { signal } = this;
    if (location.kind === 'remote') {
      for await (const page of contentsOf(location.s3, location.bucket, signal)) {
        for (const version of page) this.sayWouldChange('Removing', `${name}/${version.key}`, version);
        await this.outputReady();
      }
    } else if (!(await lstat(location.text)).isSymbolicLink()) {
      for await (const file of list(location, { isRecursive: true, followsLinks: false, signal })) {
        this.sayWouldChange('Removing', `${name}/${file.name}`, file);
        await this.outputReady();
      }
    }
    this.sayWouldChange('Removing', name);
  }

  /**
   * Throws if the location may not be removed. Returns false if the bucket does not exist and --force is given, which
   * counts as success.
   */
  async #check(location: Location): Promise<boolean> {
    const refused = `Unable to validate target \`${location.text}\`.`;
    if (location.kind === 'remote' && location.key !== '')
      throw new Failure(refused, new Error('Object does not exist'));
    const kind = await kindOf(location, this.signal).catch((error: unknown) => {
      if (this.flags.force && isS3Error(error, 'NoSuchBucket')) return undefined;
      throw new Failure(refused, error);
    });
    if (kind === undefined) return false;
    if (location.kind === 'local' && /\/\.?$/.test(location.text))
      await (await loadTransfers()).refuseDirectoryLink(location.text);
    if (kind !== 'folder') throw new Failure(refused, new Error(`Requested path \`${location.text}\` is not a folder`));
    if (!this.flags.force && !(await this.#isEmpty(location))) {
      throw new Failure(
        `\`${location.text}\` is not empty. Retry this command with ‘--force’ flag if you want to remove \`${location.text}\` and all its contents`,
      );
    }
    return true;
  }

  async #isEmpty(location: Location): Promise<boolean> {
    if (location.kind === 'local') return (await readdir(location.text)).length === 0;
    return isBucketEmpty(location.s3, location.bucket, this.signal);
  }

  async #removeBucket({ s3, bucket }: RemoteLocation): Promise<void> {
    if (!this.flags.force) return s3.deleteBucket(bucket);
    await emptyBucket(s3, bucket, this.signal);
    await removeEmptiedBucket(s3, bucket, this.signal);
  }
}
