/** Implements `diff`: finds the names and contents that differ between two directories or prefixes. */
import { errorMessage, mapInOrder } from '../../../shared/base/index.js';
import { ConnectionError } from '../../../shared/client/index.js';
import type { Selection } from '../filter/name-filter.js';
import type { ReadContext } from '../transfer/context.js';
import type { Location } from '../transfer/location.js';
import { InvalidName, NoFile, OtherFileSystem, walkSettings, type WalkOptions } from '../transfer/walk.js';
import { KnownPairs } from './known-pairs.js';
import { isFolder, listFolder, type MirrorEntry } from './listing.js';
import { ContentComparison } from './same-content.js';
import { sideBySide, type Pair } from './side-by-side.js';

/** The codes in mc's JSON output. In mc, 7 means a later modification time. */
export const DIFFERENCE = { size: 2, onlyFirst: 5, onlySecond: 6, content: 7 } as const;

export interface Difference {
  readonly first: MirrorEntry | undefined;
  readonly second: MirrorEntry | undefined;
  readonly code: (typeof DIFFERENCE)[keyof typeof DIFFERENCE];
}

export interface CompareOptions extends WalkOptions {
  readonly filter?: Selection | undefined;
  /** Read all content. */
  readonly isDownloading?: boolean;
  /** Content that cannot be read is an error, not a difference. */
  readonly isStrict?: boolean;
}

const COMPARE_PARALLEL = 8;

/**
 * Yields the differences in name order. Passes unreadable entries to `onUnreadable`. Caches equal pairs in `memoryDir`, as
 * `mirror` does.
 */
export async function* compareFolders(
  first: Location,
  second: Location,
  memoryDir: string,
  context: ReadContext,
  onUnreadable: (error: Error) => void,
  { filter, isDownloading = false, isStrict = false, ...walk }: CompareOptions = {},
): AsyncGenerator<Difference> {
  const { signal } = context;
  const known = await KnownPairs.open(isDownloading ? undefined : memoryDir, first, second);
  const comparison = new ContentComparison(first, second, known, context, isStrict);
  const reported = new WeakSet<Error>();
  const decide = async ({ source: a, target: b }: Pair): Promise<Difference | undefined> => {
    // An unreadable directory may contain selected files.
    const isExcluded = (entry?: MirrorEntry): boolean =>
      entry !== undefined &&
      !(entry.obstacle !== undefined && isFolder(entry)) &&
      filter?.selects(entry.name, entry === (a ?? b) && entry.obstacle === undefined ? entry.sizeBytes : undefined) ===
        false;
    if ([a, b].some((entry) => isExcluded(entry) || entry?.obstacle instanceof OtherFileSystem)) return undefined;
    const errors = [a?.obstacle, b?.obstacle].filter((each) => each !== undefined && !(each instanceof NoFile));
    const [error] = errors;
    // A name that is not UTF-8 certainly differs if only one side has it.
    if (error instanceof InvalidName && (a === undefined || b === undefined))
      return { first: a, second: b, code: a === undefined ? DIFFERENCE.onlySecond : DIFFERENCE.onlyFirst };
    if (error !== undefined) {
      // Everything below an unreadable directory is paired with the same error.
      if (!reported.has(error)) onUnreadable(error);
      reported.add(error);
      return undefined;
    }
    const [from, to] = [a, b].map((entry) => (entry?.obstacle === undefined ? entry : undefined));
    // Local directories are not objects and have no counterpart to compare with.
    if ([from, to].every((entry) => entry === undefined || (isFolder(entry) && entry.etag === ''))) return undefined;
    if (from === undefined) return { first: undefined, second: to, code: DIFFERENCE.onlySecond };
    if (to === undefined) return { first: from, second: undefined, code: DIFFERENCE.onlyFirst };
    try {
      if (isFolder(from) || (await comparison[isDownloading ? 'haveSameBytes' : 'areEqual'](from, to)))
        return undefined;
    } catch (cause) {
      if (!isStrict || signal.aborted || cause instanceof ConnectionError) throw cause;
      onUnreadable(new Error(`\`${from.name}\` cannot be read: ${errorMessage(cause)}`));
      return undefined;
    }
    return { first: from, second: to, code: from.sizeBytes === to.sizeBytes ? DIFFERENCE.content : DIFFERENCE.size };
  };
  const list = async (side: Location): Promise<AsyncIterable<MirrorEntry>> =>
    listFolder(side, signal, {
      skipsDirectory: (name) => filter?.skipsDirectory(name) === true,
      ...(await walkSettings(side, walk)),
    });
  const pairs = sideBySide(await list(first), await list(second));
  for await (const difference of mapInOrder(pairs, COMPARE_PARALLEL, decide))
    if (difference !== undefined) yield difference;
  await known.save(filter === undefined);
}
