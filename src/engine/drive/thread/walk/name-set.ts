/**
 * An ordered set of key parts, packed outside the JavaScript heap: a name costs its UTF-8 bytes and a separator. The set
 * is a list of chunks with disjoint ranges. A chunk is sorted only when it is read or split, so no call takes longer
 * than sorting one chunk, however many names there are.
 *
 * A key part is the name of a directory entry as it is spelled in object keys.
 */
import { assert, freeMemory, keyAfter } from '../../../../shared/base/index.js';
import { firstFrom, sortKeyParts, type NamePage } from './key-parts.js';

const CHUNK_BYTES_MAX = 16 * 1024;
/** A chunk's buffer grows in steps of this size. */
const GROWTH_BYTES = 2048;

/** Names in any order, possibly repeated, each between two NULs. */
class Chunk {
  #bytes = Buffer.alloc(0);
  #used = 0;

  constructor(names: readonly string[]) {
    this.replace(names);
  }

  get capacity(): number {
    return this.#bytes.length;
  }

  get isFull(): boolean {
    return this.#used > CHUNK_BYTES_MAX;
  }

  get isEmpty(): boolean {
    return this.#used === 1;
  }

  append(name: string): void {
    // A UTF-16 code unit takes at most three bytes.
    const needed = this.#used + 3 * name.length + 1;
    if (needed > this.#bytes.length) this.#resize(needed + GROWTH_BYTES);
    this.#used += this.#bytes.write(name, this.#used);
    this.#bytes[this.#used++] = 0;
  }

  has(name: string): boolean {
    return this.#find(name) >= 0;
  }

  remove(name: string): void {
    for (let at = this.#find(name); at >= 0; at = this.#find(name)) {
      const length = Buffer.byteLength(name) + 1;
      this.#bytes.copyWithin(at, at + length, this.#used);
      this.#used -= length;
    }
    if (this.#bytes.length - this.#used > 2 * GROWTH_BYTES) this.#resize(this.#used);
  }

  sorted(): string[] {
    if (this.isEmpty) return [];
    const names = sortKeyParts(this.#bytes.toString('utf8', 1, this.#used - 1).split('\0'));
    return names.filter((name, index) => index === 0 || name !== names[index - 1]);
  }

  replace(names: readonly string[]): void {
    const text = ['', ...names, ''].join('\0');
    this.#used = 0;
    this.#resize(Buffer.byteLength(text));
    this.#used = this.#bytes.write(text);
  }

  #find(name: string): number {
    // Search for a Buffer, because Node.js 24 aborts if the search string has a lone surrogate.
    return this.#bytes.subarray(0, this.#used).indexOf(Buffer.from(`\0${name}\0`));
  }

  #resize(capacity: number): void {
    const bytes = Buffer.allocUnsafeSlow(capacity);
    this.#bytes.copy(bytes, 0, 0, this.#used);
    freeMemory(this.#bytes);
    this.#bytes = bytes;
  }
}

/**
 * If the names exceed `bytesMax`, the set keeps a range of them that includes the position `anchor`, and ignores names
 * outside that range.
 */
export class NameSet {
  readonly #chunks = [new Chunk([])];
  /** The lower bound of each chunk's range. */
  readonly #bounds = [''];
  /** The exclusive upper bound of the last chunk's range, if names were dropped there. */
  #end: string | undefined;
  #bytes = 1;

  constructor(
    private readonly bytesMax: number,
    private readonly anchor: string,
  ) {}

  get bytes(): number {
    return this.#bytes;
  }

  covers(keyPart: string): boolean {
    return this.#indexOf(keyPart) >= 0;
  }

  /** False only if the set covers the name and lacks it. */
  mayHave(keyPart: string): boolean {
    return this.#chunks[this.#indexOf(keyPart)]?.has(keyPart) ?? true;
  }

  add(keyPart: string): void {
    const index = this.#indexOf(keyPart);
    const chunk = this.#chunks[index];
    if (chunk === undefined) return;
    this.#bytes -= chunk.capacity;
    chunk.append(keyPart);
    if (chunk.isFull) this.#split(index, chunk);
    this.#bytes += chunk.capacity;
    while (this.#bytes > this.bytesMax && this.#chunks.length > 1) this.#narrow();
  }

  delete(keyPart: string): void {
    const index = this.#indexOf(keyPart);
    const chunk = this.#chunks[index];
    if (chunk === undefined) return;
    this.#bytes -= chunk.capacity;
    chunk.remove(keyPart);
    this.#bytes += chunk.capacity;
    // Drop an empty chunk. The previous chunk then covers its range of names.
    if (chunk.isEmpty && index > 0) this.#drop(index);
  }

  /** Undefined if the set does not cover the position. */
  pageAt(from: string): NamePage | undefined {
    const index = this.#indexOf(from);
    const chunk = this.#chunks[index];
    return chunk && { keyParts: chunk.sorted(), next: this.#bounds[index + 1] ?? this.#end };
  }

  /** The chunk whose range includes the position, or -1. */
  #indexOf(keyPart: string): number {
    if (this.#end !== undefined && firstFrom([keyPart], this.#end) === 0) return -1;
    const index = firstFrom(this.#bounds, keyPart);
    return this.#bounds[index] === keyPart ? index : index - 1;
  }

  #split(index: number, chunk: Chunk): void {
    const names = chunk.sorted();
    const upper = names.splice(Math.ceil(names.length / 2));
    chunk.replace(names);
    if (upper[0] === undefined) return;
    const added = new Chunk(upper);
    this.#chunks.splice(index + 1, 0, added);
    // A copy: a substring would keep the text of the whole chunk alive.
    this.#bounds.splice(index + 1, 0, Buffer.from(upper[0]).toString());
    this.#bytes += added.capacity;
  }

  /**
   * Drops one chunk to save memory. A listing reads onwards from `anchor`, so the chunks before `anchor` are dropped
   * first, and then those at the end.
   */
  #narrow(): void {
    const hasEarlier = firstFrom(this.#bounds, keyAfter(this.anchor)) > 1;
    if (hasEarlier) this.#drop(0);
    else {
      this.#end = this.#bounds.at(-1);
      this.#drop(this.#chunks.length - 1);
    }
  }

  #drop(index: number): void {
    const [chunk] = this.#chunks.splice(index, 1);
    assert(chunk !== undefined, 'only existing chunks are dropped');
    this.#bounds.splice(index, 1);
    this.#bytes -= chunk.capacity;
  }
}
