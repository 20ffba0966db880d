/** The record of applied provisioning files, on the drives. */
import type { Held } from '../../../engine/cluster/index.js';
import { storedDocument } from '../../../shared/encoding/index.js';
import { withFile, type AppliedRecord } from '../../../shared/provision/index.js';
import type { AdminContext } from '../../admin/index.js';
import type { Documents } from '../../../engine/store/index.js';

const PATH = 'mts/provisioning.json';
const LOCK_WAIT_MS = 5000;

const RECORD = storedDocument<AppliedRecord>({
  name: 'record of provisioning files',
  version: 1,
  schema: (v) => v.openFields({ files: v.array(v.string()), entries: v.recordOf(v.recordOf(v.array(v.string()))) }),
});

export class StoredRecord {
  constructor(private readonly documents: Documents) {}

  /** Throws state-unreadable and store errors. */
  async read(): Promise<AppliedRecord> {
    return (await this.documents.load(PATH, RECORD)) ?? { files: [], entries: {} };
  }

  /** Runs work while no other node applies or records a file. Throws timed-out. */
  exclusively(work: (record: AppliedRecord, lock: Held) => Promise<void>): Promise<void> {
    return this.documents.locked(`${PATH}.lock`, async (lock) => work(await this.read(), lock), LOCK_WAIT_MS);
  }

  async write(record: AppliedRecord, lock: Held): Promise<void> {
    await this.documents.write(PATH, RECORD.encode(record), lock);
  }

  readonly add: AdminContext['recordAppliedFile'] = (digest, entries) =>
    this.exclusively((record, lock) => this.write(withFile(record, digest, entries), lock));
}
