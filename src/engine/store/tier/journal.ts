/**
 * Tier work that must survive a crash and has no record in xl.meta. Each entry is a small object below
 * `.minio.sys/mts/tier-journal/`.
 */
import { SYSTEM_VOLUME, type TierLocation } from '../../../shared/format/index.js';
import { readStored } from '../../jobs/index.js';
import { storedDocument } from '../../../shared/encoding/index.js';
import { searched, type StoreContext } from '../context.js';
import { TIER_JOURNAL_PREFIX } from '../repair/system-prefixes.js';
import { listObjects } from '../list/list.js';
import { systemObjects } from '../system-objects.js';
import { deleteObject } from '../write/delete.js';

const PAGE = 200;

export interface RemoteObject {
  readonly key: string;
  readonly place: TierLocation;
}

export type JournalEntry = { readonly bucket: string } &
  /** Written before an upload: the remote object is deleted unless the version came to name it. */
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
    await systemObjects(this.context).write(path, entryDocument.encode(entry));
    return path;
  }

  async remove(path: string): Promise<void> {
    await deleteObject(this.context, SYSTEM_VOLUME, path, { versioning: 'unversioned' });
  }

  /** Undefined if it has been removed. Throws state-unreadable. */
  read(path: string): Promise<JournalEntry | undefined> {
    return readStored(systemObjects(this.context), path, entryDocument);
  }

  async *paths(): AsyncGenerator<string, void> {
    for (let after: string | undefined = ''; after !== undefined;) {
      const options = { prefix: TIER_JOURNAL_PREFIX, delimiter: '', after, limit: PAGE, mayHoldDeleteMarkers: false };
      const page = await listObjects(searched(this.context), SYSTEM_VOLUME, options);
      for (const { key } of page.objects) yield key;
      after = page.isTruncated ? page.next : undefined;
    }
  }
}
