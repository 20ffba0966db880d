/**
 * The history entries of one kind (such as admin changes or object deletions), in memory. They are divided into
 * segments, each of which is saved as one file. When the log exceeds its size, it drops its oldest segment.
 *
 * Each day may fill only a part of the log, its allowance, so that a flood of entries cannot push out last week's.
 * Beyond the allowance, entries are merged into sums: entries that count many occurrences. Entries with the same
 * `sumKey` (for example the same user, action and bucket) are merged into a `similar` sum. When there is no space for
 * another such sum, the remaining entries of the day are merged into one `rest` sum.
 */
import { crc32 } from 'node:zlib';
import { getOrInsert, sum } from '../../shared/base/index.js';
import {
  addToSum,
  encodeEntry,
  FOLDERS_MAX,
  segmentName,
  sumKey,
  type Entry,
  type EntryKind,
} from '../../shared/history/index.js';

const KIB = 1024;
/** Segments are small, because changing one entry rewrites the file of its whole segment. */
const SEGMENT_BYTES = 32 * KIB;
/**
 * A day's allowance: the share of the log that it may fill with unmerged entries. Sums may take half as much again, so
 * the log holds about 40 days even if each has a flood.
 */
const DAY_SHARE = 1 / 64;
/**
 * The share of a day's allowance that entries with the same `sumKey` may use. This keeps one repeated problem, such as
 * a drive that keeps going offline, from using up the space for other problems.
 */
const KEY_SHARE = 1 / 4;

const LOG_BYTES: Readonly<Record<EntryKind, number>> = {
  admin: 6144 * KIB,
  objects: 6144 * KIB,
  problem: 2048 * KIB,
  job: 1024 * KIB,
  node: 640 * KIB,
  sample: 384 * KIB,
};

export type NewEntry = Omit<Entry, 'revision'>;

interface Slot {
  readonly entry: Entry;
  readonly key: string;
  bytes: number;
}

export class Segment {
  readonly slots = new Map<string, Slot>();
  #checksum: number | undefined;
  bytes = 0;

  constructor(
    readonly name: string,
    readonly number: number,
  ) {}

  /** The checksum of `encode()`. It tells whether a drive has the current content. */
  get checksum(): number {
    return (this.#checksum ??= crc32(this.encode()));
  }

  encode(): Buffer {
    return Buffer.from([...this.slots.values()].map(({ entry }) => encodeEntry(entry)).join(''));
  }

  put(entry: Entry): void {
    const bytes = Buffer.byteLength(encodeEntry(entry));
    const known = this.slots.get(entry.id);
    this.bytes += bytes - (known?.bytes ?? 0);
    this.slots.set(entry.id, { entry, key: known?.key ?? sumKey(entry), bytes });
    this.#checksum = undefined;
  }
}

export class EntryLog {
  /** Oldest first. */
  readonly segments: Segment[] = [];
  readonly #segmentOf = new Map<string, Segment>();
  /** Caches the `similar` sums of the day `#sumsDay` by `sumKey`, so that `add` need not search during a flood. */
  readonly #sums = new Map<string, Entry>();
  #sumsDay = 0;

  constructor(private readonly kind: EntryKind) {}

  entries(): Entry[] {
    return this.segments.flatMap(({ slots }) => [...slots.values()].map(({ entry }) => entry));
  }

  /** Returns the stored entry, which is a sum if the day's allowance is used up. */
  add(added: NewEntry): Entry {
    const key = sumKey(added);
    if (added.day !== this.#sumsDay) this.#sums.clear();
    this.#sumsDay = added.day;
    const known = this.#sums.get(key);
    if (known !== undefined) return this.#addTo(known, added);
    const today = this.#slotsOf(added.day);
    const similar = today.filter((slot) => slot.key === key && slot.entry.sum !== 'rest');
    const allowance = LOG_BYTES[this.kind] * DAY_SHARE;
    if (bytesOf(today) < allowance && bytesOf(similar) < allowance * KEY_SHARE) return this.#append(added);
    const similarSum = similar.find(({ entry }) => entry.sum !== undefined)?.entry;
    if (similarSum !== undefined)
      return this.#addTo(
        getOrInsert(this.#sums, key, () => similarSum),
        added,
      );
    if (this.hasRoom(added.day)) return this.#append({ ...added, sum: 'similar' });
    const rest = today.find(({ entry }) => entry.sum === 'rest')?.entry;
    return rest === undefined ? this.#append({ ...added, sum: 'rest' }) : this.#addTo(rest, added);
  }

  /**
   * False once the day has used up both its allowance and the extra space for sums. An entry of deletions, which counts
   * them by key prefix in `folders`, may then not get further prefixes.
   */
  hasRoom(day: number): boolean {
    return bytesOf(this.#slotsOf(day)) < LOG_BYTES[this.kind] * DAY_SHARE * 1.5;
  }

  /** Call it after changing an entry. If the entry's segment has been dropped meanwhile, the entry is stored again. */
  changed(entry: Entry): void {
    entry.revision++;
    this.#put(this.#segmentOf.get(entry.id) ?? this.#current(), entry);
  }

  /** Adds the entries of a segment that was read from a drive, except those known in the same or a later revision. */
  absorb(number: number, entries: readonly Entry[]): void {
    let segment = this.segments.find((one) => one.number === number);
    if (segment === undefined) {
      segment = new Segment(segmentName(this.kind, number), number);
      this.segments.push(segment);
      this.segments.sort((a, b) => a.number - b.number);
    }
    for (const entry of entries) {
      const holder = this.#segmentOf.get(entry.id) ?? segment;
      const known = holder.slots.get(entry.id)?.entry;
      if (entry.revision <= (known?.revision ?? -1)) continue;
      holder.put(known === undefined ? entry : Object.assign(known, { endMs: undefined, run: undefined }, entry));
      this.#segmentOf.set(entry.id, holder);
    }
    this.#trim();
  }

  #addTo(entry: Entry, added: NewEntry): Entry {
    const mayGrow = added.folders === undefined || this.hasRoom(added.day);
    addToSum(entry, added, mayGrow ? FOLDERS_MAX : (entry.folders?.length ?? 1));
    this.changed(entry);
    return entry;
  }

  #append(added: NewEntry): Entry {
    const entry = { ...added, revision: 0 };
    this.#put(this.#current(), entry);
    return entry;
  }

  #put(segment: Segment, entry: Entry): void {
    segment.put(entry);
    this.#segmentOf.set(entry.id, segment);
    this.#trim();
  }

  #current(): Segment {
    const last = this.segments.at(-1);
    if (last !== undefined && last.bytes < SEGMENT_BYTES) return last;
    const number = (last?.number ?? 0) + 1;
    const segment = new Segment(segmentName(this.kind, number), number);
    this.segments.push(segment);
    return segment;
  }

  /** Drops the oldest segments while the log is too large. Age is ignored, so that a wrong clock deletes nothing. */
  #trim(): void {
    while (sum(this.segments.map(({ bytes }) => bytes)) > LOG_BYTES[this.kind])
      for (const id of this.segments.shift()?.slots.keys() ?? []) this.#segmentOf.delete(id);
  }

  #slotsOf(day: number): Slot[] {
    const found: Slot[] = [];
    for (const { slots } of this.segments.toReversed()) {
      const ofDay = [...slots.values()].filter(({ entry }) => entry.day === day);
      if (ofDay.length === 0) break;
      found.push(...ofDay);
    }
    return found;
  }
}

const bytesOf = (slots: readonly Slot[]): number => sum(slots.map(({ bytes }) => bytes));
