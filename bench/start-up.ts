/** How long commands take to start, as a multiple of `node -e 0` in the same run. */
import { execFileSync } from 'node:child_process';
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { MTS } from '../test/support/servers/server-process.js';

const EXECUTABLE = join(import.meta.dirname, `../release/mts-linux-${process.arch}`);
const ROUNDS = 15;

function medianMs(program: string, args: readonly string[], env: NodeJS.ProcessEnv): number {
  const times = Array.from({ length: ROUNDS }, () => {
    const startedMs = performance.now();
    execFileSync(program, args, { env, stdio: 'ignore' });
    return performance.now() - startedMs;
  }).sort((a, b) => a - b);
  return times[Math.floor(ROUNDS / 2)] ?? 0;
}

/** The environment for timed commands. NODE_EXTRA_CA_CERTS triples the time of `node -e 0`, which flatters the ratios. */
export function commandEnvironment(home: string): NodeJS.ProcessEnv {
  const { NODE_EXTRA_CA_CERTS: _, ...inherited } = process.env;
  return { ...inherited, HOME: home };
}

export function run(): void {
  const home = mkdtempSync(join(tmpdir(), 'mts-bench-home-'));
  const env = commandEnvironment(home);
  const base = medianMs(process.execPath, ['-e', '0'], env);
  console.log(`node -e 0: ${base.toFixed(0)} ms`);
  for (const args of [['--version'], ['alias', 'list'], ['ls', home]]) {
    const report = (form: string, ms: number): void =>
      console.log(`mts ${args[0]} (${form}): ${ms.toFixed(0)} ms, ${(ms / base).toFixed(2)} x`);
    report('npm package', medianMs(process.execPath, [MTS, ...args], env));
    if (existsSync(EXECUTABLE)) report('executable', medianMs(EXECUTABLE, args, env));
  }
  rmSync(home, { recursive: true });
}
