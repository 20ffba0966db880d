/**
 * Writes and reads one temporary file on a drive. It runs in a thread, so that a drive that hangs blocks nothing else.
 */
import { randomFillSync, randomUUID } from 'node:crypto';
import { closeSync, constants, fdatasyncSync, openSync, readSync, statfsSync, unlinkSync, writeSync } from 'node:fs';
import { join } from 'node:path';
import { parentPort, workerData } from 'node:worker_threads';
import { isErrno } from '../../../shared/base/index.js';
import type { DriveSpeed, DriveSpeedQuery } from './speed.js';
import { bytesOfFileSystem } from '../../../shared/platform/index.js';

const WASM_PAGE_BYTES = 65_536;

const { folder, blockBytes, fileBytes } = workerData as DriveSpeedQuery & { readonly folder: string };

/** Direct I/O bypasses the page cache. Some file systems lack it. */
function create(path: string): number {
  const flags = constants.O_RDWR | constants.O_CREAT;
  try {
    return openSync(path, flags | constants.O_DIRECT, 0o600);
  } catch (error) {
    if (!isErrno(error, 'EINVAL')) throw error;
    return openSync(path, flags, 0o600);
  }
}

function measure(): DriveSpeed {
  const { freeBytes } = bytesOfFileSystem(statfsSync(folder));
  if (fileBytes > freeBytes / 2) throw new Error('the test file would take more than half of the free space');
  // Direct I/O needs aligned memory, which a Buffer is not.
  const pages = Math.ceil(blockBytes / WASM_PAGE_BYTES);
  const memory = new WebAssembly.Memory({ initial: pages, maximum: pages, shared: true });
  const block = randomFillSync(new Uint8Array(memory.buffer, 0, blockBytes));
  const path = join(folder, randomUUID());
  const file = create(path);
  try {
    // Unlink the open file now, so that nothing is left behind however the test ends.
    unlinkSync(path);
    const rate = (transfer: (position: number) => number, finish?: () => void): number => {
      const startedMs = performance.now();
      let position = 0;
      for (; position < fileBytes; position += blockBytes)
        if (transfer(position) < blockBytes) throw new Error('the drive transferred only a part of a block');
      finish?.();
      return Math.round((position * 1000) / (performance.now() - startedMs));
    };
    const writeThroughput = rate(
      (position) => writeSync(file, block, 0, blockBytes, position),
      () => fdatasyncSync(file),
    );
    return { writeThroughput, readThroughput: rate((position) => readSync(file, block, 0, blockBytes, position)) };
  } finally {
    closeSync(file);
  }
}

parentPort?.postMessage(measure());
