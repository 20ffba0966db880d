/** The files that a request worker loads. An upgrade replaces them while the server still runs the previous release. */
import { createHash } from 'node:crypto';
import { readFile } from 'node:fs/promises';

export const WORKER_SCRIPT = new URL('./worker-process.js', import.meta.url);

/** Relative to the script, which is in `dist/src/server/workers/`. */
const OTHER_FILES = [
  '../../../../package.json',
  '../../drive/thread/drive-thread.js',
  '../../hash/digest-thread.js',
  '../../content/cipher-thread.js',
];
const RELATIVE_IMPORT = /(?:from|^import) ["'](\.[^"']+\.js)["']/gm;

let running: string | undefined;
let reading: Promise<string> | undefined;

/**
 * Whether the files are still those of the first call in this process, which keeps its code across restarts through the
 * admin API. Throws file system errors.
 */
export async function isSameInstallation(): Promise<boolean> {
  const installed = await (reading ??= digest().finally(() => (reading = undefined)));
  return installed === (running ??= installed);
}

/** A digest of the worker's script, of all modules that it imports, and of its threads. */
async function digest(): Promise<string> {
  const hash = createHash('sha256');
  const files = new Set([WORKER_SCRIPT.href, ...OTHER_FILES.map((path) => new URL(path, WORKER_SCRIPT).href)]);
  for (const file of files) {
    const text = await readFile(new URL(file), 'latin1').catch((error: NodeJS.ErrnoException) => {
      if (error.code !== 'ENOENT') throw error;
      return '';
    });
    hash.update(text, 'latin1');
    for (const [, path = ''] of text.matchAll(RELATIVE_IMPORT)) files.add(new URL(path, file).href);
  }
  return hash.digest('hex');
}
