/**
 * What the scanner last counted in each erasure set. Every node keeps a copy in memory, so that a status request reads
 * no drive.
 */
import { orUndefined, sum } from '../../../shared/base/index.js';
import { storedDocument } from '../../../shared/encoding/index.js';
import { sumParities, type StoredParity } from '../../../shared/health/index.js';
import type { SpaceCount } from '../../../shared/space/index.js';
import type { ErasureSet, Held } from '../../cluster/index.js';
import { spaceCountSchema } from './space-count.js';
import { bucketCountsSchema, type BucketCount } from './bucket-count.js';
import type { ParityHistory } from './parity-history.js';
import type { Documents } from '../documents.js';

export interface SetInventory {
  /** `ErasureSet.id`. */
  readonly id: string;
  /** When the count began. Later changes may be missing from it. */
  readonly countedMs: number;
  /**
   * An index into the history of the parity setting (parity-history.ts). Versions that were written after this count
   * began may have the parity of this entry or of any later one.
   */
  readonly parityFrom: number;
  readonly buckets: readonly BucketCount[];
  /** Absent if a node of release 0.4 scanned the set. */
  readonly space?: SpaceCount | undefined;
}

const PATH = 'mts/inventory.json';

const inventoryDocument = storedDocument<{ readonly sets: readonly SetInventory[] }>({
  name: 'inventory',
  version: 1,
  schema: (v) =>
    v.openFields({
      sets: v.array(
        v.openFields({
          id: v.string(),
          countedMs: v.number(),
          parityFrom: v.number(),
          buckets: bucketCountsSchema(v),
          space: v.optional(spaceCountSchema(v)),
        }),
      ),
    }),
});

export class Inventory {
  #sets: readonly SetInventory[] = [];
  #loadedFor: number | undefined;

  constructor(
    private readonly objects: Documents,
    readonly history: ParityHistory,
  ) {}

  of(set: ErasureSet): SetInventory | undefined {
    return this.#sets.find(({ id }) => id === set.id);
  }

  parityOf(set: ErasureSet): StoredParity {
    const inventory = this.of(set);
    const parities = sumParities(inventory?.buckets.flatMap((count) => count.parities ?? []) ?? []);
    const total = (counts: readonly { versions: number }[]): number => sum(counts.map(({ versions }) => versions));
    const isCounted = inventory !== undefined && total(parities) === total(inventory.buckets);
    const lowest = Math.min(
      set.defaultParity,
      this.history.lowestFrom(isCounted ? inventory.parityFrom : 0),
      ...parities.flatMap(({ parity, isReduced }) => (isReduced ? [] : parity)),
    );
    return { lowest, ...(isCounted && { counted: { atMs: inventory.countedMs, parities } }) };
  }

  /** The `parityFrom` of a count that begins now. Throws read-quorum. */
  nextParityFrom(): Promise<number> {
    return this.history.firstInUse(this.#sets[0]?.parityFrom ?? 0);
  }

  /**
   * Reads the parity history and the stored counts. `finishedMs` is the time when the last scan cycle finished; the
   * counts are not read again while it stays the same. Throws read-quorum.
   */
  async load(finishedMs: number): Promise<void> {
    await this.history.load();
    if (finishedMs === this.#loadedFor) return;
    this.#sets = (await orUndefined(this.objects.load(PATH, inventoryDocument), 'state-unreadable'))?.sets ?? [];
    this.#loadedFor = finishedMs;
  }

  /**
   * Stores the counts. They are complete, so the stored document is replaced without being read. If the drives are
   * full, the counts are kept only in memory.
   */
  async save(sets: readonly SetInventory[], lock: Held): Promise<void> {
    this.#sets = sets;
    await orUndefined(this.objects.write(PATH, inventoryDocument.encode({ sets }), lock), 'storage-full');
  }
}
