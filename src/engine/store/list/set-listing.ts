/**
 * The keys of one erasure set, in order, each with the versions that a quorum of its drives agrees on. Half of the
 * drives are walked; the others are spares that replace a failed or stalled drive. Every acknowledged change is on more
 * than half of the drives, so at least one walked drive has it. If the walked drives agree on a key, their result is
 * therefore final. Only the other keys are looked up on all drives (docs/internals/reads.md).
 */
import { setMaxListeners } from 'node:events';
import { compareKeys, keyAfter, StorageError, unlessStorageError, withLimit } from '../../../shared/base/index.js';
import { halfOf, majorityOf, type ErasureSet } from '../../cluster/index.js';
import type { Drive, WalkEntry, WalkOptions } from '../../drive/index.js';
import { entryInBrief, isHidden, parseXlMetaIndex, type XlVersionEntry } from '../../../shared/format/index.js';
import { outcomeOf } from '../outcomes.js';
import type { Outcome } from '../quorum.js';
import { isLate, markLate } from '../read/late-drives.js';
import { agreedVersions } from '../read/merge-versions.js';
import { isBehind } from '../read/missed-by.js';

/** How long to wait for a stalled walk while spare drives are available. */
const LATE_MS = 2000;

export interface SetEntry {
  readonly key: string;
  readonly isPrefix: boolean;
  /** Newest first; empty for a prefix. With `isBrief`, a record may have only the fields that ListObjects shows. */
  readonly versions: readonly XlVersionEntry[];
}

/** One drive's walk with its current batch, so that most steps need no promise. */
export class WalkCursor {
  #batch: readonly WalkEntry[] = [];
  #index = 0;
  #isDone = false;
  /** Batches received so far, including empty ones. */
  batchCount = 0;
  readonly #iterator: AsyncIterator<WalkEntry[]>;

  constructor(
    readonly drive: Drive,
    readonly detail: WalkOptions['detail'],
    bucket: string,
    options: Omit<WalkOptions, 'detail'>,
  ) {
    // The walk of every drive adds an abort listener to the same signal, which would trigger Node's leak warning.
    if (options.signal !== undefined) setMaxListeners(0, options.signal);
    this.#iterator = drive.walk(bucket, { ...options, detail })[Symbol.asyncIterator]();
  }

  /** The current entry; undefined at the end, or before `fill`. */
  get entry(): WalkEntry | undefined {
    return this.#batch[this.#index];
  }

  get needsFill(): boolean {
    return !this.#isDone && this.#index >= this.#batch.length;
  }

  async fill(): Promise<void> {
    while (this.needsFill) {
      const step = await this.#iterator.next();
      if (step.done === true) this.#isDone = true;
      else {
        this.#batch = step.value;
        this.#index = 0;
        this.batchCount++;
      }
    }
  }

  advance(): void {
    this.#index++;
  }

  async close(): Promise<void> {
    this.#isDone = true;
    await this.#iterator.return?.();
  }
}

/** The smallest current key of the cursors; undefined when all have ended. */
export function smallestKey(cursors: readonly WalkCursor[]): string | undefined {
  let smallest: string | undefined;
  for (const { entry } of cursors) {
    if (entry !== undefined && (smallest === undefined || compareKeys(entry.key, smallest) < 0)) smallest = entry.key;
  }
  return smallest;
}

export interface SetListingOptions extends Pick<
  WalkOptions,
  'prefix' | 'from' | 'recursive' | 'latestOnly' | 'signal'
> {
  /**
   * True if the caller needs only the fields that ListObjects shows, so that drives may omit the rest of an xl.meta.
   */
  readonly isBrief?: boolean;
  /** How many entries are likely to be taken. */
  readonly expected?: number;
  /** The index among the online drives at which the choice of drives to walk starts. Callers vary it to spread load. */
  readonly rotation: number;
}

/** Returns a set's keys one by one. The caller must close it. */
export class SetListing {
  readonly #set: ErasureSet;
  readonly #bucket: string;
  readonly #options: SetListingOptions;
  readonly #spare: Drive[];
  /** Drives that a spare replaced because their walk stalled. They are walked again once no spare drive is left. */
  readonly #stalled: Drive[] = [];
  #cursors: WalkCursor[] = [];
  readonly #failures: unknown[] = [];
  #last: string | undefined;

  constructor(set: ErasureSet, bucket: string, options: SetListingOptions) {
    this.#set = set;
    this.#bucket = bucket;
    this.#options = options;
    const online = set.drives.filter((drive): drive is Drive => drive?.state === 'online');
    const rank = new Map(
      online.map((drive) => [drive, (set.isHealing(drive) || isBehind(drive) ? 1 : 0) + (isLate(drive) ? 2 : 0)]),
    );
    const rotated = online.map((_, i) => online[(i + options.rotation) % online.length] as Drive);
    this.#spare = rotated.sort((a, b) => (rank.get(a) ?? 0) - (rank.get(b) ?? 0));
    this.#open();
  }

  /**
   * The next key, or undefined at the end. Returns synchronously if the current batches decide it, so that a page of a
   * thousand keys needs few promises. Throws read-quorum if too few drives respond.
   */
  next(): SetEntry | undefined | Promise<SetEntry | undefined> {
    if (this.#cursors.some((cursor) => cursor.needsFill)) return this.#query(undefined);
    const smallest = this.#advance();
    return smallest && (this.#consume(smallest) ?? this.#query(smallest));
  }

  /** @param uncertain a key that the walks did not agree on */
  async #query(uncertain: WalkEntry | undefined): Promise<SetEntry | undefined> {
    for (let entry = uncertain; ;) {
      const found = entry && (await this.#lookUp(entry));
      if (found !== undefined) return found;
      if (this.#cursors.some((cursor) => cursor.needsFill)) await this.#fill();
      entry = this.#advance();
      if (entry === undefined) return undefined;
      const agreed = this.#consume(entry);
      if (agreed !== undefined) return agreed;
    }
  }

  #advance(): WalkEntry | undefined {
    const smallest = this.#smallest();
    if (smallest !== undefined) this.#last = smallest.key;
    return smallest;
  }

  async close(): Promise<void> {
    await Promise.allSettled(this.#cursors.map((cursor) => cursor.close()));
  }

  /** Opens walks until half of the set's drives are walked, and more if `#lacksCompleteDrive` requires it. */
  #open(): void {
    const wanted = halfOf(this.#set.size);
    while (this.#cursors.length < wanted || this.#lacksCompleteDrive()) {
      const drive = this.#spare.shift() ?? this.#stalled.shift();
      if (drive === undefined) {
        const message =
          this.#cursors.length < wanted
            ? `Listing requires ${wanted} drives of the set, but fewer responded`
            : 'Listing requires a drive of the set that is not being healed, but none responded';
        throw new StorageError('read-quorum', message, {
          bucket: this.#bucket,
          cause: this.#failures.length > 0 ? new AggregateError(this.#failures) : undefined,
        });
      }
      const from = this.#last === undefined ? this.#options.from : keyAfter(this.#last);
      const hasRecords = this.#cursors.some((cursor) => cursor.detail !== 'headers');
      const { prefix, recursive, isBrief, latestOnly, expected, signal } = this.#options;
      this.#cursors.push(
        new WalkCursor(drive, hasRecords ? 'headers' : isBrief === true ? 'brief' : 'records', this.#bucket, {
          prefix,
          from,
          recursive,
          ...(latestOnly === true && { latestOnly }),
          ...(expected !== undefined && { expected }),
          ...(signal && { signal }),
        }),
      );
    }
  }

  /**
   * True if all walked drives are being healed: they would agree on omitting the keys that are not rebuilt yet. False
   * if most drives of the set are marked for healing, because there is no better source then.
   */
  #lacksCompleteDrive(): boolean {
    const set = this.#set;
    return (
      this.#cursors.every(({ drive }) => set.isHealing(drive)) &&
      set.drives.filter((drive) => drive !== undefined && set.isHealing(drive)).length < majorityOf(set.size)
    );
  }

  /** Fills every cursor. A drive whose walk fails or hangs is replaced by another, from the current position. */
  async #fill(): Promise<void> {
    for (;;) {
      const outcomes = new Map<WalkCursor, Outcome<void>>();
      const fills = new Map(
        this.#cursors.map((cursor) => [
          cursor,
          outcomeOf(cursor.fill()).then((outcome) => void outcomes.set(cursor, outcome)),
        ]),
      );
      const all = Promise.all(fills.values());
      await (this.#spare.length > 0 ? this.#whileProgressing(all, outcomes) : all);
      const good = this.#cursors.filter((cursor) => outcomes.get(cursor)?.ok === true);
      if (good.length === this.#cursors.length) return;
      this.#cursors = good;
      for (const [cursor, fill] of fills) {
        const outcome = outcomes.get(cursor);
        if (outcome?.ok === true) continue;
        if (outcome === undefined) {
          markLate(cursor.drive, fill);
          this.#stalled.push(cursor.drive);
        } else this.#failures.push(outcome.error);
        // The close completes when the drive responds.
        void outcomeOf(cursor.close());
      }
      this.#options.signal?.throwIfAborted();
      this.#open();
    }
  }

  /** Waits until all cursors are filled, or one has failed or has made no progress for `LATE_MS`. */
  async #whileProgressing(all: Promise<unknown>, outcomes: ReadonlyMap<WalkCursor, Outcome<void>>): Promise<void> {
    for (;;) {
      const counts = this.#cursors.map((cursor) => cursor.batchCount);
      await withLimit(all, LATE_MS);
      if (outcomes.size === counts.length) return;
      if (!this.#cursors.every((cursor, i) => outcomes.get(cursor)?.ok ?? cursor.batchCount !== counts[i])) return;
    }
  }

  #smallest(): WalkEntry | undefined {
    let smallest: WalkEntry | undefined;
    for (const { entry } of this.#cursors) {
      if (entry === undefined) continue;
      if (smallest === undefined || compareEntries(entry, smallest) < 0) smallest = entry;
    }
    return smallest;
  }

  /** Advances every cursor that is at this entry. Returns the result if all agree, else undefined. */
  #consume(smallest: WalkEntry): SetEntry | undefined {
    let agree = true;
    let records: Uint8Array | undefined;
    const headers: Uint8Array[] = [];
    for (const cursor of this.#cursors) {
      const { entry } = cursor;
      if (entry === undefined || compareEntries(entry, smallest) !== 0) {
        agree = false;
        continue;
      }
      cursor.advance();
      if (entry.isPrefix) continue;
      if (entry.meta === undefined || entry.meta.length === 0) agree = false;
      else if (cursor.detail === 'headers') headers.push(entry.meta);
      else records = entry.meta;
    }
    if (!agree) return undefined;
    if (smallest.isPrefix) return { key: smallest.key, isPrefix: true, versions: [] };
    const brief = records && entryInBrief(records);
    const versions = brief ? [brief] : records && parseOrUndefined(records);
    if (versions === undefined || !headers.every((bytes) => sameHeaders(versions, bytes))) return undefined;
    return { key: smallest.key, isPrefix: false, versions };
  }

  /** Queries every drive for a key that the walks did not agree on; undefined if no quorum has it. */
  async #lookUp(entry: WalkEntry): Promise<SetEntry | undefined> {
    const { key } = entry;
    if (entry.isPrefix) return (await this.#prefixHasLiveKey(key)) ? { key, isPrefix: true, versions: [] } : undefined;
    const versions = await agreedVersions(this.#set, this.#bucket, key);
    return versions.length === 0 ? undefined : { key, isPrefix: false, versions };
  }

  async #prefixHasLiveKey(prefix: string): Promise<boolean> {
    const { rotation, signal } = this.#options;
    const below = new SetListing(this.#set, this.#bucket, {
      prefix,
      from: prefix,
      recursive: true,
      expected: 1,
      rotation,
      ...(signal && { signal }),
    });
    try {
      for (let entry = await below.next(); entry !== undefined; entry = await below.next())
        if (!entry.versions.every(isHidden)) return true;
      return false;
    } finally {
      await below.close();
    }
  }
}

/** A key and a prefix of the same name are different entries; the key comes first. */
export function compareEntries(a: WalkEntry, b: WalkEntry): number {
  return compareKeys(a.key, b.key) || Number(a.isPrefix) - Number(b.isPrefix);
}

export function parseOrUndefined(bytes: Uint8Array): readonly XlVersionEntry[] | undefined {
  return unlessStorageError(() => parseXlMetaIndex(bytes).versions, 'metadata-corrupt');
}

export function sameHeaders(versions: readonly XlVersionEntry[], concatenated: Uint8Array): boolean {
  let at = 0;
  for (const { headerBytes } of versions) {
    if (at + headerBytes.length > concatenated.length) return false;
    for (let i = 0; i < headerBytes.length; i++) if (headerBytes[i] !== concatenated[at + i]) return false;
    at += headerBytes.length;
  }
  return at === concatenated.length;
}
