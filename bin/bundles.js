'use strict';
// Loads the bundles of the everyday commands (see esbuild.config.js) with V8's code cache. The cache is written when mts
// is built or installed and lies beside the code, so it is as trustworthy as the code. Without it, a command is only slower.
const { existsSync, readdirSync, readFileSync, writeFileSync } = require('node:fs');
const { join } = require('node:path');
const { Script } = require('node:vm');

const FOLDER = join(__dirname, '../dist/bundles');

const cacheOf = (file) => `${file}.v8`;
const compile = (file, cachedData) => new Script(readFileSync(file, 'utf8'), { filename: file, cachedData });

/** Resolves to the function that runs the named command, or to undefined if the command has no bundle. */
exports.load = async (name) => {
  const file = join(FOLDER, `${name}.js`);
  if (!/^[a-z]+$/.test(name) || !existsSync(file)) return undefined;
  let cachedData;
  try {
    cachedData = readFileSync(cacheOf(file));
  } catch {
    // V8 compiles the source, as it does if the cache is from another version.
  }
  return compile(file, cachedData).runInThisContext()(require, (specifier) => import(specifier), join(__dirname, '..'));
};

/** Writes the caches for the running version of Node.js. */
exports.writeCaches = () => {
  const { setFlagsFromString } = require('node:v8');
  for (const name of readdirSync(FOLDER).filter((name) => name.endsWith('.js'))) {
    const file = join(FOLDER, name);
    // Compiles every function. The flag is reset first, because a cache is valid only for the flags that it records.
    setFlagsFromString('--no-lazy');
    const script = compile(file);
    setFlagsFromString('--lazy');
    writeFileSync(cacheOf(file), script.createCachedData());
  }
};
