/**
 * The files that a request worker loads. An upgrade replaces them while the server still runs the previous release.
 * The calls are synchronous, like the fork that follows them: under load, asynchronous ones would take seconds.
 */
import { createHash } from 'node:crypto';
import { existsSync, readFileSync, statSync } from 'node:fs';

export const WORKER_SCRIPT = new URL('./worker-process.js', import.meta.url);

/** Relative to the script, which is in `dist/src/server/workers/`. */
const OTHER_FILES = [
  '../../../../package.json',
  '../../drive/thread/drive-thread.js',
  '../../hash/digest-thread.js',
  '../../content/cipher-thread.js',
];
const RELATIVE_IMPORT = /(?:from|^import) ["'](\.[^"']+\.js)["']/gm;

interface Installation {
  readonly digest: string;
  /** By URL: what changes when the file is written or replaced. */
  readonly stamps: ReadonlyMap<string, string>;
}

let running: Installation | undefined;
let installed: Installation | undefined;

/**
 * Whether the files have the same contents as at the first call in this process, which keeps its code across restarts
 * through the admin API. Throws file system errors.
 */
export function isSameInstallation(): boolean {
  if (installed === undefined || [...installed.stamps].some(([file, stamp]) => stampOf(file) !== stamp))
    installed = readInstallation();
  return installed.digest === (running ??= installed).digest;
}

/** The worker's script, all modules that it imports, and its threads. */
function readInstallation(): Installation {
  const hash = createHash('sha256');
  const stamps = new Map<string, string>();
  const files = new Set([WORKER_SCRIPT.href, ...OTHER_FILES.map((path) => new URL(path, WORKER_SCRIPT).href)]);
  for (const file of files) {
    stamps.set(file, stampOf(file));
    const text = existsSync(new URL(file)) ? readFileSync(new URL(file), 'latin1') : '';
    hash.update(text, 'latin1');
    for (const [, path = ''] of text.matchAll(RELATIVE_IMPORT)) files.add(new URL(path, file).href);
  }
  return { digest: hash.digest('hex'), stamps };
}

function stampOf(file: string): string {
  const stats = statSync(new URL(file), { throwIfNoEntry: false });
  return stats === undefined ? '' : `${stats.ino} ${stats.size} ${stats.ctimeMs}`;
}
