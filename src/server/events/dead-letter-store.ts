/**
 * The events that one notification or log target rejected ("dead letters"). They are kept in a directory with one file
 * per event, up to a limit.
 */
import { randomBytes } from 'node:crypto';
import { readdir, readFile, rm } from 'node:fs/promises';
import { join } from 'node:path';

import { isErrno, type Log } from '../../shared/base/index.js';
import { syncPath } from '../../shared/platform/index.js';
import { createDurable, createQueueDirectory, QueueHome } from './queue-home.js';
import { reasonOf } from './receiver.js';

const FILE_NAME = /^(\d{15}-[0-9a-f]{8})\.json$/;
/** The most events that are kept if the store has no directory and uses memory instead. */
const IN_MEMORY_MAX = 1000;
const BATCH_SIZE = 64;

export interface DeadLetter {
  /** `bucket/key` for a bucket notification. */
  readonly path: string;
  /** JSON, as it was queued. */
  readonly record: string;
  readonly reason: string;
  readonly rejectedMs: number;
}

export class DeadLetterStore {
  /** The IDs in sorted order, which is the order in which the events were rejected. */
  #ids: string[] = [];
  readonly #inMemory = new Map<string, DeadLetter>();
  /** IDs that are being removed, so that concurrent requests do not replay an event twice. */
  readonly #claimed = new Set<string>();
  #lastMs = 0;

  private constructor(
    private readonly folder: string | undefined,
    private readonly limit: number,
    private readonly home: QueueHome,
  ) {}

  /**
   * @param parent the directory in which the store creates its own directory when the first event is added; undefined
   *   keeps the events in memory
   * @param target the target's name, such as `primary:webhook`
   */
  static async open(
    parent: string | undefined,
    target: string,
    limit: number,
    log: Log,
    home = new QueueHome(),
  ): Promise<DeadLetterStore> {
    if (parent === undefined) return new DeadLetterStore(undefined, Math.min(limit, IN_MEMORY_MAX), home);
    const folder = join(parent, `mts-dead-letters-${target.replace(':', '-')}`);
    const store = new DeadLetterStore(folder, limit, home);
    try {
      store.#ids = (await home.read(folder, (filePath) => readdir(filePath)))
        .flatMap((name) => FILE_NAME.exec(name)?.[1] ?? [])
        .sort();
      store.#lastMs = Number.parseInt(store.#ids.at(-1) ?? '0', 10);
    } catch (error) {
      if (!isErrno(error, 'ENOENT'))
        log.error(`cannot read the dead-letter store of target ${target}`, { reason: reasonOf(error) });
    }
    return store;
  }

  get length(): number {
    return this.#ids.length;
  }

  /** The oldest first. IDs are unique across targets and nodes. */
  get ids(): readonly string[] {
    return this.#ids;
  }

  /** Resolves when the event is durable, with the number of old events that were deleted to make space. */
  async add(letter: DeadLetter): Promise<number> {
    this.#lastMs = Math.max(this.#lastMs + 1, Math.floor(letter.rejectedMs));
    const id = `${String(this.#lastMs).padStart(15, '0')}-${randomBytes(4).toString('hex')}`;
    if (this.folder === undefined) this.#inMemory.set(id, letter);
    else await this.home.write(this.folder, (filePath) => this.#write(filePath, id, letter));
    this.#ids.splice(this.#ids.findLastIndex((other) => other < id) + 1, 0, id);
    const evicted = this.#ids.splice(0, Math.max(0, this.#ids.length - this.limit));
    // A file that cannot be deleted is evicted again after the next start.
    for (const old of evicted) await this.#delete(old).catch(() => undefined);
    return evicted.length;
  }

  /** A damaged or missing file yields an entry with an empty record, so that it can be listed and removed. */
  async read(id: string): Promise<DeadLetter> {
    const damaged = {
      path: '',
      record: '',
      reason: 'the stored event is damaged',
      rejectedMs: Number.parseInt(id, 10),
    };
    if (this.folder === undefined) return this.#inMemory.get(id) ?? damaged;
    try {
      const text = await this.home.read(fileOf(this.folder, id), (filePath) => readFile(filePath, 'utf8'));
      const stored = Object(JSON.parse(text)) as Record<string, unknown>;
      const { path, record, reason, rejectedMs } = stored;
      const isValid = typeof path === 'string' && typeof record === 'string' && typeof reason === 'string';
      return isValid && typeof rejectedMs === 'number' ? { path, record, reason, rejectedMs } : damaged;
    } catch (error) {
      if (error instanceof SyntaxError || isErrno(error, 'ENOENT')) return damaged;
      throw error;
    }
  }

  /**
   * Returns the IDs that were removed. IDs that are not in this store are ignored.
   *
   * @param take if given, is called for each event, oldest first. An event is removed only if `take` resolves to true.
   */
  async remove(ids: readonly string[], take?: (letter: DeadLetter) => Promise<boolean>): Promise<string[]> {
    const wanted = new Set(ids);
    const claimed = this.#ids.filter((id) => wanted.has(id) && !this.#claimed.has(id));
    for (const id of claimed) this.#claimed.add(id);
    const removed = new Set<string>();
    try {
      for (let at = 0; at < claimed.length; at += BATCH_SIZE) {
        const batch = claimed.slice(at, at + BATCH_SIZE);
        const taken = take && (await Promise.all((await Promise.all(batch.map((id) => this.read(id)))).map(take)));
        const gone = batch.filter((_, index) => taken?.[index] ?? true);
        await Promise.all(gone.map((id) => this.#delete(id).then(() => removed.add(id))));
      }
    } finally {
      this.#ids = this.#ids.filter((id) => !removed.has(id));
      for (const id of claimed) this.#claimed.delete(id);
    }
    return [...removed];
  }

  /**
   * The caller keeps the event in the target's delivery queue until this write has finished, so a crash that leaves a
   * truncated file loses no event.
   */
  async #write(folder: string, id: string, letter: DeadLetter): Promise<void> {
    const isNew = await createQueueDirectory(folder);
    try {
      await createDurable(fileOf(folder, id), JSON.stringify(letter));
      await syncPath(folder);
      if (isNew) await syncPath(join(folder, '..'));
    } catch (error) {
      await this.#delete(id).catch(() => undefined);
      throw error;
    }
  }

  async #delete(id: string): Promise<void> {
    if (this.folder === undefined) this.#inMemory.delete(id);
    else await this.home.remove(fileOf(this.folder, id), (filePath) => rm(filePath, { force: true }));
  }
}

const fileOf = (folder: string, id: string): string => join(folder, `${id}.json`);
