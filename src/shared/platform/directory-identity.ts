/** Detects that two paths lead to the same directory, for example through a symbolic link or a second mount. */
import { stat } from 'node:fs/promises';

/** The device and inode of a directory; undefined if it cannot be reached. */
export function identityOf(path: string): Promise<string | undefined> {
  return stat(path, { bigint: true }).then(
    ({ dev, ino }) => `${dev}:${ino}`,
    () => undefined,
  );
}
