import { Flags } from '@oclif/core';
import { compareKeys, LIST_KEYS_MAX } from '../src/shared/base/index.js';
import {
  loadTransfers,
  type Location,
  type RemovalOptions,
  type RemovalResult,
  type TransferTotals,
} from '../src/cli/operations/index.js';
import {
  ageFlags,
  confirmByFlag,
  dryRunFlags,
  EXIT_HELP,
  Failure,
  ProgressCommand,
  sizeFlags,
  statsFlags,
  targetArguments,
  walkFlags,
  withPrefixCommand,
} from '../src/cli/framework/index.js';
import { formatTime, printable } from '../src/cli/views/index.js';

const IRREVERSIBLE =
  'This operation is *IRREVERSIBLE*. Please review carefully before performing this *DANGEROUS* operation.';

export default class Rm extends ProgressCommand<typeof Rm> {
  static override summary = 'Remove objects and files.';
  static override description =
    'Removes objects, all objects under a prefix, individual versions or incomplete multipart uploads. With -r, ' +
    'a name matches only the object and the folder with exactly that name: `live-1` does not match `live-10`.\n' +
    'A path with an empty element, such as one produced by an unset shell variable, is rejected. To remove a ' +
    `bucket, use rb. ${EXIT_HELP}`;
  static override usage = 'rm [FLAGS] TARGET...';
  static override examples = [
    '<%= config.bin %> rm local/album/photo.jpg',
    '<%= config.bin %> rm -r --force local/album/2019/',
    '<%= config.bin %> rm -r --force --versions --non-current --older-than 30d local/album',
    '<%= config.bin %> rm -I -r --force local/album',
  ];
  static override args = targetArguments();
  static override flags = {
    ...ageFlags,
    ...walkFlags,
    ...sizeFlags,
    recursive: Flags.boolean({ char: 'r', description: 'remove everything under a prefix or directory' }),
    force: Flags.boolean({ description: 'confirm the removal of multiple objects' }),
    dangerous: Flags.boolean({ description: 'confirm the removal of everything on a server' }),
    versions: Flags.boolean({ description: 'remove all versions' }),
    'non-current': Flags.boolean({ description: 'remove only noncurrent versions (requires --versions -r)' }),
    'version-id': Flags.string({ aliases: ['vid'], description: 'use this object version' }),
    rewind: Flags.string({ description: 'remove the versions that were current at this point in time' }),
    incomplete: Flags.boolean({ char: 'I', description: 'remove incomplete multipart uploads' }),
    ...dryRunFlags,
    ...statsFlags,
    stdin: Flags.boolean({ description: 'read names from standard input, one per line' }),
    bypass: Flags.boolean({ description: 'bypass governance retention' }),
  };

  protected override readonly usesEncryption = true;

  async run(): Promise<void> {
    const { flags } = this;
    const texts = await this.given(flags.stdin ? 0 : 1);
    this.#refuseContradictions();
    if (flags.recursive || flags.versions || flags.stdin)
      confirmByFlag(flags.force, `Removal requires --force flag. ${IRREVERSIBLE}`);
    const options: RemovalOptions = {
      isRecursive: flags.recursive,
      isVersions: flags.versions,
      isNonCurrent: flags['non-current'],
      isIncomplete: flags.incomplete,
      isDryRun: flags['dry-run'],
      isBypassing: flags.bypass,
      versionId: flags['version-id'],
      rewindMs: this.rewindMs(flags.rewind),
      ...this.ages(flags),
      filter: await this.nameFilter(),
      signal: this.signal,
    };
    const locations = texts.map((text) => this.#checked(text));
    const remaining = new Set(locations);
    const totals = this.startProgress({
      action: 'remove',
      noun: flags.versions ? 'version' : locations[0]?.kind === 'local' ? 'file' : 'object',
      kind: (flags.recursive || flags.versions) && !flags.stdin ? 'bulk' : 'log',
      // `remainder` returns the command that is suggested for a retry. Suggest none for --rewind without --versions,
      // because a second run would remove the next older versions. Suggest none either if every argument was removed
      // without a failure, because the command would have no target.
      remainder: (line) =>
        (flags.rewind !== undefined && !flags.versions) || remaining.size === 0
          ? undefined
          : { ...line, args: [...remaining].map(({ text }) => text) },
    });
    for (const [index, location] of locations.entries()) {
      const { failedCount } = totals;
      const countAfter = (name: string): void =>
        totals.countAhead((signal) => removalsAfter(name, locations.slice(index), { ...options, signal }));
      await this.#remove(location, options, totals, flags.stdin ? undefined : countAfter);
      if (totals.failedCount === failedCount) remaining.delete(location);
    }
    if (!flags.stdin) return;
    let isFirst = true;
    const { createInterface } = await import('node:readline');
    for await (const text of createInterface({ input: process.stdin, crlfDelay: Infinity })) {
      // Windows puts a byte order mark before the first line.
      const line = isFirst ? text.replace(/^\uFEFF/, '') : text;
      isFirst = false;
      if (line !== '') await this.#remove(this.#checked(line), options, totals);
    }
  }

  #refuseContradictions(): void {
    const { flags } = this;
    if (flags['version-id'] !== undefined && (flags.recursive || flags.versions || flags.rewind !== undefined)) {
      throw new Failure('You cannot specify --version-id with any of --versions, --rewind and --recursive flags.');
    }
    if (flags['non-current'] && !(flags.versions && flags.recursive)) {
      throw new Failure(
        'You cannot specify --non-current without --versions --recursive, please use --non-current --versions --recursive.',
      );
    }
  }

  #checked(text: string): Location {
    const { recursive, dangerous, force } = this.flags;
    return this.location(text, recursive ? 'clear' : 'remove', recursive && dangerous && force);
  }

  async #remove(
    location: Location,
    options: RemovalOptions,
    totals: TransferTotals,
    countAfter?: (name: string) => void,
  ): Promise<void> {
    const { removeLocation } = await loadTransfers();
    const isMany = options.isRecursive || options.isVersions;
    try {
      for await (const result of removeLocation(location, options)) {
        const { name, sizeBytes = 0, error } = result;
        totals.plan(sizeBytes);
        totals.settle(error === undefined ? 'done' : 'failed', sizeBytes);
        if (error === undefined) totals.movedBytes += sizeBytes;
        if (totals.itemCount === LIST_KEYS_MAX) countAfter?.(name);
        this.#report(result);
        await this.outputReady();
      }
    } catch (error) {
      this.signal.throwIfAborted();
      totals.failedCount += 1;
      const cause = withPrefixCommand(error, this.words, { ...this.commandLine, args: [] });
      this.itemFailed(`Failed to remove \`${location.text}\`${isMany ? ' recursively' : ''}.`, cause);
    }
  }

  #report(result: RemovalResult): void {
    const { name, versionId, isDeleteMarker, isDryRun, modifiedAt } = result;
    if (result.error) {
      this.itemFailed(`Failed to remove \`${name}\`.`, result.error);
      return;
    }
    const version = versionId === '' ? '' : ` (versionId=${versionId})`;
    const modified = isDryRun && versionId !== '' && modifiedAt ? ` (modTime=${formatTime(modifiedAt)})` : '';
    const verb = isDryRun ? 'DRYRUN: Removing' : isDeleteMarker ? 'Created delete marker' : 'Removed';
    this.say(
      {
        status: 'success',
        key: name,
        deleteMarker: isDeleteMarker,
        versionID: versionId,
        modTime: isDryRun && modifiedAt ? modifiedAt.toISOString() : null,
        dryRun: isDryRun,
      },
      `${verb} \`${printable(name)}\`${version}${modified}.`,
    );
  }
}

/**
 * Lists what remains to be removed, so that the progress display can show a total: the names that sort after `last` in
 * the first location, and everything in the other locations.
 */
async function* removalsAfter(
  last: string,
  locations: readonly Location[],
  options: RemovalOptions,
): AsyncGenerator<RemovalResult> {
  const { removeLocation } = await loadTransfers();
  for (const [index, location] of locations.entries())
    for await (const result of removeLocation(location, { ...options, isDryRun: true }))
      if (index > 0 || compareKeys(result.name, last) > 0) yield result;
}
