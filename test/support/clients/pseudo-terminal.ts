/** Runs mts on a pseudo-terminal, through `script`. */
import { spawn } from 'node:child_process';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

const MTS = join(import.meta.dirname, '../../../bin/run.js');

/** The keys to type, or a function that does something while the question is open and then returns them. */
type Keys = string | (() => Promise<string>);

/** Each answer is typed when its question has appeared after the last one. */
export async function onTerminal(
  words: readonly string[],
  answers: readonly (readonly [question: RegExp, keys: Keys])[],
  environment: Readonly<Record<string, string>> = {},
): Promise<{ readonly code: number | null; readonly screen: string }> {
  const command = [process.execPath, MTS, ...words].map((word) => `'${word}'`).join(' ');
  const child = spawn('script', ['--quiet', '--return', '--flush', '--command', command, '/dev/null'], {
    env: {
      PATH: process.env['PATH'],
      HOME: tmpdir(),
      TERM: 'xterm',
      NO_COLOR: '1',
      MTS_CONFIG_DIR: join(tmpdir(), 'mts-test-no-config'),
      ...environment,
    },
    stdio: ['pipe', 'pipe', 'inherit'],
  });
  let screen = '';
  let seen = 0;
  const left = [...answers];
  const code = await new Promise<number | null>((resolve, reject) => {
    child.once('close', resolve).stdout.on('data', (chunk: Buffer) => {
      screen += chunk.toString();
      const [next] = left;
      if (next === undefined || !next[0].test(screen.slice(seen))) return;
      left.shift();
      seen = screen.length;
      const [, keys] = next;
      Promise.resolve(typeof keys === 'string' ? keys : keys()).then((text) => child.stdin.write(text), reject);
    });
  }).finally(() => child.kill());
  return { code, screen };
}
