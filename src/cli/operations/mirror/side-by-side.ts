/**
 * Two listings in key order, merged by name.
 *
 * An obstacle is an entry that cannot be read or is not a regular file, such as an unreadable directory or a pipe.
 */
import { errorMessage, mergeByKey } from '../../../shared/base/index.js';
import { NoFile } from '../transfer/walk.js';
import type { Kind } from './decide.js';
import { isFolder, type MirrorEntry } from './listing.js';
import { MissingHistory } from '../objects/rewind.js';

export type SideName = 'source' | 'target';

/** The source and target entries for one name. */
export interface Pair {
  readonly source: MirrorEntry | undefined;
  readonly target: MirrorEntry | undefined;
  /** For a name that only the source has: the name that follows it in the target. */
  readonly nextInTarget?: string | undefined;
}

/** The pair's name: the longer of the two, because the other entry may be an unreadable directory above it. */
export const nameOf = ({ source, target }: Pair): string =>
  ((source?.name.length ?? 0) < (target?.name.length ?? 0) ? target : source)?.name ?? '';

export function kindOf(entry: MirrorEntry | undefined, name: string): Kind {
  if (entry?.name !== name) return entry === undefined ? 'absent' : 'covered';
  const { obstacle } = entry;
  if (obstacle === undefined) return isFolder(entry) ? 'folder' : 'file';
  if (obstacle instanceof MissingHistory && obstacle.isDoubtful) return 'doubtful';
  return obstacle instanceof NoFile ? 'special' : 'unreadable';
}

/** One side could not be listed. */
export class ListingError extends Error {
  override readonly name = 'ListingError';

  constructor(
    readonly side: SideName,
    cause: unknown,
  ) {
    super(`Unable to list the ${side}: ${errorMessage(cause)}`, { cause });
  }
}

/** Pairs two listings that are sorted by name in byte order. Throws ListingError if one of them fails. */
export const mergeByName = <T extends { readonly name: string }>(source: AsyncIterable<T>, target: AsyncIterable<T>) =>
  mergeByKey(
    ['The source listing', source, (cause) => new ListingError('source', cause)],
    ['The target listing', target, (cause) => new ListingError('target', cause)],
    ({ name }) => name,
  );

/** Like `mergeByName`, but an entry below an obstacle on the other side is paired with that obstacle. */
export async function* sideBySide(
  source: AsyncIterable<MirrorEntry>,
  target: AsyncIterable<MirrorEntry>,
): AsyncGenerator<Pair> {
  let [sourceObstacle, targetObstacle]: (MirrorEntry | undefined)[] = [];
  for await (const [name, from, to, nextName] of mergeByName(source, target)) {
    if (name.endsWith('/') && from?.obstacle !== undefined) sourceObstacle = from;
    if (name.endsWith('/') && to?.obstacle !== undefined) targetObstacle = to;
    // A local directory needs no counterpart if the other side has an entry below it. An empty one of the source is
    // still paired, because the target's entries below it may be about to be removed.
    if (nextName?.startsWith(name) === true && isDirectory(from ?? to) && from?.isImplied !== false) continue;
    yield {
      source: from ?? ifAbove(sourceObstacle, name),
      target: to ?? ifAbove(targetObstacle, name),
      nextInTarget: to === undefined ? nextName : undefined,
    };
  }
}

const isDirectory = (entry: MirrorEntry | undefined): boolean =>
  isFolder(entry) && entry?.etag === '' && entry.obstacle === undefined;

const ifAbove = (directory: MirrorEntry | undefined, name: string): MirrorEntry | undefined =>
  directory !== undefined && name.startsWith(directory.name) ? directory : undefined;
