/** Runs commands of mts. */
import { spawn, type ChildProcess } from 'node:child_process';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { runInProcess, type CommandOutput } from './in-process.js';

const MTS = join(import.meta.dirname, '../../../bin/run.js');

const noConfig = (): Record<string, string> => ({ MTS_CONFIG_DIR: join(tmpdir(), 'mts-test-no-config') });

export interface Ended extends CommandOutput {
  /** The JSON objects that the command printed with --json. */
  readonly objects: readonly Record<string, unknown>[];
}

export function spawnMts(
  words: readonly string[],
  environment: Readonly<Record<string, string>>,
  stdin: 'ignore' | 'pipe' = 'ignore',
): ChildProcess {
  return spawn(process.execPath, [MTS, ...words], {
    env: {
      PATH: process.env['PATH'],
      MTS_OUTAGE_SECONDS: process.env['MTS_OUTAGE_SECONDS'],
      HOME: tmpdir(),
      ...noConfig(),
      ...environment,
    },
    stdio: [stdin, 'pipe', 'pipe'],
  });
}

async function runProcess(
  words: readonly string[],
  environment: Readonly<Record<string, string>>,
): Promise<CommandOutput> {
  const child = spawnMts(words, environment);
  let [stdout, stderr] = ['', ''];
  child.stdout?.on('data', (chunk: Buffer) => (stdout += chunk.toString()));
  child.stderr?.on('data', (chunk: Buffer) => (stderr += chunk.toString()));
  const code = await new Promise<number | null>((resolve) => child.once('close', resolve));
  return { code, stdout, stderr };
}

/** The command runs in the test's process if it can. */
export async function runMts(words: readonly string[], environment: Readonly<Record<string, string>>): Promise<Ended> {
  const output = await runInProcess(words, { ...noConfig(), ...environment }, { home: tmpdir() });
  const { code, stdout, stderr } = output ?? (await runProcess(words, environment));
  const lines = stdout.split('\n').filter((line) => line.startsWith('{') || line.startsWith('['));
  return {
    code,
    stdout,
    stderr,
    objects: words.includes('--json') ? lines.map((line) => JSON.parse(line) as Record<string, unknown>) : [],
  };
}
