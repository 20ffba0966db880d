/**
 * Detects whether the installed files that a request worker (a child process) loads have changed. An upgrade replaces
 * them while the server still runs the previous release, and a worker started then would run different code. The file
 * system calls are synchronous, like the fork that follows them: under load, asynchronous ones would take seconds.
 */
import { createHash } from 'node:crypto';
import { existsSync, readFileSync, statSync } from 'node:fs';

export const WORKER_SCRIPT = new URL('./worker-process.js', import.meta.url);

/** Relative to WORKER_SCRIPT, which is in `dist/src/server/main/workers/`. */
const FILES = [
  './worker-process.js',
  '../../../../../bin/bundles.js',
  '../../../../../bin/process.js',
  '../../../../../package.json',
  ...['worker-process', 'drive-thread', 'digest-thread', 'cipher-thread'].map(
    (name) => `../../../../bundles/${name}.js`,
  ),
].map((path) => new URL(path, WORKER_SCRIPT));

interface Installation {
  readonly digest: string;
  /** Changes when a file is written or replaced. */
  readonly stamp: string;
}

let running: Installation | undefined;
let installed: Installation | undefined;

/**
 * Whether the files have the same contents as at the first call in this process. The first call stays the reference
 * after a restart through the admin API, because that restart keeps the process and its loaded code. Throws file system
 * errors.
 */
export function isSameInstallation(): boolean {
  const stamp = FILES.map(stampOf).join();
  if (installed?.stamp !== stamp) {
    const hash = createHash('sha256');
    for (const file of FILES) if (existsSync(file)) hash.update(readFileSync(file));
    installed = { digest: hash.digest('hex'), stamp };
  }
  return installed.digest === (running ??= installed).digest;
}

function stampOf(file: URL): string {
  const stats = statSync(file, { throwIfNoEntry: false });
  return stats === undefined ? '' : `${stats.ino} ${stats.size} ${stats.ctimeMs}`;
}
