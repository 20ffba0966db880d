/**
 * Local paths are separated by `/` on every platform, as object keys are: `C:/data/a.txt`, `//host/share/a.txt`.
 * Windows accepts such paths, and Node.js itself adds the `\\?\` prefix that lifts the limit of 260 characters.
 */
import * as path from 'node:path';

export const IS_WINDOWS = process.platform === 'win32';

/** On Windows, replaces backslashes and drops the `\\?\` prefix. Elsewhere a backslash is part of a name. */
export function withSlashes(text: string): string {
  if (!IS_WINDOWS) return text;
  return text
    .replaceAll('\\', '/')
    .replace(/^\/\/\?\/UNC\//i, '//')
    .replace(/^\/\/\?\/(?=[a-z]:\/)/i, '');
}

function slashed<A extends string[]>(native: (...parts: A) => string): (...parts: A) => string {
  return IS_WINDOWS ? (...parts) => withSlashes(native(...parts)) : native;
}

/* oxlint-disable typescript/unbound-method -- The functions of node:path do not use `this`. */
export const { basename, dirname } = path;
export const join = slashed(path.join);
export const normalize = slashed(path.normalize);
export const resolve = slashed(path.resolve);

/**
 * A local path from the command line. On Windows a bare `C:` means the current directory of that drive. It is resolved
 * here, because `join('C:', name)` would point into the drive's root instead.
 */
export const typedPath = (text: string): string =>
  IS_WINDOWS && /^[a-z]:$/i.test(text) ? `${resolve(text)}/.` : withSlashes(text);

/** An absolute path without its root, which is `/`, `C:/` or `//host/share/`. */
export const belowRoot = (absolute: string): string => absolute.slice(path.parse(absolute).root.length);
