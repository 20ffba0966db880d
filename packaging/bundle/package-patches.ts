/** Changes to the files of bundled packages. */
import { readFile } from 'node:fs/promises';
import type { Plugin } from 'esbuild';
import { mustApply, type Rewrite } from './applied.js';
import { replaceExactly, requireLazily } from './rewrites.js';

/** oclif would import commands and hooks from their files; the `main` bundle has them under the same paths. */
function loadFromBundle(text: string): string {
  const exported = [...text.matchAll(/^exports\.(\w+) = /gm)]
    .map(([, name]) => name)
    .sort()
    .join();
  if (exported !== 'isPathModule,load,loadWithData,loadWithDataFromManifest')
    throw new Error(`Cannot replace oclif's ModuleLoader, whose exports have changed to ${exported}.`);
  return `const { relative, sep } = require('node:path');
async function load(path) {
  return { filePath: $root + '/' + path, isESM: true, module: await $bundle('main').modules[path]() };
}
exports.loadWithData = (plugin, file) => load(relative($root, file).replaceAll(sep, '/'));
exports.load = async (config, file) => (await exports.loadWithData(config, file)).module;
exports.loadWithDataFromManifest = ({ relativePath }) => load(relativePath.join('/'));`;
}

const useBundleRequire: Rewrite = (text) => replaceExactly(text, 'createRequire(import.meta.url)', '$require');

/** Rewrites files by their path in node_modules, in which `*` matches anything. The first match applies. */
function patching(name: string, rewrites: Readonly<Record<string, Rewrite>>): Plugin {
  const patches = Object.entries(rewrites).map(([path, rewrite]) => ({
    filter: new RegExp(`/${path}$`.replaceAll('.', '\\.').replaceAll('*', '.*').replaceAll('/', '[\\\\/]')),
    rewrite: mustApply(rewrite, path),
  }));
  return {
    name,
    setup(build) {
      for (const { filter, rewrite } of patches)
        build.onLoad({ filter }, async ({ path }) => ({ contents: rewrite(await readFile(path, 'utf8')) }));
    },
  };
}

export const packagePatches: Plugin = patching('package-patches', {
  '@oclif/core/lib/module-loader.js': loadFromBundle,
  '@oclif/core/lib/*.js': requireLazily,
  // The AWS CLI ignores the case of the setting names in its files.
  '@smithy/core/dist-es/*/parseIni.js': (text) =>
    replaceExactly(text, 'map[currentSection][key] = value', 'map[currentSection][key.toLowerCase()] = value'),
  // Ink would connect to React's developer tools if the variable DEV is set.
  'ink/build/reconciler.js': (text) => replaceExactly(text, 'isDev()', 'false'),
  '@platformatic/kafka/dist/protocol/compression.js': useBundleRequire,
  '@platformatic/kafka/dist/protocol/crc32c.js': useBundleRequire,
});
