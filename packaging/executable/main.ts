/**
 * Entry point of the single executable, in each of its processes and threads. It runs the files of the npm package from
 * embedded assets. They appear below the path of the executable, where no real file can exist; the build sets
 * `__dirname` accordingly. The built-in functions that mts applies to its own files are extended to understand such paths.
 */
/* oxlint-disable typescript/no-require-imports -- Modules load synchronously, and only when they are needed. */
import type { ForkOptions } from 'node:child_process';
import type { WorkerOptions } from 'node:worker_threads';
import type Bundles from '../../bin/bundles.js';
import type * as OwnProcess from '../../bin/process.js';
import type * as Addons from './load-addon.js';

declare const $ASSETS: readonly string[];

const builtin = process.getBuiltinModule.bind(process);
const fs = builtin('node:fs');
const path = builtin('node:path');
const { getRawAsset } = builtin('node:sea');

const withSlashes = (file: string): string => (path.sep === '/' ? file : file.replaceAll(path.sep, '/'));

const PREFIX = `${withSlashes(process.execPath)}/`;
const ASSETS = $ASSETS;
const WORKER_ARGUMENT = '--request-worker';

/** The name of the asset for a path or URL, or undefined for a path outside the executable. */
function assetOf(file: unknown): string | undefined {
  const given = file instanceof URL ? builtin('node:url').fileURLToPath(file) : file;
  const name = typeof given === 'string' ? withSlashes(given) : '';
  return name.startsWith(PREFIX) ? name.slice(PREFIX.length) : undefined;
}

/** The memory is read-only. */
function bytesOf(name: string): Buffer {
  if (!ASSETS.includes(name))
    throw Object.assign(new Error(`ENOENT: no such file in the executable: ${name}`), { code: 'ENOENT' });
  return Buffer.from(getRawAsset(name) as ArrayBuffer);
}

type ReadOptions = BufferEncoding | { readonly encoding?: BufferEncoding };

function read(name: string, options?: ReadOptions): string | Buffer {
  const bytes = bytesOf(name);
  const encoding = typeof options === 'string' ? options : options?.encoding;
  if (encoding) return bytes.toString(encoding);
  return name.endsWith('.v8') ? bytes : Buffer.from(bytes);
}

/** Calls `embedded` instead of the method if the first argument is a path inside the executable. */
function extend<T, A extends unknown[]>(
  object: T,
  method: keyof T,
  embedded: (name: string, ...rest: A) => unknown,
): void {
  const methods = object as Record<keyof T, (file: unknown, ...rest: A) => unknown>;
  const original = methods[method];
  methods[method] = (file, ...rest) => {
    const name = assetOf(file);
    return name === undefined ? original(file, ...rest) : embedded(name, ...rest);
  };
}

extend(fs, 'readFileSync', read);
extend(fs, 'readFile', (name, callback: () => void) => process.nextTick(callback, null, read(name)));
extend(fs, 'existsSync', (name) => ASSETS.includes(name));
extend(fs, 'statSync', () => undefined);

function extendPromises(): void {
  const promises = builtin('node:fs/promises');
  extend(promises, 'readFile', (name, options?: ReadOptions) => Promise.resolve().then(() => read(name, options)));
  extend(promises, 'readdir', (folder) =>
    Promise.resolve(ASSETS.filter((name) => name.startsWith(folder)).map((name) => path.basename(name))),
  );
}

function extendThreads(): void {
  const threads = builtin('node:worker_threads');
  class Worker extends threads.Worker {
    constructor(script: URL, options: WorkerOptions) {
      const argv = [path.basename(String(script), '.js')];
      super(bytesOf('start.js').toString(), { ...options, eval: true, argv });
    }
  }
  Object.assign(threads, { Worker });
}

function extendProcesses(): void {
  const processes = builtin('node:child_process');
  const { fork } = processes;
  // /proc/self/exe is the running release even after an upgrade has replaced the file.
  const self = { execPath: '/proc/self/exe', execArgv: [], argv0: process.argv0 };
  extend(processes, 'fork', (_, args: string[], options: ForkOptions) =>
    fork(WORKER_ARGUMENT, args, { ...options, ...self }),
  );
}

/** Applied on first use, because loading these modules takes milliseconds. */
const extensions = new Map([
  ['node:fs/promises', extendPromises],
  ['node:worker_threads', extendThreads],
  ['node:child_process', extendProcesses],
]);

process.getBuiltinModule = (name: string) => {
  extensions.get(name)?.();
  extensions.delete(name);
  return builtin(name);
};

const dlopen = process.dlopen.bind(process);
process.dlopen = (module, file) => {
  const name = assetOf(file) ?? file;
  const { loadAddon } = require('./load-addon.js') as typeof Addons;
  loadAddon(ASSETS.indexOf(name), bytesOf(name), (copy) => dlopen(module, copy));
};

const load = (bundle: string): unknown => (require('../../bin/bundles.js') as typeof Bundles).load(bundle);
const [, script, first = ''] = process.argv;

if (script === '[worker eval]') {
  load(first);
} else if (first === WORKER_ARGUMENT && process.send !== undefined) {
  (require('../../bin/process.js') as typeof OwnProcess).prepareWorkerProcess();
  load('worker-process');
} else {
  process.argv[1] = withSlashes(process.argv0).replace(/\.exe$/i, '');
  if (path.basename(process.argv[1]) === 'minio') require('../../bin/minio.js');
  else require('../../bin/run.js');
}
