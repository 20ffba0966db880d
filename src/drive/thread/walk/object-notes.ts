/**
 * What was read of the objects in one folder. It holds as long as an object's own folder has not changed since: an xl.meta is always replaced
 * by another file, and so is whatever else a folder holds.
 */
import type { Stats } from 'node:fs';
import { hasSettled } from './settled.js';

/** Time of the last change and inode of the object's folder, float64, and the length of what follows, u16. */
const HEAD_BYTES = 18;
const META_BYTES_MAX = 1024;
const FIRST_BYTES = 4096;

/** Bytes that notes may still take. */
export interface CacheBudget {
  left: number;
}

export class ObjectCache {
  /** Where the note of an object begins, by its place among the names of its parent folder; -1 where there is none. */
  #offsets: Int32Array;
  #bytes = Buffer.alloc(0);
  #used = 0;

  constructor(
    count: number,
    private readonly budget: CacheBudget,
  ) {
    this.#offsets = new Int32Array(count).fill(-1);
  }

  /** A view that the next `keep` may overwrite; undefined where nothing is known, or the object's folder has changed. */
  find(place: number, { ctimeMs, ino }: Stats): Uint8Array | undefined {
    const at = this.#offsets[place] ?? -1;
    if (at < 0 || this.#bytes.readDoubleLE(at) !== ctimeMs || this.#bytes.readDoubleLE(at + 8) !== ino)
      return undefined;
    const start = at + HEAD_BYTES;
    return this.#bytes.subarray(start, start + this.#bytes.readUInt16LE(at + 16));
  }

  /** `stats`: of the object's folder, asked for at `lookedMs` and before `meta` was read. */
  keep(place: number, { ctimeMs, ino }: Stats, lookedMs: number, meta: Uint8Array): void {
    if (meta.length > META_BYTES_MAX || !hasSettled(ctimeMs, lookedMs)) return;
    let at = this.#offsets[place] ?? -1;
    if (at < 0 || this.#bytes.readUInt16LE(at + 16) < meta.length) {
      at = this.#used;
      if (!this.#reserve(HEAD_BYTES + meta.length)) return;
      this.#used += HEAD_BYTES + meta.length;
      this.#offsets[place] = at;
    }
    this.#bytes.writeDoubleLE(ctimeMs, at);
    this.#bytes.writeDoubleLE(ino, at + 8);
    this.#bytes.writeUInt16LE(meta.length, at + 16);
    this.#bytes.set(meta, at + HEAD_BYTES);
  }

  /** The notes for a new list of names; both lists are in the same order. */
  move(from: readonly string[], to: readonly string[]): void {
    const offsets = new Int32Array(to.length).fill(-1);
    let old = 0;
    for (const [place, name] of to.entries()) {
      while (old < from.length && (from[old] ?? '') < name) old++;
      if (from[old] === name) offsets[place] = this.#offsets[old] ?? -1;
    }
    this.#offsets = offsets;
  }

  forget(): void {
    this.budget.left += this.#bytes.length;
    this.#bytes = Buffer.alloc(0);
    this.#used = 0;
    this.#offsets.fill(-1);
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
