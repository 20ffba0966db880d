/**
 * The parities that the STANDARD storage class has had. A setting can be lowered and raised again between two scans,
 * and the versions written meanwhile tolerate less than both the last count and the setting say.
 */
import { orUndefined } from '../../../shared/base/index.js';
import { storedDocument } from '../../../shared/encoding/index.js';
import type { StoreContext } from '../context.js';
import { allUploads } from '../multipart/find-uploads.js';
import { outcomeOf } from '../outcomes.js';
import type { Documents } from '../documents.js';

const PATH = 'mts/parity.json';

const historyDocument = storedDocument<{ readonly parities: readonly number[] }>({
  name: 'parity history',
  version: 1,
  schema: (v) => v.openFields({ parities: v.array(v.number()) }),
});

export class ParityHistory {
  /** Oldest first. */
  #parities: readonly number[] = [];

  constructor(
    private readonly context: StoreContext,
    private readonly objects: Documents,
  ) {}

  get length(): number {
    return this.#parities.length;
  }

  /**
   * The lowest parity from this entry on. An index past the end is from a history that was lost, so all entries count.
   */
  lowestFrom(index: number): number {
    return Math.min(...new Set(this.#parities.slice(index < this.length ? index : 0)));
  }

  /** Throws read-quorum. */
  async load(): Promise<void> {
    await orUndefined(this.#read(), 'state-unreadable');
  }

  /** Appends the current setting if it is new. Never rejects, because the scanner repeats it. */
  async record(): Promise<void> {
    // Take the parity of the first pool that takes new objects, because pool 1 may be in a decommission.
    const leaving = await outcomeOf(this.context.leavingPools());
    const set = this.context.deployment.pools.find(({ index }) => !leaving.ok || !leaving.value.has(index))?.sets[0];
    if (set === undefined || set.size === 1) return;
    const parity = set.defaultParity;
    const append = async (): Promise<void> => {
      await this.#read();
      if (this.#parities.at(-1) === parity) return;
      const { parities } = await this.objects.update(PATH, historyDocument, (stored) =>
        stored?.parities.at(-1) === parity ? stored : { parities: [...(stored?.parities ?? []), parity] },
      );
      this.#parities = parities;
    };
    await outcomeOf(append());
  }

  /** The index of the current setting, or `previous` while a multipart upload with less parity can still be completed. */
  async firstInUse(previous: number): Promise<number> {
    const index = Math.max(0, this.length - 1);
    const current = this.lowestFrom(index);
    if (this.lowestFrom(previous) < current)
      for await (const { version, isUnreadable } of allUploads(this.context))
        if (isUnreadable || (version?.erasure.parityShards ?? current) < current) return previous;
    return index;
  }

  async #read(): Promise<void> {
    this.#parities = (await this.objects.load(PATH, historyDocument))?.parities ?? [];
  }
}
