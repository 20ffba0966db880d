/**
 * The base of the commands that move data: flags, flag parsing and progress output.
 */
import { Flags, type Command } from '@oclif/core';
import { UsageError } from '../../base/index.js';
import type { Encryption } from '../../client/index.js';
import {
  chooseVersion,
  loadTransfers,
  parseCutoff,
  parseRewind,
  type CopyItem,
  type ReadChoice,
  type RemovalOptions,
  type RunOptions,
  type TransferContext,
  type TransferListener,
  type TransferTotals,
} from '../../operations/index.js';
import { MtsCommand } from '../cli/command.js';
import { encryptionFlags, encryptionFrom } from './encryption-flags.js';
import { Failure } from '../cli/failure.js';
import { printable } from '../output/printable.js';
import type { ProgressDisplay } from '../output/progress.js';
import { transferLine, transferTable, transferTotalsJson } from './transfer.js';
import { deferOptimization } from '../cli/defer-optimization.js';

/** The lines of this period are written together. */
const FLUSH_MS = 20;
const THREAD_START_MS = 120;

export const writeFlags = {
  attr: Flags.string({
    multiple: true,
    multipleNonGreedy: true,
    description: 'metadata for the new objects: "Cache-Control=max-age=90;artist=Unknown"',
  }),
  'storage-class': Flags.string({ aliases: ['sc'], description: 'storage class of the new objects' }),
  checksum: Flags.string({
    description: 'checksum algorithm for uploads: CRC64NVME, CRC32, CRC32C, SHA1, SHA256 or MD5',
  }),
  'disable-multipart': Flags.boolean({ description: 'upload each object in a single request, regardless of size' }),
  ...encryptionFlags,
};

export const ageFlags = {
  'older-than': Flags.string({ description: 'include only objects older than this duration or time, e.g. 7d10h31s' }),
  'newer-than': Flags.string({ description: 'include only objects newer than this duration or time, e.g. 7d10h31s' }),
};

/** Flags of commands that copy many objects. */
export const bulkFlags = {
  ...writeFlags,
  ...ageFlags,
  md5: Flags.boolean({ hidden: true, exclusive: ['checksum'], description: 'the same as --checksum MD5' }),
  preserve: Flags.boolean({
    char: 'a',
    description: 'store file mode, owner and timestamps with objects, and restore them on download',
  }),
  'max-workers': Flags.integer({
    min: 0,
    description: 'number of objects to transfer concurrently [default: 8 large ones, or up to 128 small ones]',
  }),
};

export const filterFlags = {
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
};

export const copyFlags = {
  ...bulkFlags,
  ...filterFlags,
  'no-overwrite': Flags.boolean({ description: 'skip sources whose target exists' }),
  recursive: Flags.boolean({ char: 'r', description: 'include everything under a directory or prefix' }),
  tags: Flags.string({
    multiple: true,
    multipleNonGreedy: true,
    description: 'tags for the new objects: "key=value&key2=value2"',
  }),
};

/** The values of those flags; a command may have only some of them. */
interface TransferFlags {
  readonly attr?: readonly string[] | undefined;
  readonly tags?: readonly string[] | undefined;
  readonly checksum?: string | undefined;
  readonly md5?: boolean | undefined;
  readonly 'storage-class'?: string | undefined;
  readonly 'disable-multipart'?: boolean;
  readonly preserve?: boolean;
  readonly 'max-workers'?: number | undefined;
  readonly 'limit-upload'?: string | undefined;
  readonly 'limit-download'?: string | undefined;
}

/** The output options of a run. */
export interface RunView {
  readonly failureText: (source: string) => string;
  /** No line per object, only the totals. */
  readonly isSummary: boolean;
  /** A mirror has more fields and always ends with the table; a copy shows it only without a progress bar. */
  readonly isMirror: boolean;
}

export abstract class TransferCommand<T extends typeof Command> extends MtsCommand<T> {
  protected override encryption(paths: readonly string[]): Encryption | undefined {
    return encryptionFrom(this.flags as Parameters<typeof encryptionFrom>[0], paths);
  }

  /** `--older-than` and `--newer-than` as points in time. */
  protected ages(flags: { readonly 'older-than'?: string | undefined; readonly 'newer-than'?: string | undefined }): {
    beforeMs: number | undefined;
    afterMs: number | undefined;
  } {
    const [older, newer] = [flags['older-than'], flags['newer-than']];
    return {
      beforeMs: older === undefined ? undefined : parseCutoff(older, '--older-than', Date.now()).getTime(),
      afterMs: newer === undefined ? undefined : parseCutoff(newer, '--newer-than', Date.now()).getTime(),
    };
  }

  /** `--include` and `--exclude`; undefined if neither is given. */
  protected async nameFilter(flags: {
    readonly include?: string[] | undefined;
    readonly exclude?: string[] | undefined;
  }): Promise<RemovalOptions['filter']> {
    const { include = [], exclude = [] } = flags;
    if (include.length + exclude.length === 0) return undefined;
    if ([...include, ...exclude].includes(''))
      throw new UsageError('A pattern of --include or --exclude is empty.', 'Check for an unset shell variable.');
    const { NameFilter } = await loadTransfers();
    return new NameFilter({ include, exclude });
  }

  protected rewindMs(text: string | undefined): number | undefined {
    return text === undefined ? undefined : parseRewind(text, Date.now()).getTime();
  }

  protected async runOptions(flags: TransferFlags, isMove: boolean): Promise<RunOptions> {
    const { parseAttributes, parseTags } = await loadTransfers();
    return {
      metadata: parseAttributes(flags.attr),
      tags: parseTags(flags.tags),
      storageClass: flags['storage-class'],
      isPreserving: flags.preserve ?? false,
      itemParallel: flags['max-workers'],
      isMove,
    };
  }

  protected async context(
    flags: TransferFlags,
    parts: Partial<Pick<TransferContext, 'partSizeBytes' | 'partParallel'>> = {},
  ): Promise<TransferContext> {
    const { parseChecksum, parseRateLimit, transferContext } = await loadTransfers();
    return transferContext(this.session.aliases.dir, this.signal, {
      isMultipartDisabled: flags['disable-multipart'] ?? false,
      checksum: parseChecksum(flags.md5 === true ? 'MD5' : flags.checksum),
      uploadLimit: parseRateLimit(flags['limit-upload'], '--limit-upload'),
      downloadLimit: parseRateLimit(flags['limit-download'], '--limit-download'),
      ...parts,
    });
  }

  /** Returns the function that passes the content of one argument of `cat` or `head` to `write`. */
  protected async reader(
    flags: TransferFlags & { readonly rewind?: string | undefined; readonly 'version-id'?: string | undefined },
    choice: ReadChoice = {},
  ): Promise<(argument: string, write: (chunk: Uint8Array) => Promise<void>) => Promise<void>> {
    const { copyToStream } = await loadTransfers();
    const context = await this.context(flags);
    const rewindTo = flags.rewind === undefined ? undefined : parseRewind(flags.rewind, Date.now());
    const version = { rewindTo, versionId: flags['version-id'], signal: this.signal };
    return async (argument, write) => {
      try {
        const location = argument === '-' ? undefined : this.location(argument);
        const versionId = location?.kind === 'remote' ? await chooseVersion(location, version) : undefined;
        await copyToStream(location, { ...choice, versionId }, write, context);
      } catch (error) {
        throw new Failure(`Unable to read from \`${argument}\`.`, error);
      }
    };
  }

  /** Lets `task` finish its clean-up after Ctrl-C before the process ends. */
  protected async untilDone<R>(task: Promise<R>): Promise<R> {
    const forget = this.onInterrupt(() =>
      task.then(
        () => undefined,
        () => undefined,
      ),
    );
    try {
      return await task;
    } finally {
      forget();
    }
  }

  /** Copies the items and shows progress. `cp`, `mv`, `put` and `get` each add only a plan. */
  protected async copyAll(
    items: AsyncIterable<CopyItem>,
    options: RunOptions,
    context: TransferContext,
    view: RunView,
  ): Promise<void> {
    const { runTransfers, ServerUnreachable, untilUnreachable } = await loadTransfers();
    const display = await this.openDisplay(view);
    let totals: TransferTotals;
    try {
      totals = await this.untilDone(runTransfers(items, options, context, untilUnreachable(display.listener)));
    } catch (error) {
      if (error instanceof ServerUnreachable) throw error;
      throw new Failure('Unable to prepare URL for copying.', error);
    } finally {
      display.close();
    }
    display.summarize(totals);
  }

  /** The lines, progress bar and totals of a run, as the flags and the terminal require. */
  protected async openDisplay(view: RunView): Promise<{
    listener: TransferListener;
    close(): void;
    summarize(totals: TransferTotals): void;
  }> {
    const { ownStream, locationName, sourceName } = await loadTransfers();
    const startMs = performance.now();
    const hasBar = this.terminal.isTty && !this.flags.quiet && !this.flags.json;
    const bar = hasBar ? await openProgress() : undefined;
    let caption = '';
    let isDataOnStdout = false;
    let flushing: NodeJS.Timeout | undefined;
    const flush = (): void => {
      flushing = undefined;
      this.flushOutput();
    };
    const show = (totals: TransferTotals): void => bar?.update({ caption, ...totals });
    return {
      listener: {
        onStart: (item, totals) => {
          const [source, target] = [sourceName(item.source), locationName(item.target)];
          deferOptimization(THREAD_START_MS);
          if (hasBar) caption = printable(source);
          show(totals);
          isDataOnStdout ||= item.target.kind === 'local' && ownStream(item.target.text) === process.stdout;
          if (hasBar || view.isSummary || isDataOnStdout) return;
          this.say(
            {
              status: 'success',
              source,
              target,
              size: item.sizeBytes ?? 0,
              totalCount: totals.itemCount,
              ...(view.isMirror ? { totalSize: totals.sizeBytes, eventTime: '', eventType: '' } : { totalSize: 0 }),
            },
            transferLine(source, target),
          );
          flushing ??= setTimeout(flush, FLUSH_MS).unref();
        },
        onBytes: show,
        onFailed: (item, error) => this.notCopied(view.failureText(sourceName(item.source)), error),
      },
      close: () => bar?.close(),
      summarize: (totals) => {
        if (isDataOnStdout) return;
        const summary = { ...totals, elapsedMs: performance.now() - startMs };
        if (this.flags.json) this.say(transferTotalsJson(summary), undefined);
        else if (!hasBar || view.isMirror) this.print(transferTable(summary));
      },
    };
  }

  /** Reports a problem without failing the command. */
  protected mention(what: string, cause?: unknown): void {
    const exitCode = process.exitCode;
    this.itemFailed(what, cause);
    process.exitCode = exitCode;
  }

  /** Pipes, sockets and dangling symlinks are skipped; any other item that could not be copied is a failure. */
  protected notCopied(what: string, error: unknown): void {
    if (error instanceof Error && error.name === 'NoFile') this.mention('Skipped.', error);
    else this.itemFailed(what, error);
  }

  /** Moving something into itself would remove it. */
  protected refuseNesting(source: string, target: string): void {
    const [from, to] = [`${source.replace(/\/+$/, '')}/`, `${target.replace(/\/+$/, '')}/`];
    if (from.startsWith(to) || to.startsWith(from)) {
      throw new UsageError(`The source ${source} and destination ${target} cannot be subdirectories of each other`);
    }
  }
}

/** Loaded only for interactive use. */
async function openProgress(): Promise<ProgressDisplay> {
  const progress = await import('../output/progress.js');
  return new progress.ProgressDisplay(process.stdout);
}
