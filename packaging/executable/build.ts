/** Builds a single executable application: a copy of Node.js with the npm package's files as assets. */
import { spawnSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { basename, join } from 'node:path';
import { build } from 'esbuild';
import bundles from '../../bin/bundles.js';
import { binaryComponents, type Component } from '../inventory/components.js';
import { addonBundle, addonFile } from './addons.js';
import type { Runtime } from './runtime.js';

/**
 * NODE_OPTIONS is meant for other programs, and could load their code into the server. The flags also cover threads, and
 * the time before bin/process.js runs. Node.js ignores these settings before 22.20 and 24.7.
 */
const NODE_SETTINGS = {
  execArgvExtension: 'none',
  execArgv: ['--disable-sigusr1', '--no-deprecation'],
  disableExperimentalSEAWarning: true,
};

/**
 * Resolves to the components that the executable has in addition to those of the npm package.
 * @param files the files of the npm package
 * @param work an empty directory
 */
export async function buildExecutable(
  target: string,
  runtime: Runtime,
  files: readonly string[],
  work: string,
): Promise<Component[]> {
  const isForThisMachine = runtime.target !== 'windows-x64';
  const components = [runtime.component];
  const main = join(work, 'start.js');
  const assets: Record<string, string> = { 'start.js': main };
  const generate = (name: string, content: string | Buffer): void =>
    writeFileSync((assets[`dist/bundles/${name}`] = join(work, name)), content);
  // Only `startServer` runs the embedded thread, and no program can import that from the executable.
  for (const file of files)
    if (/^dist\/|^[^/]+\.json$/.test(file) && basename(file) !== 'embedded-thread.js') assets[file] = file;
  // A code cache is valid only for the binary that created it.
  if (isForThisMachine)
    for (const name of bundles.CACHED) generate(`${name}.js${bundles.CACHE_SUFFIX}`, bundles.createCache(name));
  for (const name of bundles.NATIVE) {
    const addon = (assets[`${name}.node`] = addonFile(name, runtime.target, work));
    generate(`${bundles.packageBundle(name)}.js`, await addonBundle(name));
    components.push(...binaryComponents(`node_modules/${name}`, addon));
  }
  for (const kind of ['sisd', 'simd']) {
    const file = createRequire(import.meta.url).resolve(`highwayhasher/${kind}.wasm`);
    assets[`dist/${basename(file)}`] = file;
  }

  await build({
    entryPoints: [join(import.meta.dirname, 'main.ts')],
    outfile: main,
    bundle: true,
    platform: 'node',
    define: { $ASSETS: JSON.stringify(Object.keys(assets)), __dirname: '$bin' },
    banner: { js: "const $bin = process.execPath + '/bin';" },
    logLevel: 'warning',
  });
  const [config, output] = [join(work, 'sea.json'), join(work, 'sea.blob')];
  writeFileSync(config, JSON.stringify({ main, output, assets, ...NODE_SETTINGS }));
  runtime.run(['--experimental-sea-config', config]);
  writeFileSync(target, runtime.binary, { mode: 0o755 });
  inject(target, output);
  if (isForThisMachine) checkExecutable(target, work);
  return components;
}

/** Shows the injector's output only if it fails: it warns about the name of each note section of Node.js 24. */
function inject(target: string, blob: string): void {
  const postject = createRequire(import.meta.url).resolve('postject/dist/cli.js');
  const args = [
    postject,
    target,
    'NODE_SEA_BLOB',
    blob,
    '--sentinel-fuse',
    'NODE_SEA_FUSE_fce680ab2cc467b6e072b8b5df1996b2',
  ];
  const { status, signal, stdout, stderr } = spawnSync(process.execPath, args, { encoding: 'utf8' });
  if (status !== 0) throw new Error(`postject cannot add the program to ${target}: ${signal ?? stdout + stderr}`);
}

function checkExecutable(target: string, work: string): void {
  // The injection rewrites the ELF file, and a fault in that shows when an add-on is loaded, as this command does.
  const { signal, stdout, stderr } = spawnSync(target, ['format', 'inspect', '--json', work], { encoding: 'utf8' });
  if (signal !== null || !stdout.startsWith('{')) throw new Error(`${target} does not run: ${signal ?? stderr}`);
  if (spawnSync(target, ['--version'], { env: { NODE_OPTIONS: '--no-such-option' } }).status !== 0)
    process.stderr.write(`An executable of Node.js ${process.versions.node} cannot ignore NODE_OPTIONS.\n`);
}
