/** File helpers shared by the calls of the drive's thread. */
import {
  closeSync,
  fdatasyncSync,
  linkSync,
  openSync,
  readdirSync,
  readvSync,
  statSync,
  unlinkSync,
  writeSync,
  writevSync,
} from 'node:fs';

import { skipBytes, totalLength } from '../../../../shared/base/index.js';
import { isErrno, unlessErrno } from '../../failures.js';
import type { Syncs } from './syncs.js';

/** Creates a file that must not exist and writes it; returns the open descriptor, for a sync. */
export function createFile(path: string, bytes: Uint8Array): number {
  const fd = openSync(path, 'wx');
  try {
    for (let offset = 0; offset < bytes.length;) offset += writeSync(fd, bytes, offset, bytes.length - offset, null);
    return fd;
  } catch (error) {
    closeSync(fd);
    throw error;
  }
}

/** Creates a file; durable when this resolves. */
export async function createDurable(path: string, bytes: Uint8Array, syncs: Syncs): Promise<void> {
  await syncAndClose(createFile(path, bytes), syncs);
}

/** Makes a file's contents durable and closes it in any case. */
export async function syncAndClose(fd: number, syncs: Syncs): Promise<void> {
  const canWait = syncs.descriptors.tryTake();
  try {
    // Without a spare descriptor, sync in this thread. Blocking the thread is intended: it keeps further calls from
    // opening even more files.
    if (canWait) await syncs.data(fd);
    else fdatasyncSync(fd);
  } finally {
    if (canWait) syncs.descriptors.give();
    closeSync(fd);
  }
}

/** Writes all of the buffers at a position; returns the position after them. */
export function writeAll(fd: number, buffers: readonly Uint8Array[], position: number): number {
  const size = totalLength(buffers);
  let written = writevSync(fd, buffers, position);
  // Resume after a short write (a signal, a quota just reached) until it fails or is done.
  while (written < size) written += writevSync(fd, skipBytes(buffers, written), position + written);
  return position + size;
}

/** Fills the buffers from a position; returns the position after the last byte read, which may be the end of the file. */
export function readAll(fd: number, buffers: readonly Uint8Array[], position: number): number {
  const size = totalLength(buffers);
  let read = 0;
  while (read < size) {
    const count = readvSync(fd, read === 0 ? buffers : skipBytes(buffers, read), position + read);
    if (count === 0) break;
    read += count;
  }
  return position + read;
}

/** Removes a file; true if it existed. */
export function unlinkIfThere(path: string): boolean {
  try {
    unlinkSync(path);
    return true;
  } catch (error) {
    if (isErrno(error, 'ENOENT')) return false;
    throw error;
  }
}

/** Creates a hard link; false if the file is missing or the file system cannot link it. */
export function linkIfPossible(path: string, name: string): boolean {
  try {
    linkSync(path, name);
    return true;
  } catch (error) {
    // EPERM comes from file systems without hard links, and from Linux for another user's files.
    if (isErrno(error, 'ENOENT', 'EPERM', 'ENOTSUP', 'ENOSYS', 'EMLINK', 'EACCES')) return false;
    throw error;
  }
}

export function pathExists(path: string): boolean {
  return statSync(path, { throwIfNoEntry: false }) !== undefined;
}

/** Names in a directory; empty if it does not exist. */
export function namesIn(directory: string): string[] {
  return unlessErrno(() => readdirSync(directory), 'ENOENT') ?? [];
}
