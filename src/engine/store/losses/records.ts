/**
 * The stored list of lost versions, which no heal can restore. Each record is a system object, so it is healed and
 * moved like any other. A record is `closed` once the loss was acknowledged, restored or found harmless. That keeps the
 * version's remains, the files that some drives still have, from being listed as a loss again.
 */
import { isStorageError, keyAfter, mapInOrder, orUndefined } from '../../../shared/base/index.js';
import { storedDocument } from '../../../shared/encoding/index.js';
import { SYSTEM_VOLUME } from '../../../shared/format/index.js';
import type { LostVersion } from '../../../shared/health/index.js';
import { unshared, allSets } from '../../cluster/index.js';
import { inUse, isComplete, type StoreContext } from '../context.js';
import { keysOfSet } from '../list/set-keys.js';
import { hashOf } from '../repair/quarantine-entry.js';
import type { Documents } from '../documents.js';

export interface LossRecord extends Omit<LostVersion, 'isCurrent'> {
  /** In decimal; 0 if it is unknown. */
  readonly modTimeNs: string;
  readonly etag: string;
  /** Only a check of the bitrot hashes shows the damage. */
  readonly isBitrot: boolean;
  /** The drives are intact, but the data is missing from its tier. */
  readonly isOnTier?: boolean | undefined;
  /** The remains are those of a deletion or of a failed write. */
  readonly isHarmless?: boolean | undefined;
}

/**
 * `open`: the version is lost. `deleted`: its remains are probably from a deletion. Each state has its own directory,
 * so that a count of the losses need not read the probable deletions.
 */
export type RecordState = 'open' | 'deleted' | 'closed';

export const lossId = (volume: string, path: string, versionId: string, modTimeNs: bigint): string =>
  hashOf(`${volume}/${path}\0${versionId}\0${modTimeNs}`);

/**
 * Each record is stored with a label, a string that a listing returns without reading the record. If the lost version
 * is an object in `.minio.sys` (a document), the label is its path. All other records have the label `NO_DOCUMENT`.
 */
const NO_DOCUMENT = '/';
const labelOf = ({ bucket, key }: LossRecord): string => (bucket === SYSTEM_VOLUME ? key : NO_DOCUMENT);
const READ_AT_ONCE = 32;

const recordDocument = storedDocument<LossRecord>({
  name: 'record of a lost version',
  version: 1,
  schema: (v) =>
    v.openFields({
      id: v.string(),
      bucket: v.string(),
      key: v.string(),
      versionId: v.string(),
      isDeleteMarker: v.boolean(),
      size: v.number(),
      reason: v.string(),
      foundMs: v.number(),
      modTimeNs: v.pipe(v.string(), v.regex(/^-?\d+$/)),
      etag: v.string(),
      isBitrot: v.boolean(),
      isOnTier: v.optional(v.boolean()),
      isProbablyDeleted: v.optional(v.boolean()),
      isHarmless: v.optional(v.boolean()),
    }),
});

const pathOf = (state: RecordState, id: string): string => `mts/losses/${state}/${id}`;

const BLIND = unshared('a record describes one version that never changes, so all its writers store the same facts');

export class LossRecords {
  /**
   * By record ID: the labels that had to be derived from a record's content, because mts 0.5 stored it without a label.
   */
  readonly #labels = new Map<string, string>();

  constructor(
    private readonly context: StoreContext,
    private readonly objects: Documents,
  ) {}

  /** Throws read-quorum, state-unreadable. */
  read(state: RecordState, id: string): Promise<LossRecord | undefined> {
    const reading = this.objects.load(pathOf(state, id), recordDocument);
    // If all drives are online and the record has no quorum, it is lost itself. Skip it, so that the others stay
    // readable.
    return allSets(inUse(this.context)).every(isComplete) ? orUndefined(reading, 'read-quorum') : reading;
  }

  /**
   * Reads `open` before `closed`. Closing a loss writes the closed record before it removes the open one, so this order
   * finds one of the two even while the loss is being closed.
   */
  async stateOf(id: string): Promise<RecordState | 'harmless' | undefined> {
    for (const state of ['open', 'closed', 'deleted'] as const) {
      const record = await orUndefined(this.read(state, id), 'read-quorum');
      if (record !== undefined) return record.isHarmless === true ? 'harmless' : state;
    }
    return undefined;
  }

  write(state: RecordState, record: LossRecord): Promise<void> {
    return this.objects.write(pathOf(state, record.id), recordDocument.encode(record), BLIND, labelOf(record));
  }

  remove(state: RecordState, id: string): Promise<void> {
    return this.objects.remove(pathOf(state, id), BLIND);
  }

  /** By record ID: the paths of the objects in `.minio.sys` that have a record in this state. Throws read-quorum. */
  async documents(state: RecordState): Promise<Map<string, string>> {
    const prefix = pathOf(state, '');
    const listed = new Map<string, string | undefined>();
    const unreadable: ('state-unreadable' | 'read-quorum')[] = ['state-unreadable'];
    try {
      for await (const { path, label } of this.objects.list(prefix)) listed.set(path.slice(prefix.length), label);
    } catch (error) {
      if (!isStorageError(error, 'read-quorum')) throw error;
      // A record that is lost itself fails the listing, and must not hide the others.
      unreadable.push('read-quorum');
      for await (const id of this.ids(state)) listed.set(id, listed.get(id));
    }
    const unlabeled = [...listed.keys()].filter((id) => listed.get(id) === undefined && !this.#labels.has(id));
    const read = (id: string): Promise<LossRecord | undefined> => orUndefined(this.read(state, id), ...unreadable);
    for await (const record of mapInOrder(unlabeled, READ_AT_ONCE, read))
      if (record !== undefined) this.#labels.set(record.id, labelOf(record));
    const paths = new Map<string, string>();
    for (const [id, label = this.#labels.get(id) ?? NO_DOCUMENT] of listed)
      if (label !== NO_DOCUMENT) paths.set(id, label);
    return paths;
  }

  /** Yields the IDs that any drive has, in order. Throws read-quorum. */
  async *ids(state: RecordState, after = ''): AsyncGenerator<string, void> {
    const prefix = pathOf(state, '');
    const walks = allSets(inUse(this.context)).map((set) =>
      keysOfSet(set, SYSTEM_VOLUME, { prefix, from: keyAfter(prefix + after) }),
    );
    try {
      const heads = await Promise.all(walks.map(async (walk) => (await walk.next()).value?.key));
      for (let [key] = heads.toSorted(); key !== undefined; [key] = heads.toSorted()) {
        yield key.slice(prefix.length);
        for (const [index, walk] of walks.entries())
          if (heads[index] === key) heads[index] = (await walk.next()).value?.key;
      }
    } finally {
      await Promise.allSettled(walks.map((walk) => walk.return()));
    }
  }
}
