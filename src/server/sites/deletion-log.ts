/**
 * A log of the versions that clients have permanently deleted, kept for a peer site that is restored from a backup. A
 * version is deleted on that site only if it is in this log, never just because this site lacks it. A crash loses the
 * entries of the last second.
 *
 * The log consists of segments: documents with the deletions of up to one hour.
 */
import { randomUUID } from 'node:crypto';
import { errorMessage, pause, type Clock, type Log } from '../../shared/base/index.js';
import { storedDocument } from '../../shared/encoding/index.js';
import { DELETIONS_KEPT_MS, OWN_PREFIX } from './state.js';
import { unshared } from '../../engine/cluster/index.js';
import type { Documents } from '../../engine/store/index.js';

const PREFIX = `${OWN_PREFIX}deleted/`;
const SEGMENT_ENTRIES_MAX = 500;
const SEGMENT_MS = 3_600_000;
const WRITE_GAP_MS = 1000;
/** The most entries that are held in memory while the drives refuse writes. */
const UNSAVED_MAX = 100_000;

const OWN_SEGMENT = unshared('only one process appends to a segment, and other nodes only remove it');

export interface DeletedVersion {
  readonly bucket: string;
  readonly key: string;
  readonly versionId: string;
  readonly modifiedMs: number;
}

const stored = storedDocument<DeletedVersion[]>({
  name: 'log of deleted versions',
  version: 1,
  schema: (v) =>
    v.array(v.openFields({ bucket: v.string(), key: v.string(), versionId: v.string(), modifiedMs: v.number() })),
});

interface DeletionLogOptions {
  readonly documents: Documents;
  readonly clock: Clock;
  readonly log: Log;
}

export class DeletionLog {
  readonly #unsaved: DeletedVersion[] = [];
  /** Each node appends to a segment of its own. */
  #segment = { path: '', startedMs: -Infinity };
  #writing: Promise<void> = Promise.resolve();
  #isScheduled = false;

  constructor(private readonly options: DeletionLogOptions) {}

  note(version: DeletedVersion): void {
    if (this.#unsaved.length < UNSAVED_MAX) this.#unsaved.push(version);
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    void pause(WRITE_GAP_MS, undefined).then(() => {
      this.#isScheduled = false;
      return this.flush();
    });
  }

  /** Never rejects. */
  flush(): Promise<void> {
    return (this.#writing = this.#writing
      .then(() => this.#write())
      .catch((error: unknown) =>
        this.options.log.warn('saving the log of deleted versions failed', { reason: errorMessage(error) }),
      ));
  }

  /** The segments whose paths follow `after`, oldest first. */
  async *segments(after: string): AsyncGenerator<{ path: string; versions: readonly DeletedVersion[] }, void> {
    await this.flush();
    for await (const { path } of this.options.documents.list(PREFIX))
      if (path > after) yield { path, versions: await this.#read(path) };
  }

  async prune(keptMs = DELETIONS_KEPT_MS): Promise<void> {
    const { documents, clock } = this.options;
    await this.flush();
    for await (const { path, changedMs } of documents.list(PREFIX))
      if (clock.now() - changedMs > keptMs) await documents.remove(path, OWN_SEGMENT);
  }

  clear(): Promise<void> {
    return this.prune(-Infinity);
  }

  async #read(path: string): Promise<DeletedVersion[]> {
    return (await this.options.documents.load(path, stored)) ?? [];
  }

  async #write(): Promise<void> {
    const { documents, clock } = this.options;
    for (let left = this.#unsaved.length; left > 0;) {
      const nowMs = clock.now();
      if (nowMs - this.#segment.startedMs > SEGMENT_MS)
        this.#segment = { path: `${PREFIX}${nowMs}-${randomUUID()}`, startedMs: nowMs };
      // Read each time, because another node may have cleared the log.
      const saved = await this.#read(this.#segment.path);
      const added = this.#unsaved.slice(0, SEGMENT_ENTRIES_MAX - saved.length);
      await documents.write(this.#segment.path, stored.encode([...saved, ...added]), OWN_SEGMENT);
      left -= this.#unsaved.splice(0, added.length).length;
      if (saved.length + added.length >= SEGMENT_ENTRIES_MAX) this.#segment.startedMs = -Infinity;
    }
  }
}
