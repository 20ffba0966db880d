/** Recognizes one directory under two paths, which a link or a second mount of a disk gives it. */
import { stat } from 'node:fs/promises';

/** The device and inode of a directory; undefined if it cannot be reached. */
export function identityOf(path: string): Promise<string | undefined> {
  return stat(path, { bigint: true }).then(
    ({ dev, ino }) => `${dev}:${ino}`,
    () => undefined,
  );
}
