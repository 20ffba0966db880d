/**
 * Writes dist/bundles, the scripts that an installation runs: one for each kind of process and thread, and one for each
 * package that is loaded on first use. bin/bundles.js loads them. Only tests import the compiler's output in dist/src.
 */
import { copyFileSync, rmSync } from 'node:fs';
import { isBuiltin } from 'node:module';
import { basename, dirname, posix } from 'node:path';
import bundles from '../../bin/bundles.js';
import { binaryComponents, BUNDLED_COMPONENTS, npmComponent, packageOf } from '../inventory/components.js';
import { licenseFile, sbomFile } from '../inventory/documents.js';
import { compiledPath, HASHER, isStarted, sourceFiles, WORKER_PROCESS, write, writeBinaries } from '../sources.js';
import { requireAllApplied } from './applied.js';
import { bundlePackages, bundleProgram, packageFiles, type Bundle, type External } from './bundler.js';
import { libraryTypes } from './library-types.js';

const SOURCES = sourceFiles();
const STARTED = SOURCES.filter(isStarted);

const commandsEntry = (names: readonly string[]): string => `
  ${names.map((name) => `import ${name} from './commands/${name}.js';`).join('\n')}
  import { runBundled } from './src/cli/framework/bundle-main.js';
  const commands = { ${names.join()} };
  $exports = { run: (name, argv) => runBundled($root, name, commands[name], argv) };`;

function mainEntry(): string {
  const files = SOURCES.filter((file) =>
    /^(?:commands\/|src\/cli\/framework\/(?:help|unknown-command)\.ts$)/.test(file),
  );
  return `import * as library from './src/index.js';
    const modules = { ${files.map((file) => `'${compiledPath(file)}': () => import('./${file}')`).join()} };
    const run = async (argv) => (await import('./src/cli/framework/main.js')).main($root, modules, argv);
    $exports = { library, modules, run };`;
}

async function settle(pending: Record<string, Promise<Bundle>>): Promise<(Bundle & { readonly name: string })[]> {
  return Promise.all(Object.entries(pending).map(async ([name, result]) => ({ name, ...(await result) })));
}

const programs = await settle({
  main: bundleProgram(mainEntry(), { isSync: true }),
  ...Object.fromEntries(
    Object.entries(bundles.COMMANDS).map(([name, commands]) => [
      name,
      bundleProgram(commandsEntry(commands), { isMinimal: true }),
    ]),
  ),
  ...Object.fromEntries(STARTED.map((file) => [basename(file, '.ts'), bundleProgram(`import './${file}';`)])),
});

const uses: Record<string, External[]> = {};
for (const use of programs.flatMap(({ externals }) => externals))
  if (!isBuiltin(use.path) && !bundles.NATIVE.includes(use.path) && !use.path.endsWith('.json'))
    (uses[bundles.packageBundle(use.path)] ??= []).push(use);
const packages = await settle(
  Object.fromEntries(Object.entries(uses).map(([name, calls]) => [name, bundlePackages(calls)])),
);
requireAllApplied();

rmSync('dist/bundles', { recursive: true, force: true });
for (const { name, text } of [...programs, ...packages]) write(`dist/bundles/${name}.js`, text);
for (const file of packageFiles) copyFileSync(file, `dist/bundles/${basename(file)}`);
writeBinaries();
write('dist/bundles/library.d.ts', libraryTypes());
bundles.writeCaches();

// The console's own build includes Preact, and the WebAssembly kernels include the runtime of their compiler.
const included = [
  'node_modules/preact',
  'node_modules/assemblyscript',
  ...[...programs, ...packages].flatMap(({ inputs }) => inputs),
];
const components = [
  ...[...new Set(included.flatMap((file) => packageOf(file) ?? []))].map(npmComponent),
  ...[HASHER, ...packageFiles].flatMap((file) => binaryComponents(packageOf(file) ?? '', file)),
];
write(BUNDLED_COMPONENTS, JSON.stringify(components));
write('dist/bundles/LICENSES', licenseFile(components));
write('dist/bundles/sbom.cdx.json', sbomFile(components));

// Importing a CommonJS module would first load Node's parser for its exports.
for (const file of STARTED) {
  const bin = posix.relative(dirname(compiledPath(file)), 'bin');
  const preparation = file === WORKER_PROCESS ? `require('${bin}/process.js').prepareWorkerProcess();\n` : '';
  write(
    compiledPath(file),
    `const require = process.getBuiltinModule('node:module').createRequire(import.meta.url);
${preparation}await require('${bin}/bundles.js').load('${basename(file, '.ts')}');\n`,
  );
}
