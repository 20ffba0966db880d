import { resolve } from '../src/shared/platform/index.js';
import { Flags } from '@oclif/core';
import { kindOf, list, parseRewind, type ListingOptions, type Location } from '../src/cli/operations/index.js';
import { EXIT_HELP, ObjectCommand, sizeFlags, targetArguments, walkFlags } from '../src/cli/framework/index.js';
import { formatSize, listingLine, listingObject, locationUrl } from '../src/cli/views/index.js';

export default class Ls extends ObjectCommand<typeof Ls> {
  static override summary = 'List buckets, objects and local files.';
  static override description = `A target without a trailing slash lists every name that starts with it. ${EXIT_HELP}`;
  static override hiddenAliases = ['list'];
  static override args = targetArguments('optional list');
  static override flags = {
    recursive: Flags.boolean({ char: 'r', description: 'list recursively' }),
    versions: Flags.boolean({ description: 'list all versions and delete markers' }),
    rewind: Flags.string({
      description: 'list the state at this point in time, e.g. 7d10h, 2026.01.31 or 2026.01.31T15:04:05',
    }),
    incomplete: Flags.boolean({ char: 'I', description: 'list incomplete multipart uploads' }),
    summarize: Flags.boolean({ description: 'print the total number and size of objects' }),
    'storage-class': Flags.string({ aliases: ['sc'], description: 'list only objects of this storage class' }),
    ...walkFlags,
    ...sizeFlags,
  };
  static override examples = [
    { description: 'List the buckets of a server.', command: '<%= config.bin %> ls local' },
    {
      description: 'List a bucket recursively, with totals.',
      command: '<%= config.bin %> ls -r --summarize local/photos',
    },
    {
      description: 'List a prefix as it was one hour ago.',
      command: '<%= config.bin %> ls --rewind 1h local/photos/2026/',
    },
  ];

  protected override readonly filterUse = 'look';

  async run(): Promise<void> {
    const { recursive, versions, rewind, incomplete } = this.flags;
    const targets = await this.given();
    const rewindTo = rewind === undefined ? undefined : parseRewind(rewind, Date.now());
    const options: ListingOptions = {
      isRecursive: recursive,
      withVersions: versions,
      rewindTo,
      incomplete,
      filter: await this.nameFilter(),
      onUnreadable: (error) => this.itemFailed('Unable to list folder.', error),
      signal: this.signal,
    };
    for (const target of targets.length === 0 ? ['.'] : targets) {
      try {
        await this.#listPlace(await this.#asFolder(this.location(target)), options);
      } catch (error) {
        this.itemFailed('Unable to list folder.', error);
      }
    }
    this.sayIfEmpty('Nothing to list.');
  }

  /**
   * Appends a slash if the location is a bucket, prefix or directory, so that its contents are listed even if the user
   * typed no trailing slash.
   */
  async #asFolder(location: Location): Promise<Location> {
    if (location.text.endsWith('/')) return location;
    if (location.kind === 'remote' && location.key === '')
      return location.bucket === '' ? location : { ...location, text: `${location.text}/` };
    if ((await kindOf(location, this.signal)) !== 'folder') return location;
    return location.kind === 'local'
      ? { ...location, text: `${location.text}/` }
      : { ...location, text: `${location.text}/`, key: `${location.key}/` };
  }

  async #listPlace(location: Location, options: ListingOptions): Promise<void> {
    const wanted = this.flags['storage-class'];
    const url = locationUrl(location, resolve);
    let [totalObjects, totalSize] = [0, 0];
    for await (const entry of list(location, options)) {
      if (wanted !== undefined && entry.storageClass !== '' && entry.storageClass !== wanted) continue;
      totalObjects += 1;
      totalSize += entry.sizeBytes;
      this.say(listingObject(entry, url), this.flags.json ? undefined : listingLine(entry, this.paint));
      await this.outputReady();
    }
    if (this.flags.summarize) {
      this.say({ totalObjects, totalSize }, `\nTotal Size: ${formatSize(totalSize)}\nTotal Objects: ${totalObjects}`);
    }
  }
}
