/**
 * Finds the IAM documents that other processes have written, without listing the drives. Each node remembers the paths
 * of its latest writes in memory, and adds a path before the write is acknowledged. A reader that has listed the drives
 * once is current again after it has read the paths that every node has added since.
 */
import { randomUUID } from 'node:crypto';

/** The number of paths that a node remembers. A reader that has missed more writes lists the drives instead. */
const PATHS_MAX = 4096;

export interface WritePosition {
  /** Random, so that the list of a restarted node cannot be mistaken for the one that it has lost. */
  readonly listId: string;
  readonly count: number;
}

export interface WritesSince {
  readonly position: WritePosition;
  /** Absent if the list no longer reaches back to the reader's position. */
  readonly paths?: readonly string[];
}

export class RecentWrites {
  readonly #listId = randomUUID();
  /** A ring: the nth path is at index n modulo `PATHS_MAX`. */
  readonly #paths: string[] = [];
  #count = 0;

  get position(): WritePosition {
    return { listId: this.#listId, count: this.#count };
  }

  add(paths: readonly string[]): void {
    for (const path of paths) this.#paths[this.#count++ % PATHS_MAX] = path;
  }

  since(from: WritePosition | undefined): WritesSince {
    const { position } = this;
    if (from?.listId !== this.#listId || this.#count - from.count > PATHS_MAX) return { position };
    const paths = Array.from({ length: this.#count - from.count }, (_, n) => this.#paths[(from.count + n) % PATHS_MAX]);
    return { position, paths: paths.filter((path) => path !== undefined) };
  }
}

/** Other processes that write IAM documents: a peer node, or this node's request workers. */
export interface Writer {
  /** Undefined without a response, as from a node that is offline or runs release 0.6. */
  readonly since: (from: WritePosition | undefined) => Promise<WritesSince | undefined>;
  /**
   * The position in this writer's list up to which this process has loaded the documents. Undefined until this process
   * has listed the drives.
   */
  loaded: WritePosition | undefined;
}

export interface MissedWrites {
  /** `unreachable`: a writer did not respond. `outdated`: all responded, but one has forgotten some of the paths. */
  readonly paths: readonly string[] | 'unreachable' | 'outdated';
  /**
   * Advances each writer's `loaded` position. Call it after reading the documents in `paths`, or after a listing of all
   * documents that began after `missedWrites` returned.
   */
  readonly markLoaded: () => void;
}

export async function missedWrites(writers: readonly Writer[]): Promise<MissedWrites> {
  const responses = await Promise.all(writers.map((writer) => writer.since(writer.loaded)));
  const markLoaded = (): void => {
    for (const [index, writer] of writers.entries()) writer.loaded = responses[index]?.position ?? writer.loaded;
  };
  if (responses.includes(undefined)) return { paths: 'unreachable', markLoaded };
  if (responses.some((response) => response?.paths === undefined)) return { paths: 'outdated', markLoaded };
  return { paths: responses.flatMap((response) => response?.paths ?? []), markLoaded };
}
