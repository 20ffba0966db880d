/** What the commands that transfer data share: flags, their parsing, and the output for each copied file. */
import { Flags } from '@oclif/core';
import { isErrno, monotonicMs } from '../../../shared/base/index.js';
import { isTransient, RETRY_DEFAULT } from '../../../shared/client/index.js';
import {
  chooseVersion,
  loadTransfers,
  parseRewind,
  refuseAmbiguousPreset,
  saveRetryFile,
  type CopyRun,
  type ReadChoice,
  type RunOptions,
  type TransferContext,
  type TransferListener,
  type TransferTotals,
} from '../../operations/index.js';
import { limitYoungGeneration, standardOutput } from '../../../shared/platform/index.js';
import { printable, transferLine, transferTable, transferTotalsJson } from '../../views/index.js';
import { statsFlags, type ProgressCommand } from '../progress/progress-command.js';
import { encryptionFlags } from './encryption-flags.js';
import { Failure } from '../command/failure.js';
import { dryRunFlags, filterFlags, sizeFlags, treeFlags, walkFlags } from './object-flags.js';
import { withPrefixCommand } from './prefix-hint.js';
import type { ObjectCommand } from './object-command.js';

/** The output lines of the copies that start within this time are written together, to save system calls. */
const FLUSH_MS = 20;
/**
 * A transfer that runs for this long limits the size of V8's young generation, to save memory. A shorter transfer uses
 * little memory anyway, and is spared the time that setting the limit takes.
 */
const LIMIT_HEAP_AFTER_MS = 500;

const AFTER_FAILURE =
  'A failed copy leaves its source, and no partial file or object under the name of its target. Run the same command ' +
  'again: after an outage, a large file resumes from its incomplete upload or its hidden .part.mts file.';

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
  ...walkFlags,
  ...sizeFlags,
  ...treeFlags,
  ...dryRunFlags,
  ...statsFlags,
  md5: Flags.boolean({ hidden: true, exclusive: ['checksum'], description: 'the same as --checksum MD5' }),
  preserve: Flags.boolean({
    char: 'a',
    description:
      'keep the owner, mode and times of files and directories, and the lock, storage class, encryption and checksum of objects',
  }),
  'metadata-files': Flags.boolean({
    description:
      'save the content type, metadata and tags of downloads in .mts-metadata/, from which uploads restore them',
  }),
  update: Flags.boolean({
    char: 'u',
    exclusive: ['no-overwrite'],
    description: 'overwrite only targets that are older than their source',
  }),
  'max-workers': Flags.integer({
    min: 0,
    description: 'number of objects to transfer concurrently [default: 10 large ones, or up to 128 small ones]',
  }),
};

export const copyFlags = {
  ...bulkFlags,
  'no-overwrite': Flags.boolean({
    description:
      'skip sources whose target exists; on a server without conditional writes, a target that appears meanwhile is overwritten',
  }),
  recursive: Flags.boolean({ char: 'r', description: 'include everything under a directory or prefix' }),
  tags: Flags.string({
    multiple: true,
    multipleNonGreedy: true,
    description: 'tags for the new objects: "key=value&key2=value2"',
  }),
};

/** The values of the flags above and of the global rate limits. A command may have only some of them. */
interface TransferFlags {
  readonly attr?: readonly string[] | undefined;
  readonly tags?: readonly string[] | undefined;
  readonly checksum?: string | undefined;
  readonly md5?: boolean | undefined;
  readonly 'storage-class'?: string | undefined;
  readonly 'disable-multipart'?: boolean;
  readonly preserve?: boolean;
  readonly 'metadata-files'?: boolean;
  readonly update?: boolean;
  readonly 'max-workers'?: number | undefined;
  readonly 'limit-upload'?: string | undefined;
  readonly 'limit-download'?: string | undefined;
}

interface LineOptions {
  readonly verb: 'copy' | 'move' | 'download' | 'upload';
  /** True to print no line for each copied object. */
  readonly isSilent: boolean;
  /** True for `mirror`, whose JSON lines have additional fields. */
  readonly isMirror: boolean;
}

export async function runOptions(command: ProgressCommand, flags: TransferFlags, isMove: boolean): Promise<RunOptions> {
  const { DryRun, parseAttributes, parseTags } = await loadTransfers();
  return {
    metadata: parseAttributes(flags.attr),
    tags: parseTags(flags.tags),
    storageClass: flags['storage-class'],
    isPreserving: flags.preserve ?? false,
    writesMetadataFiles: flags['metadata-files'],
    keepsNewer: flags.update,
    itemParallel: flags['max-workers'],
    isMove,
    dryRun: command.isDryRun ? new DryRun(command.signal) : undefined,
  };
}

export async function contextOf(
  command: ObjectCommand,
  flags: TransferFlags,
  parts: Partial<Pick<TransferContext, 'partSizeBytes' | 'partParallel'>> = {},
): Promise<TransferContext> {
  const { parseChecksum, parseRateLimit, transferContext } = await loadTransfers();
  const { attempts = RETRY_DEFAULT.attempts, onRetry } = command.connectionOptions();
  return transferContext(command.session.aliases.dir, command.signal, {
    isMultipartDisabled: flags['disable-multipart'] ?? false,
    checksum: parseChecksum(flags.md5 === true ? 'MD5' : flags.checksum),
    uploadLimit: parseRateLimit(flags['limit-upload'], '--limit-upload'),
    downloadLimit: parseRateLimit(flags['limit-download'], '--limit-download'),
    retry: { ...RETRY_DEFAULT, attempts, onRetry },
    onLoss: (property, name, reason) =>
      command.warnOnce(
        `The copy \`${printable(name)}\` does not keep the ${property}: ${reason}. Further cases are not reported.`,
        property,
      ),
    ...parts,
  });
}

/** Returns the function that passes the content of one argument of `cat` or `head` to `write`. */
export async function contentReader(
  command: ObjectCommand,
  flags: TransferFlags & { readonly rewind?: string | undefined; readonly 'version-id'?: string | undefined },
  choice: ReadChoice = {},
): Promise<(argument: string, write: (chunk: Uint8Array) => Promise<void>) => Promise<void>> {
  const { copyToStream } = await loadTransfers();
  const context = await contextOf(command, flags);
  const rewindTo = flags.rewind === undefined ? undefined : parseRewind(flags.rewind, Date.now());
  const version = { rewindTo, versionId: flags['version-id'], signal: command.signal };
  return async (argument, write) => {
    try {
      const location = argument === '-' ? undefined : command.location(argument);
      if (location?.kind === 'remote') refuseAmbiguousPreset(location);
      const versionId = location?.kind === 'remote' ? await chooseVersion(location, version) : undefined;
      await copyToStream(location, { ...choice, versionId }, write, context);
    } catch (error) {
      throw new Failure(`Unable to read from \`${argument}\`.`, error);
    }
  };
}

/** Lets `task` finish its clean-up after Ctrl-C before the process ends. */
export async function untilDone<R>(command: ProgressCommand, task: Promise<R>): Promise<R> {
  const forget = command.onInterrupt(() =>
    task.then(
      () => undefined,
      () => undefined,
    ),
  );
  const limiting = setTimeout(limitYoungGeneration, LIMIT_HEAP_AFTER_MS).unref();
  try {
    return await task;
  } finally {
    clearTimeout(limiting);
    forget();
  }
}

/** Runs the copies and shows their progress. */
export async function copyAll(
  command: ProgressCommand,
  verb: LineOptions['verb'],
  copies: CopyRun,
  options: RunOptions,
  context: TransferContext,
): Promise<void> {
  const { ownStream, ServerUnreachable } = await loadTransfers();
  const { target } = copies;
  const isDataOnStdout = target.kind === 'local' && ownStream(target.text) === standardOutput() && !command.isDryRun;
  const listener = await copyListener(command, { verb, isSilent: isDataOnStdout, isMirror: false });
  const startMs = monotonicMs();
  const totals: TransferTotals = command.startProgress({
    action: options.isMove ? 'move' : 'copy',
    noun: 'file',
    kind: isDataOnStdout ? 'log' : copies.isBulk ? 'bulk' : 'single',
    remainder: ({ flags }) => {
      const sources = copies.remainingSources;
      if (sources.length === 0) return undefined;
      const args = [...sources, target].map(({ text }) => text);
      // `remainder` builds the command line that is suggested for retrying after a failure or Ctrl-C. Give it a list of
      // the remaining names, so that it does not copy the finished files again. No list is needed if nothing was
      // copied, or for a move, whose finished files are gone from the source.
      const names = options.isMove || totals.doneCount === 0 ? undefined : copies.remainingNames;
      const list = names && saveRetryFile(command.session.aliases.dir, names.map((name) => `/${name}\0`).join(''));
      if (list === undefined) return { flags, args };
      return {
        flags: [...flags.filter(({ name }) => !(name in filterFlags)), { name: 'files-from0', value: list }],
        args,
      };
    },
  });
  try {
    await untilDone(command, copies.run(options, context, listener, totals));
  } catch (error) {
    if (error instanceof ServerUnreachable) throw error;
    const line = { ...command.commandLine, args: [target.text] };
    throw new Failure('Unable to prepare URL for copying.', withPrefixCommand(error, command.words, line));
  }
  if (!isDataOnStdout) printTotals(command, totals, startMs);
}

/** Prints a line for each copy, unless the progress display replaces them. */
export async function copyListener(
  command: ProgressCommand,
  { verb, isSilent, isMirror }: LineOptions,
): Promise<TransferListener> {
  const { locationName, sourceName } = await loadTransfers();
  const { isDryRun } = command;
  const hasLines = !isSilent && (isDryRun || !command.isInteractive);
  let flushing: NodeJS.Timeout | undefined;
  const flush = (): void => {
    flushing = undefined;
    command.flushOutput();
  };
  return {
    onStart: (item, planned) => {
      if (!hasLines) return;
      flushing ??= setTimeout(flush, FLUSH_MS).unref();
      const [source, target, size] = [sourceName(item.source), locationName(item.target), item.sizeBytes ?? 0];
      if (isDryRun) return sayPlanned(command, source, target, size);
      command.say(
        {
          status: 'success',
          source,
          target,
          size,
          totalCount: planned.itemCount,
          ...(isMirror ? { totalSize: planned.sizeBytes, eventTime: '', eventType: '' } : { totalSize: 0 }),
        },
        transferLine(source, target),
      );
    },
    onFailed: (item, error) => {
      notCopied(command, `Failed to ${verb} \`${sourceName(item.source)}\`.`, error);
      if (!isSilent && (isTransient(error) || isErrno(error, 'ENOSPC', 'EDQUOT'))) command.warnOnce(AFTER_FAILURE);
    },
  };
}

/** Prints one transfer that a dry run would make. */
export function sayPlanned(
  command: ProgressCommand,
  source: string,
  target: string,
  size: number,
  line = transferLine(source, target),
): void {
  command.say({ status: 'success', source, target, size, dryRun: true }, `DRYRUN: ${line}`);
}

/** Prints the totals as mc's table or JSON object. On a terminal, ProgressCommand prints its summary instead. */
export function printTotals(
  command: ProgressCommand,
  { sizeBytes, movedBytes }: TransferTotals,
  startMs: number,
): void {
  const summary = { sizeBytes, movedBytes, elapsedMs: monotonicMs() - startMs };
  if (command.flags.json) command.document(transferTotalsJson(summary));
  else if (!command.isInteractive) command.print(transferTable(summary));
}

/** Pipes, sockets and dangling symlinks are skipped; any other item that could not be copied is a failure. */
export function notCopied(command: ProgressCommand, what: string, error: unknown): void {
  if (error instanceof Error && error.name === 'NoFile') command.mention('Skipped.', error);
  else command.itemFailed(what, error);
}
