/**
 * Collects the admin changes and object deletions of one process, and passes them to `send` for the node's history. A
 * change is sent at once. Deletions are counted by requester, bucket and key prefix, and sent once a second.
 */
import { getOrInsert, scheduleByTimers } from '../../shared/base/index.js';
import { addFolder, folderOf, type FolderSum, type Recorder, type Requested } from '../../shared/history/index.js';

const BATCH_MS = 1000;
/** A batch is passed on early when it has this many combinations of user, address and bucket. */
const SUMS_MAX = 200;
const DETAILS_MAX = 12;
const TEXT_LENGTH_MAX = 256;

interface Change {
  readonly by: Requested;
  readonly action: string;
  readonly bucket: string | undefined;
  readonly details: Readonly<Record<string, string>>;
}

export interface Deletions {
  readonly by: Requested;
  readonly bucket: string;
  readonly folders: FolderSum[];
}

/** The argument of `send`. A worker process sends its batches to the node's main process, which keeps the history. */
export interface Batch {
  readonly changes: readonly Change[];
  readonly deletions: readonly Deletions[];
}

export const limited = (text: string): string =>
  text.length > TEXT_LENGTH_MAX ? `${text.slice(0, TEXT_LENGTH_MAX)}...` : text;

export const deletionsKey = ({ user, service, accessKey, address }: Requested, bucket: string): string =>
  `${bucket}\0${address}\0${service}\0${accessKey}\0${user}`;

export class BatchingRecorder implements Recorder {
  readonly #deletions = new Map<string, Deletions>();
  #cancel: (() => void) | undefined;
  #sent: Promise<unknown> | void = undefined;

  /** @param send never throws or rejects */
  constructor(private readonly send: (batch: Batch) => Promise<unknown> | void) {}

  changed(by: Requested, action: string, bucket: string | undefined, all: Readonly<Record<string, string>>): void {
    const details = Object.entries(all)
      .slice(0, DETAILS_MAX)
      .map(([name, text]) => [name, limited(text)] as const);
    const change = { by, action, bucket: bucket && limited(bucket), details: Object.fromEntries(details) };
    // Pending deletions are sent with the change and recorded before it, so that the history shows the removal of a
    // bucket after the deletion of its objects.
    this.#flush([change]);
  }

  deleted(by: Requested, bucket: string, key: string, isNewMarker: boolean): void {
    const { folders } = getOrInsert(this.#deletions, deletionsKey(by, bucket), () => ({ by, bucket, folders: [] }));
    addFolder(folders, folderOf(key, isNewMarker));
    if (this.#deletions.size >= SUMS_MAX) this.#flush([]);
    else this.#cancel ??= scheduleByTimers(() => this.#flush([]), BATCH_MS);
  }

  /** Passes on what has been collected. */
  async flush(): Promise<void> {
    if (this.#deletions.size > 0) this.#flush([]);
    await this.#sent;
  }

  #flush(changes: readonly Change[]): void {
    const deletions = [...this.#deletions.values()];
    this.#deletions.clear();
    this.#cancel?.();
    this.#cancel = undefined;
    this.#sent = this.send({ changes, deletions });
  }
}
