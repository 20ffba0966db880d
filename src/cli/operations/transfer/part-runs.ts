/**
 * Downloads adjacent parts with one request. Parts that are hashed together also end together, so all connections would
 * wait for their next responses at once. Each part is still hashed, written and resumed by itself.
 */
import { assert, ByteFeed } from '../../../shared/base/index.js';
import { PART_PARALLEL_DEFAULT, partSize, type ByteRange, type PartRange } from './parts.js';
import type { Source } from './source/source.js';

/** A slow connection delays the end of a download by its whole run. */
const RUN_BYTES_MAX = 64 * 1024 * 1024;

/** Groups the parts, in order. Runs get shorter at the end, so that all `parallel` connections have work. */
export function planRuns(parts: readonly PartRange[], parallel: number): PartRange[][] {
  const laneCount = Math.max(parallel, PART_PARALLEL_DEFAULT);
  const runs: PartRange[][] = [];
  let lengthMax = 0;
  for (const [index, part] of parts.entries()) {
    const run = runs.at(-1) ?? [];
    const fits = run.length < lengthMax && part.last - (run[0] ?? part).first < RUN_BYTES_MAX;
    if (fits && run.at(-1)?.last === part.first - 1) run.push(part);
    else {
      if (runs.length % laneCount === 0) lengthMax = Math.floor((parts.length - index) / laneCount);
      runs.push([part]);
    }
  }
  return runs;
}

/** Reads the parts of a run from one stream of the source. Any other range gets a stream of its own. */
export class RunReader {
  readonly #last: number;
  /** Undefined while a part is being read, and once one was left incomplete. */
  #position: number | undefined;
  #feed: ByteFeed | undefined;

  constructor(
    private readonly source: Pick<Source, 'open'>,
    run: readonly ByteRange[],
  ) {
    this.#position = run.length > 1 ? run[0]?.first : undefined;
    this.#last = run.at(-1)?.last ?? 0;
  }

  open(part: ByteRange): AsyncIterable<Uint8Array> {
    if (part.first !== this.#position) return this.source.open(part);
    this.#position = undefined;
    return this.#read(part);
  }

  async close(): Promise<void> {
    await this.#feed?.close();
  }

  async *#read(part: ByteRange): AsyncGenerator<Uint8Array> {
    const feed = (this.#feed ??= new ByteFeed(this.source.open({ first: part.first, last: this.#last })));
    yield* feed.take(partSize(part));
    if (part.last < this.#last) this.#position = part.last + 1;
    // The source checks the end of its response.
    else assert(await feed.hasEnded(), 'a source yields exactly its range');
  }
}
