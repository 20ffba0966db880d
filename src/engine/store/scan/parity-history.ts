/**
 * The parities that the STANDARD storage class has had. The parity setting can be lowered and raised again between two
 * scans. The versions written meanwhile tolerate fewer drive failures than the last scan's count or the current setting
 * would suggest, and only this history shows it.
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
   * The lowest parity among the entries from `index` on. An index past the end refers to an earlier history that was
   * lost, so the lowest of all entries is returned.
   */
  lowestFrom(index: number): number {
    return Math.min(...new Set(this.#parities.slice(index < this.length ? index : 0)));
  }

  /** Throws read-quorum. */
  async load(): Promise<void> {
    await orUndefined(this.#read(), 'state-unreadable');
  }

  /**
   * Appends the current parity if it differs from the last entry. A failure is ignored, because the scanner calls this
   * regularly.
   */
  async record(): Promise<void> {
    // Take the parity of the first pool that takes new objects, because the first pool may be one that is being
    // decommissioned.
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

  /**
   * The index of the oldest entry whose parity a new version can still get. Normally that is the last entry. While a
   * multipart upload that began with less parity can still be completed, it is `previous`, the result for the previous
   * scan.
   */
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
