/** The base of the commands that show their progress and end with a summary. */
import { Flags, type Command } from '@oclif/core';
import { getOrInsert, monotonicMs } from '../../../shared/base/index.js';
import { isTransient, type S3Options } from '../../../shared/client/index.js';
import { parseCutoff, parseRewind, saveRetryFile, TransferTotals } from '../../operations/index.js';
import { commandText, type CommandLine } from '../command/command-line.js';
import { EXIT } from '../command/exit-codes.js';
import { Failure, failureSentence } from '../command/failure.js';
import { parseIntervalMs } from '../command/interval.js';
import { ObjectCommand } from '../objects/object-command.js';
import {
  countsObject,
  loadProgressDisplay,
  NO_COLOURS,
  statsLine,
  statsObject,
  StatusMeter,
  summaryText,
  type Ending,
  type ProgressDisplay,
  type Run,
} from '../../views/index.js';
import { Repeats } from './repeats.js';

/** The progress display opens after this delay, so a command that ends sooner never loads it. */
const DISPLAY_AFTER_MS = 200;
const REPEATED_ERRORS_MAX = 5;

export const statsFlags = {
  stats: Flags.string({
    helpValue: 'INTERVAL',
    description: 'log the progress to standard error at this interval, e.g. 30s, and a summary at the end',
  }),
};

interface RunOptions extends Pick<Run, 'action' | 'noun'> {
  /**
   * `bulk` works on many items, and gets a summary. `single` has one item, so a failure needs no summary beside its
   * error. `summarized` prints a summary of its own. `log` prints a line for each event, and has no progress display.
   */
  readonly kind: 'bulk' | 'single' | 'summarized' | 'log';
  /**
   * Turns the command line into the retry command, which does only the work that is left. Returns undefined if no retry
   * should be suggested.
   */
  readonly remainder?: (line: CommandLine) => CommandLine | undefined;
}

export abstract class ProgressCommand<T extends typeof Command = typeof Command> extends ObjectCommand<T> {
  #run: (Run & RunOptions) | undefined;
  #display: ProgressDisplay | undefined;
  #displayTimer: NodeJS.Timeout | undefined;
  #statsTimer: NodeJS.Timeout | undefined;
  /** The first few error messages, and how many result lines had been printed when the first error occurred. */
  #errors: { readonly lineCount: number; readonly sentences: string[] } | undefined;

  readonly #repeats = new Repeats();
  /** True if at least one failure may be temporary. */
  #maySucceedLater = false;

  /** The points in time that --older-than, --newer-than and --rewind meant when they were first read, by flag. */
  readonly #times = new Map<string, Date>();

  /** True if a person is watching standard output. */
  get isInteractive(): boolean {
    return this.terminal.isTty && !this.flags.quiet && !this.flags.json;
  }

  /** Returns the counters for the command to update. They are shown as its progress until the command ends. */
  startProgress(options: RunOptions): TransferTotals {
    const { isDryRun } = this;
    const statsMs = parseIntervalMs((this.flags as { stats?: string }).stats, '--stats') ?? 0;
    const hasDisplay = this.isInteractive && !isDryRun && options.kind !== 'log' && process.env['TERM'] !== 'dumb';
    const totals = new TransferTotals(!isDryRun && (hasDisplay || statsMs > 0));
    const run = (this.#run = { ...options, isDryRun, totals, startMs: monotonicMs(), retryCount: 0 });
    if (hasDisplay) this.#displayTimer = setTimeout(() => void this.#openDisplay(), DISPLAY_AFTER_MS).unref();
    if (statsMs > 0) {
      const meter = new StatusMeter(run);
      this.#statsTimer = setInterval(() => {
        const [status, now] = [meter.measure(monotonicMs()), new Date()];
        this.note(statsObject(status, now), statsLine(status, now));
      }, statsMs).unref();
    }
    return totals;
  }

  /** The command line with the durations as they were typed. */
  protected get typedLine(): CommandLine {
    return super.commandLine;
  }

  /**
   * The command line with durations such as `7d` replaced by absolute times, so that a later retry selects the same
   * files.
   */
  override get commandLine(): CommandLine {
    const { flags, args } = super.commandLine;
    return { flags: flags.map(({ name, value }) => ({ name, value: this.#times.get(name)?.toJSON() ?? value })), args };
  }

  #timeMs(flag: string, text: string | undefined): number | undefined {
    if (text === undefined) return undefined;
    const parse = (): Date =>
      flag === 'rewind' ? parseRewind(text, Date.now()) : parseCutoff(text, `--${flag}`, Date.now());
    return getOrInsert(this.#times, flag, parse).getTime();
  }

  /** `--older-than` and `--newer-than` as points in time. */
  protected ages(flags: { readonly 'older-than'?: string | undefined; readonly 'newer-than'?: string | undefined }): {
    beforeMs: number | undefined;
    afterMs: number | undefined;
  } {
    return {
      beforeMs: this.#timeMs('older-than', flags['older-than']),
      afterMs: this.#timeMs('newer-than', flags['newer-than']),
    };
  }

  protected rewindMs(text: string | undefined): number | undefined {
    return this.#timeMs('rewind', text);
  }

  override connectionOptions(): S3Options {
    return { ...super.connectionOptions(), onRetry: (error) => this.#retried(error) };
  }

  #retried(error: Error): void {
    if (this.#run === undefined) return;
    this.#run.retryCount += 1;
    this.#run.lastRetry = { atMs: monotonicMs(), error };
  }

  override itemFailed(what: string, cause?: unknown): void {
    this.#maySucceedLater ||= isPassing(cause);
    if (this.flags.json || this.#repeats.admits('ERROR', cause ?? new Error(what))) super.itemFailed(what, cause);
    this.rememberError(failureSentence(new Failure(what, cause)));
  }

  /** Keeps the first few errors. The summary repeats them if later result lines have pushed them off the screen. */
  protected rememberError(sentence: string): void {
    const { sentences } = (this.#errors ??= { lineCount: this.lineCount, sentences: [] });
    if (sentences.length < REPEATED_ERRORS_MAX) sentences.push(sentence);
  }

  /** Reports a problem without failing the command. */
  mention(what: string, cause?: unknown): void {
    if (this.flags.json || this.#repeats.admits('WARN', cause)) this.warnOf(failureSentence(new Failure(what, cause)));
  }

  /** Prints how many equal errors and warnings were left out since the last call. */
  protected reportRepeats(): void {
    for (const line of this.#repeats.take()) this.note({}, line);
  }

  protected override catch(error: Error): Promise<void> {
    this.#maySucceedLater ||= isPassing(error);
    return super.catch(error);
  }

  protected override summarize(exitCode: number): void {
    this.reportRepeats();
    if (this.#run === undefined) return super.summarize(exitCode);
    clearTimeout(this.#displayTimer);
    clearInterval(this.#statsTimer);
    this.#display?.close();
    this.#run.totals.endPlan();
    if (exitCode !== EXIT.brokenPipe)
      this.#printSummary(
        this.#run,
        exitCode === EXIT.ok ? 'Done' : exitCode === EXIT.failed ? 'Incomplete' : 'Interrupted',
      );
    this.#run = undefined;
  }

  async #openDisplay(): Promise<void> {
    const { ProgressDisplay } = await loadProgressDisplay();
    if (this.#run === undefined || this.signal.aborted) return;
    this.#display = new ProgressDisplay(this.#run, this.paint);
    this.signal.addEventListener('abort', () => {
      this.#display?.close();
      this.print('Stopping...');
    });
  }

  /**
   * Scripts parse standard output, and cron mails standard error. So unless its output goes to a terminal, a successful
   * run prints a summary only with --stats or as a dry run.
   */
  #printSummary(run: Run & RunOptions, ending: Ending): void {
    const { kind, totals, remainder = (line: CommandLine) => line } = run;
    const isOnScreen = this.isInteractive && kind !== 'log';
    const isRequested = run.isDryRun || this.#statsTimer !== undefined;
    const isNotable = (ending !== 'Done' || process.stderr.isTTY === true) && kind === 'bulk';
    if (!isOnScreen && !isRequested && (!isNotable || this.flags.json || this.flags.quiet)) return;
    // Print no summary for a run that failed before its first item: all its counts would be zero.
    if (ending === 'Incomplete' && totals.itemCount + totals.skippedCount + totals.failedCount === 0) return;
    const lines = isOnScreen ? this.#hiddenErrors() : [];
    if (kind !== 'summarized' || ending === 'Interrupted')
      lines.push(summaryText(run, ending, monotonicMs() - run.startMs, isOnScreen ? this.paint : NO_COLOURS));
    const isRetried = ending !== 'Done' && !run.isDryRun && kind !== 'log';
    const retry = isRetried ? remainder(this.commandLine) : undefined;
    const command = retry && this.#pastable(retry);
    const isWorthRetrying = ending === 'Interrupted' || this.#maySucceedLater;
    if (command !== undefined)
      lines.push(`${isWorthRetrying ? 'To retry the rest' : 'After correcting the errors'}, run:\n  ${command}`);
    if (lines.length === 0) return;
    if (isOnScreen) return this.print(lines.join('\n'));
    const sizes = { total: totals.sizeBytes, transferred: totals.movedBytes };
    this.note({ type: 'summary', ...sizes, ...countsObject(run), retryCommand: command }, lines.join('\n'));
  }

  /**
   * The text of the retry command. If a flag such as --exclude-from read its list from a pipe, the list is saved to a
   * file that the retry command names, because the pipe cannot be read again. Undefined if that file cannot be saved.
   */
  #pastable({ flags, args }: CommandLine): string | undefined {
    const saved: CommandLine['flags'][number][] = [];
    for (const { name, value: typed } of flags) {
      const content = name.includes('-from') ? this.pipedInput.get(String(typed)) : undefined;
      const value = content === undefined ? typed : saveRetryFile(this.session.aliases.dir, content);
      if (value === undefined) return undefined;
      saved.push({ name, value });
    }
    return commandText(this.words, { flags: saved, args });
  }

  #hiddenErrors(): string[] {
    const errors = this.#errors;
    if (errors === undefined || this.lineCount - errors.lineCount < (process.stdout.rows || 24) / 2) return [];
    return ['First errors:', ...errors.sentences.map((sentence) => `  ${this.paint.itemError(sentence)}`)];
  }
}

/** True if a retry may succeed: the error or one of its causes is an outage, a changing source or the like. */
const isPassing = (error: unknown): boolean =>
  error instanceof Error &&
  (isTransient(error) ||
    ['Repeatable', 'SourceChanged', 'Mismatch', 'ServerUnreachable'].includes(error.name) ||
    isPassing(error.cause));
