/**
 * Compares the content of source and target entries. Modification times are never compared, because clocks differ.
 * Entries are equal if cached as equal, if their ETags match, or if the ETag computed from one matches the other's.
 */
import { createHash, hash } from 'node:crypto';
import { resolve } from 'node:path';
import { compositeEtag } from '../../client/index.js';
import { FileChanged, fileSource, objectSource, type ByteSource } from '../transfer/byte-source.js';
import { choosePartSize, planParts, SMALL_BYTES_MAX } from '../transfer/parts.js';
import { placeInside, type Place, type RemotePlace } from '../transfer/place.js';
import { stat } from '../transfer/quick-files.js';
import type { KnownPairs } from './known-pairs.js';
import type { MirrorEntry } from './listing.js';

const MD5_ETAG = /^[0-9a-f]{32}(?:-(\d+))?$/;
/** A file modified this recently can change again with the same timestamps; for longer if they have 1 s resolution. */
const TICK_MS = 20;
const COARSE_TICK_MS = 2_000;

export class ContentComparison {
  constructor(
    private readonly source: Place,
    private readonly target: Place,
    private readonly known: KnownPairs,
    private readonly signal: AbortSignal,
  ) {}

  /** Compares two entries with the same name. Returns false if equality cannot be proven, because copying is safe. */
  async areEqual(source: MirrorEntry, target: MirrorEntry): Promise<boolean> {
    const { name, sizeBytes } = source;
    if (sizeBytes !== target.sizeBytes) return false;
    if (sizeBytes === 0 || (source.etag !== '' && source.etag === target.etag)) return true;
    if (this.known.has(name, source.state, target.state)) return true;
    const isEqual = await this.#compare(source, target);
    if (isEqual) this.remember(source, target.state);
    return isEqual;
  }

  /** Records that the target in `targetState` has the same content as `source`. */
  remember(source: MirrorEntry, targetState: string): void {
    if (isSettled(source.state)) this.known.add(source.name, source.state, targetState);
  }

  async #compare(source: MirrorEntry, target: MirrorEntry): Promise<boolean> {
    const [from, to] = [placeInside(this.source, source.name), placeInside(this.target, target.name)];
    try {
      if (from.kind === 'local' && to.kind === 'local') {
        const [a, b] = await Promise.all([this.#etagOf(from, source), this.#etagOf(to, target)]);
        return a === b;
      }
      // Prefer reading a file to reading an object. Read neither if both ETags are whole-object MD5s.
      const [read, readEntry, other, otherEntry] =
        to.kind === 'local' ? ([to, target, from, source] as const) : ([from, source, to, target] as const);
      if (other.kind === 'local' || !MD5_ETAG.test(otherEntry.etag)) return false;
      if (read.kind === 'remote' && !otherEntry.etag.includes('-') && !readEntry.etag.includes('-')) return false;
      const partSizeBytes = await this.#partSizeOf(other, otherEntry);
      if (partSizeBytes === undefined) return false;
      return (await this.#etagOf(read, readEntry, partSizeBytes)) === otherEntry.etag;
    } catch (error) {
      this.signal.throwIfAborted();
      if (error instanceof FileChanged || isFileError(error)) return false;
      throw error;
    }
  }

  /** Returns 0 for a single-part object, and undefined if the part sizes are unknown or unequal. */
  async #partSizeOf({ s3, bucket, key }: RemotePlace, { etag, sizeBytes }: MirrorEntry): Promise<number | undefined> {
    const count = Number(MD5_ETAG.exec(etag)?.[1] ?? 0);
    if (count === 0) return 0;
    const head = await s3.head(bucket, key, { partNumber: 1, signal: this.signal });
    const first = Number(head.headers['content-length'] ?? 0);
    // A server that does not support `partNumber` returns the full size.
    return [first, choosePartSize(sizeBytes)].find((size) => size > 0 && Math.ceil(sizeBytes / size) === count);
  }

  /** Computes the ETag for the given part size; 0 means a single part. */
  async #etagOf(place: Place, entry: MirrorEntry, partSizeBytes = 0): Promise<string> {
    const source =
      place.kind === 'remote' ? objectSource(place, entry) : fileSource(resolve(place.text), await stat(place.text));
    if (source.sizeBytes !== entry.sizeBytes) return '';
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

/** The file is unreadable. The copy that follows reports the error. */
const isFileError = (error: unknown): boolean => typeof (error as NodeJS.ErrnoException).syscall === 'string';

/** False if the file could change again without changing its state. ETags are always settled. */
function isSettled(state: string): boolean {
  const changedNs = /^\d+-\d+-(\d+)-\d+$/.exec(state)?.[1];
  if (changedNs === undefined) return state !== '';
  const ageMs = Date.now() - Number(changedNs) / 1e6;
  return ageMs > (changedNs.endsWith('000000000') ? COARSE_TICK_MS : TICK_MS);
}
