/**
 * Writes dist/bundles, the scripts that an installation runs: one for each kind of process and thread, and one for each
 * package that is loaded on first use. bin/bundles.js loads them. Only tests import the compiler's output in dist/src.
 */
import { copyFileSync, existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { isBuiltin } from 'node:module';
import { basename, dirname, relative } from 'node:path';
import { build } from 'esbuild';
import bundles from './bin/bundles.js';
import { bundlePackages, bundleProgram, packageFiles } from './packaging/bundler.js';
import { libraryTypes } from './packaging/library-types.js';
import { licensesOf } from './packaging/licenses.js';
import { forOldGlibc } from './packaging/old-glibc.js';

const filesIn = (folder, ending) =>
  readdirSync(folder, { recursive: true })
    .filter((file) => file.endsWith(ending))
    .map((file) => `${folder}/${file.replace(/\.ts$/, '.js')}`)
    .sort();

/** Modules that are started by their path, as a thread or a process. */
const STARTED = [...filesIn('src', '-thread.ts'), 'src/server/workers/worker-process.js'];

function write(file, text) {
  mkdirSync(dirname(file), { recursive: true });
  writeFileSync(file, text);
}

const commandsEntry = (names) => `
  ${names.map((name) => `import ${name} from './commands/${name}.js';`).join('\n')}
  import { runBundled } from './src/view/bundle-main.js';
  const commands = { ${names.join()} };
  $exports = { run: (name, argv) => runBundled($root, name, commands[name], argv) };`;

function mainEntry() {
  const files = [...filesIn('commands', '.ts'), 'src/view/unknown-command.js'];
  return `import * as library from './src/index.js';
    const modules = { ${files.map((file) => `'dist/${file}': () => import('./${file}')`).join()} };
    const run = async (argv) => (await import('./src/view/main.js')).main($root, modules, argv);
    $exports = { library, modules, run };`;
}

async function settle(pending) {
  return Promise.all(Object.entries(pending).map(async ([name, result]) => ({ name, ...(await result) })));
}

const programs = await settle({
  main: bundleProgram(mainEntry(), { isSync: true }),
  transfer: bundleProgram(commandsEntry(bundles.COMMANDS.transfer), { isMinimal: true }),
  mirror: bundleProgram(commandsEntry(bundles.COMMANDS.mirror), { isMinimal: true }),
  listing: bundleProgram(commandsEntry(bundles.COMMANDS.listing), { isMinimal: true }),
  ...Object.fromEntries(STARTED.map((file) => [basename(file, '.js'), bundleProgram(`import './${file}';`)])),
});

const uses = {};
for (const use of programs.flatMap(({ externals }) => externals))
  if (!isBuiltin(use.path) && !bundles.NATIVE.includes(use.path) && !use.path.endsWith('.json'))
    (uses[bundles.packageBundle(use.path)] ??= []).push(use);
const packages = await settle(Object.fromEntries(Object.keys(uses).map((name) => [name, bundlePackages(uses[name])])));

rmSync('dist/bundles', { recursive: true, force: true });
for (const { name, text } of [...programs, ...packages]) write(`dist/bundles/${name}.js`, text);
for (const file of packageFiles) copyFileSync(file, `dist/bundles/${basename(file)}`);
const HASHER = 'node_modules/highwayhasher/dist/node/highwayhasher-x86_64-unknown-linux-gnu.node';
write('dist/bundles/highwayhasher-linux-x64.node', forOldGlibc(readFileSync(HASHER)));
write('dist/bundles/library.d.ts', libraryTypes());
// The console has its own build, whose only package is Preact.
write(
  'dist/bundles/LICENSES',
  licensesOf([
    'node_modules/preact',
    HASHER,
    ...packageFiles,
    ...[...programs, ...packages].flatMap(({ inputs }) => inputs),
  ]),
);
bundles.writeCaches();

// Importing a CommonJS module would first load Node's parser for its exports.
for (const file of STARTED)
  write(
    `dist/${file}`,
    `const require = process.getBuiltinModule('node:module').createRequire(import.meta.url);
await require('${relative(dirname(`dist/${file}`), 'bin/bundles.js')}').load('${basename(file, '.js')}');\n`,
  );
for (const file of ['src/erasure/kernel.wasm', 'src/hash/md5.wasm']) {
  mkdirSync(dirname(`dist/${file}`), { recursive: true });
  copyFileSync(file, `dist/${file}`);
}

// Earlier builds replaced these files of the compiler's output with bundles.
if (existsSync('dist/chunks')) {
  const entryPoints = [...filesIn('commands', '.ts'), 'src/view/main.js', 'src/view/unknown-command.js'];
  await build({ entryPoints: entryPoints.map((file) => file.replace(/js$/, 'ts')), outdir: 'dist', outbase: '.' });
  rmSync('dist/chunks', { recursive: true });
}
