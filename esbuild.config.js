/**
 * Bundles the command line in dist/: each command, and the request worker, becomes one file that loads only what it
 * needs, in chunks that it shares with others. The framework is in them; other packages stay where npm puts them.
 * `require('mts')` runs dist/src as it was compiled; there each thread's entry point is bundled into one file, which
 * starts in half the time. The everyday commands also get one self-contained script each, which bin/bundles.js loads.
 */
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { readFile, rm } from 'node:fs/promises';
import { isBuiltin } from 'node:module';
import { join, relative } from 'node:path';
import { build } from 'esbuild';
import ts from 'typescript';
import { writeCaches } from './bin/bundles.js';

const root = import.meta.dirname;
const commands = readdirSync('commands', { recursive: true }).filter((file) => file.endsWith('.ts'));

/** Commands that scripts call many times. Each adds about 1 MB to an installation. */
const EVERYDAY = ['cat', 'cp', 'du', 'find', 'get', 'ls', 'mb', 'mirror', 'mv', 'pipe', 'put', 'rm', 'stat'];

/**
 * Importing a built-in module reads all its exports, and some of those getters load much of Node. With `require`, a
 * small command starts in three quarters of the time (Node 24).
 */
function requireBuiltins(text) {
  return text.replace(/^import (?!type )([^;]+?) from '(node:[^']+)';$/gm, (_, names, module) => {
    const values = names.replace(/^\* as /, '').replace(/\btype \w+(?: as \w+)?,?/g, '');
    return `const ${values.replaceAll(' as ', ': ')} = require('${module}');`;
  });
}

/**
 * In Node.js 20, an object literal that begins with a spread and adds properties gets a new hidden class each time. That
 * takes ten times as long, fills the old generation and deoptimizes the code that reads the object. A leading spread of
 * `undefined` has the same result and avoids it.
 */
function shareHiddenClasses(text, path) {
  if (!/\{\s*\.\.\./.test(text)) return text;
  const file = ts.createSourceFile(path, text, ts.ScriptTarget.Latest);
  const starts = [];
  const visit = (node) => {
    if (ts.isObjectLiteralExpression(node) && node.properties.length > 1 && ts.isSpreadAssignment(node.properties[0]))
      starts.push(node.properties.pos);
    ts.forEachChild(node, visit);
  };
  visit(file);
  return [0, ...starts].map((start, index) => text.slice(start, starts[index])).join('...undefined,');
}

/** Paths relative to a module resolve in dist/src, wherever the module's chunk is. */
const ownModules = {
  name: 'own-modules',
  setup({ onLoad }) {
    onLoad({ filter: /\/(?:src|commands)\/.*\.tsx?$/ }, async ({ path }) => {
      const url = `$moduleUrl("dist/${relative(root, path).replace(/\.tsx?$/, '.js')}")`;
      const text = shareHiddenClasses(await readFile(path, 'utf8'), path);
      // The XML parser is loaded on first use, in a way that a bundler does not see.
      const contents = requireBuiltins(text)
        .replaceAll('import.meta.url', url)
        .replace("load('saxes')", "require('saxes')");
      return { contents, loader: path.endsWith('x') ? 'tsx' : 'ts' };
    });
  },
};

/** Bundles only the framework and its dependencies, except the TypeScript compiler that it would load for sources. */
const onlyFramework = {
  name: 'only-framework',
  setup({ onResolve }) {
    onResolve({ filter: /^[^./]/ }, ({ path, importer }) => {
      const isBundled = path === '@oclif/core' || (importer.includes('/node_modules/') && path !== 'typescript');
      return isBundled ? undefined : { path, external: true };
    });
  },
};

/**
 * The modules of src/hash compile WebAssembly and load an add-on when they are imported. Declaring them free of side
 * effects leaves out those that a command does not use, which saves a transfer a quarter of its start-up time.
 */
const separateHashes = {
  name: 'separate-hashes',
  setup({ onResolve }) {
    onResolve({ filter: /^\..*\.js$/ }, ({ path, resolveDir }) => {
      const file = join(resolveDir, path).replace(/\.js$/, '.ts');
      return file.startsWith(join(root, 'src/hash/')) ? { path: file, sideEffects: false } : undefined;
    });
  },
};

/** Makes the framework's modules load each other on first use: it loads all at startup, but a command uses few. */
const lazyFramework = {
  name: 'lazy-framework',
  setup({ onLoad }) {
    onLoad({ filter: /@oclif\/core\/lib\/.*\.js$/ }, async ({ path }) => {
      const text = await readFile(path, 'utf8');
      const imports = /^const (\w+_\d+) = ((?:__importDefault\()?require\("[^"]+"\)\)?);$/gm;
      const names = [...text.matchAll(imports)].map(([, name]) => name);
      if (names.length === 0) return { contents: text };
      const rest = text.replace(imports, '').replace(new RegExp(`\\b(?:${names.join('|')})\\b`, 'g'), '($&())');
      const lazy = text.replace(imports, 'let $$$1; const $1 = () => ($$$1 ??= $2);').match(/^let \$.*$/gm);
      return { contents: `${lazy.join('\n')}\n${rest}` };
    });
  },
};

/** The packages that an everyday command nearly always loads. */
const EVERYDAY_PACKAGES = /^(?:@oclif\/core|cli-table3|debug|get-package-type|hash-wasm|saxes|supports-color)(?:\/|$)/;

/** Generates each bundle's entry point, leaves out unused modules, and loads other packages with `require`. */
const selfContained = {
  name: 'self-contained',
  setup({ onLoad, onResolve }) {
    onResolve({ filter: /^command:/ }, ({ path }) => ({ path: path.slice('command:'.length), namespace: 'command' }));
    onLoad({ filter: /./, namespace: 'command' }, ({ path }) => ({
      resolveDir: root,
      contents: `import Command from './commands/${path}.js';
        import { runBundled } from './src/view/bundle-main.js';
        $run = (argv) => runBundled($root, '${path}', Command, argv);`,
    }));
    // Transfers need only these hashes. The others load an add-on and compile more WebAssembly.
    onResolve({ filter: /\/hash\/index\.js$/ }, ({ importer }) =>
      importer.includes('/src/operations/') ? { path: 'digests', namespace: 'digests' } : undefined,
    );
    onLoad({ filter: /./, namespace: 'digests' }, () => ({
      resolveDir: join(root, 'src/hash'),
      contents: "export * from './crc.js'; export * from './digest.js';",
    }));
    onResolve({ filter: /^\..*\.js$/ }, ({ path, resolveDir }) => {
      const file = join(resolveDir, path).replace(/\.js$/, '.ts');
      return file.startsWith(join(root, 'src/')) ? { path: file, sideEffects: false } : undefined;
    });
    onResolve({ filter: /^[^./]/ }, ({ path, importer, kind }) => {
      if (EVERYDAY_PACKAGES.test(path)) return undefined;
      if (!isBuiltin(path) && importer.includes('/node_modules/'))
        return importer.includes('/@oclif/core/lib/') ? { path, namespace: 'framework' } : undefined;
      return kind === 'import-statement'
        ? { path, namespace: 'required', sideEffects: false }
        : { path, external: true };
    });
    onLoad({ filter: /./, namespace: 'required' }, ({ path }) => ({
      contents: `module.exports = require('${path}');`,
    }));
    onLoad({ filter: /./, namespace: 'framework' }, ({ path }) => ({
      contents: `module.exports = $requireOfFramework('${path}');`,
    }));
  },
};

/** For `export *`, esbuild does not wait for a lazily evaluated module that has a top-level await. */
function awaitAsyncModules(text) {
  const names = new Set([...text.matchAll(/^var (init_\w+) = __esm\(\{\n +async /gm)].map(([, name]) => name));
  return text.replace(/^( *)(init_\w+)\(\);$/gm, (call, indent, name) =>
    names.has(name) ? `${indent}await ${name}();` : call,
  );
}

const common = {
  outdir: 'dist',
  outbase: '.',
  bundle: true,
  format: 'esm',
  platform: 'node',
  target: 'node20.19',
  banner: {
    js: `import { createRequire as $createRequire } from 'node:module';
import { pathToFileURL as $pathToFileURL } from 'node:url';
const require = $createRequire(import.meta.url);
const $moduleUrl = (file) => new URL(file, $pathToFileURL(require.resolve('mts/package.json'))).href;`,
  },
  metafile: true,
  logLevel: 'warning',
};

await rm('dist/chunks', { recursive: true, force: true });
const commandLine = await build({
  ...common,
  entryPoints: [
    'src/view/main.ts',
    'src/view/unknown-command.ts',
    'src/server/workers/worker-process.ts',
    ...commands.map((file) => `commands/${file}`),
  ],
  chunkNames: 'chunks/[name]-[hash]',
  splitting: true,
  plugins: [ownModules, separateHashes, onlyFramework, lazyFramework],
});
const threads = await build({
  ...common,
  entryPoints: ['src/drive/thread/drive-thread.ts', 'src/hash/digest-thread.ts', 'src/content/cipher-thread.ts'],
  // It loads a native binary from its own directory.
  external: ['highwayhasher'],
  plugins: [ownModules],
});

const everyday = await build({
  ...common,
  entryPoints: Object.fromEntries(EVERYDAY.map((name) => [`bundles/${name}`, `command:${name}`])),
  // A function instead of a module, because only scripts have a code cache in Node.js 20.
  banner: {
    js: `(async function (require, $import, $root) {'use strict'; let $run;
const $requireOfFramework = (name) => require('node:module').createRequire(require.resolve('@oclif/core'))(name);
const $moduleUrl = (file) => require('node:url').pathToFileURL(require('node:path').join($root, file)).href;`,
  },
  footer: { js: 'return $run;})' },
  write: false,
  plugins: [selfContained, ownModules, lazyFramework],
});
await rm('dist/bundles', { recursive: true, force: true });
mkdirSync('dist/bundles');
for (const { path, text } of everyday.outputFiles)
  writeFileSync(path, awaitAsyncModules(text).replace(/(?<![\w$.])import\(/g, '$$import('));
writeCaches();

/** The licences of bundled packages must be distributed with their code. */
const inputs = [commandLine, threads, everyday]
  .flatMap(({ metafile }) => Object.keys(metafile.inputs))
  .flatMap((path) => path.match(/^node_modules\/(?:@[^/]+\/)?[^/]+/) ?? []);
const licences = [...new Set(inputs)].sort().flatMap((folder) =>
  readdirSync(folder)
    .filter((file) => /^licen[cs]e/i.test(file))
    .map((file) => `${folder.slice('node_modules/'.length)}\n\n${readFileSync(join(folder, file), 'utf8').trim()}\n`),
);
writeFileSync('dist/chunks/LICENSES', licences.join(`\n${'-'.repeat(80)}\n\n`));
