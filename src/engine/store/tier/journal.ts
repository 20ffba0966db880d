/**
 * Tier work that must survive a crash and has no record in xl.meta. Each entry is a small object below
 * `.minio.sys/mts/tier-journal/`.
 */
import type { TierLocation } from '../../../shared/format/index.js';
import { storedDocument } from '../../../shared/encoding/index.js';
import type { StoreContext } from '../context.js';
import { TIER_JOURNAL_PREFIX } from '../repair/system-prefixes.js';
import { unshared } from '../../cluster/index.js';
import { documentsOf } from '../documents.js';

const UNIQUE = unshared('an entry has a random name and is never changed');

export interface RemoteObject {
  readonly key: string;
  readonly place: TierLocation;
}

export type JournalEntry = { readonly bucket: string } &
  /**
   * Written before an upload to a tier. The remote object is deleted later unless the version's record refers to it.
   */
  (
    | ({ readonly kind: 'upload'; readonly size: number } & RemoteObject)
    /** Written before a bucket is deleted: its remote objects are deleted unless their versions still exist. */
    | { readonly kind: 'bucket'; readonly objects: readonly RemoteObject[] }
    | { readonly kind: 'restore'; readonly key: string }
  );

const entryDocument = storedDocument<JournalEntry>({
  name: 'tier journal entry',
  version: 1,
  schema: (v) => {
    const name = v.pipe(v.string(), v.nonEmpty());
    const remote = { key: name, place: v.openFields({ tier: v.string(), object: v.string(), versionId: v.string() }) };
    return v.union(
      [
        v.openFields({ kind: v.literal('upload'), bucket: name, size: v.number(), ...remote }),
        v.openFields({ kind: v.literal('bucket'), bucket: name, objects: v.array(v.openFields(remote)) }),
        v.openFields({ kind: v.literal('restore'), bucket: name, key: name }),
      ],
      'expected a complete entry of the kind upload, bucket or restore',
    );
  },
});

export class TierJournal {
  constructor(private readonly context: StoreContext) {}

  /** Resolves to the entry's path when it is durable. */
  async add(entry: JournalEntry): Promise<string> {
    const path = TIER_JOURNAL_PREFIX + this.context.random.uuid();
    await documentsOf(this.context).write(path, entryDocument.encode(entry), UNIQUE);
    return path;
  }

  async remove(path: string): Promise<void> {
    await documentsOf(this.context).remove(path, UNIQUE);
  }

  /** Undefined if the entry has been removed. Throws state-unreadable. */
  read(path: string): Promise<JournalEntry | undefined> {
    return documentsOf(this.context).load(path, entryDocument);
  }

  async *paths(): AsyncGenerator<string, void> {
    for await (const { path } of documentsOf(this.context).list(TIER_JOURNAL_PREFIX)) yield path;
  }
}
