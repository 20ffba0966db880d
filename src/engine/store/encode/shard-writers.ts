/** Writes the part files of one write to all drives of a set. A drive that fails or falls behind is dropped. */
import { StorageError, isStorageError } from '../../../shared/base/index.js';
import type { Drive, ShardWriter } from '../../drive/index.js';
import { outcomeOf } from '../outcomes.js';
import { requireWriteQuorum, type Named, type Outcome } from '../quorum.js';
import type { DriveQueues } from './drive-queues.js';

export interface ShardWritersOptions extends Named {
  readonly drives: readonly (Drive | undefined)[];
  readonly quorum: number;
  readonly transaction: string;
  readonly dataDir: string;
  readonly partNumber: number;
}

export class ShardWriters {
  readonly #writers: (ShardWriter | undefined)[];
  readonly #failures: (StorageError | undefined)[];
  #isClosed = false;

  constructor(
    readonly driveQueues: DriveQueues,
    readonly options: ShardWritersOptions,
  ) {
    const { drives, transaction, dataDir, partNumber } = options;
    this.#failures = drives.map((drive) => driveQueues.refuse(drive));
    this.#writers = drives.map((drive, slot) =>
      this.#failures[slot] === undefined ? drive?.createPart(transaction, dataDir, partNumber) : undefined,
    );
  }

  /** By slot: why the drive's part file is incomplete, or undefined. */
  get failures(): readonly (StorageError | undefined)[] {
    return this.#failures;
  }

  /**
   * Appends to each drive's part file; `slot` is the drive's position in the set. Resolves when every drive has either
   * written its buffers or been dropped, so that the caller can reuse them. Throws write-quorum, storage-full.
   * @param isLast also closes the files, which saves a round trip
   */
  async append(framesOf: (slot: number) => readonly Uint8Array[], isLast: boolean): Promise<void> {
    this.#isClosed = isLast;
    await this.#onEach(async (writer, slot) => {
      await Promise.all([writer.write(framesOf(slot)), isLast && writer.close()]);
    });
  }

  /**
   * Closes the files. They are fsynced later, when the object's commit is prepared or the part is added to its
   * multipart upload. Throws write-quorum, storage-full.
   */
  async close(): Promise<void> {
    if (!this.#isClosed) await this.#onEach((writer) => writer.close());
  }

  /** Removes the files; drives that hang are not waited for. Never rejects. */
  async abort(): Promise<void> {
    const { drives, quorum, transaction } = this.options;
    const votes = drives.map(async (drive, slot): Promise<Outcome<void>> => {
      const writer = this.#writers[slot];
      if (writer !== undefined) await outcomeOf(writer.abort());
      return drive === undefined ? { ok: true, value: undefined } : outcomeOf(drive.settle(transaction));
    });
    await this.driveQueues.outcomes(drives, votes, quorum);
  }

  async #onEach(call: (writer: ShardWriter, slot: number) => Promise<void>): Promise<void> {
    const votes = this.#writers.map((writer, slot): Promise<Outcome<void>> => {
      const failure = this.#failures[slot];
      if (failure !== undefined) return Promise.resolve({ ok: false, error: failure });
      return writer === undefined
        ? Promise.resolve({ ok: false, error: new StorageError('drive-not-found', 'This slot has no drive') })
        : outcomeOf(call(writer, slot));
    });
    const outcomes = await this.driveQueues.outcomes(this.options.drives, votes, this.options.quorum);
    outcomes.forEach((outcome, slot) => {
      if (outcome?.ok === true || this.#failures[slot] !== undefined) return;
      this.#drop(slot, outcome);
    });
    this.requireQuorum();
  }

  /** Throws write-quorum or storage-full where too few drives are left. */
  requireQuorum(): void {
    const outcomes = this.#failures.map((error): Outcome<void> =>
      error === undefined ? { ok: true, value: undefined } : { ok: false, error },
    );
    requireWriteQuorum(outcomes, this.options.quorum, `Writing ${this.options.key}`, this.options);
  }

  #drop(slot: number, outcome: Outcome<void> | undefined): void {
    const endpoint = this.options.drives[slot]?.endpoint;
    const error = outcome?.ok === false ? outcome.error : undefined;
    // Until the commit, the part files are in `tmp` under generated names. So an error about a name means a faulty
    // drive, and must not be reported as a problem of the client's key.
    if (isStorageError(error, 'file-exists', 'file-access-denied', 'file-name-invalid'))
      this.#failures[slot] = new StorageError('drive-faulty', error.message, { drive: endpoint, cause: error });
    else
      this.#failures[slot] =
        error instanceof StorageError
          ? error
          : new StorageError('drive-timeout', 'The drive was slower than the others', {
              drive: endpoint,
              cause: error,
            });
    // The partial file is removed with the transaction; a hung drive is not waited for.
    void this.#writers[slot]?.abort().catch(() => undefined);
  }
}
