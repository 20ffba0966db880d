/** The source files that Node.js runs, and where their compiled form and the binaries that they load belong. */
import { mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, sep } from 'node:path';
import { forOldGlibc } from './bundle/old-glibc.js';

export const WORKER_PROCESS = 'src/server/main/workers/worker-process.ts';
export const KERNELS: readonly string[] = ['src/shared/erasure/kernel.wasm', 'src/shared/hash/md5.wasm'];
export const HASHER = 'node_modules/highwayhasher/dist/node/highwayhasher-x86_64-unknown-linux-gnu.node';

export const sourceFiles = (): string[] =>
  ['src', 'commands']
    .flatMap((top) =>
      readdirSync(top, { recursive: true, encoding: 'utf8' }).map((file) => `${top}/${file.replaceAll(sep, '/')}`),
    )
    .filter((file) => /(?<!\.d)\.tsx?$/.test(file) && !/\/assembly\/|^src\/server\/console\/app\//.test(file))
    .sort();

/** True for a module that is started by its path, as a thread or a process. */
export const isStarted = (source: string): boolean => source.endsWith('-thread.ts') || source === WORKER_PROCESS;

export const compiledPath = (source: string): string => `dist/${source.replace(/\.tsx?$/, '.js')}`;

export function write(file: string, content: string | Uint8Array): void {
  mkdirSync(dirname(file), { recursive: true });
  // A running process may have mapped the old file.
  rmSync(file, { force: true });
  writeFileSync(file, content);
}

export function writeBinaries(): void {
  for (const file of KERNELS) write(`dist/${file}`, readFileSync(file));
  write('dist/bundles/highwayhasher-linux-x64.node', forOldGlibc(readFileSync(HASHER)));
}
