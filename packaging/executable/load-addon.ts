/** Loads a native add-on that is embedded in the executable. The dynamic linker needs a file. */
import { createHash, randomUUID } from 'node:crypto';
import * as fs from 'node:fs';
import { homedir, tmpdir } from 'node:os';
import { join, toNamespacedPath } from 'node:path';
import { getEnvironmentData, isMainThread, setEnvironmentData } from 'node:worker_threads';

type Open = (path: string) => void;

let hasWarned = false;

/** Calls `open` with the path of the add-on. Throws if no directory is writable and allows execution. */
export function loadAddon(id: number, bytes: Buffer, open: Open): void {
  if (process.platform === 'win32') loadFromProfile(bytes, open);
  else loadUnnamed(id, bytes, open);
}

/** No other user can open or replace a file that has no name, and nothing is left to clean up. */
function loadUnnamed(id: number, bytes: Buffer, open: Open): void {
  // The linker identifies a library by its path, and a descriptor's number is reused after its thread has ended.
  const pathOf = (fd: number): string => `/proc/self/fd/${'./'.repeat(id)}${fd}`;
  // Threads share the copy of the thread that started them.
  const key = `mts add-on ${id}`;
  const shared = getEnvironmentData(key);
  if (typeof shared === 'number') return open(pathOf(shared));

  const folders = [...new Set([tmpdir(), '/var/tmp', '/dev/shm', process.env['HOME']].filter(Boolean))];
  for (const folder of folders) {
    let fd: number | undefined;
    try {
      const file = `${folder}/.mts-${randomUUID()}`;
      fd = fs.openSync(file, 'wx', 0o600);
      fs.unlinkSync(file);
      fs.writeFileSync(fd, bytes);
      open(pathOf(fd));
      return setEnvironmentData(key, fd);
    } catch {
      if (fd !== undefined) fs.closeSync(fd);
    }
  }
  fail(folders.join(', '), 'Set TMPDIR to a writable directory on a file system that is not mounted with noexec.');
}

/** Windows cannot delete a loaded library, so the user's processes share one file, named after its content. */
function loadFromProfile(bytes: Buffer, open: Open): void {
  const folder = join(process.env['LOCALAPPDATA'] || homedir(), 'mts', 'addons');
  const file = join(folder, `${createHash('sha256').update(bytes).digest('hex').slice(0, 32)}.node`);
  const isIntact = (): boolean => fs.existsSync(file) && fs.readFileSync(file).equals(bytes);
  const install = (): void => {
    const fresh = join(folder, randomUUID());
    try {
      fs.mkdirSync(folder, { recursive: true });
      fs.writeFileSync(fresh, bytes);
      fs.renameSync(fresh, file);
    } catch (error) {
      fs.rmSync(fresh, { force: true });
      // Another process may have installed and loaded it meanwhile.
      if (!isIntact()) throw error;
    }
  };
  try {
    if (!isIntact()) install();
    open(toNamespacedPath(file));
  } catch {
    fail(folder, 'Make that directory writable, and install the Microsoft Visual C++ runtime.');
  }
}

function fail(folders: string, advice: string): never {
  const problem = `cannot load native modules from ${folders}`;
  if (isMainThread && process.argv[2] === 'server' && !hasWarned) {
    hasWarned = true;
    process.stderr.write(
      `mts: <WARNING> The server ${problem}, so bitrot checks are slower and new objects are not compressed. ${advice}\n`,
    );
  }
  throw new Error(problem);
}
