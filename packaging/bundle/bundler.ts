/** Builds scripts in the form that bin/bundles.js loads: one function that returns the value of `$exports`. */
import { existsSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { isBuiltin } from 'node:module';
import { relative } from 'node:path';
import { Script } from 'node:vm';
import * as esbuild from 'esbuild';
import bundles from '../../bin/bundles.js';
import { getOrInsert } from '../../src/shared/base/values.js';
import { join, withSlashes } from '../../src/shared/platform/paths.js';
import { ROOT } from '../project.js';
import { mustApply } from './applied.js';
import { packagePatches } from './package-patches.js';
import * as rewrites from './rewrites.js';

/** An `import()` or `require` call that is left in a bundle. */
export interface External {
  readonly path: string;
  readonly kind: string;
}

export interface Bundle {
  readonly text: string;
  readonly inputs: readonly string[];
  readonly externals: readonly External[];
}

const awaitAsyncModules = mustApply(rewrites.awaitAsyncModules);
const escapeNonAscii = mustApply(rewrites.escapeNonAscii);
const locateFiles = mustApply(rewrites.locateFiles);
const redirectImports = mustApply(rewrites.redirectImports);
const requireBuiltins = mustApply(rewrites.requireBuiltins);
const revealRequires = mustApply(rewrites.revealRequires);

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
export const packageFiles = new Set<string>();

const ownSources = new Map<string, Promise<esbuild.OnLoadResult>>();

async function readOwnModule(path: string): Promise<esbuild.OnLoadResult> {
  const compiled = join('dist', relative(ROOT, path)).replace(/\.tsx?$/, '.js');
  const text = requireBuiltins(revealRequires(await readFile(path, 'utf8')));
  const contents = locateFiles(text, compiled, (file) => packageFiles.add(file));
  return { contents, loader: path.endsWith('x') ? 'tsx' : 'ts' };
}

const ownModules: esbuild.Plugin = {
  name: 'own-modules',
  setup(build) {
    build.onLoad({ filter: /\.tsx?$/ }, ({ path }) => getOrInsert(ownSources, path, () => readOwnModule(path)));
    // A package that is loaded on first use gets a bundle of its own.
    build.onResolve({ filter: /^[^./]/ }, ({ path, importer, kind }) => {
      if (withSlashes(importer).includes('/@oclif/core/lib/') && !isBuiltin(path) && !FRAMEWORK_INLINE.test(path))
        return { path: `oclif/${path}`, external: true };
      if (!/\.tsx?$/.test(importer) || INLINE.test(path)) return undefined;
      if (kind !== 'import-statement') return { path, external: true };
      return SEPARATE.test(path) ? { path, namespace: 'required', sideEffects: false } : undefined;
    });
  },
};

/** Leaves out the modules below `folder` whose exports are unused, although evaluating them may do work. */
const withoutUnused = (folder: string): esbuild.Plugin => ({
  name: 'without-unused',
  setup(build) {
    build.onResolve({ filter: /^\..*\.js$/ }, ({ path, resolveDir }) => {
      const file = join(resolveDir, path).replace(/\.js$/, '.ts');
      const isPure = file.startsWith(join(ROOT, folder)) && !file.endsWith('-thread.ts') && existsSync(file);
      return isPure ? { path: file, sideEffects: false } : undefined;
    });
  },
});

/** Transfers need only these hashes. The others load an add-on and compile more WebAssembly. */
const onlyDigests: esbuild.Plugin = {
  name: 'only-digests',
  setup(build) {
    build.onResolve({ filter: /\/hash\/index\.js$/ }, ({ importer }) =>
      /\/src\/(?:cli\/operations|shared\/client)\//.test(withSlashes(importer))
        ? { path: 'digests', namespace: 'digests' }
        : undefined,
    );
    build.onLoad({ filter: /./, namespace: 'digests' }, () => ({
      resolveDir: join(ROOT, 'src/shared/hash'),
      contents: "export * from './crc.js'; export * from './digest.js';",
    }));
  },
};

/** bin/run.js gives the command lines that search MinIO's drives to the main bundle. */
const withoutInspection: esbuild.Plugin = {
  name: 'without-inspection',
  setup(build) {
    build.onResolve({ filter: /\/(?:cli\/doctor\/index|minio-change-time)\.js$/ }, () => ({
      path: 'inspection',
      namespace: 'inspection',
    }));
    build.onLoad({ filter: /./, namespace: 'inspection' }, () => ({
      contents: `const refuse = () => Promise.reject(new Error('This needs the main bundle.'));
        export { refuse as loadUnlistedKeys, refuse as minioRulesChange };`,
    }));
  },
};

/** Optional parts of packages: add-ons that need a compiler or have a fallback, and development tools. */
const OMITTED = /^(?:bufferutil|cpu-features|pg-native|typescript|utf-8-validate)$|\.node$/;

const packages: esbuild.Plugin = {
  name: 'packages',
  setup(build) {
    build.onResolve({ filter: /./, namespace: 'required' }, ({ path }) => ({ path, external: true }));
    build.onResolve({ filter: /^oclif\// }, ({ path, kind }) =>
      build.resolve(path.slice('oclif/'.length), { kind, resolveDir: join(ROOT, 'node_modules/@oclif/core') }),
    );
    build.onResolve({ filter: OMITTED }, ({ path }) => ({ path, external: true }));
    build.onResolve({ filter: /^[^./]/ }, ({ path, kind }) => {
      if (!isBuiltin(path) && !bundles.NATIVE.includes(path)) return undefined;
      return kind === 'import-statement'
        ? { path, namespace: 'required', sideEffects: false }
        : { path, external: true };
    });
    build.onLoad({ filter: /./, namespace: 'required' }, ({ path }) => ({
      contents: `module.exports = require('${path}');`,
    }));
  },
};

interface BundleOptions {
  readonly prefix?: string;
  readonly directive?: string;
  readonly plugins: readonly esbuild.Plugin[];
  readonly supported?: Record<string, boolean>;
}

/** A function instead of a module, because only scripts have a code cache in Node.js 20. */
async function bundle(
  entry: string,
  { prefix = '', directive = '', plugins, supported = {} }: BundleOptions,
): Promise<Bundle> {
  const { outputFiles, metafile } = await esbuild.build({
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
    plugins: [...plugins, packages, packagePatches],
    supported,
  });
  return {
    text: escapeNonAscii(outputFiles.map(({ text }) => text).join('')),
    inputs: Object.keys(metafile.inputs),
    externals: Object.values(metafile.outputs).flatMap(({ imports }) => imports),
  };
}

/**
 * Bundles code of mts. The modules of src/shared/hash compile WebAssembly and load an add-on when they are imported, so
 * unused ones are always left out; `isMinimal` does that for all modules. With `isSync`, the entry cannot have a
 * top-level await.
 */
export async function bundleProgram(entry: string, { isMinimal = false, isSync = false } = {}): Promise<Bundle> {
  const result = await bundle(entry, {
    prefix: isSync ? '' : 'async ',
    directive: "'use strict';",
    plugins: [
      ...(isMinimal ? [onlyDigests, withoutInspection, withoutUnused('src/')] : [withoutUnused('src/shared/hash/')]),
      ownModules,
    ],
  });
  if (isMinimal && result.externals.some(({ path }) => bundles.NATIVE.includes(path)))
    throw new Error('The bundle of a small command loads a native add-on; see `onlyDigests`.');
  const imports = result.externals.filter(({ kind }) => kind === 'dynamic-import');
  const text = redirectImports(awaitAsyncModules(result.text), imports.length);
  // Reports a syntax error now, not when a feature is first used.
  new Script(text);
  return { ...result, text };
}

/** Bundles packages for `uses`, which are esbuild's records of `import()` and `require` calls. */
export function bundlePackages(uses: readonly External[], plugins: readonly esbuild.Plugin[] = []): Promise<Bundle> {
  const table = (call: string, kind: string): string =>
    [...new Set(uses.filter((use) => use.kind === kind).map(({ path }) => path))]
      .map((path) => `'${path}': () => ${call}('${path}')`)
      .join();
  const entry = `$exports = { import: {${table('import', 'dynamic-import')}}, require: {${table('require', 'require-call')}} };`;
  return bundle(entry, { plugins, supported: { 'dynamic-import': false } });
}
