/** Builds the single executable application: a copy of the running Node.js with the npm package's files as assets. */
import { execFileSync, spawnSync } from 'node:child_process';
import { chmodSync, copyFileSync, existsSync, readFileSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { basename, dirname, join } from 'node:path';
import { build } from 'esbuild';
import { inject } from 'postject';
import bundles from '../bin/bundles.js';
import { bundlePackages, ROOT } from './bundler.js';

const require = createRequire(import.meta.url);

/** Throws if a copy of this Node.js would not run on another machine. */
export function requireSelfContainedNode() {
  if (process.platform !== 'linux') throw new Error('A release can be built only on Linux.');
  const shared = Object.entries(process.config.variables)
    .filter(([name, value]) => name.startsWith('node_shared') && String(value) === 'true')
    .map(([name]) => name.replace('node_shared_', '').replace('node_shared', 'libnode'));
  if (shared.length > 0)
    throw new Error(
      `${process.execPath} needs shared libraries (${shared.join(', ')}), so a copy of it would not run elsewhere. ` +
        'Build the release with Node.js from nodejs.org or from the `node` container image.',
    );
}

export function nodeLicense() {
  const files = ['LICENSE', 'share/doc/node/LICENSE', 'share/doc/nodejs/LICENSE', 'share/doc/nodejs/copyright'].map(
    (file) => join(dirname(process.execPath), '..', file),
  );
  const file = files.find(existsSync);
  if (file === undefined)
    throw new Error(`The licence of Node.js must be distributed, but is none of ${files.join(', ')}.`);
  return `Node.js ${process.versions.node}\n\n${readFileSync(file, 'utf8').trim()}\n`;
}

/** The file of the add-on that a package loads on this platform. */
async function addonOf(name) {
  const before = new Set(Object.keys(require.cache));
  await require(name).HighwayHash?.loadModule();
  const file = Object.keys(require.cache).find((path) => path.endsWith('.node') && !before.has(path));
  if (file === undefined) throw new Error(`${name} has no add-on for this platform.`);
  return file;
}

/** The assets for a package that npm would install: its add-on, and a bundle that loads it. */
async function nativeAssets(name, work) {
  const addon = `((module) => (process.dlopen(module, $root + '/${name}.node'), module.exports))({ exports: {} })`;
  // The other packages export their add-on's functions unchanged.
  const contents =
    name === 'highwayhasher'
      ? readFileSync(require.resolve(name), 'utf8').replace(/require\(`.*\.node`\)/, () => addon)
      : `module.exports = ${addon};`;
  const plugin = {
    name: 'native-package',
    setup({ onLoad, onResolve }) {
      onResolve({ filter: new RegExp(`^${name}$`) }, () => ({ path: name, namespace: 'native' }));
      onLoad({ filter: /./, namespace: 'native' }, () => ({ contents }));
    },
  };
  const file = `${bundles.packageBundle(name)}.js`;
  writeFileSync(join(work, file), (await bundlePackages([{ path: name, kind: 'require-call' }], [plugin])).text);
  return { [`dist/bundles/${file}`]: join(work, file), [`${name}.node`]: await addonOf(name) };
}

/** @param files the files of the npm package; @param work an empty directory */
export async function buildExecutable(target, files, work) {
  // The caches must be those of this Node.js.
  bundles.writeCaches();
  const assets = { 'start.js': join(work, 'start.js') };
  for (const file of files.filter((path) => /^dist\/|^[^/]+\.json$/.test(path)))
    for (const name of [file, `${file}.v8`]) if (existsSync(join(ROOT, name))) assets[name] = join(ROOT, name);
  for (const name of bundles.NATIVE) Object.assign(assets, await nativeAssets(name, work));
  for (const file of ['sisd', 'simd'].map((kind) => require.resolve(`highwayhasher/${kind}.wasm`)))
    assets[`dist/${basename(file)}`] = file;

  await build({
    entryPoints: [join(import.meta.dirname, 'executable-main.cjs')],
    outfile: assets['start.js'],
    bundle: true,
    platform: 'node',
    define: { $ASSETS: JSON.stringify(Object.keys(assets)), __dirname: '$bin' },
    banner: { js: "const $bin = process.execPath + '/bin';" },
    logLevel: 'warning',
  });
  const [config, output] = [join(work, 'sea.json'), join(work, 'sea.blob')];
  const main = assets['start.js'];
  writeFileSync(config, JSON.stringify({ main, output, assets, disableExperimentalSEAWarning: true }));
  execFileSync(process.execPath, ['--experimental-sea-config', config], { stdio: 'pipe' });
  copyFileSync(process.execPath, target);
  chmodSync(target, 0o755);
  await inject(target, 'NODE_SEA_BLOB', readFileSync(output), {
    sentinelFuse: 'NODE_SEA_FUSE_fce680ab2cc467b6e072b8b5df1996b2',
  });

  // The injection rewrites the ELF file, and a fault in that shows when an add-on is loaded, as this command does.
  const { signal, stdout, stderr } = spawnSync(target, ['format', 'inspect', '--json', work], { encoding: 'utf8' });
  if (signal !== null || !stdout.startsWith('{')) throw new Error(`${target} does not run: ${signal ?? stderr}`);
}
