import { Flags } from '@oclif/core';
import { UsageError } from '../src/shared/base/index.js';
import {
  kindOf,
  list,
  loadDiskUsage,
  parseRewind,
  selectionBelow,
  type Listed,
  type ListingOptions,
  type Location,
  type RemoteLocation,
  type Usage,
} from '../src/cli/operations/index.js';
import {
  EXIT_HELP,
  Failure,
  linkFlags,
  ObjectCommand,
  sizeFlags,
  targetArguments,
  walkFlags,
} from '../src/cli/framework/index.js';
import { formatTightSize, printable } from '../src/cli/views/index.js';

export default class Du extends ObjectCommand<typeof Du> {
  static override summary = 'Show the disk usage of a bucket, prefix or directory.';
  static override description = EXIT_HELP;
  static override args = targetArguments();
  static override flags = {
    depth: Flags.integer({
      char: 'd',
      description: 'show prefixes down to this depth; 1 shows only the total, -1 all depths [default: 1]',
    }),
    recursive: Flags.boolean({ char: 'r', description: 'show prefixes at all depths, unless --depth is given' }),
    versions: Flags.boolean({ description: 'include all object versions' }),
    rewind: Flags.string({ description: 'use the state at this point in time, e.g. 7d10h or 2026.01.31' }),
    ...linkFlags,
    ...walkFlags,
    ...sizeFlags,
  };
  static override examples = [
    { description: 'Show the total size of a bucket.', command: '<%= config.bin %> du local/photos' },
    { description: 'Show the size of each top-level prefix.', command: '<%= config.bin %> du -d 2 local/photos' },
  ];

  protected override readonly filterUse = 'look';

  async run(): Promise<void> {
    const { rewind, versions, recursive, depth } = this.flags;
    const rewindTo = rewind === undefined ? undefined : parseRewind(rewind, Date.now());
    const depthMax = (depth === undefined ? recursive : depth < 0) ? Infinity : depth || 1;
    const options: ListingOptions = {
      isRecursive: true,
      withVersions: versions,
      rewindTo,
      followsLinks: this.flags['copy-links'],
      filter: await this.nameFilter(),
      onUnreadable: (error) => this.itemFailed('Unable to list folder.', error),
      signal: this.signal,
    };
    for (const target of await this.given()) {
      const location = this.location(target);
      try {
        // Do not check that a prefix with a trailing slash exists: if it has no objects, its usage is zero, which is
        // not an error.
        const isPrefix = location.kind === 'remote' && location.key.endsWith('/');
        if (!isPrefix && (await kindOf(location, this.signal)) !== 'folder') {
          throw new Failure(
            `Source \`${target}\` is not a folder.`,
            new UsageError("Only folders are supported by 'du' command."),
          );
        }
        if (location.kind === 'remote' && location.bucket === '') await this.#sumServer(location, options, depthMax);
        else await this.#sum(location, options, depthMax);
      } catch (error) {
        if (error instanceof Failure) throw error;
        this.itemFailed(`Failed to find disk usage of \`${target}\` recursively.`, error);
      }
    }
  }

  /**
   * Prints the total of all buckets of a server. For `depthMax`, the server is level 1 and its buckets are level 2. If
   * that level is shown, it includes the empty buckets.
   */
  async #sumServer(location: RemoteLocation, options: ListingOptions, depthMax: number): Promise<void> {
    let [sizeBytes, count] = [0, 0];
    for (const { name } of await location.s3.listBuckets(this.signal)) {
      if (options.filter?.skipsDirectory(`${name}/`) === true) continue;
      const filter = selectionBelow(options.filter, `${name}/`);
      const total = await this.#sum({ ...location, bucket: name }, { ...options, filter }, depthMax - 1);
      sizeBytes += total.sizeBytes;
      count += total.count;
    }
    this.#show('', { path: '', sizeBytes, count });
  }

  /** Prints each directory or prefix down to `depthMax` (none at 0) and returns the total. */
  async #sum(location: Location, options: ListingOptions, depthMax: number): Promise<Usage> {
    const { sumFolders } = await loadDiskUsage();
    const inside =
      location.kind === 'remote' && location.key !== '' && !location.key.endsWith('/')
        ? { ...location, key: `${location.key}/` }
        : location;
    const top = location.kind === 'local' ? location.text : [location.bucket, location.key].filter(Boolean).join('/');
    let total: Usage = { path: '', sizeBytes: 0, count: 0 };
    for await (const usage of sumFolders(withoutMarkers(list(inside, options)), Math.max(depthMax, 1))) {
      total = usage;
      if (depthMax > 0) this.#show(top.replace(/^\/+|\/+$/g, ''), usage);
      await this.outputReady();
    }
    return total;
  }

  #show(top: string, { path, sizeBytes, count }: Usage): void {
    const isVersions = this.flags.versions;
    const prefix = [top, path].filter(Boolean).join('/');
    const word = `${isVersions ? 'version' : 'object'}${count === 1 ? '' : 's'}`;
    this.say(
      { prefix, size: sizeBytes, objects: count, status: 'success', isVersions },
      `${formatTightSize(sizeBytes)}\t${count} ${word}\t${printable(prefix)}`,
    );
  }
}

/** Omits delete markers. They are listed as versions, but use no space and must not be counted. */
async function* withoutMarkers(entries: AsyncIterable<Listed>): AsyncGenerator<Listed> {
  for await (const entry of entries) if (entry.isDeleteMarker !== true) yield entry;
}
