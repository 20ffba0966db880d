/** Validates volumes, paths and transaction IDs used in file names, so that none escapes its directory. */
import { StorageError } from '../../../../shared/base/index.js';
import { fileNameProblem } from '../../../../shared/platform/index.js';

/** An empty component, `.`, `..` or a NUL. */
const INVALID_COMPONENT = /(?:^|\/)\.{0,2}(?:\/|$)|\0/;
/** Half a surrogate pair has no UTF-8: two such names would become one file. */
const NOT_UNICODE = /\p{Surrogate}/u;

/** Throws file-name-invalid unless `path` is components joined by `/`. Their length is left to the file system. */
export function checkPath(path: string): string {
  if (INVALID_COMPONENT.test(path) || NOT_UNICODE.test(path)) {
    throw new StorageError(
      'file-name-invalid',
      `cannot use ${JSON.stringify(path)} as a path: a component is empty, "." or "..", or contains a NUL or ` +
        'an unpaired surrogate',
    );
  }
  const problem = fileNameProblem(path);
  if (problem !== undefined)
    throw new StorageError('file-name-invalid', `cannot use ${JSON.stringify(path)} as a path: ${problem}`);
  return path;
}

/** Throws file-name-invalid unless `name` is a single component: a volume, a transaction, a data dir. */
export function checkName(name: string): string {
  if (name.includes('/'))
    throw new StorageError('file-name-invalid', `cannot use ${JSON.stringify(name)} as a name: it contains "/"`);
  return checkPath(name);
}
