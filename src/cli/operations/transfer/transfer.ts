/**
 * Moves the bytes of one source into one sink (the writer of a file, object or stream), for every command, and returns
 * the evidence that the copy is complete.
 */
import { assert, forEachParallel } from '../../../shared/base/index.js';
import { isTransient } from '../../../shared/client/index.js';
import type { Segment } from './body-digest.js';
import { digestOfBytes } from './digests.js';
import type { TransferContext } from './context.js';
import { Repeatable } from './errors.js';
import { choosePartSize, partSize, planParts, SMALL_BYTES_MAX, type PartRange } from './parts.js';
import type { CopyingSink, Sink } from './sink/sink.js';
import type { Source } from './source/source.js';
import type { StoredDigest } from './source/stored-digests.js';
import { commonSegments, Verification } from './verification.js';

/**
 * Proof that a copy is complete and verified. Only this module creates one, so code that requires it, such as the
 * removal of a moved file, cannot run after an unverified copy.
 */
class Evidence<S extends Source = Source> {
  readonly #source: S;

  constructor(
    source: S,
    readonly sizeBytes: number,
    /** The stored digest of the source that the bytes were verified by, if it has one. */
    readonly digest: StoredDigest | undefined,
    /** The digests of the bytes that were moved; none if a server copied them. */
    readonly segments: readonly Segment[],
    /**
     * Identifies the copy as it was written: the ETag of an object, or the `state` string of a file. Empty if unknown.
     */
    readonly targetState: string,
  ) {
    this.#source = source;
  }

  /** The source, in the state that the target now equals. */
  get source(): S {
    return this.#source;
  }
}

export type { Evidence };

export interface TransferOptions {
  /** Reports transferred bytes. A negative count takes back bytes that were reported for a failed attempt. */
  readonly onBytes?: (count: number) => void;
  /** If the source has no stored digest to verify the bytes by, read it a second time and compare. */
  readonly requiresDigest?: boolean;
}

/**
 * Copies all of `source`. The sink commits only after the length and the digest are verified and the source is known to
 * be unchanged. The caller closes the source.
 */
export async function transfer<S extends Source>(
  source: S,
  sink: Sink | CopyingSink,
  context: TransferContext,
  { onBytes = () => {}, requiresDigest = false }: TransferOptions = {},
): Promise<Evidence<S>> {
  const { sizeBytes } = source;
  let movedBytes = 0;
  const count = (bytes: number): void => {
    movedBytes += bytes;
    onBytes(bytes);
  };
  try {
    if ('copy' in sink) {
      assert(sizeBytes !== undefined, 'a server copies only objects of known size');
      return new Evidence(source, sizeBytes, undefined, [], await sink.copy(count));
    }
    const parts = await source.parts();
    const verification = new Verification(source, parts, requiresDigest);
    const isLimited = (context.uploadLimit ?? context.downloadLimit) !== undefined;
    const isSmall = sizeBytes !== undefined && sizeBytes <= (isLimited ? 0 : SMALL_BYTES_MAX);
    const move = { source, sink, verification, context, count };
    const { segments, state } = await (isSmall && verification.units.length === 1 && sink.isOnePart !== true
      ? moveInMemory(move)
      : moveInRanges(move, planRanges(move, parts)));
    const total = segments.reduce((sum, segment) => sum + partSize(segment), 0);
    return new Evidence(source, total, verification.stored, segments, state);
  } catch (error) {
    if (movedBytes !== 0) onBytes(-movedBytes);
    if ('abort' in sink) await sink.abort(context.signal.aborted || isTransient(error));
    throw error;
  }
}

/** The evidence for a copy that exists already. Undefined if its content differs. */
export async function compareCopy<S extends Source>(
  source: S,
  copy: Source,
  { partSizeBytes }: TransferContext,
): Promise<Evidence<S> | undefined> {
  const { sizeBytes } = source;
  if (sizeBytes === undefined || sizeBytes !== copy.sizeBytes) return undefined;
  const segments = await commonSegments(source, copy, planParts(sizeBytes, partSizeBytes));
  return segments && new Evidence(source, sizeBytes, undefined, segments, copy.state);
}

interface Move {
  readonly source: Source;
  readonly sink: Sink;
  readonly verification: Verification;
  readonly context: TransferContext;
  readonly count: (bytes: number) => void;
}

interface Moved {
  readonly segments: readonly Segment[];
  readonly state: string;
}

async function moveInMemory({ source, sink, verification, count }: Move): Promise<Moved> {
  const bytes = await source.read();
  const name = verification.stored?.name ?? 'crc32';
  const segments = [{ first: 0, last: bytes.length - 1, name, hex: await digestOfBytes(name, bytes) }];
  await verification.verify(segments);
  const state = await sink.store(bytes);
  count(bytes.length);
  return { segments, state };
}

/**
 * Chooses the byte ranges to transfer. Several ranges can be moved concurrently and resumed, but the source is split
 * only if the copy can still be verified against the source's stored digest.
 */
function planRanges({ source, sink, verification, context }: Move, parts?: readonly PartRange[]): readonly PartRange[] {
  const { sizeBytes } = source;
  const whole = [{ number: 1, first: 0, last: (sizeBytes ?? Infinity) - 1 }];
  if (sizeBytes === undefined || !source.hasRanges || !sink.takesRanges || context.isMultipartDisabled) return whole;
  // A local disk gains nothing from ranges.
  if (!source.isRemote && !sink.isRemote) return whole;
  const isLarge = sizeBytes > context.partSizeBytes;
  // An upload in the same parts gets the same ETag, which later shows that the two objects are equal.
  const keepsParts = parts !== undefined && (isLarge || sink.isRemote) && sink.takesParts(parts);
  const ranges = keepsParts ? parts : planParts(sizeBytes, choosePartSize(sizeBytes, context.partSizeBytes));
  return verification.followsFrom(ranges) || sink.readBack !== undefined ? ranges : whole;
}

async function moveInRanges(move: Move, ranges: readonly PartRange[]): Promise<Moved> {
  const { source, sink, verification, context, count } = move;
  const { signal, uploadLimit, downloadLimit } = context;
  const isSingle = ranges.length === 1;
  // Import the reader only here, so that small transfers do not load the WebAssembly that it needs for hashing.
  const { RangeReader } = await import('./range-reader.js');
  const resumed = await sink.begin(source, ranges);
  const stored = isSingle || verification.followsFrom(ranges) ? verification.stored : undefined;
  const options = {
    digestName: stored?.name ?? (sink.needsMd5 ? 'md5' : 'crc32'),
    // An object source applies the download limit itself.
    limit: sink.isRemote ? uploadLimit : source.isRemote ? undefined : downloadLimit,
    signal,
    onBytes: count,
    beforeEnd: isSingle ? (segments: readonly Segment[]) => verification.verify(segments) : undefined,
  };
  const segments = [...resumed.values()];
  for (const segment of segments) count(partSize(segment));
  let hasFailed = false;
  const write = async (range: PartRange): Promise<void> => {
    // Another range may have failed while this one waited for its slot.
    if (hasFailed) return;
    signal.throwIfAborted();
    if (!isSingle && !source.hasRanges) throw new Repeatable(`The server of \`${source.name}\` ignores ranges.`);
    const reader = new RangeReader(source, range, { ...options, segments: isSingle ? verification.units : [range] });
    try {
      await sink.write(range, reader);
      segments.push(...(await reader.segments()));
    } catch (error) {
      hasFailed = true;
      throw reader.failure ?? error;
    } finally {
      reader.close();
    }
  };
  const missing = ranges.filter(({ number }) => !resumed.has(number));
  await forEachParallel(missing, context.partParallel, (range) => context.slots.run(() => write(range)));
  segments.sort((a, b) => a.first - b.first);
  if (!isSingle) await verification.verify(segments, sink.readBack);
  return { segments, state: await sink.commit() };
}
