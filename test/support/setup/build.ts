import { execFileSync } from 'node:child_process';
import { readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';

const root = join(import.meta.dirname, '../../..');

/** Builds dist/ before the tests where a source is newer: tests of real processes run what users run. */
export default function setup(): void {
  if (newestIn('dist') > Math.max(newestIn('src'), newestIn('commands'))) return;
  // Nearly always only TypeScript has changed, which takes a third of the time.
  const isKernelNew = ['erasure', 'hash'].some(
    (name) => newestIn(`src/shared/${name}/assembly`) > newestIn(`dist/src/shared/${name}`, '.wasm'),
  );
  const isConsoleNew = newestIn('src/server/console/app') > newestIn('dist/src/server/console/app');
  const steps = ['build:ts', ...(isConsoleNew ? ['build:console'] : []), 'build:commands', 'build:manifest'];
  for (const step of isKernelNew ? ['build'] : steps)
    execFileSync('npm', ['run', step], { cwd: root, stdio: ['ignore', 'ignore', 'inherit'] });
}

function newestIn(folder: string, ending = ''): number {
  try {
    return Math.max(
      0,
      ...readdirSync(join(root, folder), { recursive: true, withFileTypes: true })
        .filter((entry) => entry.isFile() && entry.name.endsWith(ending))
        .map((entry) => statSync(join(entry.parentPath, entry.name)).mtimeMs),
    );
  } catch {
    return 0;
  }
}
