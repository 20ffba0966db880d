/**
 * Whether a file or object of either side holds the same bytes as the other's. Times never decide: each machine has a clock of its
 * own. Equal are those that are known to be, have one ETag, or of which one, read, has the ETag of the other.
 */
import { createHash } from 'node:crypto';
import { stat } from 'node:fs/promises';
import { resolve } from 'node:path';
import { compositeEtag } from '../../client/index.js';
import { FileChanged, fileSource, objectSource, type ByteSource } from '../transfer/byte-source.js';
import { choosePartSize, planParts } from '../transfer/parts.js';
import { placeInside, type Place, type RemotePlace } from '../transfer/place.js';
import type { KnownPairs } from './known-pairs.js';
import type { MirrorEntry } from './listing.js';

const MD5_ETAG = /^[0-9a-f]{32}(?:-(\d+))?$/;
/** A file that was changed so lately may be changed again without its times telling; where they are whole seconds, much later. */
const TICK_MS = 20;
const COARSE_TICK_MS = 2_000;

export class ContentComparison {
  constructor(
    private readonly source: Place,
    private readonly target: Place,
    private readonly known: KnownPairs,
    private readonly signal: AbortSignal,
  ) {}

  /** Of two entries of one name. False also where nothing proves it: then a copy is the safe way. */
  async areEqual(source: MirrorEntry, target: MirrorEntry): Promise<boolean> {
    const { name, sizeBytes } = source;
    if (sizeBytes !== target.sizeBytes) return false;
    if (sizeBytes === 0 || (source.etag !== '' && source.etag === target.etag)) return true;
    if (this.known.has(name, source.state, target.state)) return true;
    const isEqual = await this.#compare(source, target);
    if (isEqual) this.remember(source, target.state);
    return isEqual;
  }

  /** The copy of `source` that `targetState` stands for has the same content. */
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
      // A file is read rather than an object, and nothing at all where both ETags are MD5s of the whole.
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

  /** 0 for an object that was stored in one piece; undefined where the parts are not known, or not all equal. */
  async #partSizeOf({ s3, bucket, key }: RemotePlace, { etag, sizeBytes }: MirrorEntry): Promise<number | undefined> {
    const count = Number(MD5_ETAG.exec(etag)?.[1] ?? 0);
    if (count === 0) return 0;
    const head = await s3.head(bucket, key, { partNumber: 1, signal: this.signal });
    const first = Number(head.headers['content-length'] ?? 0);
    // A server that knows no part numbers tells the whole size.
    return [first, choosePartSize(sizeBytes)].find((size) => size > 0 && Math.ceil(sizeBytes / size) === count);
  }

  /** The ETag that the bytes have when they are stored in such parts; in one piece without. */
  async #etagOf(place: Place, entry: MirrorEntry, partSizeBytes = 0): Promise<string> {
    const source =
      place.kind === 'remote'
        ? objectSource(place, entry)
        : fileSource(resolve(place.text), await stat(place.text, { bigint: true }));
    if (source.sizeBytes !== entry.sizeBytes) return '';
    if (partSizeBytes === 0) return this.#md5Of(source, 0, source.sizeBytes - 1);
    const md5s: string[] = [];
    for (const part of planParts(source.sizeBytes, partSizeBytes))
      md5s.push(await this.#md5Of(source, part.first, part.last));
    await source.confirmUnchanged();
    return compositeEtag(md5s);
  }

  async #md5Of(source: ByteSource, first: number, last: number): Promise<string> {
    const hash = createHash('md5');
    for await (const chunk of await source.open({ first, last }, this.signal)) hash.update(chunk);
    return hash.digest('hex');
  }
}

/** Not to be read: the copy that follows says so aloud. */
const isFileError = (error: unknown): boolean => typeof (error as NodeJS.ErrnoException).syscall === 'string';

/** False for a file whose state could stay the same though it is changed once more. ETags are always settled. */
function isSettled(state: string): boolean {
  const changedNs = /^\d+-\d+-(\d+)-\d+$/.exec(state)?.[1];
  if (changedNs === undefined) return state !== '';
  const ageMs = Date.now() - Number(changedNs) / 1e6;
  return ageMs > (changedNs.endsWith('000000000') ? COARSE_TICK_MS : TICK_MS);
}
