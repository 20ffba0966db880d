/** The change events of the source of `mirror --watch`: file system events for a directory, or bucket notifications. */
import type { Stats } from 'node:fs';
import { stat } from 'node:fs/promises';
import { monotonicMs } from '../../../shared/base/index.js';
import { resolve } from '../../../shared/platform/index.js';
import { isS3Error, isTransient } from '../../../shared/client/index.js';
import { EventStream } from './listen.js';
import type { LocalLocation, RemoteLocation } from '../transfer/location.js';
import type { DirectoryFilter } from '../transfer/walk.js';
import type { Changes } from './changes.js';
import { FolderWatch } from './watch-local.js';

const EVENTS = ['s3:ObjectCreated:*', 's3:ObjectRemoved:*'];
/** If the server has not opened the notification stream within this time, the mirror polls it by listing instead. */
const OPEN_MS_MAX = 4_000;
/** How long a server without notifications is polled before they are requested again. */
const RESUBSCRIBE_MS = 300_000;

export interface WatchedSource {
  /** True if changes may happen without an event. */
  readonly needsPolling: boolean;
  /** Replaces the subscription, which may have failed unnoticed. */
  subscribe(): Promise<void>;
  /** Throws if the source has been replaced since the first `subscribe`, for example by an unmount. */
  confirm(): Promise<void>;
  close(): void;
}

/**
 * Thrown to end the watch if the source directory was unmounted or replaced. The directory that is then at its path may
 * be empty, and mirroring it could empty the target.
 */
export class SourceReplaced extends Error {
  override readonly name = 'SourceReplaced';
}

export class WatchedDirectory implements WatchedSource {
  needsPolling = false;
  #root: Stats | undefined;
  #watch: FolderWatch | undefined;

  constructor(
    private readonly source: LocalLocation,
    private readonly filter: DirectoryFilter,
    private readonly changes: Changes,
    private readonly warn: (reason: Error) => void,
  ) {}

  async subscribe(): Promise<void> {
    await this.confirm();
    const earlier = this.#watch;
    this.#watch = await FolderWatch.open(resolve(this.source.text), this.filter, {
      onChange: (name) => this.changes.add(name, monotonicMs()),
      onShortage: () => {
        if (this.needsPolling) return;
        this.needsPolling = true;
        this.warn(new Error(SHORTAGE));
        this.changes.addGap();
      },
    });
    earlier?.close();
  }

  async confirm(): Promise<void> {
    const now = await stat(this.source.text);
    this.#root ??= now;
    if (now.ino === this.#root.ino && now.dev === this.#root.dev) return;
    throw new SourceReplaced(
      `\`${this.source.text}\` was unmounted or replaced by another directory. Restart the mirror when the source is ` +
        'available again.',
    );
  }

  close(): void {
    this.#watch?.close();
  }
}

const SHORTAGE =
  'The inotify watch limit was reached, so directories are rescanned periodically instead. To raise the limit, ' +
  'run `sysctl fs.inotify.max_user_watches=1048576`.';

export class WatchedServer implements WatchedSource {
  needsPolling = false;
  #stream: EventStream | undefined;
  #nextAttemptMs = 0;

  constructor(
    private readonly source: RemoteLocation,
    private readonly changes: Changes,
    private readonly signal: AbortSignal,
  ) {}

  async subscribe(): Promise<void> {
    if (monotonicMs() < this.#nextAttemptMs) return;
    const { s3, bucket, key } = this.source;
    const prefix = key === '' || key.endsWith('/') ? key : `${key}/`;
    let stream: EventStream | undefined;
    try {
      const options = { bucket, prefix, suffix: '', events: EVENTS };
      stream = await EventStream.open(s3, options, { signal: this.signal, timeoutMs: OPEN_MS_MAX });
      if (stream === undefined) this.#nextAttemptMs = monotonicMs() + RESUBSCRIBE_MS;
    } catch (error) {
      // Fall back to polling. If the error affects more than notifications, the mirror's next listing reports it.
      if (!isS3Error(error) && !isTransient(error)) throw error;
    }
    this.close();
    this.#stream = stream;
    this.needsPolling = stream === undefined;
    void stream
      ?.run((event) => {
        if (!event.key.startsWith(prefix)) return;
        const name = bucket === '' ? `${event.bucket}/${event.key}` : event.key.slice(prefix.length);
        this.changes.add(name.replace(/\/$/, ''), monotonicMs());
      })
      .catch(() => undefined)
      .then(() => {
        if (this.#stream === stream) this.changes.addGap();
      });
  }

  /** Nothing to check for a bucket: if it is gone, the listing fails. */
  confirm(): Promise<void> {
    return Promise.resolve();
  }

  close(): void {
    this.#stream?.close();
    this.#stream = undefined;
  }
}
