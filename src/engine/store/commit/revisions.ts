/**
 * Numbers a change in place, so that it outranks every record that a drive can hold (docs/internals/writes.md).
 *
 * A change that failed may have left its revision on drives that do not respond now. No revision is written before the
 * previous number is on a majority of the set, so such a revision is at most one higher than the highest that is seen.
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
 * The records to write, each on a write quorum before the next. With all drives in step, that is only `next`.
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
