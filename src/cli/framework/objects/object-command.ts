/** The base of the commands on objects and files: filters, dry runs, retries and timeouts. */
import type { Command } from '@oclif/core';
import { plural, UsageError } from '../../../shared/base/index.js';
import type { S3Options } from '../../../shared/client/index.js';
import { loadFilters, type NameList, type Selection } from '../../operations/index.js';
import { MtsCommand, type FlagValues } from '../command/command.js';
import { EXIT } from '../command/exit-codes.js';
import { parseIntervalMs } from '../command/interval.js';
import { printable } from '../output/printable.js';
import { formatPreciseSize } from '../output/size.js';
import type { dryRunFlags, walkFlags } from './object-flags.js';

const RULE_FLAGS = ['exclude-from', 'filter', 'filter-from'] as const;
const LIST_FLAGS = ['files-from', 'files-from-raw', 'files-from0'] as const;

/** A command may have only some of them. */
type SharedFlags = Partial<FlagValues<typeof walkFlags & typeof dryRunFlags> & { recursive: boolean; stdin: boolean }>;

export abstract class ObjectCommand<T extends typeof Command> extends MtsCommand<T> {
  /** A filter that looks like a mistake is an error if it would remove everything, or back up nothing. */
  protected readonly filterUse: 'look' | 'copy' | 'remove' = 'look';
  /** The content of the filter files that were pipes. */
  protected readonly pipedInput = new Map<string, Uint8Array>();
  #rules: Promise<Selection | undefined> | undefined;
  #names: NameList | undefined;
  readonly #planned = { count: 0, sizeBytes: 0 };

  get #flags(): SharedFlags {
    return this.flags as SharedFlags;
  }

  protected get isDryRun(): boolean {
    return this.#flags['dry-run'] === true;
  }

  protected override connectionOptions(): S3Options {
    const { retries, timeout, contimeout } = this.#flags;
    const timeoutMs = parseIntervalMs(timeout, '--timeout');
    return {
      idleTimeoutMs: timeoutMs,
      slowTimeoutMs: timeoutMs,
      connectTimeoutMs: parseIntervalMs(contimeout, '--contimeout'),
      attempts: retries,
      // A stated number of attempts replaces the default wait.
      ...(retries !== undefined && !process.env['MTS_OUTAGE_SECONDS'] && { outage: undefined }),
    };
  }

  /** All filter flags together; undefined if there are none. */
  protected async nameFilter(): Promise<Selection | undefined> {
    const { include = [], exclude = [] } = this.#flags;
    if ([...include, ...exclude].includes(''))
      throw new UsageError('A pattern of --include or --exclude is empty.', 'Check for an unset shell variable.');
    const rules = await this.nameRules();
    if (include.length + exclude.length === 0) return rules;
    return new (await loadFilters()).NameFilter({ include, exclude, rules });
  }

  /** Like `nameFilter`, for a command that walks a tree only with --recursive. */
  protected async recursiveFilter(): Promise<Selection | undefined> {
    const filter = await this.nameFilter();
    if (filter !== undefined && this.#flags.recursive !== true) throw new UsageError('Filters require --recursive.');
    return filter;
  }

  /** The filter flags other than --include and --exclude. */
  protected nameRules(): Promise<Selection | undefined> {
    return (this.#rules ??= this.#readRules());
  }

  async #readRules(): Promise<Selection | undefined> {
    const flags = this.#flags;
    for (const text of flags.exclude ?? [])
      if (text.endsWith('/'))
        this.#warn(`--exclude '${text}' does not exclude the directory's contents; '${text}*' does.`);
    const [rule, list, pattern] = [RULE_FLAGS, LIST_FLAGS, ['include', 'exclude'] as const].map((names) =>
      names.find((name) => flags[name] !== undefined),
    );
    if (rule === undefined && list === undefined) return undefined;
    if (list !== undefined && (rule ?? pattern) !== undefined)
      throw new UsageError(`--${list} cannot be combined with --${rule ?? pattern}.`, 'Filter the list itself.');
    if (pattern === 'include')
      throw new UsageError(
        `--include cannot be combined with --${rule}, because their order would be ambiguous.`,
        "Use --filter '+ PATTERN', and --filter '- **' as the last rule.",
      );
    const values = [...RULE_FLAGS, ...LIST_FLAGS].flatMap((name) => flags[name] ?? []);
    if (values.includes('')) throw new UsageError('A filter flag is empty.', 'Check for an unset shell variable.');
    if (values.filter((file) => file === '-' || file === '/dev/stdin').length > (flags.stdin === true ? 0 : 1))
      throw new UsageError('Only one flag can read standard input.');
    const { readNames, readRules } = await loadFilters();
    if (list !== undefined) return (this.#names = await readNames(flags, this.pipedInput));
    const rules = await readRules(flags, this.pipedInput);
    if (rules.isOnlyIncluding) {
      const message = "Rules with only `+` select everything. To exclude the rest, add the rule '- **'.";
      if (this.filterUse === 'remove') throw new UsageError(message);
      this.#warn(message);
    }
    return rules;
  }

  /** Reports one change of a dry run. @param action such as "Removing" */
  protected sayWouldChange(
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

  /** As in rclone, missing names are no failure, unless a copy finds none, as with a list of absolute paths. */
  #reportUnmatchedNames(): void {
    const names = this.#names?.unmatched() ?? [];
    if (names.length === 0) return;
    const message =
      `${plural(names.length, 'listed name')} matched no file, such as \`${names[0]}\`. ` +
      'Names are relative to the source, and a directory does not stand for its contents.';
    if (this.filterUse === 'copy' && this.#names?.hasMatch === false) this.itemFailed(message);
    else this.#warn(message);
  }

  #warn(message: string): void {
    this.note({ type: 'warning', message }, `mts: <WARN> ${message}`);
  }
}
