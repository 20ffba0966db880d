/**
 * The folders of SFTP and the console. A folder is a marker (an object whose key ends in a slash), a common prefix, or
 * a path that the user's policies name. Showing such a path grants no access: every request in it is still authorized.
 */
import { matchesWildcard, orUndefined } from '../../../shared/base/index.js';
import { SYSTEM_VOLUME } from '../../../shared/format/index.js';
import type { ObjectStore } from '../../../engine/store/index.js';
import { listingOf, type Permission } from './permission.js';

/** The most folders or example names that are tried, because each costs a policy decision. */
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

/**
 * Example keys for testing whether the user may write into a folder: one arbitrary name, and one name for each pattern
 * in the user's policies (`paths`), such as `*.jpg`.
 */
export function sampleKeys(paths: readonly string[], bucket: string, prefix: string): readonly string[] {
  const named = keyPatterns(paths, bucket).flatMap((pattern) => {
    const key = prefix + instanceOf(pattern.slice(pattern.lastIndexOf('/') + 1));
    return key !== prefix && matchesWildcard(pattern, key) ? key : [];
  });
  return distinct([prefix + NEW_NAME, ...named]);
}

/**
 * Example names for testing whether the user may create a bucket: an arbitrary one, and one for each policy pattern.
 */
export const sampleBuckets = (paths: readonly string[]): readonly string[] =>
  distinct([NEW_NAME, ...paths.map((path) => instanceOf(path.split('/', 1)[0] ?? ''))]);

/**
 * The names of the folders directly in `parent` that policies name. They exist for the user even if they are empty.
 *
 * @param parent `BUCKET/PREFIX` with its last slash, or empty for the names of buckets
 */
export function namedFolders(paths: readonly string[], parent: string): readonly string[] {
  const above = parent.split('/').slice(0, -1);
  const names = paths.flatMap((path) => {
    const segments = path.split('/').slice(0, -1);
    const name = segments[above.length] ?? '';
    const isLiteral = !/^\.{0,2}$|[*?]/.test(name);
    return isLiteral && above.every((one, index) => matchesWildcard(segments[index] ?? '', one)) ? name : [];
  });
  return [...new Set(names)];
}

/**
 * Whether the folder `prefix` is stored as a marker, is only a common prefix, or is absent. Returns undefined unless
 * the user may upload into the folder, or upload an object with the folder's name (`prefix` without its last slash).
 * The permission to list is not required: an SFTP client of an upload-only user would otherwise take the folder for the
 * name of a new file.
 */
export async function storedFolder(
  store: Pick<ObjectStore, 'list'>,
  { may, grantedPaths }: Permission,
  bucket: string,
  prefix: string,
): Promise<'marker' | 'prefix' | 'absent' | undefined> {
  if (bucket === SYSTEM_VOLUME) return undefined;
  for (const key of [prefix.slice(0, -1), ...sampleKeys(grantedPaths(), bucket, prefix)]) {
    if (!(await may('PutObject', bucket, key))) continue;
    const listing = store.list(bucket, { prefix, delimiter: '/', after: '', limit: 1 });
    const page = await orUndefined(listing, 'bucket-not-found', 'bucket-name-invalid');
    const first = page?.objects[0]?.key ?? page?.prefixes[0];
    return first === undefined ? 'absent' : first === prefix ? 'marker' : 'prefix';
  }
  return undefined;
}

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
