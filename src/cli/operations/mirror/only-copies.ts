/** Finds the entries of the target that hold content which a run has skipped under another name, as after a rename. */
import { forEachParallel } from '../../../shared/base/index.js';
import type { MirrorEntry } from './listing.js';
import type { Uncopied } from './outcomes.js';
import type { ContentComparison } from './same-content.js';

const READ_PARALLEL = 8;

export class OnlyCopies {
  /** The keys are `SIZE` for any entry of a size, `SIZE MD5`, and `SIZE undefined` for one that cannot be read. */
  readonly #skipped = new Map<string, { readonly name: string; readonly sinceMs: number }>();
  readonly #digested = new Set<string>();

  constructor(
    private readonly uncopied: Iterable<Uncopied>,
    private readonly content: Pick<ContentComparison, 'areEqual' | 'md5Of'>,
  ) {}

  /** Maps the name of each such extra to the skipped name. Only entries whose size occurs on both sides are read, once. */
  async among(extras: readonly MirrorEntry[]): Promise<Map<string, string>> {
    const [{ content }, skipped] = [this, this.#skipped];
    const sizes = new Set(extras.map(({ sizeBytes }) => sizeBytes));
    await forEachParallel(this.uncopied, READ_PARALLEL, async ({ source, target, hasVanished }) => {
      const { name, sizeBytes } = source;
      if (sizeBytes === 0 || !sizes.has(sizeBytes) || this.#digested.has(name)) return;
      this.#digested.add(name);
      if (target !== undefined && (await content.areEqual(source, target))) return;
      // A copy of a vanished file cannot be older than the file, so new temporary files keep nothing back.
      const sinceMs = hasVanished ? source.modifiedMs - 1 : -Infinity;
      for (const key of [`${sizeBytes}`, `${sizeBytes} ${await content.md5Of('source', source)}`])
        if (sinceMs < (skipped.get(key)?.sinceMs ?? Infinity)) skipped.set(key, { name, sinceMs });
    });
    const found = new Map<string, string>();
    const candidates = extras.filter(({ sizeBytes }) => skipped.has(`${sizeBytes}`));
    await forEachParallel(candidates, READ_PARALLEL, async (extra) => {
      const [size, md5] = [extra.sizeBytes, await content.md5Of('target', extra)];
      const keys = md5 === undefined ? [`${size}`] : [`${size} ${md5}`, `${size} undefined`];
      const match = keys.map((key) => skipped.get(key)).find((each) => each && each.sinceMs <= extra.modifiedMs);
      if (match !== undefined) found.set(extra.name, match.name);
    });
    return found;
  }
}
