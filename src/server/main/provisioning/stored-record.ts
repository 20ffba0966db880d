/** The record of applied provisioning files, on the drives. */
import type { Locker, LockHandle } from '../../../engine/cluster/index.js';
import { StorageError, whileHeld } from '../../../shared/base/index.js';
import { storedDocument } from '../../../shared/encoding/index.js';
import { SYSTEM_VOLUME } from '../../../shared/format/index.js';
import { withFile, type AppliedRecord } from '../../../shared/provision/index.js';
import type { AdminContext } from '../../admin/index.js';
import type { SystemDocuments } from '../node/system-documents.js';

const PATH = 'mts/provisioning.json';
const LOCK_WAIT_MS = 5000;

const RECORD = storedDocument<AppliedRecord>({
  name: 'record of provisioning files',
  version: 1,
  schema: (v) => v.openFields({ files: v.array(v.string()), entries: v.recordOf(v.recordOf(v.array(v.string()))) }),
});

export class StoredRecord {
  constructor(
    private readonly documents: SystemDocuments,
    private readonly locker: Locker,
  ) {}

  /** Throws state-unreadable and store errors. */
  async read(): Promise<AppliedRecord> {
    if ((await this.documents.readStored(PATH)) === undefined) return { files: [], entries: {} };
    const bytes = await this.documents.read(PATH);
    if (bytes !== undefined) return RECORD.decode(bytes, PATH);
    throw new StorageError(
      'state-unreadable',
      `${SYSTEM_VOLUME}/${PATH} cannot be decrypted without the KMS key that wrote it`,
    );
  }

  /** Runs work while no other node applies or records a file. Throws timed-out. */
  exclusively(work: (record: AppliedRecord, lock: LockHandle) => Promise<void>): Promise<void> {
    const acquiring = this.locker.acquire([`${SYSTEM_VOLUME}/${PATH}.lock`], 'write', { timeoutMs: LOCK_WAIT_MS });
    return whileHeld(acquiring, async (lock) => work(await this.read(), lock));
  }

  async write(record: AppliedRecord, lock: LockHandle): Promise<void> {
    await this.documents.write(PATH, RECORD.encode(record), lock);
  }

  readonly add: AdminContext['recordAppliedFile'] = (digest, entries) =>
    this.exclusively((record, lock) => this.write(withFile(record, digest, entries), lock));
}
