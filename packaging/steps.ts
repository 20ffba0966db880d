/**
 * The steps of the build. Each runs only if its inputs have changed since it last succeeded. This code cannot import
 * from src/, which Vitest resolves to the output of these steps.
 */
import { execFileSync } from 'node:child_process';
import { hash } from 'node:crypto';
import { existsSync, readdirSync, readFileSync, rmSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { compile } from './compile.js';
import { compiledPath, isStarted, KERNELS, sourceFiles, write, writeBinaries } from './sources.js';

interface Step {
  /** Files and directories, in addition to those of all steps. */
  readonly inputs: readonly string[];
  readonly outputs: readonly string[];
  readonly run: () => void;
}

const COMMON_INPUTS = ['package.json', 'package-lock.json', 'tsconfig.json', 'packaging'];
const PAGES = 'src/server/console/app';

const node = (...args: string[]): void => void execFileSync(process.execPath, args, { stdio: ['ignore', 2, 2] });

export type StepName = 'kernels' | 'console' | 'bundles' | 'modules' | 'manifest';

const STEPS: Readonly<Record<StepName, Step>> = {
  kernels: {
    inputs: KERNELS.map((file) => join(file, '../assembly')),
    outputs: KERNELS,
    run: () => node('packaging/kernels.js'),
  },
  console: {
    inputs: [PAGES, 'src/shared'],
    outputs: [`dist/${PAGES}`],
    run: () => node('node_modules/vite/bin/vite.js', 'build', '--logLevel', 'warn', PAGES),
  },
  bundles: {
    inputs: ['src', 'commands', 'bin'],
    outputs: ['dist/bundles/main.js'],
    run: () => node('--import', 'tsx', 'packaging/bundle/write.ts'),
  },
  modules: { inputs: ['src', 'commands'], outputs: ['dist/src/index.js', 'dist/bundles'], run: compileModules },
  manifest: {
    inputs: ['src', 'commands', 'manifest.config.js'],
    outputs: ['oclif.manifest.json'],
    run: () => node('manifest.config.js'),
  },
};

export const ALL_STEPS = Object.keys(STEPS) as readonly StepName[];

const filesBelow = (path: string): string[] =>
  statSync(path).isDirectory() ? readdirSync(path).flatMap((name) => filesBelow(`${path}/${name}`)) : [path];

function stampOf(name: StepName): string {
  const files = [...COMMON_INPUTS, ...STEPS[name].inputs].flatMap(filesBelow);
  return hash('sha256', files.map((file) => `${file} ${hash('sha1', readFileSync(file))}`).join());
}

const stampFile = (name: StepName): string => `dist/.steps/${name}`;

const isCurrent = (name: StepName, stamp: string = stampOf(name)): boolean =>
  [stampFile(name), ...STEPS[name].outputs].every((path) => existsSync(path)) &&
  readFileSync(stampFile(name), 'utf8') === stamp;

/** The files of threads load their bundles. Outdated bundles are removed, and the compiled modules take their place. */
function compileModules(): void {
  const hasBundles = isCurrent('bundles');
  if (!hasBundles) rmSync('dist/bundles', { recursive: true, force: true });
  const sources = sourceFiles();
  compile(sources.filter((file) => !(hasBundles && isStarted(file))));
  writeBinaries();
  // The manifest would list a removed command, and a test could import a removed module.
  const wanted = new Set(sources.map(compiledPath));
  for (const file of ['dist/src', 'dist/commands'].flatMap(filesBelow))
    if (file.endsWith('.js') && !file.startsWith(`dist/${PAGES}/`) && !wanted.has(file)) rmSync(file);
}

/** Runs in the root of the checkout. Throws if a step fails. */
export function build(names: readonly StepName[]): void {
  for (const name of ALL_STEPS.filter((step) => names.includes(step))) {
    const stamp = stampOf(name);
    if (isCurrent(name, stamp)) continue;
    rmSync(stampFile(name), { force: true });
    STEPS[name].run();
    write(stampFile(name), stamp);
  }
}
