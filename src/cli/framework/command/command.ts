/**
 * The base class of all commands: mc's global flags, the session (aliases and connections), the two forms of output
 * (lines for people, one JSON object per line with --json), failures, exit codes and Ctrl-C.
 */
import { setMaxListeners } from 'node:events';
import { Command, type Interfaces } from '@oclif/core';
import { lastValues, lenient, spellValues, UsageError, withLimit, type Confirmed } from '../../../shared/base/index.js';
import type { Encryption, S3Options } from '../../../shared/client/index.js';
import { defaultConfigDir, SERVICE_ALIAS, Session, type Location, type LocationUse } from '../../operations/index.js';
import { standardOutput } from '../../../shared/platform/index.js';
import type { CommandLine } from './command-line.js';
import { confirmShown, type Confirmation } from './confirmation.js';
import { fromEnvironment, globalFlags, isOn, withEnvironment } from './global-flags.js';
import { ArgumentError, countsOf, takesDefaultAlias } from './positionals.js';
import { EXIT } from './exit-codes.js';
import { Failure, failureObject, failureSentence, parserMessage } from './failure.js';
import { outageOptions } from './outage.js';
import { refuseUnsupportedFlags } from './unsupported-flags.js';
import { Output } from './output.js';
import { describeTerminal, loadPalette, terminalText, type Palette, type Terminal } from '../../views/index.js';

/** Time limit for cleanup after Ctrl-C. */
const CLEANUP_TIMEOUT_MS = 5000;

type FlagsOf<T extends typeof Command> = Interfaces.InferredFlags<typeof globalFlags & T['flags']>;

/** The parsed values of a set of flags. */
export type FlagValues<T extends Interfaces.FlagInput> = Omit<Interfaces.InferredFlags<T>, 'json'>;

export abstract class MtsCommand<T extends typeof Command = typeof Command> extends Command {
  /**
   * Abstract subclasses must have no static fields, or the help may lose these global flags. The reason: if a command's
   * parent class has static fields, oclif copies the inherited ones into a plain object, walking up the class chain. It
   * stops at the first ancestor without static fields, so it may never reach this class.
   */
  static override baseFlags = globalFlags;

  flags!: FlagsOf<T>;
  /** Describes standard output. */
  protected terminal!: Terminal;
  protected paint!: Palette;
  session!: Session;
  readonly #output = new Output();
  readonly #interrupt = new AbortController();
  readonly #cleanups = new Set<() => Promise<void>>();
  #arguments: string[] = [];
  /** Functions that print again the notice of which alias, and which node, was chosen automatically. */
  readonly #choices = new Map<'alias' | 'node', () => void>();
  #givenFlags: readonly { readonly flag: string; readonly input: string }[] = [];

  /** Aborted by Ctrl-C and SIGTERM. */
  get signal(): AbortSignal {
    return this.#interrupt.signal;
  }

  override async init(): Promise<void> {
    await super.init();
    this.#watchProcess();
    // Every request in flight listens to the signal, so lift the limit above which Node.js warns of a leak.
    setMaxListeners(0, this.signal);
    const flags = this.ctor.flags ?? {};
    const all = { ...globalFlags, ...flags };
    // Parse with `strict: false`, so that oclif does not count the arguments. `given()` does, and names the missing
    // ones.
    const parsed = await this.parse(
      { flags: lenient(flags), baseFlags: lenient(globalFlags), strict: false },
      spellValues(this.argv, all),
    ).catch((error: unknown) => {
      refuseUnsupportedFlags(this.words, this.argv);
      throw error;
    });
    this.flags = withEnvironment({ ...unsetBooleans(flags), ...lastValues(parsed.flags, all) } as FlagsOf<T>);
    const unknown = (parsed as { nonExistentFlags?: string[] }).nonExistentFlags ?? [];
    if (unknown[0] !== undefined) {
      refuseUnsupportedFlags(this.words, unknown);
      throw new UsageError(
        `Invalid command usage, flag provided but not defined: ${unknown[0].replace(/^--/, '-')}`,
        `See \`mts ${this.words} --help\`.`,
      );
    }
    // Take the arguments from the raw tokens, which are in the typed order. oclif sorts `argv` by where each string
    // first occurs, so an argument that equals an earlier flag's value would move to the front.
    this.#arguments = parsed.raw.flatMap((token) => (token.type === 'arg' ? [token.input] : []));
    this.#givenFlags = parsed.raw.filter((token) => token.type === 'flag');
    this.terminal = describeTerminal(this.flags['no-color']);
    this.#output.hasColors = this.terminal.hasColour && !this.flags.json;
    this.paint = await loadPalette(this.#output.hasColors);
    this.session = new Session(this.#sessionOptions());
    if (this.#arguments.some((text) => text.split('/')[0] === SERVICE_ALIAS)) {
      const { name, notice } = await (await import('./default-alias.js')).requireService(this.session);
      this.sayChoice('alias', { alias: name }, notice);
    }
  }

  protected get failureCode(): number {
    return EXIT.failed;
  }

  /** The command as typed: `alias set`. */
  get words(): string {
    return (this.id ?? '').replaceAll(':', ' ');
  }

  /**
   * Returns the positional arguments. If there are none and the command allows it (see `isReport`), returns the default
   * alias: MTS_ALIAS, the only configured alias, or this machine's server. Throws a UsageError if the number of
   * arguments is outside `limits`, which default to what the command's static `args` declare.
   */
  async given(...limits: [least?: number, most?: number]): Promise<string[]> {
    const [least = 0, most = Infinity] = limits.length > 0 ? limits : countsOf(this.ctor.args);
    const count = this.#arguments.length;
    if (count >= least && count <= most) return this.#arguments;
    const { argumentError, usageLines } = await import('./usage.js');
    if (count > 0 || !this.isReport) throw argumentError(this.words, this.ctor, { count, least, most });
    const { chooseAlias } = await import('./default-alias.js');
    const { name, notice } = await chooseAlias(this.words, this.session, usageLines(this.words, this.ctor));
    this.sayChoice('alias', { alias: name }, notice);
    return (this.#arguments = [name]);
  }

  /**
   * True if this run only reports on a server: the command declares that its alias may be omitted, and none of the
   * given flags makes it change anything.
   */
  protected get isReport(): boolean {
    const ownFlags = this.#givenFlags.map(({ flag }) => flag).filter((flag) => !(flag in globalFlags));
    return takesDefaultAlias(this.ctor.args, ownFlags);
  }

  /**
   * Says on standard error which alias or node was chosen automatically. `replaceScreen` prints the latest notice of
   * each kind again.
   */
  protected sayChoice(kind: 'alias' | 'node', fields: object, message: string): void {
    const say = (): void => this.note({ type: 'info', ...fields, message }, `mts: ${message}`);
    this.#choices.set(kind, say);
    say();
  }

  /** Like `given`, for commands that would treat an empty argument as an omitted one and apply to something else. */
  async givenNonEmpty(...limits: [least?: number, most?: number]): Promise<string[]> {
    const given = await this.given(...limits);
    if (given.includes('')) throw new UsageError('An argument is empty.', 'Check for an unset shell variable.');
    return given;
  }

  /** True if the flag is on the command line, which distinguishes `--flag=false` from an omitted flag. */
  protected hasFlag(name: keyof FlagsOf<T> & string): boolean {
    return this.#givenFlags.some(({ flag }) => flag === name);
  }

  get commandLine(): CommandLine {
    const values: Readonly<Record<string, unknown>> = this.flags;
    const flags = this.#givenFlags.map(({ flag: name, input }) => {
      const value = values[name];
      return { name, value: typeof value === 'boolean' ? value : input };
    });
    return { flags, args: this.#arguments };
  }

  /** Resolves a path argument, for every command. `use` determines which likely mistakes are rejected. */
  location(text: string, use: LocationUse = 'look', isDangerous = false): Location {
    return this.session.location(text, use, isDangerous);
  }

  /** Prints one result: `object` with --json, otherwise `line`, or nothing if `line` is undefined. */
  say(object: object, line: string | undefined): void {
    if (this.flags.json) this.document(object);
    else if (line !== undefined) this.#output.line(line);
  }

  /** Prints a result that is always JSON: indented on a terminal, otherwise on one line. */
  document(value: object): void {
    this.#output.line(JSON.stringify(value, undefined, this.terminal.isTty ? ' ' : undefined));
  }

  /** A line of a result that has no JSON form of its own. */
  print(line: string): void {
    this.#output.line(line);
  }

  /**
   * Says on a terminal that the result is empty, if the command has neither printed nor failed. A pipe gets nothing,
   * because scripts count its lines. Returns true if it printed.
   */
  sayIfEmpty(text: string): boolean {
    const isSaid = this.terminal.isTty && !this.flags.json && this.lineCount === 0 && !process.exitCode;
    // Write directly, because the sentence is not a result and must not count in `lineCount`.
    if (isSaid) process.stdout.write(`${text}\n`);
    return isSaid;
  }

  /** Like `say`, on standard error, for information that is not a result. */
  note(object: object, text: string): void {
    this.#output.flush();
    process.stderr.write(`${forStandardError(this.flags.json ? JSON.stringify(object) : text)}\n`);
  }

  /** The number of results printed so far. */
  protected get lineCount(): number {
    return this.#output.lineCount;
  }

  /** Clears the terminal and prints `text` at its top. */
  protected replaceScreen(text: string): void {
    process.stdout.write('\u001b[H\u001b[2J');
    for (const say of this.#choices.values()) say();
    this.print(text);
  }

  /** Resolves when the reader of standard output has caught up. Await it in long loops that call `say`. */
  async outputReady(): Promise<void> {
    await this.#output.ready();
  }

  /** True if the command can prompt the user. */
  protected get canPrompt(): boolean {
    return this.terminal.isTty && process.stdin.isTTY === true && !this.flags.json;
  }

  /** Gets the user's confirmation of what the command has shown, from a prompt or from --yes. Throws without one. */
  protected confirm<Subject>(shown: Subject, confirmation: Confirmation<Subject>): Promise<Confirmed<Subject>> {
    this.flushOutput();
    return confirmShown(shown, confirmation, { isGiven: this.flags['yes'] === true, canPrompt: this.canPrompt });
  }

  /**
   * For a risky step in a command that has no --yes: prints the warning, and prompts only on a terminal, so that
   * scripts keep working. Throws if the user declines.
   */
  protected async warnOrAsk(warning: string, question: string, declined: string): Promise<void> {
    this.warnOf(warning);
    if (this.canPrompt) await this.confirm({}, { question, declined, unasked: new UsageError(warning) });
  }

  /** Prints a warning on standard error, also with --quiet. */
  warnOf(message: string): void {
    this.note({ type: 'warning', message }, `mts: <WARN> ${message}`);
  }

  /** The confirmation before format.json, the file that holds a drive's identity, is written to `count` drives. */
  protected identityConfirmation<Plan>(count: number): Confirmation<Plan> {
    return {
      question: `Write ${count === 1 ? 'this identity' : `these ${count} identities`}?`,
      declined: () => {
        this.print('Nothing was written.');
        return this.exit(EXIT.ok);
      },
      unasked: new UsageError(
        'nothing was written: confirmation requires a terminal',
        'review the plan with --dry-run, then confirm with --yes',
      ),
    };
  }

  /** Flushes buffered output. Call it before writing to standard output directly. */
  flushOutput(): void {
    this.#output.flush();
  }

  /** Reports the failure of one item; the command continues and exits with code 1. */
  itemFailed(what: string, cause?: unknown): void {
    this.#report(new Failure(what, cause), 'error');
  }

  /** Registers cleanup for Ctrl-C, such as aborting uploads. Returns a function that unregisters it. */
  onInterrupt(cleanup: () => Promise<void>): () => void {
    this.#cleanups.add(cleanup);
    return () => this.#cleanups.delete(cleanup);
  }

  /** A hook for final output, such as a summary. It also runs after a fatal error or Ctrl-C. */
  protected conclude(_exitCode: number): void {}

  protected override async catch(error: Error & { exitCode?: number; oclif?: { exit?: number } }): Promise<void> {
    if (this.signal.aborted) return new Promise(() => {});
    if (error.oclif?.exit !== undefined && error.name === 'Error' && error.message.startsWith('EEXIT')) {
      process.exitCode = error.oclif.exit;
      return;
    }
    this.#report(
      error.oclif === undefined
        ? error
        : new UsageError(
            `Invalid command usage, ${lowerFirst(parserMessage(error))}`,
            `See \`mts ${this.words} --help\`.`,
          ),
      'fatal',
    );
  }

  protected override async finally(error: Error | undefined): Promise<void> {
    if (!this.signal.aborted) this.conclude(Number(process.exitCode ?? EXIT.ok));
    this.#output.flush();
    await this.#output.ready();
    this.session?.close();
    await super.finally(error);
  }

  #report(error: unknown, type: 'fatal' | 'error'): void {
    process.exitCode = this.failureCode;
    const isJson = this.flags?.json ?? (process.argv.includes('--json') || isOn(fromEnvironment('JSON')));
    if (isJson) {
      this.#output.line(
        JSON.stringify(failureObject(error, type), undefined, process.stdout.isTTY === true ? ' ' : undefined),
      );
      return;
    }
    this.#output.flush();
    const sentence = forStandardError(`mts: <ERROR> ${failureSentence(error)}`);
    const paint = type === 'fatal' ? this.paint?.fatalError : this.paint?.itemError;
    process.stderr.write(`${process.stderr.isTTY === true && paint !== undefined ? paint(sentence) : sentence}\n`);
    if (error instanceof ArgumentError) process.stderr.write(`${error.usage.join('\n')}\n`);
    if (this.flags?.debug === true && error instanceof Error)
      process.stderr.write(`${forStandardError(error.stack ?? '')}\n`);
  }

  /** The server-side encryption options, for commands that have encryption flags. */
  protected encryption(_paths: readonly string[]): Encryption | undefined {
    return undefined;
  }

  /** Retries and timeouts, for commands that have flags for them. */
  connectionOptions(): S3Options {
    return {};
  }

  /** Identifies the command's requests in traces and logs. */
  protected readonly userAgent: string | undefined = undefined;

  /** True if requests are retried while the server is unavailable. False for commands that should report the outage. */
  protected readonly waitsInOutage: boolean = true;

  #notice(text: string): void {
    if (!this.flags.quiet) this.note({ type: 'warning', message: text }, `mts: ${text}`);
  }

  #sessionOptions() {
    const { 'config-dir': configDir, insecure, resolve = [], 'custom-header': headers = [], debug } = this.flags;
    const custom = headers.map((text) => pair(text, ':', '--custom-header', 'key:value'));
    const isSigned = ([name]: [string, string]): boolean => /^x-amz-/i.test(name);
    return {
      configDir: configDir ?? defaultConfigDir(),
      insecure,
      outage: this.waitsInOutage ? outageOptions((text) => this.#notice(text)) : undefined,
      ...this.connectionOptions(),
      encryption: this.encryption(this.#arguments),
      resolve: new Map(resolve.map((text) => pair(text, '=', '--resolve', 'HOST:PORT=IP'))),
      // Pass `x-amz-` headers as `headers`, which are signed, because a server refuses unsigned ones.
      headers: Object.fromEntries(custom.filter(isSigned).map(([name, value]) => [name.toLowerCase(), value])),
      customHeaders: {
        ...(this.userAgent !== undefined && { 'user-agent': this.userAgent }),
        ...Object.fromEntries(custom.filter((header) => !isSigned(header))),
      },
      ...(debug
        ? {
            trace: (text: string) =>
              void process.stderr.write(forStandardError(text).replace(/^/gm, 'mts: <DEBUG> ') + '\n'),
          }
        : {}),
    };
  }

  #watchProcess(): void {
    process.once('SIGINT', () => void this.#interrupted(EXIT.interrupted));
    process.once('SIGTERM', () => void this.#interrupted(EXIT.terminated));
    const onWriteError = (error: NodeJS.ErrnoException): void => {
      if (this.signal.aborted) return;
      const isReaderGone = error.code === 'EPIPE';
      if (!isReaderGone)
        process.stderr.write(
          `mts: <ERROR> ${failureSentence(new Failure('Unable to write to standard output.', error))}\n`,
        );
      void this.#interrupted(isReaderGone ? EXIT.brokenPipe : this.failureCode);
    };
    // Remove oclif's own listener, which would throw the write error with a stack trace.
    for (const stream of [process.stdout, standardOutput()])
      stream.removeAllListeners('error').on('error', onWriteError);
  }

  async #interrupted(code: number): Promise<void> {
    process.once('SIGINT', () => process.exit(code));
    this.#interrupt.abort(new Error('interrupted'));
    const cleanups = Promise.allSettled([...this.#cleanups].map((cleanup) => cleanup()));
    await withLimit(cleanups, CLEANUP_TIMEOUT_MS);
    this.conclude(code);
    this.#output.flush();
    process.exit(code);
  }
}

const forStandardError = (text: string): string => (process.stderr.isTTY === true ? terminalText(text, false) : text);

const lowerFirst = (text: string): string => text.charAt(0).toLowerCase() + text.slice(1);

/** Sets omitted boolean flags to false. oclif leaves them undefined, although its types say otherwise. */
const unsetBooleans = (flags: Interfaces.FlagInput): Record<string, false> =>
  Object.fromEntries(
    Object.entries(flags).flatMap(([name, { type }]) => (type === 'boolean' ? [[name, false] as const] : [])),
  );

function pair(text: string, separator: string, flag: string, form: string): [string, string] {
  const at = text.indexOf(separator);
  if (at <= 0) throw new UsageError(`Invalid ${flag} value \`${text}\`.`, `Expected format: ${form}.`);
  return [text.slice(0, at).trim(), text.slice(at + 1).trim()];
}
