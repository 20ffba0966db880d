import * as fs from 'node:fs';
import { isErrno } from '../base/index.js';
import { IS_WINDOWS } from './paths.js';

/** Makes a file's contents or a directory's entries durable. */
export async function syncPath(path: string): Promise<void> {
  try {
    // Windows can flush a file only if it is open for writing.
    const handle = await fs.promises.open(path, IS_WINDOWS ? 'r+' : 'r');
    await handle.sync().finally(() => handle.close());
  } catch (error) {
    // Some file systems, such as network shares, cannot flush a directory.
    const isUnsupported = isErrno(error, 'EINVAL', 'ENOTSUP') || (IS_WINDOWS && isErrno(error, 'EPERM', 'EISDIR'));
    if (!isUnsupported || !(await fs.promises.stat(path)).isDirectory()) throw error;
  }
}
