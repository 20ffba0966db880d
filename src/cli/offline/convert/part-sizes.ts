/** Chooses the part sizes that reproduce an object's ETag. */
import { createHash } from 'node:crypto';

const MIB = 1024 * 1024;
/** S3's minimum size of all parts but the last. */
const PART_MIN = 5 * MIB;
/** S3's maximum size of a single PUT; larger objects are sent in parts of PART_LARGE. */
const PUT_MAX = 5 * 1024 * MIB;
const PART_LARGE = 512 * MIB;

interface PartSize {
  readonly number: number;
  readonly size: number;
}

/** Reads a byte range of the object. It is used to compute the ETag that a guessed part size would give. */
export type ReadRange = (start: number, length: number) => AsyncIterable<Uint8Array>;

/**
 * The parts in which to upload the object; undefined for a single PUT. FS drives of 2017 stored no part sizes, so for
 * their multipart objects, sizes in whole MiB are tried until one gives the same ETag.
 */
export async function partSizes(
  { parts, size }: { readonly size: number; readonly parts: readonly PartSize[] },
  etag: string,
  read: ReadRange,
): Promise<readonly PartSize[] | undefined> {
  const count = Number(/^[0-9a-f]{32}-(\d{1,5})$/.exec(etag)?.[1] ?? 0);
  const isKnown =
    parts.length === count && parts.slice(0, -1).every((part) => part.size >= PART_MIN) && !/^0{32}-/.test(etag);
  if (count > 0 && size > 0 && isKnown) return parts.map(({ number, size: partSize }) => ({ number, size: partSize }));
  const guessed = count > 1 ? await guessSizes(size, count, etag, read) : undefined;
  return guessed ?? (size > PUT_MAX ? evenSizes(size, PART_LARGE) : undefined);
}

function evenSizes(size: number, partSize: number): PartSize[] {
  return Array.from({ length: Math.ceil(size / partSize) }, (_, i) => ({
    number: i + 1,
    size: Math.min(partSize, size - i * partSize),
  }));
}

/** Tries part sizes in whole MiB, equal for all parts but the last. */
async function guessSizes(size: number, count: number, etag: string, read: ReadRange): Promise<PartSize[] | undefined> {
  const most = Math.floor((size - 1) / (count - 1) / MIB) * MIB;
  const least = Math.max(PART_MIN, Math.ceil(size / count / MIB) * MIB);
  for (let partSize = least; partSize <= most; partSize += MIB) {
    const sizes = evenSizes(size, partSize);
    const whole = createHash('md5');
    for (const [i, part] of sizes.entries()) {
      const hash = createHash('md5');
      for await (const chunk of read(i * partSize, part.size)) hash.update(chunk);
      whole.update(hash.digest());
    }
    if (`${whole.digest('hex')}-${count}` === etag) return sizes;
  }
  return undefined;
}
