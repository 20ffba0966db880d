/** Implements `diff`: finds the names and contents that differ between two directories or prefixes. */
import { errorMessage, mapInOrder } from '../../../shared/base/index.js';
import { ConnectionError } from '../../../shared/client/index.js';
import type { Selection } from '../filter/name-filter.js';
import type { ReadContext } from '../transfer/context.js';
import type { Location } from '../transfer/location.js';
import { InvalidName, NoFile, OtherFileSystem, walkSettings, type WalkOptions } from '../transfer/walk.js';
import { decideWith } from './decide.js';
import { KnownPairs } from './known-pairs.js';
import { isFolder, listFolder, type MirrorEntry } from './listing.js';
import { ContentComparison } from './same-content.js';
import { kindOf, nameOf, sideBySide, type Pair } from './side-by-side.js';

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

/** A difference is what `mirror --overwrite --remove` would change, if it could write everything and kept no properties. */
const AS_MIRROR = {
  ...({ overwrite: 'yes', remove: true, origin: 'other', keepsBackups: false, watchesFiles: false } as const),
  ...{ isValidName: true, isObstructed: false, isObstructedByExtra: false, isWritable: true, hasSameProperties: true },
};

export const differenceOf = (first: MirrorEntry | undefined, second: MirrorEntry | undefined): Difference => ({
  first,
  second,
  code: DIFFERENCE[
    !first ? 'onlySecond' : !second ? 'onlyFirst' : first.sizeBytes === second.sizeBytes ? 'content' : 'size'
  ],
});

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
  const compare = async (listed: Pair): Promise<Difference | undefined> => {
    const name = nameOf(listed);
    const entry = (listed.source ?? listed.target) as MirrorEntry;
    // An unreadable directory may contain selected files.
    const isExcluded =
      [listed.source, listed.target].some((each) => each?.obstacle instanceof OtherFileSystem) ||
      (!(entry.obstacle && name.endsWith('/')) &&
        filter?.selects(name, entry.obstacle ? undefined : entry.sizeBytes) === false);
    // A pipe or a broken link counts as absent. A name that is not UTF-8 does not: on one side only, it is a
    // difference.
    const [from, to] = [listed.source, listed.target].map((each) =>
      each?.obstacle instanceof NoFile ? undefined : each,
    );
    const error = from?.obstacle ?? to?.obstacle;
    if (!isExcluded && error instanceof InvalidName && !(from && to)) return differenceOf(from, to);
    if (!isExcluded && error !== undefined) {
      // Everything below an unreadable directory is paired with the same error.
      if (!reported.has(error)) onUnreadable(error);
      return void reported.add(error);
    }
    const facts = {
      ...AS_MIRROR,
      ...{ source: kindOf(from, name), target: kindOf(to, name) },
      excludedBy: isExcluded ? ('filter' as const) : ('nothing' as const),
      // Local directories and buckets are not objects, and have no counterpart.
      isImplied: [from, to].every((each) => each === undefined || (isFolder(each) && each.etag === '')),
    };
    const areEqual = (): Promise<boolean> =>
      comparison[isDownloading ? 'haveSameBytes' : 'areEqual'](from as MirrorEntry, to as MirrorEntry);
    const decision = await decideWith(facts, areEqual).catch((cause: unknown) => {
      if (!isStrict || signal.aborted || cause instanceof ConnectionError) throw cause;
      onUnreadable(new Error(`\`${name}\` cannot be read: ${errorMessage(cause)}`));
    });
    return decision === 'create' || decision === 'replace' || decision === 'remove'
      ? differenceOf(from, to)
      : undefined;
  };
  const list = async (side: Location): Promise<AsyncIterable<MirrorEntry>> =>
    listFolder(side, signal, {
      skipsDirectory: (name) => filter?.skipsDirectory(name) === true,
      ...(await walkSettings(side, walk)),
    });
  const pairs = sideBySide(await list(first), await list(second));
  for await (const difference of mapInOrder(pairs, COMPARE_PARALLEL, compare))
    if (difference !== undefined) yield difference;
  known.save(filter === undefined);
}
