// @module-tag long
/** Tests the npm package as users get it: as a dependency of a project, and as a global install. */
import { execFileSync } from 'node:child_process';
import { cpSync, existsSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { createContext, runInContext } from 'node:vm';
import { afterAll, describe, expect, it } from 'vitest';

import type * as mts from '../../src/index.js';
import { temporaryFolder } from '../support/folders.js';

const ROOT = join(import.meta.dirname, '../..');
const folder = temporaryFolder('package');
afterAll(() => folder[Symbol.dispose]());

it('the package supports no version of Node.js that one of its dependencies rejects', () => {
  const { satisfies, minVersion } = createRequire(join(ROOT, 'node_modules/@oclif/core/'))('semver') as {
    satisfies: (version: unknown, range: string) => boolean;
    minVersion: (range: string) => unknown;
  };
  const { packages } = JSON.parse(readFileSync(join(ROOT, 'package-lock.json'), 'utf8')) as {
    packages: Record<string, { optional?: boolean; engines?: { node?: string } }>;
  };
  for (const range of packages['']!.engines!.node!.split('||'))
    for (const [path, { optional, engines }] of Object.entries(packages))
      expect(optional === true || satisfies(minVersion(range), engines?.node ?? '*'), path).toBe(true);
});

describe('require() of the package', () => {
  it('works in a context that loads no ES modules, as that of Jest', async () => {
    const path = join(ROOT, 'bin/require.js');
    const module: { exports?: typeof mts } = {};
    const load = runInContext(`(require, module, __filename) => {${readFileSync(path, 'utf8')}}`, createContext()) as (
      ...scope: unknown[]
    ) => void;
    load(createRequire(path), module, path);
    const { startServer, UsageError } = module.exports!;
    await using server = await startServer();
    expect((await fetch(`${server.url}/minio/health/live`)).status).toBe(200);
    await expect(startServer({ secretKey: 'short' })).rejects.toThrow(UsageError);
  });

  it.each([
    ['node10', 'commonjs'],
    ['node16', 'node16'],
  ])('has types under the module resolution of %s', (moduleResolution, module) => {
    const project = join(folder.toString(), moduleResolution);
    mkdirSync(join(project, 'node_modules'), { recursive: true });
    symlinkSync(ROOT, join(project, 'node_modules/mts'));
    writeFileSync(
      join(project, 'use.ts'),
      `import { startServer, UsageError, type Log, type RunningServer, type StartServerOptions } from 'mts';
const options: StartServerOptions = { drives: 2 };
export const server: Promise<RunningServer> = startServer(options);
export const words = (error: unknown, log: Log): void => { if (error instanceof UsageError) log.warn(error.message); };
// @ts-expect-error: no such option
void startServer({ drivez: 2 });
`,
    );
    const compile = (): string =>
      execFileSync(process.execPath, [join(ROOT, 'node_modules/typescript/bin/tsc'), '--noEmit', '--strict', '--skipLibCheck', '--target', 'es2022', '--lib', 'es2022', '--typeRoots', join(ROOT, 'node_modules/@types'), '--types', 'node', '--module', module, '--moduleResolution', moduleResolution, 'use.ts'], { cwd: project, encoding: 'utf8' }); // prettier-ignore
    expect(compile()).toBe('');
  });
});

describe('an install', () => {
  /** Lays out the package and its command link as npm does, and then runs the package's install script. */
  function install(packages: string, commands: string): void {
    const home = join(packages, 'mts');
    for (const part of ['bin', 'package.json']) cpSync(join(ROOT, part), join(home, part), { recursive: true });
    mkdirSync(commands, { recursive: true });
    symlinkSync(join(home, 'bin/run.js'), join(commands, 'mts'));
    execFileSync(process.execPath, [join(home, 'bin/install.js')], { cwd: home });
  }

  it('provides only `mts` when global, so that it does not shadow MinIO', () => {
    const commands = join(folder.toString(), 'usr/bin');
    install(join(folder.toString(), 'usr/lib/node_modules'), commands);
    expect(existsSync(join(commands, 'minio'))).toBe(false);
  });
});
