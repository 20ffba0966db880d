/** What `diff` tells: the names and contents in which two folders differ. */
import { mapInOrder } from '../transfer/parallel.js';
import type { Place } from '../transfer/place.js';
import { NoFile } from '../transfer/walk.js';
import { KnownPairs } from './known-pairs.js';
import { isFolder, listFolder, type MirrorEntry } from './listing.js';
import { ContentComparison } from './same-content.js';
import { sideBySide, type Pair } from './side-by-side.js';

/** The numbers that scripts know from mc's JSON; there 7 stands for a later time. */
export const DIFFERENCE = { size: 2, onlyFirst: 5, onlySecond: 6, content: 7 } as const;

export interface Difference {
  readonly first: MirrorEntry | undefined;
  readonly second: MirrorEntry | undefined;
  readonly code: (typeof DIFFERENCE)[keyof typeof DIFFERENCE];
}

const COMPARE_PARALLEL = 8;

/**
 * Gives what differs, in the order of names. What cannot be read is thrown. What is found equal is remembered in `memoryDir`, as `mirror` does.
 */
export async function* compareFolders(
  first: Place,
  second: Place,
  memoryDir: string,
  signal: AbortSignal,
): AsyncGenerator<Difference> {
  const known = await KnownPairs.open(memoryDir, first, second);
  const comparison = new ContentComparison(first, second, known, signal);
  const judge = async ({ source: a, target: b }: Pair): Promise<Difference | undefined> => {
    for (const { obstacle } of [a, b].filter((entry) => entry !== undefined))
      if (obstacle !== undefined && !(obstacle instanceof NoFile)) throw obstacle;
    const [from, to] = [a, b].map((entry) => (entry?.obstacle === undefined ? entry : undefined));
    // Folders of a file system are no objects, and have none to be compared with.
    if ([from, to].every((entry) => entry === undefined || (isFolder(entry) && entry.etag === ''))) return undefined;
    if (from === undefined) return { first: undefined, second: to, code: DIFFERENCE.onlySecond };
    if (to === undefined) return { first: from, second: undefined, code: DIFFERENCE.onlyFirst };
    if (isFolder(from) || (await comparison.areEqual(from, to))) return undefined;
    return { first: from, second: to, code: from.sizeBytes === to.sizeBytes ? DIFFERENCE.content : DIFFERENCE.size };
  };
  const pairs = sideBySide(listFolder(first, signal), listFolder(second, signal));
  for await (const difference of mapInOrder(pairs, COMPARE_PARALLEL, judge))
    if (difference !== undefined) yield difference;
  await known.save(true);
}
