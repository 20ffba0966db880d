/** The files of a release and the programs that the release tests use. setup.ts provides them. */
import { execFile } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';

import { RELEASE_NODE_VERSION } from '../../../packaging/project.js';

declare module 'vitest' {
  interface ProvidedContext {
    /** The directory that `npm run release` wrote. */
    release: string;
    winePrefix: string;
  }
}

export const ROOT = join(import.meta.dirname, '../../..');
export const { version } = JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8')) as { version: string };

const cached = (path: string): string => join(ROOT, 'node_modules/.cache', path);
export const NODE = cached(`test-node/${RELEASE_NODE_VERSION}/bin/node`);
export const NODE_EXE = cached('test-node-windows/node.exe');

/** Volumes that give a container the real `minio` and `mc`. */
export const MINIO_PROGRAMS = {
  '/usr/local/bin/minio': process.env['MTS_MINIO'] ?? cached('test-minio/bin/minio'),
  '/usr/local/bin/mc': process.env['MTS_MC'] ?? cached('test-minio/bin/mc'),
};

export const wineEnvironment = (prefix: string): NodeJS.ProcessEnv => ({
  WINEPREFIX: prefix,
  WINEDEBUG: '-all',
  // Wine would offer to download .NET and a browser, and wait in its debugger after a crash.
  WINEDLLOVERRIDES: 'mscoree,mshtml,winedbg.exe,winemenubuilder.exe=',
  LC_ALL: 'C.UTF-8',
});

/** Without the variables that describe this checkout to npm, and this run to Vitest. */
const environment = Object.fromEntries(
  Object.entries(process.env).filter(
    ([name]) => !/^npm_(?!config_)|^npm_config_.*prefix$|^INIT_CWD$|^VITEST/.test(name),
  ),
);

/** Throws with the program's output if it fails. */
export function execute(
  program: string,
  args: readonly string[],
  cwd: string,
  env: NodeJS.ProcessEnv = {},
): Promise<{ readonly stdout: string; readonly stderr: string }> {
  return promisify(execFile)(program, args, { cwd, env: { ...environment, ...env } }).catch(
    (error: Error & { readonly stdout?: string }) => {
      throw new Error(`${error.message}${error.stdout ?? ''}`);
    },
  );
}
