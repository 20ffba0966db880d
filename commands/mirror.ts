import { stat } from 'node:fs/promises';
import { resolve } from '../src/platform/index.js';
import { Flags } from '@oclif/core';
import { UsageError } from '../src/base/index.js';
import {
  loadMirror,
  loadTransfers,
  type CopyItem,
  type MirrorListener,
  type MirrorRunOptions,
  type Location,
  type TransferContext,
  type TransferListener,
  type TransferTotals,
} from '../src/operations/index.js';
import {
  argument,
  bulkFlags,
  EXIT_HELP,
  Failure,
  formatSize,
  printable,
  refuseEmptyFlags,
  transferLine,
  TransferCommand,
} from '../src/view/index.js';

export default class Mirror extends TransferCommand<typeof Mirror> {
  static override summary = 'Mirror (synchronize) a directory or bucket to another.';
  static override description =
    'Copies files and objects that are missing from the target. Entries that differ are replaced only with ' +
    '--overwrite, and entries that are not in the source are removed only with --remove.\n' +
    'Entries of equal size are compared by content, not by modification time. Objects whose ETag is not an MD5, as ' +
    'with SSE-KMS, are read. Results are cached in the configuration directory until an entry changes.\n' +
    'With --watch, changes are copied as they are reported. Everything is compared again after an error and every ' +
    '30 seconds, or less often if that takes long. --max-delete then limits the removals between two comparisons. ' +
    'A file that is still being written is copied again even without --overwrite.\n' +
    'If the target is an alias, missing buckets are created, and each subdirectory of a local source becomes a ' +
    `bucket. With --preserve, new buckets get the policy and object lock configuration of their source. ${EXIT_HELP}`;
  static override usage = 'mirror [FLAGS] SOURCE TARGET';
  static override args = {
    source: argument('ALIAS[/BUCKET[/PREFIX]], or a local directory'),
    target: argument('the destination, in the same forms'),
  };
  static override examples = [
    '<%= config.bin %> mirror ./photos local/album',
    '<%= config.bin %> mirror --overwrite --remove local/album other/album',
    '<%= config.bin %> mirror -w --exclude "*.tmp" ./photos local/album',
  ];
  static override flags = {
    ...bulkFlags,
    overwrite: Flags.boolean({ aliases: ['force'], description: 'overwrite entries that differ' }),
    'no-overwrite': Flags.boolean({
      exclusive: ['overwrite'],
      description: 'skip entries that exist in the target, without comparing or reporting them',
    }),
    remove: Flags.boolean({ description: 'remove entries that are not in the source' }),
    'max-delete': Flags.integer({
      min: 0,
      dependsOn: ['remove'],
      description: 'with --remove, fail and remove nothing if more files or objects than this would be removed',
    }),
    dangerous: Flags.boolean({ description: 'with --remove, allow an entire server as the target' }),
    watch: Flags.boolean({ char: 'w', description: 'keep mirroring changes until you press Ctrl-C' }),
    'dry-run': Flags.boolean({ aliases: ['fake'], description: 'report what would be done without changing anything' }),
    exclude: Flags.string({
      multiple: true,
      multipleNonGreedy: true,
      description: 'exclude names that match this pattern, e.g. "*.tmp" or "DIRECTORY/*"',
    }),
    include: Flags.string({
      multiple: true,
      multipleNonGreedy: true,
      description: 'include only names that match this pattern and no --exclude pattern, e.g. "*.jpg"',
    }),
    'exclude-bucket': Flags.string({
      multiple: true,
      multipleNonGreedy: true,
      description: 'exclude buckets that match this pattern',
    }),
    'exclude-storageclass': Flags.string({
      multiple: true,
      multipleNonGreedy: true,
      description: 'exclude objects of this storage class',
    }),
    'skip-errors': Flags.boolean({ description: 'continue even if the disk is full or the server is unreachable' }),
    retry: Flags.boolean({ description: 'increase the number of retries for failed requests' }),
    summary: Flags.boolean({ description: 'print the totals only' }),
    region: Flags.string({ default: 'us-east-1', description: 'region for new buckets' }),
  };

  async run(): Promise<void> {
    const [from = '', to = ''] = await this.given();
    const { remove, dangerous } = this.flags;
    if (remove) refuseEmptyFlags(this.flags, ['include', 'exclude', 'exclude-bucket', 'exclude-storageclass']);
    const source = asFolder(this.location(from, 'source'));
    const target = asFolder(this.location(to, remove ? 'clear' : 'target', dangerous));
    await this.#checkSource(source, from);
    const options = await this.#options();
    const context = await this.context(this.flags);
    const retrying = this.flags.retry ? { ...context, retry: { ...context.retry, attempts: 25 } } : context;
    await this.#makeBuckets(source, target, options);
    if (this.flags.watch) await this.#watch(source, target, options, retrying);
    else await this.#mirror(source, target, options, retrying);
  }

  async #options(): Promise<MirrorRunOptions> {
    const { flags } = this;
    return {
      transfer: await this.runOptions(flags, false),
      isOverwriting: flags.overwrite,
      isKeepingExisting: flags['no-overwrite'],
      isRemoving: flags.remove,
      deleteMax: flags['max-delete'],
      include: flags.include,
      isDryRun: flags['dry-run'],
      isSkippingErrors: flags['skip-errors'],
      exclude: flags.exclude ?? [],
      excludeBuckets: flags['exclude-bucket'] ?? [],
      excludeStorageClasses: flags['exclude-storageclass'] ?? [],
      ...this.ages(flags),
      memoryDir: this.session.aliases.dir,
      signal: this.signal,
    };
  }

  async #checkSource(source: Location, text: string): Promise<void> {
    const missing = (why: Error): Failure => new Failure(`Unable to stat source \`${text}\`.`, why);
    if (source.kind === 'local') {
      const stats = await stat(resolve(text)).catch((error: unknown) => {
        throw missing(error as Error);
      });
      if (!stats.isDirectory())
        throw new UsageError(`Source \`${text}\` is not a folder.`, 'Only folders are supported by mirror command.');
      return;
    }
    if (source.bucket === '') return;
    try {
      const page = await source.s3.listObjects(source.bucket, { prefix: source.key, maxKeys: 1, signal: this.signal });
      if (source.key !== '' && page.entries.length === 0) throw new UsageError('Object does not exist.');
    } catch (error) {
      throw missing(error as Error);
    }
  }

  async #makeBuckets(source: Location, target: Location, options: MirrorRunOptions, isRepeated = false): Promise<void> {
    if (target.kind === 'local' || target.bucket !== '' || options.isDryRun) return;
    const { mirrorBuckets } = await loadMirror();
    const { childLocation, locationName } = await loadTransfers();
    for await (const { name, isNew, error } of mirrorBuckets(source, target, options, this.flags.region)) {
      const names = [childLocation(source, name), childLocation(target, name)].map((location) =>
        locationName(location).replace(/\/$/, ''),
      ) as [string, string];
      if (error !== undefined) this.itemFailed(`Unable to create bucket at \`${names[1]}\`.`, error);
      else if (!this.flags.summary && (isNew || !isRepeated))
        this.say(
          {
            status: 'success',
            source: names[0],
            target: names[1],
            size: 0,
            totalCount: 0,
            totalSize: 0,
            eventTime: '',
            eventType: '',
          },
          transferLine(...names),
        );
    }
  }

  async #mirror(
    source: Location,
    target: Location,
    options: MirrorRunOptions,
    context: TransferContext,
  ): Promise<void> {
    const { runMirror } = await loadMirror();
    const display = await this.openDisplay({
      failureText: (name) => `Failed to copy \`${name}\`.`,
      isSummary: this.flags.summary || this.flags['dry-run'],
      isMirror: true,
    });
    const listener: MirrorListener = { ...display.listener, ...(await this.#otherWords(false)) };
    let totals: TransferTotals;
    try {
      totals = await this.untilDone(
        runMirror(
          source,
          target,
          options,
          context,
          this.flags['dry-run'] ? await this.#pretending(listener) : listener,
        ),
      );
    } catch (error) {
      throw new Failure('Failed to perform mirroring.', error);
    } finally {
      display.close();
    }
    display.summarize(totals);
  }

  /** A dry run reports what a real run would do with each object. */
  async #pretending(listener: MirrorListener): Promise<MirrorListener> {
    const { locationName, sourceName } = await loadTransfers();
    const report = (source: string, target: string, size: number, line: string): void => {
      if (!this.flags.summary) this.say({ status: 'success', source, target, size, dryRun: true }, `DRYRUN: ${line}`);
      if (this.flags.watch) this.flushOutput();
    };
    return {
      ...listener,
      onStart: ({ source, target, sizeBytes = 0 }) => {
        const [from, to] = [sourceName(source), locationName(target)];
        report(from, to, sizeBytes, transferLine(from, to));
      },
      onRemove: (location) =>
        report('', locationName(location), 0, `Removing \`${printable(locationName(location))}\``),
    };
  }

  /** Reports the mirror events other than copies. */
  async #otherWords(isWatching: boolean): Promise<Omit<MirrorListener, keyof TransferListener>> {
    const { locationName, sourceName } = await loadTransfers();
    return {
      onRemove: (location, totals) => {
        if (this.flags.summary) return;
        const name = locationName(location);
        this.say(
          {
            status: 'success',
            source: '',
            target: name,
            size: 0,
            totalCount: totals.itemCount,
            totalSize: totals.sizeBytes,
            ...this.#event(isWatching, 's3:ObjectRemoved:Delete'),
          },
          `${isWatching ? `${stamp()} ` : ''}Removed \`${printable(name)}\``,
        );
        this.flushOutput();
      },
      onRemoveFailed: (location, error) =>
        this.itemFailed(`Failed to remove from \`${locationName(location)}\`.`, error),
      // Without --overwrite, the user intends to keep existing objects.
      onConflict: (location, reason) =>
        this.mention(
          `Failed to perform mirroring, with error condition (${reason}).`,
          new Error(
            `Overwrite not allowed for \`${locationName(location)}\`. Use \`--overwrite\` to override this behavior.`,
          ),
        ),
      onObstacle: (location, reason) => this.notCopied(`Unable to mirror \`${sourceName(location)}\`.`, reason),
    };
  }

  #event(isWatching: boolean, type: string): { eventTime: string; eventType: string } {
    return isWatching ? { eventTime: new Date().toISOString(), eventType: type } : { eventTime: '', eventType: '' };
  }

  async #watch(source: Location, target: Location, options: MirrorRunOptions, context: TransferContext): Promise<void> {
    const { watchMirror } = await loadMirror();
    const { locationName, sourceName } = await loadTransfers();
    const listener: MirrorListener = {
      onStart: (item: CopyItem, totals) => {
        const [name, to] = [sourceName(item.source), locationName(item.target)];
        this.say(
          {
            status: 'success',
            source: name,
            target: to,
            size: item.sizeBytes ?? 0,
            totalCount: totals.itemCount,
            totalSize: totals.sizeBytes,
            ...this.#event(true, 's3:ObjectCreated:Put'),
          },
          `${stamp()} ${formatSize(item.sizeBytes ?? 0).padStart(6)} ${transferLine(name, to)}`,
        );
        this.flushOutput();
      },
      onBytes: () => {},
      onFailed: (item, error) => this.notCopied(`Failed to copy \`${sourceName(item.source)}\`.`, error),
      ...(await this.#otherWords(true)),
    };
    try {
      const shown = options.isDryRun ? await this.#pretending(listener) : listener;
      await this.untilDone(
        watchMirror(source, target, { ...options, isSkippingErrors: true }, context, {
          ...shown,
          prepare: () => this.#makeBuckets(source, target, options, true),
          onInterrupted: (error) => this.itemFailed('Unable to compare source and target; retrying.', error),
        }),
      );
    } catch (error) {
      throw new Failure('Failed to perform mirroring.', error);
    }
  }
}

const stamp = (): string => `[${new Date().toISOString()}]`;

/** A mirror always applies to the contents of a directory or prefix. */
function asFolder(location: Location): Location {
  return location.text.endsWith('/')
    ? location
    : location.kind === 'local'
      ? { ...location, text: `${location.text}/` }
      : { ...location, text: `${location.text}/`, key: location.key === '' ? '' : `${location.key}/` };
}
