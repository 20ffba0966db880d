/** Suggests the command that fixes a permission error, for the topmost directory or file that denies access. */
import { constants, accessSync, lstatSync } from 'node:fs';
import { userInfo } from 'node:os';
import { isErrno } from '../../shared/base/index.js';

/**
 * Returns the errno with which access to a path is denied, or undefined if it is allowed. EPERM means that even the
 * owner may not change the path.
 */
type AccessCheck = (path: string, isDirectory: boolean) => 'EACCES' | 'EPERM' | undefined;

/**
 * @param paths the path arguments of the denied call
 * @param root the drive's directory; nothing above it is checked
 */
export function accessHint(paths: readonly string[], root: string, refusal: AccessCheck = currentAccessError): string {
  const uid = process.geteuid?.();
  for (const path of paths) {
    const below = path.startsWith(`${root}/`) ? path.slice(root.length + 1).split('/') : [];
    for (let depth = 0; depth <= below.length; depth++) {
      const at = [root, ...below.slice(0, depth)].join('/');
      const stat = lstatSync(at, { throwIfNoEntry: false });
      if (stat === undefined) break;
      const refused = refusal(at, stat.isDirectory());
      if (refused === 'EPERM') return `the immutable attribute is set; run: chattr -R -i ${shellQuote(at)}`;
      if (refused !== undefined)
        return stat.uid === uid
          ? `the file mode denies access; run: chmod -R u+rwX ${shellQuote(at)}`
          : ownership(uid, at);
    }
  }
  return ownership(uid, root);
}

const ownership = (uid: number | undefined, path: string): string =>
  `make the user that runs the server the owner of the drive: chown -R ${userName(uid)}: ${shellQuote(path)}`;

function currentAccessError(path: string, isDirectory: boolean): ReturnType<AccessCheck> {
  try {
    accessSync(path, constants.R_OK | constants.W_OK | (isDirectory ? constants.X_OK : 0));
    return undefined;
  } catch (error) {
    return isErrno(error, 'EPERM') ? 'EPERM' : 'EACCES';
  }
}

function userName(uid: number | undefined): string {
  try {
    return userInfo().username;
  } catch {
    // In containers the user often has no name.
    return String(uid);
  }
}

const shellQuote = (path: string): string =>
  /^[\w@%+=:,./-]+$/.test(path) ? path : `'${path.replaceAll("'", `'\\''`)}'`;
