/** The list of the latest changes to IAM documents and settings, which every serving process polls. */
import { isStorageError, type Random } from '../../../shared/base/index.js';
import type { Held } from '../../../engine/cluster/index.js';
import { storedDocument } from '../../../shared/encoding/index.js';
import type { Documents } from '../../../engine/store/index.js';

const PATH = 'mts/config-changes.json';
/**
 * The lock that `append` holds from its read to its write. Its name differs from `PATH`, because the store takes a lock
 * of that name during each write.
 */
const LOCK = 'mts/config-changes';
const LOCK_TIMEOUT_MS = 10_000;
/** The most paths in the log. If a process falls further behind than this, it reloads all documents. */
const PATHS_MAX = 128;

export interface LoggedChange {
  /** Random, so that a log that was lost or replaced cannot be mistaken for its predecessor. */
  readonly id: string;
  /** The paths of the changed documents, relative to `.minio.sys`. */
  readonly paths: readonly string[];
}

/** The entry with which every log begins. A missing log is read as having only this entry. */
const ORIGIN: LoggedChange = { id: '', paths: [] };

const codec = storedDocument<{ readonly changes: readonly LoggedChange[] }>({
  name: 'log of configuration changes',
  version: 1,
  schema: (v) => v.openFields({ changes: v.array(v.openFields({ id: v.string(), paths: v.array(v.string()) })) }),
});

export interface ChangeLogOptions {
  readonly documents: Documents;
  readonly random: Random;
}

export class ChangeLog {
  constructor(private readonly options: ChangeLogOptions) {}

  /** Oldest first. Throws state-unreadable and store errors. */
  async read(): Promise<readonly LoggedChange[]> {
    return (await this.options.documents.plain.load(PATH, codec))?.changes ?? [ORIGIN];
  }

  /** Resolves when the entry is durable. Throws state-unreadable and store errors. */
  async append(paths: readonly string[]): Promise<void> {
    const { documents, random } = this.options;
    const append = async (lock: Held): Promise<void> => {
      // Start a new log if the old one lacks a read quorum. That is safe: a process reloads all documents if the log
      // does not contain the last entry that it has read.
      const earlier = await this.read().catch((error: unknown) => {
        if (!isStorageError(error, 'read-quorum')) throw error;
        return [];
      });
      const id = random.uuid();
      const changes = paths.length > PATHS_MAX ? [{ id, paths: [] }] : [...earlier, { id, paths }];
      while (changes.reduce((sum, change) => sum + change.paths.length, 0) > PATHS_MAX) changes.shift();
      await documents.plain.write(PATH, codec.encode({ changes }), lock);
    };
    await documents.locked(LOCK, append, LOCK_TIMEOUT_MS);
  }
}
