/**
 * Renames with POSIX semantics on every platform. A plain rename on Windows fails with EPERM if the target is a
 * directory or read-only, and while any program has it open, as virus scanners and indexers briefly do.
 */
import * as fs from 'node:fs';
import { isErrno } from '../base/index.js';
import { IS_WINDOWS } from './paths.js';

const PAUSES_MS = [0, 1, 5, 20, 50, 100, 200, 400, 400, 400, 400];

/** Attempts the rename until it succeeds, and yields the pause before each retry. */
function* attempts(from: string, to: string): Generator<number, void> {
  for (let count = 0; ; count++) {
    try {
      return count === 0 ? fs.renameSync(from, to) : replace(from, to);
    } catch (error) {
      if (!isErrno(error, 'EPERM', 'EACCES', 'EBUSY') || !(error instanceof Error)) throw error;
      const pauseMs = PAUSES_MS[count];
      if (pauseMs === undefined) {
        const message = `\`${to}\` is open in another program, or access is denied. Close the file and retry.`;
        throw Object.assign(error, { code: 'EBUSY', message });
      }
      const target = fs.lstatSync(to, { throwIfNoEntry: false });
      if (target?.isDirectory() === true && !fs.lstatSync(from).isDirectory())
        throw Object.assign(error, { code: 'EISDIR', message: `\`${to}\` is a directory.` });
      yield pauseMs;
    }
  }
}

function replace(from: string, to: string): void {
  const target = fs.lstatSync(to, { throwIfNoEntry: false });
  // As rename(2) does, replace a directory only if it is empty. Otherwise this throws ENOTEMPTY.
  if (target?.isDirectory() === true) fs.rmdirSync(to);
  const isReadOnly = target?.isFile() === true && (target.mode & 0o200) === 0;
  if (isReadOnly) fs.chmodSync(to, 0o666);
  try {
    fs.renameSync(from, to);
  } catch (error) {
    if (isReadOnly) fs.chmodSync(to, target.mode);
    throw error;
  }
}

export function renameSync(from: string, to: string): void {
  if (!IS_WINDOWS) return fs.renameSync(from, to);
  for (const pauseMs of attempts(from, to)) Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, pauseMs);
}

export async function rename(from: string, to: string): Promise<void> {
  if (!IS_WINDOWS) return fs.promises.rename(from, to);
  for (const pauseMs of attempts(from, to)) await new Promise((resume) => setTimeout(resume, pauseMs));
}
