/**
 * Compares the content of source and target entries. Modification times are never compared, because clocks differ.
 * Entries are equal if cached as equal, if their ETags match, or if the ETag computed from a file matches the object's.
 * If ETags cannot decide, as under SSE-KMS and SSE-C, both entries are read up to the first difference.
 */
import { hash } from 'node:crypto';
import { resolve } from '../../../shared/platform/index.js';
import { UsageError } from '../../../shared/base/index.js';
import { compositeEtag, isS3Error, isTransient } from '../../../shared/client/index.js';
import type { Segment } from '../transfer/body-digest.js';
import { digestOf } from '../transfer/digests.js';
import type { ReadContext } from '../transfer/context.js';
import { Repeatable } from '../transfer/errors.js';
import { childLocation, isLink, pathOf, type Location, type RemoteLocation } from '../transfer/location.js';
import { choosePartSize, PART_SIZE_DEFAULT, planParts, SMALL_BYTES_MAX, type ByteRange } from '../transfer/parts.js';
import { EntrySource } from '../transfer/source/entry-source.js';
import { FileSource, isSettled } from '../transfer/source/file-source.js';
import { ObjectSource } from '../transfer/source/object-source.js';
import { commonSegments } from '../transfer/verification.js';
import type { KnownPairs } from './known-pairs.js';
import type { MirrorEntry } from './listing.js';

const MD5_ETAG = /^[0-9a-f]{32}(?:-(\d+))?$/;

type Opened = FileSource | EntrySource | ObjectSource;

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
    // Without --overwrite, a difference remains, and must not be read again by every run.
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

  /** Resolves to undefined if the entry cannot be read. */
  async md5Of(side: 'source' | 'target', entry: MirrorEntry): Promise<string | undefined> {
    let opened: Opened | undefined;
    try {
      opened = await this.#open(this[side], entry);
      const stored = opened instanceof ObjectSource && entry.sizeBytes > SMALL_BYTES_MAX && (await storedMd5(opened));
      return stored || (await digestOf('md5', opened.open({ first: 0, last: entry.sizeBytes - 1 })));
    } catch (error) {
      if (this.context.signal.aborted || !isOfEntry(error)) throw error;
      return undefined;
    } finally {
      await opened?.close();
    }
  }

  /** Records that the target in `targetState` has the same content as the source in `sourceState`. */
  remember(name: string, sourceState: string, targetState: string): void {
    if (isSettled(sourceState)) this.known.add(this.#cached(name), sourceState, targetState);
  }

  /** What was equal under one SSE-C key cannot be read with another. */
  #cached(name: string): string {
    const { target } = this;
    if (target.kind === 'local') return name;
    const { bucket, key } = childLocation(target, name) as RemoteLocation;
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

  /** A file whose state does not matter may grow. */
  async #open(folder: Location, entry: MirrorEntry): Promise<Opened> {
    const location = childLocation(folder, entry.name);
    if (location.kind === 'remote')
      return new ObjectSource({ ...location, versionId: entry.versionId }, entry, this.context);
    if (isLink(location)) return EntrySource.ofLink(pathOf(location));
    return FileSource.open(resolve(location.text), entry.state === '');
  }
}

async function haveSameContent(a: Opened, b: Opened): Promise<boolean> {
  const sizeBytes = a.sizeBytes ?? 0;
  const [file, object] = a instanceof FileSource ? [a, b] : [b, a];
  if (file instanceof FileSource && object instanceof ObjectSource && (await hasEtagOf(file, object))) return true;
  const objects = [a, b].filter((each) => each instanceof ObjectSource);
  // Reading a small object costs no more than asking whether its ETag is an MD5.
  if (objects.length > 0 && sizeBytes > SMALL_BYTES_MAX && (await Promise.all(objects.map(storedMd5))).every(Boolean))
    return false;
  return readBoth(a, b);
}

/** The ETag, if it is the MD5 of the whole object. */
async function storedMd5(object: ObjectSource): Promise<string | undefined> {
  await object.head();
  return object.digests.find(({ name, partCount }) => name === 'md5' && partCount === undefined)?.hex;
}

async function readBoth(a: Opened, b: Opened): Promise<boolean> {
  const sizeBytes = a.sizeBytes ?? 0;
  const hasRanges = a.hasRanges && b.hasRanges;
  return (await commonSegments(a, b, planParts(sizeBytes, hasRanges ? PART_SIZE_DEFAULT : sizeBytes))) !== undefined;
}

/** True if uploading the file in the object's parts gives the object's ETag. */
async function hasEtagOf(file: FileSource, object: ObjectSource): Promise<boolean> {
  const [etag, count] = MD5_ETAG.exec(object.state) ?? [];
  if (etag === undefined) return false;
  const { sizeBytes } = file;
  // If the server does not support `partNumber`, the parts may be those of a default upload.
  const ranges: readonly ByteRange[] =
    count === undefined
      ? planParts(sizeBytes, sizeBytes)
      : ((await object.parts()) ?? planParts(sizeBytes, choosePartSize(sizeBytes)));
  if (ranges.length !== Number(count ?? 1)) return false;
  const segments: Segment[] = [];
  for (const { first, last } of ranges) {
    const isSmall = sizeBytes <= SMALL_BYTES_MAX && ranges.length === 1;
    const hex = isSmall ? hash('md5', await file.read()) : await digestOf('md5', file.open({ first, last }));
    segments.push({ first, last, name: 'md5', hex });
  }
  await file.confirm(segments);
  const md5s = segments.map(({ hex }) => hex);
  return etag === (count === undefined ? md5s[0] : compositeEtag(md5s));
}

/** The target's state as it is cached for a pair that differs. */
const differing = ({ state }: MirrorEntry): string => `!${state}`;

/** True if the entry is unreadable or has changed, as opposed to an outage. A copy that follows reports the error. */
const isOfEntry = (error: unknown): boolean =>
  error instanceof Repeatable ||
  error instanceof UsageError ||
  typeof (error as NodeJS.ErrnoException).syscall === 'string' ||
  (isS3Error(error) && !isTransient(error));
