/** Builds scripts in the form that bin/bundles.js loads: one function that returns the value of `$exports`. */
import { existsSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { isBuiltin } from 'node:module';
import { basename, join, relative } from 'node:path';
import { Script } from 'node:vm';
import { build } from 'esbuild';
import bundles from '../bin/bundles.js';
import * as transforms from './source-transforms.js';

export const ROOT = join(import.meta.dirname, '..');

/**
 * Packages that stay in the bundle of the code that loads them on first use: they are small and nearly always needed,
 * or other modules import them statically and must get the same instance.
 */
const INLINE = /^(?:chalk|cli-table3|hash-wasm|ink|react)(?:\/|$)/;

/** Large packages that are bundled separately even if they are imported statically. They have no default export. */
const SEPARATE = /^(?:@aws-sdk\/|yaml$)/;

/** oclif needs its other dependencies only for help. They are bundled together, as `oclif/NAME`. */
const FRAMEWORK_INLINE = /^(?:@oclif\/|debug$|supports-color$)/;

/** Files of packages that mts reads at run time. They are copied to dist/bundles. */
export const packageFiles = new Set();

const ownSources = new Map();

/** Paths relative to a module resolve in dist/src, as they do for the compiler's output. */
async function readOwnModule(path) {
  const text = transforms.shareHiddenClasses(await readFile(path, 'utf8'), path);
  const contents = transforms
    .requireBuiltins(transforms.revealRequires(text))
    .replaceAll('import.meta.url', `$fileUrl("dist/${relative(ROOT, path).replace(/\.tsx?$/, '.js')}")`)
    .replace(/import\.meta\.resolve\('([^']+)'\)/g, (_, file) => {
      packageFiles.add(`node_modules/${file}`);
      return `$fileUrl("dist/bundles/${basename(file)}")`;
    });
  return { contents, loader: path.endsWith('x') ? 'tsx' : 'ts' };
}

const ownModules = {
  name: 'own-modules',
  setup({ onLoad, onResolve }) {
    onLoad({ filter: /\.tsx?$/ }, ({ path }) => {
      if (!ownSources.has(path)) ownSources.set(path, readOwnModule(path));
      return ownSources.get(path);
    });
    // A package that is loaded on first use gets a bundle of its own.
    onResolve({ filter: /^[^./]/ }, ({ path, importer, kind }) => {
      if (importer.includes('/@oclif/core/lib/') && !isBuiltin(path) && !FRAMEWORK_INLINE.test(path))
        return { path: `oclif/${path}`, external: true };
      if (!/\.tsx?$/.test(importer) || INLINE.test(path)) return undefined;
      if (kind !== 'import-statement') return { path, external: true };
      return SEPARATE.test(path) ? { path, namespace: 'required', sideEffects: false } : undefined;
    });
  },
};

/** Leaves out the modules below `folder` whose exports are unused, although evaluating them may do work. */
const withoutUnused = (folder) => ({
  name: 'without-unused',
  setup({ onResolve }) {
    onResolve({ filter: /^\..*\.js$/ }, ({ path, resolveDir }) => {
      const file = join(resolveDir, path).replace(/\.js$/, '.ts');
      const isPure = file.startsWith(join(ROOT, folder)) && !file.endsWith('-thread.ts') && existsSync(file);
      return isPure ? { path: file, sideEffects: false } : undefined;
    });
  },
});

/** Transfers need only these hashes. The others load an add-on and compile more WebAssembly. */
const onlyDigests = {
  name: 'only-digests',
  setup({ onLoad, onResolve }) {
    onResolve({ filter: /\/hash\/index\.js$/ }, ({ importer }) =>
      importer.includes('/src/operations/') ? { path: 'digests', namespace: 'digests' } : undefined,
    );
    onLoad({ filter: /./, namespace: 'digests' }, () => ({
      resolveDir: join(ROOT, 'src/hash'),
      contents: "export * from './crc.js'; export * from './digest.js';",
    }));
  },
};

/** oclif would import commands and hooks from their files; the `main` bundle has them under the same paths. */
const FRAMEWORK_LOADER = `const { relative, sep } = require('node:path');
async function load(path) {
  return { filePath: $root + '/' + path, isESM: true, module: await $bundle('main').modules[path]() };
}
exports.loadWithData = (plugin, file) => load(relative($root, file).replaceAll(sep, '/'));
exports.loadWithDataFromManifest = ({ relativePath }) => load(relativePath.join('/'));`;

/** Optional parts of packages: add-ons that need a compiler or have a fallback, and development tools. */
const OMITTED = /^(?:bufferutil|cpu-features|pg-native|typescript|utf-8-validate)$|\.node$/;

const packages = {
  name: 'packages',
  setup({ onLoad, onResolve, resolve }) {
    onResolve({ filter: /./, namespace: 'required' }, ({ path }) => ({ path, external: true }));
    onResolve({ filter: /^oclif\// }, ({ path, kind }) =>
      resolve(path.slice('oclif/'.length), { kind, resolveDir: join(ROOT, 'node_modules/@oclif/core') }),
    );
    onResolve({ filter: OMITTED }, ({ path }) => ({ path, external: true }));
    onResolve({ filter: /^[^./]/ }, ({ path, kind }) => {
      if (!isBuiltin(path) && !bundles.NATIVE.includes(path)) return undefined;
      return kind === 'import-statement'
        ? { path, namespace: 'required', sideEffects: false }
        : { path, external: true };
    });
    onLoad({ filter: /./, namespace: 'required' }, ({ path }) => ({
      contents: `module.exports = require('${path}');`,
    }));
    onLoad({ filter: /@oclif\/core\/lib\/.*\.js$/ }, async ({ path }) => ({
      contents: path.endsWith('/module-loader.js')
        ? FRAMEWORK_LOADER
        : transforms.requireLazily(await readFile(path, 'utf8')),
    }));
    // The AWS CLI ignores the case of the setting names in its files.
    onLoad({ filter: /@smithy\/core\/dist-es\/.*\/parseIni\.js$/ }, async ({ path }) => {
      const [before, after] = (await readFile(path, 'utf8')).split('map[currentSection][key] = value');
      if (after === undefined) throw new Error(`The parser of AWS configuration files has changed in ${path}.`);
      return { contents: `${before}map[currentSection][key.toLowerCase()] = value${after}` };
    });
    // Ink would connect to React's developer tools if the variable DEV is set.
    onLoad({ filter: /\/ink\/build\/reconciler\.js$/ }, async ({ path }) => ({
      contents: (await readFile(path, 'utf8')).replaceAll('isDev()', 'false'),
    }));
    onLoad({ filter: /@platformatic\/kafka\/dist\/protocol\/(?:compression|crc32c)\.js$/ }, async ({ path }) => ({
      contents: (await readFile(path, 'utf8')).replaceAll('createRequire(import.meta.url)', '$require'),
    }));
  },
};

/** A function instead of a module, because only scripts have a code cache in Node.js 20. */
async function bundle(entry, { prefix = '', directive = '', plugins, ...options }) {
  const { outputFiles, metafile } = await build({
    stdin: { contents: entry, resolveDir: ROOT },
    absWorkingDir: ROOT,
    bundle: true,
    format: 'esm',
    platform: 'node',
    target: 'node20.19',
    define: { 'import.meta.url': '$url', 'process.env.NODE_ENV': '"production"' },
    // Its UMD build passes `require` around, which hides its modules from a bundler.
    alias: { 'jsonc-parser': 'jsonc-parser/lib/esm/main.js' },
    minifyWhitespace: true,
    // Node.js prints the line of an uncaught exception.
    lineLimit: 160,
    legalComments: 'none',
    metafile: true,
    write: false,
    logLevel: 'warning',
    banner: {
      js: `(${prefix}function (require, $import, $bundle, $root) {${directive} let $exports;
const $require = require, __dirname = $root + '/dist/bundles', __filename = __dirname + '/bundle.js';
const $fileUrl = (file) => require('node:url').pathToFileURL($root + '/' + file).href, $url = $fileUrl('package.json');`,
    },
    footer: { js: 'return $exports;})' },
    plugins: [...plugins, packages],
    ...options,
  });
  return {
    text: transforms.escapeNonAscii(outputFiles[0].text),
    inputs: Object.keys(metafile.inputs),
    externals: Object.values(metafile.outputs)[0].imports,
  };
}

/**
 * Bundles code of mts. The modules of src/hash compile WebAssembly and load an add-on when they are imported, so unused
 * ones are always left out; `isMinimal` does that for all modules. With `isSync`, the entry cannot have a top-level await.
 */
export async function bundleProgram(entry, { isMinimal = false, isSync = false } = {}) {
  const result = await bundle(entry, {
    prefix: isSync ? '' : 'async ',
    directive: "'use strict';",
    plugins: [...(isMinimal ? [onlyDigests, withoutUnused('src/')] : [withoutUnused('src/hash/')]), ownModules],
  });
  const text = transforms.awaitAsyncModules(result.text).replace(/(?<![\w$.])import\((?=\s*["'])/g, '$$import(');
  // Reports a syntax error now, not when a feature is first used.
  new Script(text);
  return { ...result, text };
}

/** Bundles packages for `uses`, which are esbuild's records of `import()` and `require` calls. */
export function bundlePackages(uses, plugins = []) {
  const table = (call, kind) =>
    [...new Set(uses.filter((use) => use.kind === kind).map(({ path }) => path))]
      .map((path) => `'${path}': () => ${call}('${path}')`)
      .join();
  const entry = `$exports = { import: {${table('import', 'dynamic-import')}}, require: {${table('require', 'require-call')}} };`;
  return bundle(entry, { plugins, supported: { 'dynamic-import': false } });
}
