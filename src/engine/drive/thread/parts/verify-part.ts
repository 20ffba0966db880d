/** Bitrot check of part files in the drive's thread, so that only the result is transferred. */
import { closeSync, fstatSync, openSync, readSync } from 'node:fs';

import { StorageError } from '../../../../shared/base/index.js';
import { HIGHWAY_HASH_SIZE } from '../../../../shared/hash/index.js';
import type { FrameRun } from '../../drive.js';
import { isIntact } from '../../frame.js';
import { checkName } from '../files/names.js';
import type { DriveRoot } from '../files/root.js';
import { partFileOf } from '../old/old-objects.js';

/** Bytes read and hashed before other calls get their turn. */
const SLICE_BYTES = 1024 * 1024;

/** Implements `Drive.verifyPart`. */
export async function verifyPart(
  root: DriveRoot,
  volume: string,
  path: string,
  dataDir: string,
  partNumber: number,
  run: FrameRun,
): Promise<void> {
  root.check();
  const folder = `${root.resolve(volume, path)}/${checkName(dataDir)}`;
  const action = `verify ${volume}/${path}/${dataDir}/part.${partNumber}`;
  const file = root.inVolume(volume, action, () => partFileOf(folder, partNumber));
  const fd = root.inVolume(volume, action, () => openSync(file, 'r'));
  try {
    const damage = (what: string): StorageError =>
      new StorageError('frame-corrupt', `${file} ${what}`, { drive: root.path });
    const { size } = fstatSync(fd);
    if (size !== run.fileSizeBytes) throw damage(`has ${size} bytes, expected ${run.fileSizeBytes}`);
    const frameSize = HIGHWAY_HASH_SIZE + run.pieceSizeBytes;
    const framesPerSlice = Math.max(1, Math.floor(SLICE_BYTES / frameSize));
    const end = Math.min(size, (run.firstFrame + run.frameCount) * frameSize);
    for (let at = run.firstFrame * frameSize; at < end; at += framesPerSlice * frameSize) {
      const bytes = root.scratch(Math.min(end - at, framesPerSlice * frameSize));
      const count = root.inVolume(volume, action, () => readSync(fd, bytes, 0, bytes.length, at));
      if (count < bytes.length) throw damage(`ends at byte ${at + count}`);
      const bad = firstBadFrame(bytes, frameSize);
      if (bad !== undefined) throw damage(`has a block that does not match its bitrot hash, at byte ${at + bad}`);
      await new Promise((resolve) => setImmediate(resolve));
    }
  } finally {
    closeSync(fd);
  }
}

/** The offset of the first frame (a bitrot hash followed by its data) whose hash does not match. */
function firstBadFrame(bytes: Uint8Array, frameSize: number): number | undefined {
  for (let at = 0; at < bytes.length; at += frameSize) {
    const pieceStart = at + HIGHWAY_HASH_SIZE;
    if (!isIntact(bytes.subarray(at, pieceStart), bytes.subarray(pieceStart, at + frameSize))) return at;
  }
  return undefined;
}
