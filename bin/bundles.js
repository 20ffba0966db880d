'use strict';
// Loads the scripts in dist/bundles (see packaging/bundle/write.ts), which hold all code of mts and of the packages that it uses.
// V8's code caches are written when mts is built or installed and lie beside the code, so they are as trustworthy as the
// code. Without them, a command is only slower.
const fs = require('node:fs');
const { join } = require('node:path');
const { Script } = require('node:vm');

const ROOT = join(__dirname, '..');

/** Commands that scripts call many times, by the small bundle that has them. The `main` bundle has all commands. */
const COMMANDS = {
  transfer: ['cat', 'cp', 'get', 'mv', 'pipe', 'put', 'rm'],
  mirror: ['mirror'],
  listing: ['du', 'find', 'ls', 'mb', 'stat'],
};

const CACHED = ['main', ...Object.keys(COMMANDS)];

/** Packages with a native add-on. npm installs the right one for the platform, so they are not bundled. */
const NATIVE = ['highwayhasher', 'lz4-napi', 'snappy'];

const fileOf = (name) => join(ROOT, 'dist/bundles', `${name}.js`);
/** V8 accepts the cache of another Node.js release with the same V8 version, and can then crash. */
const CACHE_SUFFIX = `.${process.version}.v8`;
// The bundles are ASCII, which needs no decoding.
const compile = (file, cachedData) => new Script(fs.readFileSync(file, 'latin1'), { filename: file, cachedData });
const loaded = new Map();

/** Evaluates a bundle once. Returns its exports, or a promise of them if it has a top-level await. */
function load(name) {
  if (!loaded.has(name)) {
    const file = fileOf(name);
    const script = compile(file, CACHED.includes(name) ? readCache(file) : undefined);
    loaded.set(name, script.runInThisContext()(requireModule, importPackage, load, ROOT));
  }
  return loaded.get(name);
}

function readCache(file) {
  try {
    return fs.readFileSync(file + CACHE_SUFFIX);
  } catch {
    // There is no cache for this Node.js, so V8 compiles the source.
    return undefined;
  }
}

/** The packages of one scope share a bundle, because they share most of their dependencies. */
const packageBundle = (specifier) => `package-${specifier.replace(/^@|\/.*/g, '')}`;

/** The `require` of bundled code. It finds no package that merely happens to be installed. */
function requireModule(specifier) {
  if (specifier.endsWith('.json'))
    return JSON.parse(
      fs.readFileSync(
        specifier.replace(/^mts(?=\/)/, () => ROOT),
        'utf8',
      ),
    );
  const builtin = process.getBuiltinModule(specifier);
  if (builtin !== undefined) return builtin;
  const bundle = packageBundle(specifier);
  if (fs.existsSync(fileOf(bundle))) return load(bundle).require[specifier]();
  if (NATIVE.includes(specifier)) return require(specifier);
  throw Object.assign(new Error(`Cannot find module '${specifier}'`), { code: 'MODULE_NOT_FOUND' });
}

/** The `import()` of bundled code. */
async function importPackage(specifier) {
  if (!specifier.startsWith('node:') && !NATIVE.includes(specifier))
    return load(packageBundle(specifier)).import[specifier]();
  const exports = requireModule(specifier);
  return { __proto__: exports, default: exports };
}

/** The cache of a bundle for the running Node.js. */
function createCache(name) {
  const { setFlagsFromString } = require('node:v8');
  // Compiles every function of a small bundle. The flag is reset, because a cache is valid only for the flags that it records.
  if (name in COMMANDS) setFlagsFromString('--no-lazy');
  const script = compile(fileOf(name));
  setFlagsFromString('--lazy');
  return script.createCachedData();
}

function writeCaches() {
  for (const name of CACHED) fs.writeFileSync(fileOf(name) + CACHE_SUFFIX, createCache(name));
}

module.exports = { CACHE_SUFFIX, CACHED, COMMANDS, NATIVE, createCache, load, packageBundle, writeCaches };
