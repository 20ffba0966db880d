'use strict';
// Loads a native add-on that is embedded in the executable. The dynamic linker needs a file, so the add-on is written to
// one that has no name: no other user can open or replace it, and nothing is left to clean up.
const { randomUUID } = require('node:crypto');
const { closeSync, openSync, unlinkSync, writeFileSync } = require('node:fs');
const { tmpdir } = require('node:os');
const { getEnvironmentData, isMainThread, setEnvironmentData } = require('node:worker_threads');

let hasWarned = false;

/** Calls `open` with the path of the add-on. Throws if no directory is writable and allows execution. */
exports.loadAddon = (id, bytes, open) => {
  // The linker identifies a library by its path, and a descriptor's number is reused after its thread has ended.
  const pathOf = (fd) => `/proc/self/fd/${'./'.repeat(id)}${fd}`;
  // Threads share the copy of the thread that started them.
  const key = `mts add-on ${id}`;
  if (getEnvironmentData(key) !== undefined) return open(pathOf(getEnvironmentData(key)));

  const folders = [...new Set([tmpdir(), '/var/tmp', '/dev/shm', process.env.HOME].filter(Boolean))];
  for (const folder of folders) {
    let fd;
    try {
      const file = `${folder}/.mts-${randomUUID()}`;
      fd = openSync(file, 'wx', 0o600);
      unlinkSync(file);
      writeFileSync(fd, bytes);
      open(pathOf(fd));
      return setEnvironmentData(key, fd);
    } catch {
      if (fd !== undefined) closeSync(fd);
    }
  }
  const problem = `cannot load native modules from ${folders.join(', ')}`;
  if (isMainThread && process.argv[2] === 'server' && !hasWarned) {
    hasWarned = true;
    process.stderr.write(
      `mts: <WARNING> The server ${problem}, so bitrot checks are slower and new objects are not compressed. ` +
        'Set TMPDIR to a writable directory on a file system that is not mounted with noexec.\n',
    );
  }
  throw new Error(problem);
};
