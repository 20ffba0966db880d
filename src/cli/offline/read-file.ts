/** Reads whole files with a size limit, so that a corrupted drive cannot exhaust memory. */
import { open } from 'node:fs/promises';
import { isErrno, StorageError } from '../../shared/base/index.js';

/** Undefined if the file does not exist. Throws if it is larger than `sizeMax` or cannot be read. */
export async function readIfThere(path: string, sizeMax: number): Promise<Uint8Array | undefined> {
  let file;
  try {
    file = await open(path, 'r');
  } catch (error) {
    if (isErrno(error, 'ENOENT', 'ENOTDIR')) return undefined;
    throw error;
  }
  try {
    const { size } = await file.stat();
    if (size > sizeMax)
      throw new StorageError(
        'metadata-corrupt',
        `${path} is ${size} bytes, which exceeds the limit of ${sizeMax} bytes`,
      );
    return await file.readFile();
  } finally {
    await file.close();
  }
}
