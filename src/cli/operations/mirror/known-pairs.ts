/**
 * Caches the pairs that earlier runs copied or found equal, so that their files are not read again. Each entry is an
 * 8-byte digest of the source and target states, stored in `<config directory>/mirrors/`.
 *
 * A pair is a source entry and the target entry of the same name. A state is a string that changes whenever the content
 * may have changed: an object's ETag, or a file's size, times and inode.
 */
import { hash } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { DigestSet } from '../../../shared/base/index.js';
import { join, replacePrivateFile } from '../../../shared/platform/index.js';
import { sourceName, type Location } from '../transfer/location.js';

export class KnownPairs {
  #before = new DigestSet();
  #now = new DigestSet();
  #hasAdded = false;

  /** Without `path`, the cache is only in memory. */
  constructor(private readonly path?: string) {}

  /** Opens the cache for one source and target. Without `folder`, it is not persisted. */
  static async open(folder: string | undefined, source: Location, target: Location): Promise<KnownPairs> {
    if (folder === undefined) return new KnownPairs();
    const name = hash('sha256', `${sourceName(source)}\0${sourceName(target)}`).slice(0, 32);
    const known = new KnownPairs(join(folder, 'mirrors', name));
    const bytes = await readFile(known.path ?? '').catch(() => Buffer.alloc(0));
    for (let at = 0; at + 8 <= bytes.length; at += 8) known.#before.add(bytes.readBigUInt64LE(at));
    return known;
  }

  has(name: string, sourceState: string, targetState: string): boolean {
    const digest = digestOf(name, sourceState, targetState);
    if (!this.#before.has(digest) && !this.#now.has(digest)) return false;
    this.#now.add(digest);
    return true;
  }

  add(name: string, sourceState: string, targetState: string): void {
    if (sourceState === '' || targetState === '') return;
    this.#now.add(digestOf(name, sourceState, targetState));
    this.#hasAdded = true;
  }

  /**
   * Writes the cache. If the run has listed everything (`isWhole`), the entries that it did not use are dropped. A
   * failed write only slows the next run.
   */
  save(isWhole: boolean): void {
    if (!isWhole) for (const digest of this.#before.values()) this.#now.add(digest);
    const [earlier, kept] = [this.#before, this.#now];
    [this.#before, this.#now] = [kept, new DigestSet()];
    if (this.path === undefined || (!this.#hasAdded && kept.size === earlier.size)) return;
    this.#hasAdded = false;
    const bytes = Buffer.alloc(kept.size * 8);
    let at = 0;
    for (const digest of kept.values()) at = bytes.writeBigUInt64LE(digest, at);
    try {
      replacePrivateFile(this.path, bytes);
    } catch {
      // The cache is optional.
    }
  }
}

const digestBytes = Buffer.alloc(8);

function digestOf(...parts: readonly string[]): bigint {
  // A new buffer for each digest would cost more than the hash.
  digestBytes.write(hash('sha256', parts.join('\0'), 'binary'), 'binary');
  // Zero marks an empty slot in the set.
  return digestBytes.readBigUInt64LE() || 1n;
}
