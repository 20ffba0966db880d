'use strict';
// Entry point of the single executable, in each of its processes and threads. It runs the files of the npm package from
// embedded assets. They appear below the path of the executable, where no real file can exist; the build sets
// `__dirname` accordingly. The built-in functions that mts applies to its own files are extended to understand such paths.
const fs = require('node:fs');
const { basename } = require('node:path');
const { getRawAsset } = require('node:sea');

const PREFIX = `${process.execPath}/`;
const ASSETS = $ASSETS;
const WORKER_ARGUMENT = '--request-worker';

/** The name of the asset for a path or URL, or undefined for a path outside the executable. */
function assetOf(file) {
  const path = file instanceof URL ? require('node:url').fileURLToPath(file) : file;
  return typeof path === 'string' && path.startsWith(PREFIX) ? path.slice(PREFIX.length) : undefined;
}

function read(name, options) {
  if (!ASSETS.includes(name))
    throw Object.assign(new Error(`ENOENT: no such file in the executable: ${name}`), { code: 'ENOENT' });
  // The memory is read-only.
  const bytes = Buffer.from(getRawAsset(name));
  const encoding = typeof options === 'string' ? options : options?.encoding;
  if (encoding) return bytes.toString(encoding);
  return name.endsWith('.v8') ? bytes : Buffer.from(bytes);
}

/** Calls `embedded` instead of the method if the first argument is a path inside the executable. */
function extend(object, method, embedded) {
  const original = object[method];
  object[method] = (file, ...rest) => {
    const name = assetOf(file);
    return name === undefined ? original(file, ...rest) : embedded(name, ...rest);
  };
}

extend(fs, 'readFileSync', read);
extend(fs, 'readFile', (name, callback) => process.nextTick(callback, null, read(name)));
extend(fs, 'existsSync', (name) => ASSETS.includes(name));
extend(fs, 'statSync', () => undefined);

/** Applied on first use, because loading these modules takes milliseconds. */
const extensions = new Map([
  [
    'node:fs/promises',
    (promises) => {
      extend(promises, 'readFile', async (name, options) => read(name, options));
      extend(promises, 'readdir', async (folder) =>
        ASSETS.filter((name) => name.startsWith(folder)).map((name) => basename(name)),
      );
    },
  ],
  [
    'node:worker_threads',
    (threads) => {
      threads.Worker = class extends threads.Worker {
        constructor(script, options) {
          const argv = [basename(assetOf(script), '.js')];
          super(read('start.js', 'utf8'), { ...options, eval: true, argv });
        }
      };
    },
  ],
  [
    'node:child_process',
    (processes) => {
      const { fork } = processes;
      // /proc/self/exe is the running release even after an upgrade has replaced the file.
      processes.fork = (_script, args, options) =>
        fork(WORKER_ARGUMENT, args, { ...options, execPath: '/proc/self/exe', execArgv: [], argv0: process.argv0 });
    },
  ],
]);

const { getBuiltinModule, dlopen } = process;
process.getBuiltinModule = (name) => {
  const builtin = getBuiltinModule(name);
  extensions.get(name)?.(builtin);
  extensions.delete(name);
  return builtin;
};

process.dlopen = (module, file) =>
  require('./embedded-addon.cjs').loadAddon(ASSETS.indexOf(assetOf(file)), read(assetOf(file)), (path) =>
    dlopen.call(process, module, path),
  );

if (process.argv[1] === '[worker eval]') {
  require('../bin/bundles.js').load(process.argv[2]);
} else if (process.argv[2] === WORKER_ARGUMENT && process.send !== undefined) {
  // The kernel would name the process `exe`.
  process.title = `${basename(process.argv0)} ${WORKER_ARGUMENT}`;
  require('../bin/bundles.js').load('worker-process');
} else {
  process.argv[1] = process.argv0;
  if (basename(process.argv0) === 'minio') require('../bin/minio.js');
  else require('../bin/run.js');
}
