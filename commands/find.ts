import { posix } from 'node:path';
import { resolve } from '../src/shared/platform/index.js';
import { Flags } from '@oclif/core';
import { parseSize, UsageError } from '../src/shared/base/index.js';
import {
  isFolderObject,
  kindOf,
  list,
  loadEvents,
  loadFind,
  parseCutoff,
  type Found,
  type Listed,
  type Location,
  type Selection,
} from '../src/cli/operations/index.js';
import {
  EXIT,
  EXIT_HELP,
  Failure,
  linkFlags,
  ObjectCommand,
  refuseEmptyFlags,
  targetArguments,
  walkFlags,
} from '../src/cli/framework/index.js';
import { formatJsonTime, formatSize, formatTime, printable } from '../src/cli/views/index.js';

/** Presigned URLs from {url} have the longest expiry that S3 allows. */
const URL_EXPIRY_SECONDS = 604_800;
/**
 * With one of these filters, an object can match while others under the same prefix do not. If --maxdepth shortens a
 * matching path to a prefix, --exec is then not run on that prefix, because the command would also affect the objects
 * that do not match.
 */
const OBJECT_FILTERS = ['ignore', 'larger', 'smaller', 'older-than', 'newer-than', 'metadata', 'tags'] as const;

export default class Find extends ObjectCommand<typeof Find> {
  static override summary = 'Find objects and files by name, size, age, metadata and tags.';
  static override description =
    'Patterns support * (any characters, including slashes) and ?. They apply to the path below the target, or to the ' +
    'full path if they start with ALIAS/BUCKET/. In --exec and --print, {} is replaced by the ' +
    'key, {base} by its last path element and {dir} by its parent. {size}, {time}, {version} and {url} (a ' +
    `presigned URL) are also available. ${EXIT_HELP}`;
  static override args = targetArguments('optional');
  static override flags = {
    name: Flags.string({ description: 'match the last path element against this pattern, or any element exactly' }),
    path: Flags.string({ description: 'match the path below the target against this pattern' }),
    regex: Flags.string({ description: 'search the path below the target for this regular expression' }),
    ignore: Flags.string({ description: 'exclude paths that match this pattern, in full or below the target' }),
    larger: Flags.string({ description: 'larger than this size, e.g. 64MiB' }),
    smaller: Flags.string({ description: 'smaller than this size' }),
    'older-than': Flags.string({ description: 'modified longer ago than this duration or time, e.g. 7d10h' }),
    'newer-than': Flags.string({ description: 'modified within this duration or since this time, e.g. 7d10h' }),
    maxdepth: Flags.integer({
      description:
        'truncate paths to this many elements, counting the last element of the target; --exec runs on a truncated ' +
        'path only if the filters match that path itself',
      min: 0,
    }),
    versions: Flags.boolean({ description: 'include all object versions' }),
    metadata: Flags.string({
      multiple: true,
      multipleNonGreedy: true,
      description: 'match metadata: key=regex, or key= for objects without a value',
    }),
    tags: Flags.string({
      multiple: true,
      multipleNonGreedy: true,
      description: 'match tags: key=regex, or key= for objects without a value',
    }),
    watch: Flags.boolean({
      description: 'keep matching objects and files as they are written, also during the listing',
      exclusive: ['versions', 'metadata', 'tags', 'copy-links'],
    }),
    exec: Flags.string({ description: 'run this command for each match (without a shell)' }),
    print: Flags.string({ description: 'print this template for each match' }),
    ...linkFlags,
    ...walkFlags,
  };
  static override examples = [
    { description: 'Find large videos.', command: "<%= config.bin %> find local/media --name '*.mp4' --larger 1GiB" },
    {
      description: 'Download the objects added in the last day.',
      command: "<%= config.bin %> find local/inbox --newer-than 1d --exec 'mts cp {} /tmp/inbox/'",
    },
  ];

  async run(): Promise<void> {
    const [target = '.'] = await this.given();
    const location = this.location(target);
    const { makeFilter, makePairTests, withDetails } = await loadFind();
    const { flags } = this;
    if (flags.exec?.trim() === '') throw new UsageError('--exec requires a command.');
    if (flags.exec === undefined) this.filterUse = 'look';
    else refuseEmptyFlags(flags, ['name', 'path', 'regex', 'ignore']);
    const ago = (text: string | undefined, flag: string): Date | undefined =>
      text === undefined ? undefined : parseCutoff(text, flag, Date.now());
    const filter = {
      name: flags.name,
      path: flags.path,
      ignore: flags.ignore,
      regex: flags.regex,
      largerThan: flags.larger === undefined ? undefined : parseSize(flags.larger, '--larger'),
      smallerThan: flags.smaller === undefined ? undefined : parseSize(flags.smaller, '--smaller'),
      before: ago(flags['older-than'], '--older-than'),
      after: ago(flags['newer-than'], '--newer-than'),
    };
    const [metadata, tags] = [
      makePairTests(flags.metadata ?? [], '--metadata'),
      makePairTests(flags.tags ?? [], '--tags'),
    ];
    const isDetailed = metadata.length + tags.length > 0;
    if (isDetailed && location.kind === 'local')
      throw new UsageError('--metadata and --tags apply only to objects on a server.', 'Omit them for a local path.');
    try {
      const isFile = await this.#isFile(location);
      if (isFile && flags.watch) throw new UsageError('--watch requires a bucket, a prefix or a directory.');
      const top = location.kind === 'local' ? resolve(location.text) : location.text.replace(/\/+$/, '');
      const fits = makeFilter(filter, {
        prefix: `${isFile ? posix.dirname(top) : top}/`,
        anchor: location.kind === 'local' ? '/' : posix.join(location.alias, location.bucket, '/'),
        hasLeadingSlash: isFile || location.kind === 'local' || location.text.endsWith('/'),
      });
      const found = this.#walk(location, top, isFile, fits);
      for await (const item of isDetailed && location.kind === 'remote'
        ? withDetails(found, location, { metadata, tags })
        : found)
        await this.#show(item, location);
    } catch (error) {
      throw error instanceof Failure ? error : new Failure('Unable to find.', error);
    }
    if (flags.exec === undefined) this.sayIfEmpty('Nothing found.');
  }

  async #isFile(location: Location): Promise<boolean> {
    const kind = await kindOf(location, this.signal).catch((error: unknown) => {
      throw new Failure(`Unable to stat \`${location.text}\`.`, error);
    });
    if (kind === 'nothing')
      throw new Failure(`Unable to stat \`${location.text}\`.`, new Error('Object does not exist'));
    return kind === 'file';
  }

  async *#walk(
    location: Location,
    top: string,
    isFile: boolean,
    fits: (key: string, entry: Listed) => boolean,
  ): AsyncGenerator<Found> {
    const { maxdepth, exec } = this.flags;
    const filter = await this.nameFilter();
    const hasObjectFilter = filter !== undefined || OBJECT_FILTERS.some((name) => this.flags[name] !== undefined);
    const inside =
      location.kind === 'remote' && location.key !== '' && !isFile && !location.key.endsWith('/')
        ? { ...location, key: `${location.key}/` }
        : location;
    const hasAge = this.flags['older-than'] !== undefined || this.flags['newer-than'] !== undefined;
    const dated = hasAge && location.kind === 'local' ? (await loadFind()).makeDating() : undefined;
    let last = '';
    for await (const entry of this.#entries(inside, filter, hasAge || (hasObjectFilter && exec !== undefined))) {
      // Remove the trailing slash only from a directory or prefix. An object with the key `a/` keeps it, because `a` is
      // another object.
      const full = isFile ? top : `${top}/${entry.type === 'folder' ? entry.name.replace(/\/$/, '') : entry.name}`;
      if (isFile && entry.name !== posix.basename(top)) break;
      if (entry.isDeleteMarker === true || !fits(full, (await dated?.(entry)) ?? entry)) continue;
      const key = maxdepth === undefined ? full : cut(full, top, maxdepth);
      // If --maxdepth has shortened the path to a prefix, the --exec command would affect every object under it. Run
      // the command only if the prefix itself matches, and no filter selects among its objects.
      if (key !== full && exec !== undefined && (hasObjectFilter || !fits(key, entry))) continue;
      if ((key !== full && key === last) || (entry.type === 'file' && filter?.spares?.(entry.name) === true)) continue;
      last = key;
      yield { key, entry };
    }
  }

  async *#entries(location: Location, filter: Selection | undefined, omitsFolders: boolean): AsyncGenerator<Listed> {
    const { signal, flags } = this;
    const listed = list(location, {
      isRecursive: true,
      withVersions: flags.versions,
      withFolders: true,
      onUnreadable: (error) => this.itemFailed('Unable to find.', error),
      followsLinks: flags['copy-links'],
      filter,
      signal,
    });
    const existing = omitsFolders ? (await loadFind()).withoutFilledFolders(listed, filter === undefined) : listed;
    if (!flags.watch) {
      yield* existing;
      return;
    }
    const { NewEntries } = await loadEvents();
    const written = await NewEntries.open(location, signal, (message, reason) => this.itemFailed(message, reason));
    try {
      for await (const entry of existing) if (!written.has(entry.name)) yield entry;
      this.flushOutput();
      for await (const entry of written) {
        if (filter?.selects(entry.name) !== false && !(omitsFolders && isFolderObject(entry))) yield entry;
        this.flushOutput();
      }
    } finally {
      written.close();
    }
  }

  async #show(item: Found, location: Location): Promise<void> {
    const { key, entry, metadata, tags } = item;
    const { exec, print, versions } = this.flags;
    if (exec !== undefined || print !== undefined) {
      const { expandFormat, runCommand, splitCommand } = await loadFind();
      const values = {
        '': key,
        base: posix.basename(key),
        dir: posix.dirname(key),
        size: formatSize(entry.sizeBytes),
        time: formatTime(entry.modifiedAt ?? new Date(0)),
        version: entry.versionId ?? '',
        get url() {
          return location.kind === 'local'
            ? entry.key
            : location.s3.presign('GET', entry.bucket, entry.key, URL_EXPIRY_SECONDS, { versionId: entry.versionId });
        },
      };
      if (exec !== undefined) {
        this.flushOutput();
        const code = await runCommand(splitCommand(exec).map((word) => expandFormat(word, values)));
        if (code !== EXIT.ok) throw new Failure(`\`${exec}\` failed for \`${key}\` with exit code ${code}.`);
      } else {
        this.print(expandFormat(print ?? '', values, printable));
      }
      return;
    }
    const object = {
      status: 'success',
      type: '',
      lastModified: formatJsonTime(entry.modifiedAt ?? new Date(0)),
      size: entry.sizeBytes,
      key,
      etag: '',
      ...(entry.versionId === undefined ? {} : { versionId: entry.versionId }),
      ...(metadata === undefined || Object.keys(metadata).length === 0 ? {} : { metadata }),
      ...(tags === undefined || Object.keys(tags).length === 0 ? {} : { tags }),
    };
    this.say(
      object,
      versions && entry.versionId !== undefined ? `${printable(key)} (${entry.versionId})` : printable(key),
    );
    await this.outputReady();
  }
}

/**
 * Shortens `full` to `depth` path elements, counting the last element of `top`: with depth 2, `top/a/b` becomes
 * `top/a/`. Depth 0 means no limit.
 */
function cut(full: string, top: string, depth: number): string {
  const below = full.slice(top.length + 1).split('/');
  if (depth === 0 || below.length < depth) return full;
  return [top, ...below.slice(0, depth - 1), ''].join('/');
}
