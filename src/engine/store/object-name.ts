/** Object key validation. */
import { KEY_BYTES_MAX, NAME_BYTES_MAX, StorageError } from '../../shared/base/index.js';
import { encodeObjectPath } from '../../shared/format/index.js';
import { fileNameProblem, IS_WINDOWS } from '../../shared/platform/index.js';

/** Throws object-name-invalid or object-name-too-long for a key that no drive could store. */
export function checkObjectName(bucket: string, key: string): void {
  const invalid = (reason: string): never => {
    throw new StorageError(
      'object-name-invalid',
      `The key ${JSON.stringify(key.slice(0, 200))} cannot be stored: ${reason}`,
      { bucket, key },
    );
  };
  const tooLong = (reason: string): never => {
    throw new StorageError(
      'object-name-too-long',
      `The key ${JSON.stringify(`${key.slice(0, 60)}...`)} is too long: ${reason}`,
      { bucket, key },
    );
  };
  if (key === '') invalid('it is empty');
  if (Buffer.byteLength(key) > KEY_BYTES_MAX) tooLong(`the maximum is ${KEY_BYTES_MAX} bytes`);
  if (key.includes('\0')) invalid('it contains a NUL character');
  if (!key.isWellFormed()) invalid('it is not valid Unicode');
  const path = encodeObjectPath(key);
  for (const name of path.split('/')) {
    if (name === '') invalid('it has an empty path segment');
    if (name === '.' || name === '..') invalid(`"${name}" is not allowed as a path segment`);
    if (name.length * 3 > NAME_BYTES_MAX && Buffer.byteLength(name) > NAME_BYTES_MAX)
      tooLong(`the maximum for a path segment is ${NAME_BYTES_MAX} bytes`);
  }
  const problem = fileNameProblem(key);
  if (problem !== undefined) invalid(problem);
  // The key `a/xl.meta/b` conflicts with the metadata file of the object `a`. Windows reports a path below a file as
  // missing, so the drives would not notice that.
  if (IS_WINDOWS && /\/xl\.meta(?:\/|$)/i.test(path)) invalid('on Windows, the path segment "xl.meta" is reserved');
}
