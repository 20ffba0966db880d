/**
 * Caches the metadata that listings have read of the objects in one directory. An entry is valid while the ctime of the
 * object's own directory is unchanged. That check is enough because files in that directory, including xl.meta, are
 * never modified in place: they are replaced by other files, which changes the directory's ctime.
 */
import type { Stats } from 'node:fs';
import { hasSettled } from './settled.js';

/**
 * The size of an entry's header: the ctime of the object's directory (float64), a hash of the directory's name (i32),
 * and the length of the metadata that follows (u16).
 */
const HEAD_BYTES = 14;
const META_BYTES_MAX = 1024;
const FIRST_BYTES = 4096;
/** What an entry of a `Map` costs. */
const ENTRY_BYTES = 40;

/** Bytes that entries may still take. */
export interface CacheBudget {
  left: number;
}

export class ObjectCache {
  /** Where an entry begins, by the inode of the object's directory. */
  readonly #offsets = new Map<number, number>();
  #bytes = Buffer.alloc(0);
  #used = 0;
  #isClosed = false;

  constructor(private readonly budget: CacheBudget) {}

  /**
   * The object's cached metadata, as a view that the next `set` may overwrite. Undefined if the object is not cached,
   * or its directory has changed.
   */
  get(name: string, { ctimeMs, ino }: Stats): Uint8Array | undefined {
    const at = this.#offsets.get(ino);
    if (at === undefined || this.#bytes.readDoubleLE(at) !== ctimeMs) return undefined;
    // Compare the name too: inode numbers beyond 2^53 lose digits, and some file systems do not keep them unique.
    if (this.#bytes.readInt32LE(at + 8) !== hashOf(name)) return undefined;
    const start = at + HEAD_BYTES;
    return this.#bytes.subarray(start, start + this.#bytes.readUInt16LE(at + 12));
  }

  /** @param stats of the object's directory, taken at `checkedMs` and before `meta` was read */
  set(name: string, { ctimeMs, ino }: Stats, checkedMs: number, meta: Uint8Array): void {
    if (this.#isClosed || meta.length > META_BYTES_MAX || !hasSettled(ctimeMs, checkedMs)) return;
    let at = this.#offsets.get(ino);
    if (at === undefined || this.#bytes.readUInt16LE(at + 12) < meta.length) {
      if (this.budget.left < ENTRY_BYTES || !this.#reserve(HEAD_BYTES + meta.length)) return;
      if (at === undefined) this.budget.left -= ENTRY_BYTES;
      at = this.#used;
      this.#used += HEAD_BYTES + meta.length;
      this.#offsets.set(ino, at);
    }
    this.#bytes.writeDoubleLE(ctimeMs, at);
    this.#bytes.writeInt32LE(hashOf(name), at + 8);
    this.#bytes.writeUInt16LE(meta.length, at + 12);
    this.#bytes.set(meta, at + HEAD_BYTES);
  }

  /** Returns the memory to the budget. Walks that still hold this cache find nothing in it and add nothing to it. */
  close(): void {
    this.#isClosed = true;
    this.budget.left += this.#bytes.length + this.#offsets.size * ENTRY_BYTES;
    this.#bytes = Buffer.alloc(0);
    this.#offsets.clear();
  }

  #reserve(size: number): boolean {
    if (this.#used + size <= this.#bytes.length) return true;
    const grown = Math.max(FIRST_BYTES, this.#bytes.length);
    if (grown > this.budget.left) return false;
    const larger = Buffer.allocUnsafeSlow(this.#bytes.length + grown);
    larger.set(this.#bytes.subarray(0, this.#used));
    this.#bytes = larger;
    this.budget.left -= grown;
    return true;
  }
}

/** FNV-1a. */
function hashOf(name: string): number {
  let hash = 0x811c9dc5 | 0;
  for (let i = 0; i < name.length; i++) hash = Math.imul(hash ^ name.charCodeAt(i), 0x01000193);
  return hash;
}
