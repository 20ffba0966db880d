/** The base of the commands on objects and files: filters, dry runs, retries and timeouts. */
import type { Command } from '@oclif/core';
import { plural, UsageError } from '../../../shared/base/index.js';
import type { Encryption, S3Options } from '../../../shared/client/index.js';
import {
  loadFilters,
  type Location,
  type LocationUse,
  type NameList,
  type NamePatterns,
  type Selection,
  type SelectionUse,
} from '../../operations/index.js';
import { MtsCommand, type FlagValues } from '../command/command.js';
import { EXIT } from '../command/exit-codes.js';
import { parseIntervalMs } from '../command/interval.js';
import { formatPreciseSize, printable } from '../../views/index.js';
import { filterFlags, sizeFlags, type dryRunFlags, type walkFlags } from './object-flags.js';
import { encryptionFrom } from './encryption-flags.js';

/** The flags that this class reads. All are optional, because each command declares only some of them. */
type SharedFlags = Partial<
  FlagValues<typeof walkFlags & typeof dryRunFlags> & { recursive: boolean; stdin: boolean; links: boolean }
>;

export abstract class ObjectCommand<T extends typeof Command = typeof Command> extends MtsCommand<T> {
  /**
   * What the command does with the selected objects. The default, `remove`, gets the strictest checks of the filters.
   */
  protected filterUse: SelectionUse = 'remove';
  /** True if requests use the keys of the encryption flags and of the MC_ENC_* variables. */
  protected readonly usesEncryption: boolean = false;
  /**
   * The content of each filter file that was a pipe, such as `--files-from -`. A pipe can be read only once, and the
   * content is needed again for the retry command line that is suggested after a failure.
   */
  protected readonly pipedInput = new Map<string, Uint8Array>();
  #patterns: Promise<NamePatterns | undefined> | undefined;
  #names: NameList | undefined;
  readonly #warned = new Set<string>();
  readonly #planned = { count: 0, sizeBytes: 0 };

  get #flags(): SharedFlags {
    return this.flags as SharedFlags;
  }

  get isDryRun(): boolean {
    return this.#flags['dry-run'] === true;
  }

  override connectionOptions(): S3Options {
    const { retries, timeout, contimeout } = this.#flags;
    const timeoutMs = parseIntervalMs(timeout, '--timeout');
    return {
      idleTimeoutMs: timeoutMs,
      slowTimeoutMs: timeoutMs,
      connectTimeoutMs: parseIntervalMs(contimeout, '--contimeout'),
      attempts: retries,
      // With --retries, stop after that many attempts instead of waiting out an outage, unless MTS_OUTAGE_SECONDS asks
      // for the wait.
      ...(retries !== undefined && !process.env['MTS_OUTAGE_SECONDS'] && { outage: undefined }),
    };
  }

  protected override encryption(paths: readonly string[]): Encryption | undefined {
    return this.usesEncryption ? encryptionFrom(this.flags as Parameters<typeof encryptionFrom>[0], paths) : undefined;
  }

  /** All filter flags together; undefined if there are none. */
  async nameFilter(): Promise<Selection | undefined> {
    const patterns = await this.namePatterns();
    const reported = new Set<string>();
    const onSpared = (name: string, reason: Error & { readonly pattern: string }): void => {
      if (!reported.has(reason.pattern)) this.itemFailed(`Skipped \`${name}\` and any similar name.`, reason);
      reported.add(reason.pattern);
    };
    return (
      patterns && new (await loadFilters()).NameFilter(patterns, this.filterUse === 'remove' ? onSpared : undefined)
    );
  }

  /** Like `nameFilter`, for a command that walks a tree only with --recursive. */
  async recursiveFilter(): Promise<Selection | undefined> {
    const filter = await this.nameFilter();
    if (filter !== undefined && this.#flags.recursive !== true) throw new UsageError('Filters require --recursive.');
    return filter;
  }

  protected namePatterns(): Promise<NamePatterns | undefined> {
    return (this.#patterns ??= this.#readPatterns());
  }

  async #readPatterns(): Promise<NamePatterns | undefined> {
    const { flags, args: paths } = this.commandLine;
    if (!flags.some(({ name }) => name in filterFlags || name in sizeFlags)) return undefined;
    const filters = await loadFilters();
    const patterns = await filters.readSelection(this.#flags, {
      use: this.filterUse,
      given: flags.map(({ name, value }) => ({ flag: name, input: String(value) })),
      paths,
      piped: this.pipedInput,
    });
    if (patterns.rules instanceof filters.NameList) this.#names = patterns.rules;
    return patterns;
  }

  override location(text: string, use?: LocationUse, isDangerous?: boolean): Location {
    const location = super.location(text, use, isDangerous);
    return location.kind === 'local' && this.#flags.links === true ? { ...location, keepsLinks: true } : location;
  }

  /** Reports one change of a dry run. @param action such as "Removing" */
  sayWouldChange(
    action: string,
    key: string,
    { versionId = '', sizeBytes }: { readonly versionId?: string | undefined; readonly sizeBytes?: number } = {},
  ): void {
    this.countChange(sizeBytes);
    this.say(
      { status: 'success', key, versionID: versionId, size: sizeBytes, dryRun: true },
      `DRYRUN: ${action} \`${printable(key)}\`${versionId === '' ? '' : ` (versionId=${versionId})`}.`,
    );
  }

  protected countChange(sizeBytes = 0): void {
    this.#planned.count += 1;
    this.#planned.sizeBytes += sizeBytes;
  }

  protected override conclude(exitCode: number): void {
    if (exitCode === this.failureCode || (this.filterUse === 'look' && this.lineCount === 0)) this.#explainWildcard();
    if (exitCode !== EXIT.ok) return this.summarize(exitCode);
    this.#reportUnmatchedNames();
    this.summarize(Number(process.exitCode ?? EXIT.ok));
  }

  protected summarize(exitCode: number): void {
    const { count, sizeBytes } = this.#planned;
    if (exitCode !== EXIT.ok && count === 0) return;
    const size = sizeBytes > 0 ? ` (${formatPreciseSize(sizeBytes)})` : '';
    if (this.isDryRun)
      this.note(
        { type: 'summary', changes: count, total: sizeBytes, dryRun: true },
        `Dry run: ${plural(count, 'change')}${size}. Nothing was changed.`,
      );
  }

  #explainWildcard(): void {
    // The flags are undefined if they could not be parsed.
    const text = this.flags && this.commandLine.args.find((each) => each.includes('*') && each.includes('/'));
    const [, folder, pattern] = /^([^*]*\/)(.*)$/s.exec(text ?? '') ?? [];
    if (folder !== undefined && 'include' in this.ctor.flags)
      this.warnOnce(
        `\`*\` is not a wildcard in an argument. To select by pattern, specify \`${folder}\` with --include '${pattern}'.`,
      );
  }

  /** True if the command fails when no name in a --files-from list matches a file. */
  protected get needsListedName(): boolean {
    return ['copy', 'sync'].includes(this.filterUse);
  }

  /**
   * Warns of the names in `--files-from` that matched nothing. As in rclone, unmatched names do not fail the command.
   * The exception is a copy or mirror in which no name matched at all, as happens with a list of absolute paths.
   */
  #reportUnmatchedNames(): void {
    const names = this.#names?.unmatched() ?? [];
    if (names.length === 0) return;
    const message =
      `${plural(names.length, 'listed name')} matched no file, such as \`${names[0]}\`. ` +
      'Names are relative to the source, and a directory does not stand for its contents.';
    if (this.needsListedName && this.#names?.hasMatch === false) this.itemFailed(message);
    else this.warnOnce(message);
  }

  /** Prints a warning, unless one with the same `topic` has already been printed. */
  warnOnce(message: string, topic = message): void {
    if (this.#warned.has(topic)) return;
    this.#warned.add(topic);
    this.note({ type: 'warning', message }, `mts: <WARN> ${message}`);
  }
}
