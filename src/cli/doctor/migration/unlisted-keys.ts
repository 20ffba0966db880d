/**
 * Finds the keys that MinIO serves but does not list, such as `a/b` if `a` is an object too. MinIO's replication resync
 * and its scanner also miss these keys. They are found by searching MinIO's drives with the inspect admin call.
 */
import { mapInOrder } from '../../../shared/base/index.js';
import { literalPattern, loadAdmin, loadVerify, pages } from '../../../shared/client/index.js';
import type { Admin, ListedKey, ListedVersion, S3, VerifyOptions } from '../../../shared/client/index.js';
import { decodeObjectPath, isHidden, parseXlMetaIndex } from '../../../shared/format/index.js';

/**
 * A directory with more keys than this is searched with one request per key instead of one for the whole directory, so
 * that no request keeps the server busy for long.
 */
const DIRECTORY_KEYS_MAX = 50_000;
const WILDCARD = /[*?[\]\\]/g;
/**
 * Patterns for one to four directory levels. They replace `**` below a key that contains a wildcard character, where
 * MinIO's `**` does not work.
 */
const FIXED_DEPTHS = ['*', '*/*', '*/*/*', '*/*/*/*'];
const FORMAT_FILE = '.minio.sys/format.json';

/** Yields nothing if the server is not MinIO. Throws if MinIO denies `admin:InspectData`. */
export async function* unlistedKeys(s3: S3, bucket: string, options: VerifyOptions): AsyncGenerator<ListedKey, void> {
  if (!(await s3.runs(['minio'], options.signal))) return;
  const admin = new (await loadAdmin()).Admin(s3);
  const { CONCURRENCY } = await loadVerify();
  const patterns = searchPatterns(s3, bucket, options);
  for await (const found of mapInOrder(patterns, CONCURRENCY, (one) => search(admin, bucket, one, options.signal)))
    yield* found.filter(({ key }) => key.startsWith(options.prefix));
}

/**
 * Yields glob patterns that match the xl.meta files below listed objects, such as `a/b/xl.meta` below the object `a`. A
 * directory with only objects in it needs one pattern; any other needs patterns for each key.
 */
async function* searchPatterns(s3: S3, bucket: string, options: VerifyOptions): AsyncGenerator<string, void> {
  const { prefix, signal } = options;
  const keys = new Set<string>();
  let isFlat = (prefix === '' || prefix.endsWith('/')) && prefix.search(WILDCARD) < 0;
  let isEmpty = true;
  for await (const page of pages((marker) => s3.listVersions(bucket, { prefix, delimiter: '/', marker, signal }))) {
    for (const { key } of page.entries) if (!key.endsWith('/')) keys.add(key);
    const directories = page.prefixes.filter((one) => one !== prefix);
    isEmpty &&= keys.size + directories.length === 0;
    isFlat &&= directories.length === 0 && keys.size <= DIRECTORY_KEYS_MAX;
    isFlat &&= page.entries.every(({ key }) => key.search(WILDCARD) < 0);
    if (!isFlat) {
      for (const key of keys) yield* patternsBelow(key);
      keys.clear();
    }
    for (const directory of directories) yield* searchPatterns(s3, bucket, { ...options, prefix: directory });
  }
  // An empty listing may mean that the prefix itself lies below an object, as `a/b` does if `a` is an object. In that
  // case, search below the prefix's parent.
  if (isEmpty && prefix.includes('/')) yield* patternsBelow(prefix.slice(0, prefix.lastIndexOf('/')));
  else if (keys.size > 0) yield `${prefix}**/*/*/xl.meta`;
}

function patternsBelow(key: string): string[] {
  if (key.search(WILDCARD) < 0) return [`${key}/**/*/xl.meta`];
  return FIXED_DEPTHS.map((depth) => `${literalPattern(key)}/${depth}/xl.meta`);
}

async function search(admin: Admin, bucket: string, pattern: string, signal: AbortSignal): Promise<ListedKey[]> {
  const files = await admin.inspect(bucket, pattern, signal);
  // The response names each file as DRIVE/BUCKET/KEY/xl.meta. It also contains each drive's format.json, whose name
  // shows where DRIVE ends.
  const roots = files.flatMap(({ drive: path }) =>
    path.endsWith(FORMAT_FILE) ? `${path.slice(0, -FORMAT_FILE.length)}${bucket}/` : [],
  );
  const keys = new Map<string, Map<string, ListedVersion>>();
  for (const { drive: path, bytes } of files) {
    if (bytes === undefined || !path.endsWith('/xl.meta')) continue;
    const root = roots.find((one) => path.startsWith(one));
    if (root === undefined) throw new Error(`the file ${path} is on an unknown drive`);
    const key = decodeObjectPath(path.slice(root.length, -'/xl.meta'.length));
    const versions = keys.get(key) ?? new Map<string, ListedVersion>();
    keys.set(key, versions);
    for (const { header } of parseXlMetaIndex(bytes).versions.filter((entry) => !isHidden(entry))) {
      const { versionId, type } = header;
      versions.set(versionId, { versionId, isDeleteMarker: type === 'delete-marker', size: 0, modifiedMs: 0 });
    }
  }
  return [...keys].map(([key, versions]) => ({ key, versions: [...versions.values()] }));
}
