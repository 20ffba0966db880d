/**
 * One walk over the keys of a set, for all who look at every object from time to time: the scanner's own look at the drives comes first, then
 * each visitor is told of the key with what that look found.
 */
import { StorageError, type Clock } from '../../base/index.js';
import type { ErasureSet } from '../../cluster/index.js';
import type { Drive } from '../../drive/index.js';
import type { HealItem } from '../heal/types.js';
import { inOrder } from '../in-order.js';
import { keysOfSet, type SetKey } from '../list/set-keys.js';
import { sleep, type Schedule } from '../../jobs/index.js';

/** Who is told of every key, in order: to count it, or to do what a rule of the bucket asks for. */
export interface Visitor {
  /** `items`: what a heal said of the key's versions; undefined where it was not looked at. */
  visit(key: SetKey, items: readonly HealItem[] | undefined): Promise<void> | undefined;
}

export interface Pace {
  readonly clock: Clock;
  readonly schedule: Schedule;
  /** True while requests are served. */
  readonly isBusy: () => boolean;
}

/** Keys that are looked at at once. */
const AT_ONCE = 2;
/** While requests are served: after this many keys a pause of ten times what they took. */
const KEYS_BETWEEN_PAUSES = 200;
const PAUSE_FACTOR = 10;
const PAUSE_MAX_MS = 1000;

export interface Walk {
  readonly set: ErasureSet;
  readonly volume: string;
  readonly prefix: string;
  readonly look: (key: SetKey) => Promise<readonly HealItem[] | undefined>;
  readonly visitors: readonly Visitor[];
  readonly signal: AbortSignal;
}

/** Throws read-quorum where too few drives can tell what there is, aborted. */
export async function walkKeys({ set, volume, prefix, look, visitors, signal }: Walk, pace: Pace): Promise<void> {
  const drives = set.drives.filter((drive): drive is Drive => drive?.state === 'online' && !set.isHealing(drive));
  if (drives.length < set.size / 2)
    throw new StorageError(
      'read-quorum',
      `only ${drives.length} of the ${set.size} drives in set ${set.setIndex + 1} can be listed`,
    );
  const keys = paced(keysOfSet(set, volume, { prefix, from: '', drives, signal }), pace, signal);
  const looks = inOrder(keys, AT_ONCE, async (key) => ({ key, items: await look(key) }));
  for await (const { key, items } of looks) for (const visitor of visitors) await visitor.visit(key, items);
}

/** The keys, with pauses while requests are served. */
async function* paced(
  keys: AsyncIterable<SetKey>,
  { clock, schedule, isBusy }: Pace,
  signal: AbortSignal,
): AsyncGenerator<SetKey, void> {
  let startedMs = clock.monotonicMs();
  let count = 0;
  for await (const key of keys) {
    yield key;
    if (++count % KEYS_BETWEEN_PAUSES !== 0) continue;
    const tookMs = clock.monotonicMs() - startedMs;
    if (isBusy()) await sleep(schedule, Math.min(tookMs * PAUSE_FACTOR, PAUSE_MAX_MS), signal);
    startedMs = clock.monotonicMs();
  }
}
