/**
 * Compares the bytes that a transfer has read from its source with the digests that are stored with the source: an
 * object's ETag or S3 checksums.
 *
 * A segment is a byte range that was read, with the digest of its bytes. The sink is the writer of the target.
 */
import { randomInt } from 'node:crypto';
import { assert, forEachParallel } from '../../../shared/base/index.js';
import type { CrcName, DigestName } from '../../../shared/hash/index.js';
import type { Segment } from './body-digest.js';
import { digestOf } from './digests.js';
import { Mismatch } from './errors.js';
import type { ByteRange, PartRange } from './parts.js';
import type { Source } from './source/source.js';
import { describeDigest, type StoredDigest } from './source/stored-digests.js';

const REREAD_PARALLEL = 8;

const isCrc = (name: DigestName): name is CrcName => name.startsWith('crc');

const haveSameBounds = (a: readonly ByteRange[], b: readonly ByteRange[]): boolean =>
  a.length === b.length && a.every(({ first }, index) => first === b[index]?.first);

export class Verification {
  /**
   * The stored digest that is cheapest to compute. A multipart digest qualifies only if the bounds of its parts are
   * known.
   */
  readonly stored: StoredDigest | undefined;
  /** The ranges that `stored` is composed of: the parts, or the whole source. */
  readonly units: readonly ByteRange[];

  /** @param isRequired if true, a source without a usable stored digest is verified by reading it a second time */
  constructor(
    private readonly source: Source,
    parts: readonly PartRange[] | undefined,
    private readonly isRequired: boolean,
  ) {
    this.stored = source.digests.find(({ partCount }) => partCount === undefined || partCount === parts?.length);
    const whole = { first: 0, last: (source.sizeBytes ?? Infinity) - 1 };
    this.units = this.stored?.partCount === undefined || parts === undefined ? [whole] : parts;
  }

  /** True if the stored digest can be computed from the digests of `ranges`, or if there is no stored digest. */
  followsFrom(ranges: readonly ByteRange[]): boolean {
    const { stored } = this;
    if (stored === undefined || haveSameBounds(ranges, this.units)) return true;
    return stored.partCount === undefined && isCrc(stored.name);
  }

  /**
   * Throws SourceChanged if the source was modified while the segments were read, and Mismatch if their bytes fail the
   * verification. If the stored digest cannot be computed from the digests of the segments, it is computed from
   * `readBack`, which yields the bytes that the sink has written.
   */
  async verify(segments: readonly Segment[], readBack?: () => AsyncIterable<Uint8Array>): Promise<void> {
    const { source, stored } = this;
    await source.confirm(segments);
    if (stored === undefined) {
      if (this.isRequired && !(await this.#matchesSecondRead(segments)))
        throw new Mismatch(source.name, 'differs between attempts');
      return;
    }
    const isDirect = this.followsFrom(segments) && segments.every(({ name }) => name === stored.name);
    if ((await combine(stored, isDirect ? segments : await this.#digestUnits(stored, readBack))) === stored.hex) return;
    const problem = `does not match its ${describeDigest(stored)}`;
    if (stored.name !== 'md5' && stored.partCount === undefined) throw new Mismatch(source.name, problem);
    // A mismatch proves nothing yet: an ETag may only look like an MD5, and servers combine the digests of parts in
    // different ways. So compare with a second read.
    if (!(await this.#matchesSecondRead(segments)))
      throw new Mismatch(source.name, `${problem} and differs between attempts`);
  }

  async #digestUnits({ name }: StoredDigest, readBack?: () => AsyncIterable<Uint8Array>): Promise<Segment[]> {
    assert(readBack, 'only a sink that can be read back takes ranges from which no digest follows');
    const { BodyDigest } = await import('./body-digest.js');
    const digest = new BodyDigest(name, this.units);
    try {
      for await (const chunk of readBack()) await digest.add(chunk);
      return await digest.finish();
    } finally {
      digest.close();
    }
  }

  async #matchesSecondRead(segments: readonly Segment[]): Promise<boolean> {
    let isSame = true;
    const { source } = this;
    await forEachParallel(segments, source.hasRanges ? REREAD_PARALLEL : 1, async (segment) => {
      if (isSame && (await digestOf(segment.name, inOtherRanges(source, segment))) !== segment.hex) isSame = false;
    });
    return isSame;
  }
}

/**
 * Reads a range in two requests, split at a random point. A fault that corrupts the same offset of every response then
 * hits other bytes than in the first read, so the two reads differ and the fault is detected.
 */
async function* inOtherRanges(source: Source, { first, last }: ByteRange): AsyncGenerator<Uint8Array> {
  const middle = last > first && source.hasRanges ? randomInt(first, last) : last;
  if (middle >= first) yield* source.open({ first, last: middle });
  if (middle < last) yield* source.open({ first: middle + 1, last });
}

/**
 * Computes the value to compare with a stored digest. `segments` must have the bounds of `Verification.units`, except
 * for a CRC of the whole source, which can be combined from the CRCs of any consecutive ranges.
 */
function combine({ name, partCount }: StoredDigest, segments: readonly Segment[]): string | Promise<string> {
  const [only] = segments;
  if (partCount === undefined && segments.length === 1 && only !== undefined) return only.hex;
  if (partCount === undefined && isCrc(name))
    return import('./body-digest.js').then(({ combinedCrc }) => combinedCrc(name, segments));
  return digestOf(
    name,
    segments.map(({ hex }) => Buffer.from(hex, 'hex')),
  );
}

/**
 * Returns a segment for each of `ranges` if the two sources have the same bytes in all of them. Stops reading and
 * returns undefined at the first range that differs.
 */
export async function commonSegments(
  a: Source,
  b: Source,
  ranges: readonly ByteRange[],
): Promise<Segment[] | undefined> {
  const segments: Segment[] = [];
  for (const { first, last } of ranges) {
    const read = (source: Source): Promise<string> => digestOf('md5', source.open({ first, last }));
    const ends = await Promise.allSettled([read(a), read(b)]);
    const [hex, other] = ends.map((end) => {
      if (end.status === 'rejected') throw end.reason;
      return end.value;
    });
    if (hex === undefined || hex !== other) return undefined;
    segments.push({ first, last, name: 'md5', hex });
  }
  await a.confirm(segments);
  await b.confirm(segments);
  return segments;
}
