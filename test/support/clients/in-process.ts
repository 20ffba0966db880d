/** Runs a command in the test's process, which takes a tenth of the time that a process of its own would. */
import { Console } from 'node:console';
import type { EventEmitter } from 'node:events';
import { readdirSync } from 'node:fs';
import { createRequire } from 'node:module';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { Readable, Writable } from 'node:stream';
import {
  needsNormalizing,
  normalizeArguments,
  type CommandTable,
} from '../../../src/cli/framework/command/arguments.js';
import { findCommand, type CommandModules } from '../../../src/cli/framework/command/find-command.js';
import { IS_SOAK } from '../soak.js';

const ROOT = join(import.meta.dirname, '../../..');

/** These commands keep state for the life of their process, so they need a process of their own. */
const NEEDS_PROCESS = ['cp', 'get', 'mirror', 'mv', 'perf', 'pipe', 'put', 'server'];
const SIGNALS = ['SIGINT', 'SIGTERM'];

export interface CommandOutput {
  readonly code: number | null;
  readonly stdout: string;
  readonly stderr: string;
}

interface Settings {
  readonly home: string;
  readonly cwd?: string;
  /**
   * Runs transfer commands in the test's process too. Set it only if the test never reuses a directory for a second
   * scenario, and does not share its process, because a transfer may limit the heap.
   */
  readonly runsTransfers?: boolean;
  /** Standard output claims to be a terminal. */
  readonly isTty?: boolean;
}

let modules: CommandModules | undefined;
let isRunning = false;

const listCommands = (): CommandModules =>
  Object.fromEntries(
    readdirSync(join(ROOT, 'dist/commands'), { recursive: true, encoding: 'utf8' }).map((file) => [
      `dist/commands/${file}`,
      () => import(join(ROOT, 'dist/commands', file)),
    ]),
  );

const collector = (chunks: Buffer[]): Writable =>
  new Writable({
    write(chunk: Buffer, _encoding, done) {
      chunks.push(Buffer.from(chunk));
      done();
    },
  });

/**
 * Resolves to undefined if the command needs a process. That includes a command that starts beside another, because both
 * would write to the same streams, and one with variables that servers or Node.js could read. The soak suite
 * always uses processes.
 */
export async function runInProcess(
  words: readonly string[],
  environment: Readonly<Record<string, string>>,
  { home, cwd = process.cwd(), runsTransfers = false, isTty }: Settings,
): Promise<CommandOutput | undefined> {
  const hasOnlyAliases = Object.keys(environment).every((name) =>
    /^(?:MC_HOST_|MTS_CONFIG_DIR$|MTS_ALIAS$)/.test(name),
  );
  if (IS_SOAK || isRunning || !hasOnlyAliases) return undefined;
  const args = needsNormalizing(words)
    ? normalizeArguments(words, createRequire(import.meta.url)('../../../oclif.manifest.json') as CommandTable)
    : words;
  if ((NEEDS_PROCESS.includes(args[0] ?? '') && !runsTransfers) || args.includes('--exec')) return undefined;
  const run = findCommand(ROOT, (modules ??= listCommands()), args);
  if (run === undefined) return undefined;

  const [stdout, stderr]: [Buffer[], Buffer[]] = [[], []];
  const before = { home: homedir(), cwd: process.cwd(), console };
  process.chdir(cwd);
  // `os.homedir` reads the real environment.
  process.env['HOME'] = home;
  const inherited = Object.entries(process.env).filter(([name]) => !/^(?:MC|AWS)_/.test(name));
  const replacements = {
    stdin: Readable.from([]),
    stdout: Object.assign(collector(stdout), { isTTY: isTty }),
    stderr: collector(stderr),
    argv: [process.execPath, 'mts', ...words],
    env: { ...Object.fromEntries(inherited), ...environment },
  };
  const originals = Object.getOwnPropertyDescriptors(process);
  const emitter: EventEmitter = process;
  const listeners = SIGNALS.flatMap((signal) => emitter.listeners(signal));
  isRunning = true;
  for (const [name, value] of Object.entries(replacements)) Object.defineProperty(process, name, { value });
  globalThis.console = new Console(replacements.stdout, replacements.stderr);
  try {
    await run();
    const code = Number(process.exitCode ?? 0);
    return { code, stdout: Buffer.concat(stdout).toString(), stderr: Buffer.concat(stderr).toString() };
  } finally {
    for (const name of Object.keys(replacements)) Object.defineProperty(process, name, originals[name]!);
    for (const signal of SIGNALS)
      for (const listener of emitter.listeners(signal))
        if (!listeners.includes(listener)) emitter.off(signal, listener as () => void);
    process.env['HOME'] = before.home;
    process.chdir(before.cwd);
    globalThis.console = before.console;
    process.exitCode = undefined;
    isRunning = false;
  }
}
