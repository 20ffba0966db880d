/**
 * Compares the content of source and target entries. Modification times are never compared, because clocks differ.
 * Entries are equal if cached as equal, if their ETags match, or if the ETag computed from a file matches the object's.
 * If ETags cannot decide, as under SSE-KMS and SSE-C, both entries are read up to the first difference.
 */
import { createHash, hash } from 'node:crypto';
import { resolve } from 'node:path';
import { compositeEtag, isS3Error, isTransient, withRetry } from '../../client/index.js';
import { FileChanged, fileSource, objectSource, type ByteSource } from '../transfer/byte-source.js';
import { choosePartSize, PART_SIZE_DEFAULT, planParts, SMALL_BYTES_MAX } from '../transfer/parts.js';
import { childLocation, type Location, type RemoteLocation } from '../transfer/location.js';
import { stat } from '../transfer/quick-files.js';
import type { KnownPairs } from './known-pairs.js';
import type { MirrorEntry } from './listing.js';

const MD5_ETAG = /^[0-9a-f]{32}(?:-(\d+))?$/;
/** A file modified this recently can change again with the same timestamps; for longer if they have 1 s resolution. */
const TICK_MS = 20;
const COARSE_TICK_MS = 2_000;

export class ContentComparison {
  constructor(
    private readonly source: Location,
    private readonly target: Location,
    private readonly known: KnownPairs,
    private readonly signal: AbortSignal,
  ) {}

  /** Compares two entries with the same name. Returns false if equality cannot be proven, because copying is safe. */
  async areEqual(source: MirrorEntry, target: MirrorEntry): Promise<boolean> {
    const { name, sizeBytes } = source;
    if (sizeBytes !== target.sizeBytes) return false;
    if (sizeBytes === 0 || (source.etag !== '' && source.etag === target.etag)) return true;
    if (this.known.has(name, source.state, target.state)) return true;
    if (this.known.has(name, source.state, differing(target))) return false;
    try {
      const isEqual = await withRetry(() => this.#compare(source, target), this.signal);
      // Without --overwrite, a difference remains, and must not be read again by every run.
      if (isEqual || isSettled(target.state)) this.remember(source, isEqual ? target.state : differing(target));
      return isEqual;
    } catch (error) {
      this.signal.throwIfAborted();
      if (isTransient(error)) throw error;
      if (error instanceof FileChanged || isFileError(error) || isS3Error(error)) return false;
      throw error;
    }
  }

  /** Records that the target in `targetState` has the same content as `source`. */
  remember(source: MirrorEntry, targetState: string): void {
    if (isSettled(source.state)) this.known.add(source.name, source.state, targetState);
  }

  async #compare(source: MirrorEntry, target: MirrorEntry): Promise<boolean> {
    const [from, to] = [childLocation(this.source, source.name), childLocation(this.target, target.name)];
    const [a, b] = await Promise.all([open(from, source), open(to, target)]);
    if (a.sizeBytes !== source.sizeBytes || b.sizeBytes !== source.sizeBytes) return false;
    const [file, object, entry] = from.kind === 'local' ? ([a, to, target] as const) : ([b, from, source] as const);
    if (file.isLocal && object.kind === 'remote' && MD5_ETAG.test(entry.etag)) {
      const partSizeBytes = await this.#partSizeOf(object, entry);
      if (partSizeBytes !== undefined && (await this.#etagOf(file, partSizeBytes)) === entry.etag) return true;
    }
    const objects = [a, b].filter(({ isLocal }) => !isLocal);
    // Reading a small object costs no more than asking whether its ETag is an MD5.
    if (objects.length > 0 && a.sizeBytes > SMALL_BYTES_MAX) {
      const digests = await Promise.all(objects.map((each) => each.digests(this.signal)));
      if (digests.every((all) => all.some(({ name, partCount }) => name === 'md5' && partCount === undefined)))
        return false;
    }
    for (const { first, last } of planParts(a.sizeBytes, PART_SIZE_DEFAULT)) {
      const [one, other] = await Promise.all([this.#md5Of(a, first, last), this.#md5Of(b, first, last)]);
      if (one !== other) return false;
    }
    await Promise.all([a.confirmUnchanged(), b.confirmUnchanged()]);
    return true;
  }

  /** Returns 0 for a single-part object, and undefined if the part sizes are unknown or unequal. */
  async #partSizeOf(
    { s3, bucket, key }: RemoteLocation,
    { etag, sizeBytes }: MirrorEntry,
  ): Promise<number | undefined> {
    const count = Number(MD5_ETAG.exec(etag)?.[1] ?? 0);
    if (count === 0) return 0;
    const head = await s3.head(bucket, key, { partNumber: 1, signal: this.signal });
    const first = Number(head.headers['content-length'] ?? 0);
    // A server that does not support `partNumber` returns the full size.
    return [first, choosePartSize(sizeBytes)].find((size) => size > 0 && Math.ceil(sizeBytes / size) === count);
  }

  /** Computes the ETag for the given part size; 0 means a single part. */
  async #etagOf(source: ByteSource, partSizeBytes: number): Promise<string> {
    if (partSizeBytes === 0 && source.sizeBytes <= SMALL_BYTES_MAX) return hash('md5', await source.read(this.signal));
    if (partSizeBytes === 0) return this.#md5Of(source, 0, source.sizeBytes - 1);
    const md5s: string[] = [];
    for (const part of planParts(source.sizeBytes, partSizeBytes))
      md5s.push(await this.#md5Of(source, part.first, part.last));
    await source.confirmUnchanged();
    return compositeEtag(md5s);
  }

  async #md5Of(source: ByteSource, first: number, last: number): Promise<string> {
    const md5 = createHash('md5');
    for await (const chunk of await source.open({ first, last }, this.signal)) md5.update(chunk);
    return md5.digest('hex');
  }
}

const open = async (location: Location, entry: MirrorEntry): Promise<ByteSource> =>
  location.kind === 'remote'
    ? objectSource(location, entry)
    : fileSource(resolve(location.text), await stat(location.text));

/** The target's state as it is cached for a pair that differs. */
const differing = ({ state }: MirrorEntry): string => `!${state}`;

/** The file is unreadable. The copy that follows reports the error. */
const isFileError = (error: unknown): boolean => typeof (error as NodeJS.ErrnoException).syscall === 'string';

/** False if the file could change again without changing its state. ETags are always settled. */
function isSettled(state: string): boolean {
  const changedNs = /^\d+-\d+-(\d+)-\d+$/.exec(state)?.[1];
  if (changedNs === undefined) return state !== '';
  const ageMs = Date.now() - Number(changedNs) / 1e6;
  return ageMs > (changedNs.endsWith('000000000') ? COARSE_TICK_MS : TICK_MS);
}
