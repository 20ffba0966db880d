import { Flags } from '@oclif/core';
import { RETRY_DEFAULT } from '../src/shared/client/index.js';
import { resolve } from '../src/shared/platform/index.js';
import { UsageError } from '../src/shared/base/index.js';
import { kindOf, loadMirror, loadTransfers, type Location } from '../src/cli/operations/index.js';
import {
  argument,
  EXIT_HELP,
  Failure,
  linkFlags,
  ObjectCommand,
  readKeyFlags,
  sizeFlags,
  treeFlags,
  walkFlags,
} from '../src/cli/framework/index.js';
import { printable } from '../src/cli/views/index.js';

/** The exit codes with --exit-code or --download. They are those of diff(1). */
const DIFF_EXIT = { different: 1, failed: 2 };

export default class Diff extends ObjectCommand<typeof Diff> {
  static override summary = 'List differences in name, size and content between two directories or buckets.';
  static override description =
    '`<` marks entries only in the first location, `>` entries only in the second, and `!` entries that differ ' +
    'in size or content. Content is compared by ETag, or by MD5 for files; objects whose ETag is not an MD5, as with ' +
    'SSE-KMS, are read. Results are cached in the ' +
    'configuration directory until the file or object changes. ' +
    `${EXIT_HELP} With --exit-code or --download: 0 equal, 1 different, 2 failure.`;
  static override args = {
    first: argument('ALIAS/BUCKET/PREFIX, or a local directory'),
    second: argument('ALIAS/BUCKET/PREFIX, or a local directory'),
  };
  static override flags = {
    'exit-code': Flags.boolean({ description: 'exit with 1 if there are differences, and with 2 on a failure' }),
    download: Flags.boolean({
      description: 'read all content on both sides instead of using ETags and the cache; implies --exit-code',
    }),
    versions: Flags.boolean({
      exclusive: ['min-size', 'max-size'],
      description:
        'compare all versions and delete markers of two buckets or aliases, with their order, metadata, tags, locks and encryption',
    }),
    ...readKeyFlags,
    ...linkFlags,
    ...treeFlags,
    ...walkFlags,
    ...sizeFlags,
  };
  static override examples = [
    { description: 'Compare a directory with a bucket.', command: '<%= config.bin %> diff ./photos local/photos' },
  ];

  protected override readonly filterUse = 'look';
  protected override readonly usesEncryption = true;

  protected override get failureCode(): number {
    return this.#hasExitCode ? DIFF_EXIT.failed : super.failureCode;
  }

  protected override get needsListedName(): boolean {
    return this.#hasExitCode;
  }

  /** True if the exit code reports differences. If the flags could not be parsed, this looks at the raw arguments. */
  get #hasExitCode(): boolean {
    if (this.flags === undefined) return this.argv.some((text) => text === '--exit-code' || text === '--download');
    return this.flags['exit-code'] || this.flags.download;
  }

  async run(): Promise<void> {
    const [first = '', second = ''] = await this.given();
    const locations = [await this.#folder(first), await this.#folder(second)] as const;
    const { compareFolders, compareVersions, DIFFERENCE, ListingError } = await loadMirror();
    const { childLocation, parseRateLimit, sourceName, transferContext } = await loadTransfers();
    const { dir } = this.session.aliases;
    const downloadLimit = parseRateLimit(this.flags['limit-download'], '--limit-download');
    const {
      download: isDownloading,
      'copy-links': followsLinks,
      'one-file-system': isOneFileSystem,
      retries: attempts = RETRY_DEFAULT.attempts,
    } = this.flags;
    const options = {
      filter: await this.nameFilter(),
      followsLinks,
      isOneFileSystem,
      isDownloading,
      isStrict: this.#hasExitCode,
    };
    const onLoss = (property: string, _name: string, reason: string): void =>
      this.warnOnce(`The comparison does not cover the ${property}: ${reason}.`);
    const urlOf = (folder: Location, name: string | undefined): string => {
      if (name === undefined) return '';
      const location = childLocation(folder, name);
      return location.kind === 'local' ? sourceName(location) : location.s3.plainUrl(location.bucket, location.key);
    };
    try {
      for await (const { first: a, second: b, code } of (this.flags.versions ? compareVersions : compareFolders)(
        ...locations,
        dir,
        transferContext(dir, this.signal, { downloadLimit, retry: { ...RETRY_DEFAULT, attempts }, onLoss }),
        (error) => this.itemFailed('Unable to compare.', error),
        options,
      )) {
        if (this.#hasExitCode) process.exitCode ||= DIFF_EXIT.different;
        const [firstUrl, secondUrl] = [urlOf(locations[0], a?.name), urlOf(locations[1], b?.name)];
        const sign =
          code === DIFFERENCE.onlyFirst
            ? this.paint.bad('<')
            : code === DIFFERENCE.onlySecond
              ? this.paint.good('>')
              : this.paint.time('!');
        this.say(
          {
            status: 'success',
            first: firstUrl,
            second: secondUrl,
            diff: code,
            firstVersionId: a?.versionId,
            secondVersionId: b?.versionId,
          },
          `${sign} ${printable(secondUrl || firstUrl)}${this.flags.versions ? ` (versionId=${printable((b ?? a)?.versionId ?? '')})` : ''}`,
        );
        await this.outputReady();
      }
    } catch (error) {
      if (error instanceof ListingError)
        throw new Failure(
          `Unable to compare. Unable to list \`${error.side === 'source' ? first : second}\`.`,
          error.cause,
        );
      throw new Failure('Unable to compare.', error);
    }
    this.sayIfEmpty('No differences.');
  }

  async #folder(target: string): Promise<Location> {
    const location = this.location(target);
    const kind = await kindOf(location, this.signal).catch((error: unknown) => {
      throw new Failure(`Unable to stat '${target}'.`, error);
    });
    // A prefix whose objects are all deleted appears not to exist, but --versions can still compare its versions.
    const hasVersions = async (): Promise<boolean> =>
      this.flags.versions &&
      location.kind === 'remote' &&
      (await location.s3.listVersions(location.bucket, { prefix: location.key.replace(/\/?$/, '/'), maxKeys: 1 }))
        .entries.length > 0;
    if (kind === 'nothing' && !(await hasVersions()))
      throw new Failure(
        `Unable to stat '${target}'.`,
        new Error(
          location.kind === 'local' ? `Requested path \`${resolve(target)}\` not found` : 'Object does not exist',
        ),
      );
    if (kind === 'file') throw new UsageError(`\`${target}\` is not a folder.`);
    return location.kind === 'remote' && location.key !== '' && !location.key.endsWith('/')
      ? { ...location, key: `${location.key}/` }
      : location;
  }
}
