/**
 * A change in place (of tags, for example) keeps a version's ID and time, so it gets a revision number that is higher
 * than any that a drive can hold (docs/internals/writes.md).
 *
 * A failed change may have left a higher number on a drive that does not respond now. A number is written only after
 * the previous one is on a majority of the set, so such a hidden number is at most one above the highest that is seen.
 */
import { unlessStorageError } from '../../../shared/base/index.js';
import { majorityOf } from '../../cluster/index.js';
import { decodeVersion, revisionOf, type Revision, type Version } from '../../../shared/format/index.js';
import type { FoundVersion } from '../read/read-version.js';
import { entriesWithId } from '../same-version.js';

export interface RevisionStep<T extends Version> extends Pick<Revision, 'number' | 'replaced'> {
  readonly version: T;
}

/**
 * The records to write, in order; each must reach a write quorum before the following one is written. If all drives are
 * up to date, the only record is `next`, the changed version. Otherwise the unchanged version `current` is first
 * written up to twice:
 * - with the highest revision number that was seen, if no majority has that number;
 * - with that number plus one, if a drive did not respond, because that drive may hold this number.
 *
 * @param found from a lookup on all drives, under the object's lock
 */
export function revisionSteps<T extends Version>(found: FoundVersion, current: T, next: T): RevisionStep<T>[] {
  const held = heldRevisions(found);
  const highest = Math.max(0, ...held.map(({ number }) => number));
  const replaced = [
    ...held.flatMap(({ isNumbered, digest }) => (isNumbered ? [] : [digest])),
    ...held.flatMap((revision) => revision.replaced),
  ];
  const isOnMajority = held.filter(({ number }) => number === highest).length >= majorityOf(found.set.size);
  const numbers = [
    ...(isOnMajority || highest === 0 ? [] : [highest]),
    ...(found.metas.includes(undefined) ? [highest + 1] : []),
  ];
  return [
    ...numbers.map((number) => ({ version: current, number, replaced })),
    { version: next, number: Math.max(highest, ...numbers) + 1, replaced },
  ];
}

function heldRevisions({ metas, slots, version: { versionId } }: FoundVersion): Revision[] {
  const bySignature = new Map<string, Revision | undefined>();
  return slots.flatMap((slot) => {
    const entry = entriesWithId(metas[slot]?.versions ?? [], versionId)[0];
    if (entry === undefined) return [];
    const signature = entry.header.signature.join();
    const revision =
      bySignature.get(signature) ?? unlessStorageError(() => revisionOf(decodeVersion(entry)), 'metadata-corrupt');
    bySignature.set(signature, revision);
    return revision ?? [];
  });
}
