import { basename } from 'node:path';
import { Flags } from '@oclif/core';
import {
  chooseVersion,
  isFolderObject,
  kindOf,
  list,
  loadBucketDetails,
  loadStat,
  parseRewind,
  type Listed,
  type LocalLocation,
  type ObjectStat,
  type RemoteLocation,
  type Selection,
} from '../src/cli/operations/index.js';
import {
  EXIT_HELP,
  Failure,
  ObjectCommand,
  readKeyFlags,
  targetArguments,
  walkFlags,
} from '../src/cli/framework/index.js';
import { bucketBlock, bucketObject, statBlock, statObjectJson } from '../src/cli/views/index.js';

/** Concurrent stat requests. */
const STATS_PARALLEL = 16;

export default class Stat extends ObjectCommand<typeof Stat> {
  static override summary = 'Show the metadata of objects, buckets and files.';
  static override description =
    'For a bucket, shows its configuration and usage; a setting that cannot be read is "unknown". With a trailing ' +
    `slash, shows the contents of the prefix or directory. ${EXIT_HELP}`;
  static override args = targetArguments();
  static override flags = {
    recursive: Flags.boolean({ char: 'r', description: 'show all objects under a prefix' }),
    versions: Flags.boolean({ description: 'show all versions' }),
    'version-id': Flags.string({ aliases: ['vid'], description: 'show this object version' }),
    rewind: Flags.string({ description: 'use the state at this point in time, e.g. 7d10h or 2026.01.31' }),
    'no-list': Flags.boolean({ description: 'look up only the object, not a prefix with the same name' }),
    ...readKeyFlags,
    ...walkFlags,
  };
  static override examples = [
    { description: 'Show an object.', command: '<%= config.bin %> stat local/photos/cat.jpg' },
    { description: 'Show a bucket as JSON.', command: '<%= config.bin %> stat --json local/photos' },
  ];

  #filter: Selection | undefined;

  protected override readonly filterUse = 'look';
  protected override readonly usesEncryption = true;

  async run(): Promise<void> {
    this.#filter = await this.recursiveFilter();
    for (const target of await this.given()) {
      const location = this.location(target);
      try {
        if (location.kind === 'local') await this.#statLocal(location);
        else await this.#statRemote(location);
      } catch (error) {
        throw error instanceof Failure ? error : new Failure(`Unable to stat \`${target}\`.`, error);
      }
    }
  }

  #show(stat: ObjectStat): void {
    this.say(statObjectJson(stat), this.flags.json ? undefined : statBlock(stat));
  }

  async #statLocal(location: LocalLocation): Promise<void> {
    const { statLocal } = await loadStat();
    const kind = await kindOf(location);
    if (kind === 'nothing') throw new Error('Object does not exist');
    if (this.#filter === undefined && (kind === 'file' || (!location.text.endsWith('/') && !this.flags.recursive)))
      this.#show(await statLocal(location.text));
    else {
      for await (const entry of list(location, {
        isRecursive: this.flags.recursive,
        filter: this.#filter,
        signal: this.signal,
      })) {
        this.#show(await statLocal(entry.key, entry.name.replace(/\/$/, '')));
        await this.outputReady();
      }
    }
  }

  async #statRemote(location: RemoteLocation): Promise<void> {
    const { recursive, versions, 'version-id': versionId, rewind, 'no-list': noList } = this.flags;
    const rewindTo = rewind === undefined ? undefined : parseRewind(rewind, Date.now());
    if (recursive || versions) {
      await this.#statMany(location, rewindTo);
    } else if (location.bucket === '') {
      for (const { name } of await location.s3.listBuckets(this.signal)) {
        this.#show({ name: `${name}/`, type: 'folder', modifiedAt: undefined, sizeBytes: 0, etag: '', metadata: {} });
      }
    } else if (location.key === '') {
      await this.#statBucket(location);
    } else if (location.key.endsWith('/')) {
      await this.#statMany(location, rewindTo);
    } else if (
      versionId !== undefined ||
      rewindTo !== undefined ||
      noList ||
      (await kindOf(location, this.signal)) === 'file'
    ) {
      await this.#statObject(location, { versionId, rewindTo });
    } else {
      await this.#statMany(location, rewindTo);
    }
  }

  async #statBucket({ s3, bucket }: RemoteLocation): Promise<void> {
    await s3.headBucket(bucket, this.signal);
    const { bucketDetails } = await loadBucketDetails();
    const info = await bucketDetails(s3, bucket);
    this.say(bucketObject(bucket, info), this.flags.json ? undefined : bucketBlock(bucket, info));
  }

  async #statObject(
    location: RemoteLocation,
    choice: { versionId: string | undefined; rewindTo: Date | undefined },
  ): Promise<void> {
    const { statObject } = await loadStat();
    const versionId = await chooseVersion(location, { ...choice, signal: this.signal });
    this.#show(await statObject(location, basename(location.key), { versionId, signal: this.signal }));
  }

  /**
   * Lists `location` and shows the metadata of each entry. For a name that is neither an object nor a folder, the
   * entries are the prefixes and objects that start with that name.
   */
  async #statMany(location: RemoteLocation, rewindTo: Date | undefined): Promise<void> {
    const { recursive, versions } = this.flags;
    const { statObject } = await loadStat();
    const isFolder =
      (recursive || versions) &&
      location.key !== '' &&
      !location.key.endsWith('/') &&
      (await kindOf(location, this.signal)) === 'folder';
    const inside = isFolder ? { ...location, key: `${location.key}/` } : location;
    const top =
      recursive && location.bucket !== ''
        ? `${(location.key.replace(/\/$/, '') || location.bucket).split('/').at(-1) ?? ''}/`
        : '';
    const describe = async (entry: Listed): Promise<ObjectStat> => {
      const isBelow = location.key === '' || isFolder || location.key.endsWith('/');
      const name = (isBelow ? top + entry.name : entry.name) || '/';
      const { type, modifiedAt = new Date(), sizeBytes, etag, versionId } = entry;
      if (entry.isDeleteMarker === true || type === 'folder')
        return {
          name,
          type,
          modifiedAt,
          sizeBytes,
          etag,
          versionId,
          isDeleteMarker: entry.isDeleteMarker === true,
          metadata: {},
        };
      const stat = await statObject({ ...location, bucket: entry.bucket, key: entry.key }, name, {
        versionId,
        signal: this.signal,
      });
      return isFolderObject(entry) ? { ...stat, type: 'folder' } : stat;
    };
    let batch: Listed[] = [];
    let isFound = false;
    const flush = async (): Promise<void> => {
      for (const stat of await Promise.all(batch.map(describe))) this.#show(stat);
      batch = [];
      await this.outputReady();
    };
    for await (const entry of list(inside, {
      isRecursive: recursive || versions,
      withVersions: versions,
      rewindTo,
      signal: this.signal,
    })) {
      isFound = true;
      if (this.#filter?.selects(entry.name) === false) continue;
      batch.push(entry);
      if (batch.length === STATS_PARALLEL) await flush();
    }
    await flush();
    if (!isFound && location.key !== '') throw new Error('Object does not exist');
  }
}
