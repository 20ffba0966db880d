/** Where in a bucket a restricted user can work. Policies suggest the places, and the usual decisions confirm them. */
import { matchesWildcard } from '../../../shared/base/index.js';
import { listingOf, type Permission } from './permission.js';

/** Each costs a decision. */
const CANDIDATES_MAX = 1000;
const NEW_NAME = 'new-name';

const instanceOf = (pattern: string): string => pattern.replaceAll('*', NEW_NAME).replaceAll('?', 'n');
const distinct = (names: readonly string[]): readonly string[] => [...new Set(names)].slice(0, CANDIDATES_MAX);

function keyPatterns(paths: readonly string[], bucket: string): readonly string[] {
  return paths.flatMap((path) => {
    const [name = '', key] = path.split(/\/(.*)/s);
    return key && matchesWildcard(name, bucket) ? key : [];
  });
}

/** Keys that stand for the objects directly in a folder: any name, then those that policies single out, such as `*.jpg`. */
export function sampleKeys(paths: readonly string[], bucket: string, prefix: string): readonly string[] {
  const named = keyPatterns(paths, bucket).flatMap((pattern) => {
    const key = prefix + instanceOf(pattern.slice(pattern.lastIndexOf('/') + 1));
    return key !== prefix && matchesWildcard(pattern, key) ? key : [];
  });
  return distinct([prefix + NEW_NAME, ...named]);
}

/** Names that stand for the buckets that a user might create. */
export const sampleBuckets = (paths: readonly string[]): readonly string[] =>
  distinct([NEW_NAME, ...paths.map((path) => instanceOf(path.split('/', 1)[0] ?? ''))]);

/**
 * The folders below a prefix that the user's policies name, and that the user may list or upload to.
 *
 * @param paths the result of `permission.grantedPaths`
 */
export async function* usableFolders(
  permission: Permission,
  paths: readonly string[],
  bucket: string,
  prefix: string,
): AsyncGenerator<{ readonly folder: string; readonly mayWrite: boolean }> {
  const folders = keyPatterns(paths, bucket).map((pattern) => /^[^*?]*\//.exec(pattern)?.[0] ?? '');
  for (const folder of distinct(folders.filter((one) => one.startsWith(prefix) && one !== prefix))) {
    const mayWrite = await permission.may('PutObject', bucket, folder + NEW_NAME);
    if (mayWrite || (await permission.may('ListBucket', bucket, '', listingOf(folder)))) yield { folder, mayWrite };
  }
}
