/**
 * Compares the content of source and target entries. Modification times are never compared, because clocks differ.
 * Entries are equal if cached as equal, if their ETags match, or if the ETag computed from a file matches the object's.
 * If ETags cannot decide, as under SSE-KMS and SSE-C, both entries are read up to the first difference.
 *
 * The cache identifies an entry by its state: an object's ETag, or a file's size, times and inode.
 */
import { resolve } from '../../../shared/platform/index.js';
import { UsageError } from '../../../shared/base/index.js';
import { isS3Error, isTransient } from '../../../shared/client/index.js';
import type { ReadContext } from '../transfer/context.js';
import { haveSameContent, readBoth, type Opened } from '../transfer/equal-content.js';
import { Repeatable } from '../transfer/errors.js';
import { childLocation, isLink, pathOf, type Location } from '../transfer/location.js';
import { PART_SIZE_DEFAULT, planParts } from '../transfer/parts.js';
import { EntrySource } from '../transfer/source/entry-source.js';
import { FileSource, isSettled } from '../transfer/source/file-source.js';
import { commonSegments } from '../transfer/verification.js';
import type { KnownPairs } from './known-pairs.js';
import { openObject, type MirrorEntry } from './listing.js';

export class ContentComparison {
  constructor(
    private readonly source: Location,
    private readonly target: Location,
    private readonly known: KnownPairs,
    private readonly context: ReadContext,
    /** Reject, instead of reporting a difference, if an entry cannot be read. */
    private readonly isStrict = false,
  ) {}

  /** Compares two entries with the same name. Returns false if equality cannot be proven, because copying is safe. */
  async areEqual(source: MirrorEntry, target: MirrorEntry): Promise<boolean> {
    const { name, sizeBytes } = source;
    if (sizeBytes !== target.sizeBytes) return false;
    if (sizeBytes === 0 || (source.etag !== '' && source.etag === target.etag)) return true;
    if (this.known.has(this.#cached(name), source.state, target.state)) return true;
    if (this.known.has(this.#cached(name), source.state, differing(target))) return false;
    const isEqual = await this.#compare(source, target, haveSameContent);
    // Cache a difference too: without --overwrite it remains, and every run would read both entries again.
    if (isEqual === true || (isEqual === false && isSettled(target.state)))
      this.remember(name, source.state, isEqual ? target.state : differing(target));
    return isEqual === true;
  }

  /** Like `areEqual`, but trusts neither ETags nor the cache. */
  async haveSameBytes(source: MirrorEntry, target: MirrorEntry): Promise<boolean> {
    if (source.sizeBytes !== target.sizeBytes) return false;
    return source.sizeBytes === 0 || (await this.#compare(source, target, readBoth)) === true;
  }

  /** True if the target is the beginning of the source, so that replacing it loses nothing. */
  async isPrefix(source: MirrorEntry, target: MirrorEntry): Promise<boolean> {
    if (
      target.sizeBytes >= source.sizeBytes ||
      this.known.has(this.#cached(source.name), source.state, differing(target))
    )
      return false;
    const ranges = planParts(target.sizeBytes, PART_SIZE_DEFAULT);
    const compare = async (a: Opened, b: Opened): Promise<boolean> =>
      (await commonSegments(a, b, ranges)) !== undefined;
    const isPrefix = await this.#compare({ ...source, state: '' }, target, compare);
    if (isPrefix === false && isSettled(target.state)) this.remember(source.name, source.state, differing(target));
    return isPrefix === true;
  }

  /** Records that the target in `targetState` has the same content as the source in `sourceState`. */
  remember(name: string, sourceState: string, targetState: string): void {
    if (isSettled(sourceState)) this.known.add(this.#cached(name), sourceState, targetState);
  }

  /**
   * The name in the cache. It depends on the SSE-C key, because a copy that was equal under one key is unreadable with
   * another.
   */
  #cached(name: string): string {
    const { target } = this;
    if (target.kind === 'local') return name;
    const { bucket, key } = childLocation(target, name);
    return name + target.s3.encryptionStamp(bucket, key);
  }

  /** Resolves to undefined if an entry cannot be read or has changed since it was listed. */
  async #compare(
    source: MirrorEntry,
    target: MirrorEntry,
    compare: (source: Opened, target: Opened) => Promise<boolean>,
  ): Promise<boolean | undefined> {
    let a: Opened | undefined;
    let b: Opened | undefined;
    try {
      a = await this.#open(this.source, source);
      b = await this.#open(this.target, target);
      return b.state === target.state && [a.state, ''].includes(source.state) ? await compare(a, b) : undefined;
    } catch (error) {
      this.context.signal.throwIfAborted();
      if (!this.isStrict && isOfEntry(error)) return undefined;
      throw error;
    } finally {
      await Promise.all([a?.close(), b?.close()]);
    }
  }

  /** Opens an entry. A file with an empty `state` may grow while it is read. */
  async #open(folder: Location, entry: MirrorEntry): Promise<Opened> {
    if (folder.kind === 'remote') return openObject(folder, entry, this.context);
    const location = childLocation(folder, entry.name);
    if (isLink(location)) return EntrySource.ofLink(pathOf(location));
    return FileSource.open(resolve(location.text), entry.state === '');
  }
}

/** The target's state as it is cached for a pair that differs. */
const differing = ({ state }: MirrorEntry): string => `!${state}`;

/** True if the entry is unreadable or has changed, as opposed to an outage. A copy that follows reports the error. */
const isOfEntry = (error: unknown): boolean =>
  error instanceof Repeatable ||
  error instanceof UsageError ||
  typeof (error as NodeJS.ErrnoException).syscall === 'string' ||
  (isS3Error(error) && !isTransient(error));
