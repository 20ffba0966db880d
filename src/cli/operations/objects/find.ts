/** `find`: filters listing entries and formats the matches. */
import { spawn } from 'node:child_process';
import { UsageError } from '../../../shared/base/index.js';
import { isS3Error } from '../../../shared/client/index.js';
import { IS_WINDOWS } from '../../../shared/platform/index.js';
import { BackupTimes } from './backup-times.js';
import { compileRegex, makePathTest, type PathPatterns, type SearchRoot } from './find-patterns.js';
import { isFolderObject, type Listed } from './list.js';
import type { RemoteLocation } from '../transfer/location.js';

/** Concurrent metadata requests. */
const HEADS_PARALLEL = 16;

export interface FindFilter extends PathPatterns {
  readonly largerThan?: number | undefined;
  readonly smallerThan?: number | undefined;
  /** Only entries modified before this time. */
  readonly before?: Date | undefined;
  readonly after?: Date | undefined;
}

export interface Found {
  /** The full path of the match: `alias/bucket/key`, or a local path inside the searched directory. */
  readonly key: string;
  readonly entry: Listed;
  readonly metadata?: Readonly<Record<string, string>>;
  readonly tags?: Readonly<Record<string, string>>;
}

/** Returns a function that tests an entry, given its full path as `key`. Throws UsageError for an invalid pattern. */
export function makeFilter(filter: FindFilter, root: SearchRoot): (key: string, entry: Listed) => boolean {
  const { largerThan, smallerThan, before, after } = filter;
  const matchesPath = makePathTest(filter, root);
  return (key, entry) => {
    const changedAt = entry.modifiedAt ?? new Date(0);
    if (!matchesPath(key)) return false;
    if (largerThan !== undefined && entry.sizeBytes <= largerThan) return false;
    if (smallerThan !== undefined && entry.sizeBytes >= smallerThan) return false;
    return (before === undefined || changedAt < before) && (after === undefined || changedAt > after);
  };
}

/**
 * Returns a function that replaces the `modifiedAt` of a local entry with the time of its backup, if the entry is
 * inside a `--backup-dir` directory. The age filters then count from the backup, as they do in `rm`.
 */
export function makeDating(): (entry: Listed) => Promise<Listed> {
  const times = new BackupTimes();
  return async (entry) => {
    const path = entry.type === 'folder' ? `${entry.key}/` : entry.key;
    // A time that cannot be read becomes NaN, which matches neither --older-than nor --newer-than.
    const timeMs = await times.of(path, entry.modifiedAt?.getTime() ?? 0).catch(() => NaN);
    return { ...entry, modifiedAt: new Date(timeMs) };
  };
}

/**
 * Omits each folder object (`NAME/`) that has objects below it. Otherwise an old folder object would match
 * `--older-than` although the objects below it are new, and an `--exec` command for its path could affect them.
 * @param isComplete false if a filter may have removed objects from `entries`. A folder object can then look empty
 * although it is not, so all folder objects are omitted.
 */
export async function* withoutFilledFolders(
  entries: AsyncIterable<Listed>,
  isComplete: boolean,
): AsyncGenerator<Listed> {
  let folder: Listed | undefined;
  for await (const entry of entries) {
    if (folder !== undefined && !entry.name.startsWith(folder.name)) yield folder;
    const isFolder = entry.bucket !== '' && isFolderObject(entry);
    folder = isFolder && isComplete ? entry : undefined;
    if (!isFolder) yield entry;
  }
  if (folder !== undefined) yield folder;
}

/** A key and a test of its value, which is undefined if the key is absent. */
type PairTest = readonly [key: string, test: (value: string | undefined) => boolean];

/** `key=regex` pairs as tests. `key=` requires that the key is absent or empty. Throws UsageError. */
export function makePairTests(pairs: readonly string[], flag: string): PairTest[] {
  return pairs.map((text) => {
    const at = text.indexOf('=');
    if (at <= 0) throw new UsageError(`Invalid ${flag} value \`${text}\`.`, 'Expected format: key=regex.');
    const regex = at === text.length - 1 ? undefined : compileRegex(text.slice(at + 1));
    return [text.slice(0, at), (value) => (regex === undefined ? !value : value !== undefined && regex.test(value))];
  });
}

/** Adds metadata and tags to each found object, in order, and omits those that do not match. */
export async function* withDetails(
  found: AsyncIterable<Found>,
  location: RemoteLocation,
  wanted: { readonly metadata: readonly PairTest[]; readonly tags: readonly PairTest[] },
): AsyncGenerator<Found> {
  const fits = ({ metadata = {}, tags = {} }: Found): boolean => {
    const headers = new Map(Object.entries(metadata).map(([name, value]) => [name.toLowerCase(), value]));
    const header = (name: string): string | undefined => headers.get(`x-amz-meta-${name}`) ?? headers.get(name);
    return (
      wanted.metadata.every(([name, test]) => test(header(name.toLowerCase()))) &&
      wanted.tags.every(([name, test]) => test(Object.hasOwn(tags, name) ? tags[name] : undefined))
    );
  };
  const detail = async (item: Found): Promise<Found> => {
    const { bucket, key, versionId } = item.entry;
    const head = await location.s3.head(bucket, key, { versionId });
    // A HEAD response without a tag count usually means that the object has no tags, which saves a request. But some
    // services never send the count, and it is also omitted for callers who may not read tags. So if a test accepts a
    // missing tag, request the tags anyway, or an object that has the tag could match.
    const isUntagged =
      head.headers['x-amz-tagging-count'] === undefined && !wanted.tags.some(([, test]) => test(undefined));
    const unlessTested = (error: unknown): Record<string, string> => {
      if (wanted.tags.length > 0 || !isS3Error(error, 'AccessDenied')) throw error;
      return {};
    };
    const tags = isUntagged ? {} : await location.s3.tagsOf(bucket, key, versionId).catch(unlessTested);
    return { ...item, metadata: shownMetadata(head.headers), tags };
  };
  const select = async (batch: readonly Found[]): Promise<Found[]> =>
    (await Promise.all(batch.map(detail))).filter(fits);
  let batch: Found[] = [];
  for await (const item of found) {
    if (item.entry.type === 'folder') continue;
    batch.push(item);
    if (batch.length < HEADS_PARALLEL) continue;
    yield* await select(batch);
    batch = [];
  }
  yield* await select(batch);
}

/** The object's metadata headers, capitalized as in S3. */
export function shownMetadata(
  headers: Readonly<Record<string, string | string[] | undefined>>,
): Record<string, string> {
  const own =
    /^(cache-control|content-(type|encoding|disposition|language)|expires|x-amz-(meta-.*|tagging-count|storage-class|website-redirect-location|server-side-encryption.*|object-lock-.*))$/;
  const shown = Object.entries(headers).filter(
    (pair): pair is [string, string] => typeof pair[1] === 'string' && own.test(pair[0]),
  );
  const spell = (name: string): string =>
    name.replace(/(^|-)([a-z])/g, (_all, dash: string, letter: string) => dash + letter.toUpperCase());
  return Object.fromEntries(
    shown.map(([name, value]): [string, string] => [spell(name), value]).sort(([a], [b]) => (a < b ? -1 : 1)),
  );
}

/** Expands `{}` (the key), `{base}`, `{dir}`, `{size}`, `{time}`, `{version}` and `{url}`. `{"base"}` adds quotes. */
export function expandFormat(
  format: string,
  values: Readonly<Record<string, string>>,
  show: (value: string) => string = String,
): string {
  return format.replace(/\{("?)([a-z]*)\1\}/g, (all, quote: string, name: string) => {
    const value = values[name];
    return value === undefined ? all : `${quote}${show(value)}${quote}`;
  });
}

/** Splits a command at whitespace like a shell, honoring `'…'`, `"…"` and `\` escapes. Throws UsageError. */
export function splitCommand(text: string): string[] {
  const words: string[] = [];
  // On Windows, a backslash separates directories and escapes nothing.
  const piece = IS_WINDOWS
    ? /\s+|'([^']*)'|"([^"]*)"|([^\s'"]+)/gy
    : /\s+|'([^']*)'|"((?:[^"\\]|\\.)*)"|\\(.)|([^\s'"\\]+)/gsy;
  let word: string | undefined;
  let end = 0;
  for (const match of text.matchAll(piece)) {
    end = match.index + match[0].length;
    const [all, single, double, escaped, bare] = match;
    if (/^\s/.test(all)) {
      if (word !== undefined) words.push(word);
      word = undefined;
    } else {
      word =
        (word ?? '') + (single ?? (IS_WINDOWS ? double : double?.replace(/\\(["\\])/g, '$1')) ?? escaped ?? bare ?? '');
    }
  }
  if (end !== text.length) throw new UsageError(`The command \`${text}\` has an unterminated quote.`);
  return word === undefined ? words : [...words, word];
}

/**
 * Runs a command without a shell, inheriting stdout and stderr. Resolves to its exit code; rejects if it cannot start.
 */
export async function runCommand(words: readonly string[]): Promise<number> {
  const [program = '', ...rest] = words;
  return new Promise((resolve, reject) => {
    const child = spawn(program, rest, { stdio: ['ignore', 'inherit', 'inherit'] });
    child.once('error', reject);
    child.once('close', (code) => resolve(code ?? 1));
  });
}
