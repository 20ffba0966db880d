/** A list that may not fit into memory. Each full batch of items is moved to an unlinked temporary file. */
import { randomUUID } from 'node:crypto';
import { closeSync, openSync, readSync, unlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

/** The items are stored as JSON, so they must be unchanged by `JSON.stringify` and `JSON.parse`. */
export class Spool<T> {
  #fd: number | undefined;
  /** The length in bytes of each batch in the file. */
  readonly #lengths: number[] = [];
  #last: T[] = [];

  constructor(private readonly batchSize = 20_000) {}

  get isEmpty(): boolean {
    return this.#lengths.length + this.#last.length === 0;
  }

  push(item: T): void {
    if (this.#last.push(item) !== this.batchSize) return;
    try {
      const bytes = Buffer.from(JSON.stringify(this.#last));
      writeFileSync((this.#fd ??= openUnnamed()), bytes);
      this.#lengths.push(bytes.length);
      this.#last = [];
    } catch {
      // The temporary directory is full or read-only, so this batch and all later items stay in memory.
    }
  }

  /** All items in the order in which they were added. They can be read more than once. */
  *batches(): Generator<readonly T[]> {
    let position = 0;
    for (const length of this.#lengths) {
      const bytes = Buffer.alloc(length);
      position += readSync(this.#fd as number, bytes, 0, length, position);
      yield JSON.parse(bytes.toString()) as T[];
    }
    if (this.#last.length > 0) yield this.#last;
  }

  *[Symbol.iterator](): Generator<T> {
    for (const batch of this.batches()) yield* batch;
  }

  close(): void {
    if (this.#fd !== undefined) closeSync(this.#fd);
    this.#fd = undefined;
  }
}

function openUnnamed(): number {
  const path = join(tmpdir(), `mts-${randomUUID()}`);
  const fd = openSync(path, 'wx+', 0o600);
  unlinkSync(path);
  return fd;
}
