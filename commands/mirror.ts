import { stat } from 'node:fs/promises';
import type { Encryption } from '../src/shared/client/index.js';
import { resolve, withSlashes } from '../src/shared/platform/index.js';
import { Flags } from '@oclif/core';
import { errorMessage, monotonicMs, UsageError } from '../src/shared/base/index.js';
import {
  loadFilters,
  loadMirror,
  loadTransfers,
  type Location,
  type MirrorListener,
  type MirrorRunOptions,
  type RemoteLocation,
  type TransferTotals,
} from '../src/cli/operations/index.js';
import { loadUnlistedKeys } from '../src/cli/doctor/index.js';
import {
  argument,
  bulkFlags,
  commandText,
  contextOf,
  copyListener,
  EXIT_HELP,
  Failure,
  linkFlags,
  notCopied,
  printTotals,
  ProgressCommand,
  refuseEmptyFlags,
  runOptions,
  sayPlanned,
  untilDone,
} from '../src/cli/framework/index.js';
import { formatSize, printable, transferLine } from '../src/cli/views/index.js';

/**
 * `--rewind` may be this far in the future, because a time that the user copies from a listing comes from the server's
 * clock, which can be ahead of this machine's.
 */
const CLOCK_SKEW_MS = 15 * 60_000;

export default class Mirror extends ProgressCommand<typeof Mirror> {
  static override summary = 'Mirror (synchronize) a directory or bucket to another.';
  static override description =
    'Copies files and objects that are missing from the target. An entry that differs is replaced with --overwrite, ' +
    'kept with --no-overwrite, and otherwise a failure. Entries that are not in the source are removed only with ' +
    '--remove.\n' +
    'Entries of equal size are compared by content, not by modification time. Objects whose ETag is not an MD5, as ' +
    'with SSE-KMS, are read. Results are cached in the configuration directory until an entry changes.\n' +
    'With --watch, changes are copied as they are reported. Everything is compared again after an error and every ' +
    '30 seconds, or less often if that takes long. --max-delete then limits the removals between two comparisons. ' +
    'A file that is still being written is copied again even without --overwrite.\n' +
    'If the target is an alias, missing buckets are created, and each subdirectory of a local source becomes a ' +
    'bucket. With --preserve, new buckets get the policy and object lock configuration of their source. With ' +
    `--versions, they get only its versioning and object lock, without a default retention. ${EXIT_HELP}`;
  static override usage = 'mirror [FLAGS] SOURCE TARGET';
  static override args = {
    source: argument('ALIAS[/BUCKET[/PREFIX]], or a local directory'),
    target: argument('the destination: ALIAS[/BUCKET[/PREFIX]], or a local directory'),
  };
  static override examples = [
    '<%= config.bin %> mirror ./photos local/album',
    '<%= config.bin %> mirror --overwrite --remove local/album other/album',
    '<%= config.bin %> mirror --overwrite --remove --backup-dir local/old/monday ./photos local/album',
    '<%= config.bin %> mirror -w --exclude "*.tmp" ./photos local/album',
    {
      description: 'Roll a versioned bucket back by two days.',
      command: '<%= config.bin %> mirror --rewind 2d local/album local/album',
    },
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
    'ignore-errors': Flags.boolean({
      description: 'also remove after failures, except at or below a name that failed; implies --skip-errors',
    }),
    dangerous: Flags.boolean({
      description: 'with --remove, allow an empty source, or an entire server as the target',
    }),
    watch: Flags.boolean({ char: 'w', description: 'keep mirroring changes until you press Ctrl-C' }),
    rewind: Flags.string({
      exclusive: ['watch'],
      description: 'mirror the source as it was at this time; with the source as the target, roll it back',
    }),
    versions: Flags.boolean({
      // Each of these flags would leave gaps in an object's version history on the target, or remove a part of it.
      exclusive: [
        ...['rewind', 'watch', 'remove', 'backup-dir', 'update', 'no-overwrite'],
        ...['older-than', 'newer-than', 'min-size', 'max-size', 'exclude-bucket', 'exclude-storageclass'],
      ],
      description: 'copy all versions and delete markers in order, with their IDs and times; implies --preserve',
    }),
    'backup-dir': Flags.string({
      description:
        "keep the entries that are overwritten or removed in this directory, or prefix of the target's alias; backups have no object lock",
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
    retry: Flags.boolean({ exclusive: ['retries'], description: 'increase the number of retries for failed requests' }),
    summary: Flags.boolean({ description: 'print the totals only' }),
    region: Flags.string({ default: 'us-east-1', description: 'region for new buckets' }),
    ...linkFlags,
  };

  protected override readonly usesEncryption = true;

  protected override encryption(paths: readonly string[]): Encryption | undefined {
    const { 'backup-dir': backupDir } = this.flags;
    const encryption = super.encryption(paths.concat(backupDir ?? []));
    const prefixOf = (text = ''): string => withSlashes(text).replace(/\/*$/, '/');
    if (backupDir !== undefined) encryption?.extendTo(prefixOf(backupDir), prefixOf(paths[1]));
    return encryption;
  }

  async run(): Promise<void> {
    const [from = '', to = ''] = await this.given();
    const { remove, dangerous } = this.flags;
    if (remove) refuseEmptyFlags(this.flags, ['exclude-bucket', 'exclude-storageclass']);
    const source = asFolder(this.location(from, 'source'));
    const target = asFolder(this.location(to, remove ? 'clear' : 'target', dangerous));
    await this.#checkSource(source, from);
    const options = await this.#options(source, target);
    const context = await contextOf(this, this.flags);
    const retrying = this.flags.retry ? { ...context, retry: { ...context.retry, attempts: 25 } } : context;
    const mirror = { source, target, options, context: retrying };
    const totals: TransferTotals = this.startProgress({
      action: 'copy',
      noun: 'file',
      kind: this.flags.watch ? 'log' : 'bulk',
      // Suggest no retry command if the only failures are entries that need --overwrite: it would fail the same way.
      remainder: (line) =>
        totals.conflictCount > 0 && totals.conflictCount === totals.failedCount && !this.signal.aborted
          ? undefined
          : line,
    });
    const { checkBackupDir, ListingError, mirrorVersions, runMirror, watchMirror } = await loadMirror();
    const withSide = (what: string, error: unknown): [what: string, cause: unknown] =>
      error instanceof ListingError
        ? [`${what} Unable to list the ${error.side} \`${error.side === 'source' ? from : to}\`.`, error.cause]
        : [what, error];
    const listener = await this.#listener();
    const startMs = monotonicMs();
    try {
      await checkBackupDir(source, target, options);
      if (!this.flags.versions || source.kind === 'remote') await this.#makeBuckets(source, target, options);
      if (this.flags.watch) {
        const watching = {
          ...listener,
          prepare: () => this.#makeBuckets(source, target, options, true),
          onCompared: () => this.reportRepeats(),
          onInterrupted: (error: unknown) =>
            this.itemFailed(...withSide('Unable to compare source and target; retrying.', error)),
        };
        await untilDone(this, watchMirror(mirror, watching, totals));
      } else {
        const run = this.flags.versions ? mirrorVersions : runMirror;
        await untilDone<unknown>(this, run(mirror, listener, totals));
        if (options.rewindMs !== undefined && source.kind === 'remote')
          await this.#reportUnlisted(source, options, totals);
        if (
          options.rewindMs !== undefined &&
          totals.itemCount + totals.skippedCount + totals.failedCount + totals.removedCount === 0
        )
          throw new UsageError(`No selected object existed at ${new Date(options.rewindMs).toISOString()}.`);
        printTotals(this, totals, startMs);
      }
    } catch (error) {
      throw new Failure(...withSide('Failed to perform mirroring.', error));
    }
  }

  async #options(source: Location, target: Location): Promise<MirrorRunOptions> {
    const { flags } = this;
    const { 'backup-dir': backupDir } = flags;
    const { addressOf } = await loadTransfers();
    const rewindMs = this.rewindMs(flags.rewind);
    if (rewindMs !== undefined && source.kind === 'local')
      throw new UsageError('--rewind does not apply to a local source.');
    if ((rewindMs ?? 0) > Date.now() + CLOCK_SKEW_MS)
      throw new UsageError(`--rewind ${flags.rewind} is in the future.`, 'Check the time zone.');
    const isRollback = rewindMs !== undefined && (await addressOf(source)) === (await addressOf(target));
    if (!isRollback) this.#refuseAges();
    // A rollback (--rewind with the source as the target) only adds versions and delete markers, so it can be undone.
    // By default it therefore both overwrites and removes. The user can choose otherwise with --overwrite, --remove or
    // --no-overwrite; --update is refused below.
    const isComplete = isRollback && !flags.overwrite && !flags.remove && !flags['no-overwrite'] && !flags.update;
    if (isComplete) this.location(target.text, 'clear', flags.dangerous);
    const isOverwriting = flags.overwrite || flags.update || (isRollback && !flags['no-overwrite']);
    const isRemoving = flags.remove || isComplete;
    this.filterUse = isRemoving ? 'sync' : 'copy';
    if (backupDir !== undefined && !isOverwriting && !isRemoving)
      throw new UsageError('--backup-dir has nothing to keep without --overwrite or --remove.');
    if (isRollback && flags.update)
      throw new UsageError(
        'A rollback replaces newer objects with older ones, so --update would keep the changes that it is to undo.',
        'Use --overwrite, or --no-overwrite to restore only deleted objects.',
      );
    return {
      transfer: {
        ...(await runOptions(this, flags, false)),
        isPreserving: flags.preserve || flags.versions || isRollback,
        omitsLock: isRollback && !flags.preserve,
      },
      rewindMs,
      isRollback,
      isOverwriting,
      isKeepingExisting: flags['no-overwrite'],
      isRemoving,
      isIgnoringErrors: flags['ignore-errors'],
      allowsEmptySource: flags.dangerous,
      deleteMax: flags['max-delete'],
      ...(await this.namePatterns()),
      isOneFileSystem: flags['one-file-system'],
      followsLinks: flags['copy-links'],
      backupDir: backupDir === undefined ? undefined : asFolder(this.location(backupDir, 'target')),
      isSkippingErrors: flags['skip-errors'] || flags['ignore-errors'] || flags.watch,
      excludeBuckets: flags['exclude-bucket'] ?? [],
      excludeStorageClasses: flags['exclude-storageclass'] ?? [],
      ...this.ages(flags),
      memoryDir: this.session.aliases.dir,
      signal: this.signal,
    };
  }

  /**
   * Refuses age filters with --remove, and --older-than with --watch. With --remove, mc applies an age only to the
   * copies, and rclone also to the removals; either way, the only copy of a file can be lost.
   */
  #refuseAges(): void {
    const [{ remove, watch }, line] = [this.flags, this.typedLine];
    const ages = ['older-than', 'newer-than'];
    const age = line.flags.find(({ name }) => (remove ? ages : watch ? ['older-than'] : []).includes(name))?.name;
    if (age === undefined) return;
    const without = (...names: string[]): string =>
      commandText(this.words, { ...line, flags: line.flags.filter(({ name }) => !names.includes(name)) });
    const watching = line.flags.some(({ name }) => name === 'older-than') ? ['watch'] : [];
    throw remove
      ? new UsageError(
          `--${age} cannot be combined with --remove, because it is unclear whether the age also limits the removals.`,
          `To copy only files of that age and remove nothing, run \`${without('remove', 'max-delete', ...watching)}\`. ` +
            `To make the target equal whatever the age, run \`${without(...ages)}\`.`,
        )
      : new UsageError(
          '--older-than cannot be combined with --watch, because no event reports that a file has become old enough.',
          `Run \`${without('watch')}\` at intervals, or copy each change at once with \`${without(age)}\`.`,
        );
  }

  /**
   * Reports a failure for each key that --rewind has missed because MinIO does not list it: `a/b` is left out of
   * listings while `a` has versions. Such keys are found by searching the drives through the admin API.
   */
  async #reportUnlisted(source: RemoteLocation, options: MirrorRunOptions, totals: TransferTotals): Promise<void> {
    const [{ unlistedKeys }, { NameFilter }] = [await loadUnlistedKeys(), await loadFilters()];
    const [{ s3, alias, key: prefix }, { signal }, filter] = [source, this, new NameFilter(options)];
    try {
      const buckets = source.bucket === '' ? (await s3.listBuckets(signal)).map(({ name }) => name) : [source.bucket];
      for (const bucket of buckets)
        for await (const { key } of unlistedKeys(s3, bucket, { prefix, withBytes: false, signal })) {
          if (!filter.selects(source.bucket === '' ? `${bucket}/${key}` : key.slice(prefix.length))) continue;
          totals.settle('failed');
          this.itemFailed(
            `Unable to mirror \`${alias}/${bucket}/${key}\`.`,
            new Error(
              'MinIO does not list its versions, because a key above it has some. Restore it separately, or exclude it.',
            ),
          );
        }
    } catch (error) {
      signal.throwIfAborted();
      this.warnOnce(
        'Keys such as `a/b` beside a key `a`, which MinIO does not list, may have been left out. The search for them ' +
          `requires admin:InspectData, and has failed: ${errorMessage(error)}`,
      );
    }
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
      const list = this.flags.versions || this.flags.rewind !== undefined ? 'listVersions' : 'listObjects';
      const page = await source.s3[list](source.bucket, { prefix: source.key, maxKeys: 1, signal: this.signal });
      const { remove, dangerous } = this.flags;
      const hint = remove ? 'Check its name, or add --dangerous to empty the target.' : undefined;
      if (source.key !== '' && page.entries.length === 0 && !(remove && dangerous))
        throw new UsageError('Object does not exist.', hint);
    } catch (error) {
      throw missing(error as Error);
    }
  }

  async #makeBuckets(source: Location, target: Location, options: MirrorRunOptions, isRepeated = false): Promise<void> {
    if (target.kind === 'local' || target.bucket !== '') return;
    const { mirrorBuckets } = await loadMirror();
    const { childLocation, locationName } = await loadTransfers();
    for await (const { name, isNew, error } of mirrorBuckets(
      source,
      target,
      options,
      this.flags.region,
      this.flags.versions,
    )) {
      const names = [childLocation(source, name), childLocation(target, name)].map((location) =>
        locationName(location).replace(/\/$/, ''),
      ) as [string, string];
      if (error !== undefined) this.itemFailed(`Unable to create bucket at \`${names[1]}\`.`, error);
      else if (this.isDryRun) {
        if (isNew && !isRepeated && !this.flags.summary) sayPlanned(this, ...names, 0);
      } else if (!this.flags.summary && (isNew || !isRepeated))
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

  async #listener(): Promise<MirrorListener> {
    const { locationName, sourceName } = await loadTransfers();
    const { watch: isWatching, summary: isSilent } = this.flags;
    const logCopy: MirrorListener['onStart'] = (item, totals) => {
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
    };
    return {
      ...(await copyListener(this, { verb: 'copy', isSilent, isMirror: true })),
      ...(isWatching && !this.isDryRun && { onStart: logCopy }),
      onRemove: (location, totals) => {
        if (isSilent) return;
        const name = locationName(location);
        if (this.isDryRun) sayPlanned(this, '', name, 0, `Removing \`${printable(name)}\``);
        else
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
      onConflict: (location, reason) =>
        this.itemFailed(
          `Failed to perform mirroring, with error condition (${reason}).`,
          new Error(
            `Overwrite not allowed for \`${locationName(location)}\`. Use \`--overwrite\` to replace it` +
              `${this.flags.versions ? '' : ', or `--no-overwrite` to keep it'}.`,
          ),
        ),
      onChanged: (location) =>
        this.mention(
          `\`${printable(sourceName(location))}\` is left to the next run.`,
          new Error('It has changed during this one'),
        ),
      onObstacle: (location, reason) => notCopied(this, `Unable to mirror \`${sourceName(location)}\`.`, reason),
    };
  }

  #event(isWatching: boolean, type: string): { eventTime: string; eventType: string } {
    return isWatching ? { eventTime: new Date().toISOString(), eventType: type } : { eventTime: '', eventType: '' };
  }
}

const stamp = (): string => `[${new Date().toISOString()}]`;

/** Appends a missing trailing slash, because a mirror always applies to the contents of a directory or prefix. */
function asFolder(location: Location): Location {
  return location.text.endsWith('/')
    ? location
    : location.kind === 'local'
      ? { ...location, text: `${location.text}/` }
      : { ...location, text: `${location.text}/`, key: location.key === '' ? '' : `${location.key}/` };
}
