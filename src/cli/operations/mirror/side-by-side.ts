/**
 * Two listings in key order, merged by name.
 *
 * An obstacle is an entry that cannot be read or is not a regular file, such as an unreadable directory or a pipe.
 */
import { compareKeys, errorMessage } from '../../../shared/base/index.js';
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

/**
 * Pairs two listings sorted by name in byte order. Rejects an unsorted listing, which would make existing names appear
 * missing. An entry under an obstacle on the other side is paired with that obstacle.
 */
export async function* sideBySide(
  source: AsyncIterable<MirrorEntry>,
  target: AsyncIterable<MirrorEntry>,
): AsyncGenerator<Pair> {
  const [left, right] = [new Side(source, 'source'), new Side(target, 'target')];
  try {
    await Promise.all([left.advance(), right.advance()]);
    while (left.head !== undefined || right.head !== undefined) {
      const [a, b] = [left.head, right.head];
      const order = a === undefined ? 1 : b === undefined ? -1 : compareKeys(a.name, b.name);
      const isShown = order === 0 || !(order < 0 ? isImpliedDirectory(a, b) : isImpliedDirectory(b, a));
      if (isShown) {
        yield {
          source: order <= 0 ? a : left.obstacleAbove(b?.name),
          target: order >= 0 ? b : right.obstacleAbove(a?.name),
          nextInTarget: order < 0 ? b?.name : undefined,
        };
      }
      if (order <= 0) await left.advance();
      if (order >= 0) await right.advance();
    }
  } finally {
    await Promise.all([left.close(), right.close()]);
  }
}

/** True for a local directory that is implied by an entry under it on the other side. */
const isImpliedDirectory = (folder: MirrorEntry | undefined, other: MirrorEntry | undefined): boolean =>
  folder !== undefined &&
  isFolder(folder) &&
  folder.etag === '' &&
  folder.obstacle === undefined &&
  other?.name.startsWith(folder.name) === true;

class Side {
  head: MirrorEntry | undefined;
  #obstacle: MirrorEntry | undefined;
  readonly #entries: AsyncIterator<MirrorEntry>;

  constructor(
    entries: AsyncIterable<MirrorEntry>,
    private readonly name: SideName,
  ) {
    this.#entries = entries[Symbol.asyncIterator]();
  }

  async advance(): Promise<void> {
    const before = this.head;
    if (before?.obstacle !== undefined && before.name.endsWith('/')) this.#obstacle = before;
    try {
      const next = await this.#entries.next();
      this.head = next.done === true ? undefined : next.value;
    } catch (error) {
      throw new ListingError(this.name, error);
    }
    if (before === undefined || this.head === undefined || compareKeys(before.name, this.head.name) < 0) return;
    throw new Error(
      `The ${this.name} listing is not sorted by name (\`${this.head.name}\` came after \`${before.name}\`), ` +
        'so missing entries cannot be determined.',
    );
  }

  obstacleAbove(name = ''): MirrorEntry | undefined {
    return this.#obstacle !== undefined && name.startsWith(this.#obstacle.name) ? this.#obstacle : undefined;
  }

  async close(): Promise<void> {
    await this.#entries.return?.(undefined);
  }
}
