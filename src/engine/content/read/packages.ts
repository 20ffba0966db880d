/**
 * Decrypts the packages of a stream (authenticated units of 64 KiB) as they arrive. If four or more whole packages
 * arrive together, they are decrypted in a worker thread.
 */
import { copyBytes, freeMemory } from '../../../shared/base/index.js';
import { openInThread } from '../cipher-pool.js';
import { damaged, openInPlace, PACKAGE_BYTES, streamNonceOf, type PackageRange } from '../dare.js';

/** Below this size, decrypting on the event loop is faster than passing the packages to a thread. */
const THREADED_BYTES_MIN = 4 * PACKAGE_BYTES;

/**
 * Yields the plaintext of a range of packages, each only after its tag is verified. Each buffer is valid until the next
 * is requested. Throws content-corrupt.
 *
 * @param stream the encrypted bytes of the range, in pieces of any size; pieces in shared memory are overwritten
 * @param sealedSize the size of the whole encrypted stream, whose last package must be marked as final
 */
export async function* openPackages(
  stream: AsyncIterable<Uint8Array>,
  key: Uint8Array,
  sealedSize: number,
  { firstPackage, start, end }: Omit<PackageRange, 'skip'>,
): AsyncGenerator<Uint8Array, void> {
  const cutter = new PackageCutter(end - start);
  let number = firstPackage;
  let at = start;
  let streamNonce: Uint8Array | undefined;
  for await (const piece of stream) {
    for (const packages of cutter.cut(piece)) {
      streamNonce ??= streamNonceOf(packages);
      at += packages.length;
      const position = { key, streamNonce, number, isEnd: at === sealedSize };
      number += Math.ceil(packages.length / PACKAGE_BYTES);
      const { length, damage } =
        packages.length < THREADED_BYTES_MIN ? openInPlace(packages, position) : await openInThread(packages, position);
      if (length > 0) yield packages.subarray(0, length);
      if (damage !== undefined) throw damage;
    }
  }
  cutter.close();
  if (at < end) throw damaged('the stream is truncated');
}

/** Finds the whole packages in pieces of any size. */
class PackageCutter {
  #buffer: Uint8Array | undefined;
  /**
   * The slice of `#buffer` in which a package that spans several pieces is assembled. `#begunLength` is the number of
   * its bytes received so far.
   */
  #begun: Uint8Array | undefined;
  #begunLength = 0;

  /** @param left remaining bytes, ending at a package boundary */
  constructor(private left: number) {}

  /** Yields runs of consecutive packages to decrypt in place, each valid until the next is requested. */
  *cut(piece: Uint8Array): Generator<Uint8Array, void> {
    let rest = piece;
    if (this.#begun !== undefined) {
      rest = this.#append(this.#begun, piece);
      if (this.#begunLength < this.#begun.length) return;
      yield this.#begun;
      this.#begun = undefined;
    }
    const whole = rest.length === this.left ? rest.length : rest.length - (rest.length % PACKAGE_BYTES);
    if (whole > 0) {
      this.left -= whole;
      const packages = rest.subarray(0, whole);
      // Decryption overwrites its input. A piece that is not in shared memory is the data of a small object that is
      // stored inline in its metadata. The caller may read that data again, so decrypt a copy.
      const copy = packages.buffer instanceof SharedArrayBuffer ? undefined : copyOf(packages);
      yield copy ?? packages;
      if (copy !== undefined) freeMemory(copy);
    }
    if (whole === rest.length) return;
    this.#begun = (this.#buffer ??= new Uint8Array(PACKAGE_BYTES)).subarray(0, this.left);
    this.left -= this.#begun.length;
    this.#begunLength = 0;
    this.#append(this.#begun, rest.subarray(whole));
  }

  close(): void {
    if (this.#buffer !== undefined) freeMemory(this.#buffer);
  }

  /** Appends to the partial package and returns the rest of the piece. */
  #append(begun: Uint8Array, piece: Uint8Array): Uint8Array {
    const taken = piece.subarray(0, begun.length - this.#begunLength);
    copyBytes(taken, begun.subarray(this.#begunLength, this.#begunLength + taken.length));
    this.#begunLength += taken.length;
    return piece.subarray(taken.length);
  }
}

function copyOf(packages: Uint8Array): Uint8Array {
  const { length } = packages;
  const copy = new Uint8Array(length < THREADED_BYTES_MIN ? new ArrayBuffer(length) : new SharedArrayBuffer(length));
  copyBytes(packages, copy);
  return copy;
}
