/** The objects or files that are written below a prefix or directory from now on, for `find --watch`. */
import { lstat } from 'node:fs/promises';
import { join, resolve } from '../../../shared/platform/index.js';
import type { Location, RemoteLocation } from '../transfer/location.js';
import type { Listed } from '../objects/list.js';
import { watchFiles } from './folder-events.js';
import { followEvents } from './follow.js';

/** The event types of writes. `s3:ObjectCreated:*` would also report changes of tags, retention and legal hold. */
const WRITES = ['Put', 'Post', 'Copy', 'CompleteMultipartUpload'].map((name) => `s3:ObjectCreated:${name}`);
const FILE = { type: 'file', etag: '', storageClass: '', versionOrdinal: 1 } as const;
const MISSED = 'Some changes are not reported.';
/** Bounds the memory for writes that wait for a long listing or a slow `--exec`. */
const WAITING_MAX = 100_000;

/** Is called if writes may go unreported. */
type OnMissed = (message: string, reason?: Error) => void;

/**
 * A queue of writes. It keeps reading events even while the caller is not iterating, because a server drops the events
 * that its client does not read.
 */
export class NewEntries implements AsyncIterable<Listed> {
  /** The latest write of each name. */
  readonly #waiting = new Map<string, Listed>();
  #failure: { readonly error: unknown } | undefined;
  #wake = (): void => {};

  private constructor(private readonly stop: AbortController) {}

  /** Resolves when every later write will be reported. The caller closes the result. */
  static async open(location: Location, interrupt: AbortSignal, onMissed: OnMissed): Promise<NewEntries> {
    const stop = new AbortController();
    const signal = AbortSignal.any([interrupt, stop.signal]);
    const writes = await (location.kind === 'local'
      ? writtenFiles(resolve(location.text), signal, onMissed)
      : writtenObjects(location, signal, onMissed));
    const entries = new NewEntries(stop);
    void entries.#receive(writes, onMissed);
    return entries;
  }

  /** True if a write of this name is waiting, so a listing need not report the name too. */
  has(name: string): boolean {
    return this.#waiting.has(name);
  }

  async *[Symbol.asyncIterator](): AsyncGenerator<Listed> {
    for (;;) {
      for (const [name, entry] of this.#waiting) {
        this.#waiting.delete(name);
        yield entry;
      }
      if (this.#failure !== undefined) throw this.#failure.error;
      await new Promise<void>((resume) => (this.#wake = resume));
    }
  }

  close(): void {
    this.stop.abort();
  }

  async #receive(writes: AsyncIterable<Listed>, onMissed: OnMissed): Promise<void> {
    let hasOverflowed = false;
    try {
      for await (const entry of writes) {
        const isFull = this.#waiting.size >= WAITING_MAX && !this.has(entry.name);
        if (!isFull) this.#waiting.set(entry.name, entry);
        else if (!hasOverflowed) onMissed(MISSED, new Error('More than 100,000 writes are waiting.'));
        hasOverflowed ||= isFull;
        this.#wake();
      }
    } catch (error) {
      this.#failure = { error };
      this.#wake();
    }
  }
}

async function writtenFiles(root: string, signal: AbortSignal, onMissed: OnMissed): Promise<AsyncIterable<Listed>> {
  const names = await watchFiles(root, signal, (reason) => onMissed(MISSED, reason));
  async function* entries(): AsyncGenerator<Listed> {
    for await (const name of names) {
      const key = join(root, name);
      const stats = await lstat(key).catch(() => undefined);
      if (stats?.isFile() === true)
        yield { ...FILE, name, key, bucket: '', sizeBytes: stats.size, modifiedAt: stats.mtime };
    }
  }
  return entries();
}

async function writtenObjects(
  location: RemoteLocation,
  signal: AbortSignal,
  onMissed: OnMissed,
): Promise<AsyncIterable<Listed>> {
  const options = { bucket: location.bucket, prefix: location.key, suffix: '', events: WRITES };
  const events = await followEvents(location.s3, options, signal, onMissed);
  async function* entries(): AsyncGenerator<Listed> {
    for await (const { bucket, key, sizeBytes, time } of events) {
      // Check the prefix again: the server treats `*` in it as a wildcard, and so can report keys outside it.
      if (!key.startsWith(location.key)) continue;
      const name = location.bucket === '' ? `${bucket}/${key}` : key.slice(location.key.length);
      yield { ...FILE, name, key, bucket, sizeBytes, modifiedAt: new Date(time) };
    }
  }
  return entries();
}
