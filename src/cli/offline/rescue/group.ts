/**
 * Groups drives into erasure sets: drives of one set have shards of the same versions. A drive's samples are the first
 * object versions that were found on it.
 */
import { groupBy, orUndefined } from '../../../shared/base/index.js';
import type { Drive } from '../../../engine/drive/index.js';
import { samplesOf, type Samples } from './samples.js';

export interface SampledDrive {
  readonly drive: Drive;
  readonly samples: Samples;
}

/**
 * Two drives are in one set if they share at least this fraction of their samples. The threshold keeps a few objects
 * that were copied to the wrong drive from merging two sets.
 */
const SHARED_MIN_FRACTION = 0.1;
/** Number of versions looked up by name if the samples of two drives do not overlap. */
const PROBES = 32;

/** Returns one group of indexes into `drives` per erasure set. A drive without samples forms its own group. */
export async function groupDrives(drives: readonly SampledDrive[]): Promise<number[][]> {
  const groups = new Groups(drives.length);
  const pairs = allPairs(drives.length)
    .map(([a, b]) => ({ a, b, ...sharedOf(drives[a]?.samples, drives[b]?.samples) }))
    .sort((one, other) => other.shared - one.shared);
  for (const { a, b, shared, possible } of pairs) if (isSame(shared, possible)) groups.join(a, b);
  for (const { a, b } of pairs) {
    if (groups.areJoined(a, b)) continue;
    if (isSame(...(await probe(drives[a], drives[b]))) || isSame(...(await probe(drives[b], drives[a]))))
      groups.join(a, b);
  }
  return groups.list();
}

function isSame(shared: number, possible: number): boolean {
  return shared > 0 && shared >= possible * SHARED_MIN_FRACTION;
}

function sharedOf(
  a: Samples | undefined,
  b: Samples | undefined,
): { readonly shared: number; readonly possible: number } {
  let shared = 0;
  for (const fingerprint of a?.keys() ?? []) if (b?.has(fingerprint) === true) shared++;
  return { shared, possible: Math.min(a?.size ?? 0, b?.size ?? 0) };
}

/** Looks up one drive's sampled versions on another drive. */
async function probe(
  holder: SampledDrive | undefined,
  asked: SampledDrive | undefined,
): Promise<[shared: number, possible: number]> {
  if (holder === undefined || asked === undefined || asked.samples.size === 0) return [0, 0];
  const step = Math.max(1, Math.floor(holder.samples.size / PROBES));
  const chosen = [...holder.samples].filter((_, i) => i % step === 0).slice(0, PROBES);
  let shared = 0;
  for (const [fingerprint, { volume, path }] of chosen) {
    const meta = await orUndefined(asked.drive.readXlMeta(volume, path, { inline: false }));
    if (meta !== undefined && samplesOf(volume, path, meta).has(fingerprint)) shared++;
  }
  return [shared, chosen.length];
}

function allPairs(count: number): [number, number][] {
  return Array.from({ length: count }, (_, a) =>
    Array.from({ length: count - a - 1 }, (_, i): [number, number] => [a, a + 1 + i]),
  ).flat();
}

class Groups {
  readonly #of: number[];

  constructor(count: number) {
    this.#of = Array.from({ length: count }, (_, i) => i);
  }

  areJoined(a: number, b: number): boolean {
    return this.#of[a] === this.#of[b];
  }

  join(a: number, b: number): void {
    const [kept, gone] = [this.#of[a] ?? a, this.#of[b] ?? b];
    for (const [i, group] of this.#of.entries()) if (group === gone) this.#of[i] = kept;
  }

  list(): number[][] {
    return [...groupBy([...this.#of.keys()], (i) => String(this.#of[i])).values()];
  }
}
