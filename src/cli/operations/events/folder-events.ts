/** The files that are created, changed or deleted below a local directory, for `watch`. */
import { lstat, opendir } from 'node:fs/promises';
import { monotonicMs } from '../../../shared/base/index.js';
import { join } from '../../../shared/platform/index.js';
import { setTimeout as sleep } from 'node:timers/promises';
import { Changes } from './changes.js';
import { FolderWatch } from './watch-local.js';
import { walkTree } from '../transfer/walk.js';

const POLL_MS = 100;

/**
 * Resolves when the directory is watched, and rejects if it cannot be read. The result yields the names of changed
 * files, relative to `root`. For a deleted directory, it may yield only the name of the directory instead of each file
 * that was in it. `onMissed` is called if changes may go unreported.
 */
export async function watchFiles(
  root: string,
  signal: AbortSignal,
  onMissed: (reason: Error) => void,
): Promise<AsyncIterable<string>> {
  await (await opendir(root)).close();
  const changes = new Changes(() => undefined);
  const listener = { onChange: (name: string) => changes.add(name, monotonicMs()), onShortage: onMissed };
  const watch = await FolderWatch.open(root, { skipsDirectory: () => false }, listener);
  async function* names(): AsyncGenerator<string> {
    try {
      for (;;) {
        await sleep(POLL_MS, undefined, { signal });
        if (changes.takeGap()) onMissed(new Error('Too many files changed at once.'));
        const due = changes.take(monotonicMs());
        const reported = new Set<string>();
        for (const name of due)
          for await (const file of filesAt(root, name, signal)) {
            if (reported.has(file) || (file !== name && changes.isBusy(file))) continue;
            reported.add(file);
            yield file;
          }
      }
    } finally {
      watch.close();
    }
  }
  return names();
}

/** The name itself, or the files in it if it is a directory. */
async function* filesAt(root: string, name: string, signal: AbortSignal): AsyncGenerator<string> {
  const path = join(root, name);
  if ((await lstat(path).catch(() => undefined))?.isDirectory() !== true) {
    yield name;
    return;
  }
  try {
    for await (const entry of walkTree(path, signal)) if (entry.kind === 'file') yield join(name, entry.name);
  } catch {
    // Ignore a directory that is gone or unreadable, but not an interruption.
    signal.throwIfAborted();
  }
}
