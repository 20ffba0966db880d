/** A temporary copy of the checkout whose sources call test/support/tools/probe.ts. */
import { execFileSync } from 'node:child_process';
import { chmodSync, mkdtempSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join, relative, resolve } from 'node:path';

import { compile } from '../../../packaging/compile.js';
import { ALL_STEPS, build } from '../../../packaging/steps.js';

/** Text to put around a range of a source file. */
export interface Wrap {
  readonly file: string;
  readonly start: number;
  readonly end: number;
  readonly before: string;
  readonly after: string;
}

/** Of two wraps around the same range, the first is the outer one. */
function wrapped(text: string, wraps: readonly Wrap[]): string {
  const nested = wraps.toSorted((a, b) => a.start - b.start || b.end - a.end);
  const insertions = [
    ...nested.toReversed().map(({ end, after }) => [end, after] as const),
    ...nested.map(({ start, before }) => [start, before] as const),
  ].sort(([a], [b]) => a - b);
  const pieces = insertions.map(([at, inserted], index) => text.slice(insertions[index - 1]?.[0] ?? 0, at) + inserted);
  return pieces.join('') + text.slice(insertions.at(-1)?.[0] ?? 0);
}

export class InstrumentedCopy {
  readonly root: string;

  constructor(wraps: readonly Wrap[]) {
    build(ALL_STEPS);
    this.root = mkdtempSync(join(tmpdir(), 'mts-instrumented-'));
    process.on('exit', () => rmSync(this.root, { recursive: true, force: true }));
    const entries = readdirSync('.').filter((entry) => !/^(\.git|coverage|data|node_modules|release)$/.test(entry));
    execFileSync('cp', ['-a', ...entries, this.root]);
    symlinkSync(resolve('node_modules'), join(this.root, 'node_modules'));
    this.#write(
      'src/probe.ts',
      readFileSync('test/support/tools/probe.ts', 'utf8').replace('PROBE_DIRECTORY', this.root),
    );
    for (const file of new Set(wraps.map((wrap) => wrap.file))) {
      const own = wraps.filter((wrap) => wrap.file === file);
      const probe = `./${relative(dirname(file), 'src/probe.js')}`;
      this.#write(file, `${wrapped(readFileSync(file, 'utf8'), own)}import { $probe } from '${probe}';\n`);
    }
    // Only `bundle` may add the probes to child processes and threads.
    writeFileSync(join(this.root, 'test/support/setup/build.ts'), 'export default () => {};');
    this.reset([]);
    // Some tests run mts as another user.
    chmodSync(this.root, 0o755);
    chmodSync(join(this.root, 'probes.log'), 0o666);
  }

  #write(file: string, text: string): void {
    writeFileSync(join(this.root, file), text);
    compile([file], this.root);
  }

  /** Until this is called, child processes and threads run the code without probes. */
  bundle(): void {
    execFileSync(process.execPath, ['--import', 'tsx', 'packaging/bundle/write.ts'], {
      cwd: this.root,
      stdio: ['ignore', 'ignore', 'inherit'],
    });
  }

  /** Empties the log, and sets the mutants of the processes that start from now on. */
  reset(active: readonly number[]): void {
    writeFileSync(join(this.root, 'active.json'), JSON.stringify(active));
    writeFileSync(join(this.root, 'probes.log'), '');
  }

  log(): string[] {
    return readFileSync(join(this.root, 'probes.log'), 'utf8').split('\n').slice(0, -1);
  }
}
